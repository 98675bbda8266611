package jitter

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

func TestAdvise(t *testing.T) {
	for _, c := range []struct {
		records int
		limit   float64
		from    time.Duration
		to      time.Duration
	}{
		{0, 100, 0, 0},
		{-1, 100, 0, 0},
		{100, 100, 0, 0},
		{101, 100, time.Second, 2 * time.Second},
		{1000, 200, 5 * time.Second, 8 * time.Second},
		{10000, 200, 50 * time.Second, 90 * time.Second},
		{10000, 1000, 10 * time.Second, 13 * time.Second},
		{2, 1, 100 * time.Second, 400 * time.Second},
		{2, 0.5, 200 * time.Second, 800 * time.Second},
		{1_000_000, 1e-9, maxAdvisedDelay, maxAdvisedDelay},
		{1000, 0, 0, 0},
		{1000, -1, 0, 0},
		{1000, math.NaN(), 0, 0},
		{1000, math.Inf(1), 0, 0},
	} {
		if got := Advise(c.records, c.limit); got < c.from || got > c.to {
			t.Errorf("%d records, %g writes/s: %v, want %v to %v", c.records, c.limit, got, c.from, c.to)
		}
	}
}

func TestAdviseJitterIsMonotone(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(0, 20000).Draw(t, "records")
		more := n + rapid.IntRange(0, 5000).Draw(t, "more")
		limit := rapid.Float64Range(0.1, 3000).Draw(t, "limit")
		higher := limit + rapid.Float64Range(0, 500).Draw(t, "higher")
		is := Advise(n, limit)
		if got := Advise(more, limit); got < is {
			t.Fatalf("%d records: %v, %d records: %v", n, is, more, got)
		}
		if got := Advise(n, higher); got > is {
			t.Fatalf("at %g: %v, at %g: %v", limit, is, higher, got)
		}
	})
}

// The advised delay keeps the limit, and is not much longer than necessary.
func TestAdvisedDelayKeepsWriteLimitInSimulation(t *testing.T) {
	const rounds = 100
	for _, c := range []struct {
		records int
		limit   int
	}{{50, 10}, {1000, 100}, {1000, 200}, {5000, 500}} {
		jitter := Advise(c.records, float64(c.limit))
		over, overThird := 0, 0
		for seed := range uint64(rounds) {
			if peakWritesPerSecond(c.records, jitter, seed) > c.limit {
				over++
			}
			if peakWritesPerSecond(c.records, jitter/3, seed) > c.limit {
				overThird++
			}
		}
		if over > 5 {
			t.Errorf("%d records, %d/s, %v: exceeded in %d of %d changes, want about 1 in 100 at most", c.records, c.limit, jitter, over, rounds)
		}
		if overThird < rounds/2 {
			t.Errorf("%d records, %d/s: a third of %v is exceeded in %d of %d changes: the advice is too long", c.records, c.limit, jitter, overThird, rounds)
		}
	}
}

// peakWritesPerSecond returns the highest number of writes in any second.
func peakWritesPerSecond(records int, jitter time.Duration, seed uint64) (most int) {
	r := rand.New(rand.NewPCG(seed, 1))
	at := make([]time.Duration, records)
	for i := range at {
		at[i] = time.Duration(r.Int64N(int64(jitter) + 1))
	}
	slices.Sort(at)
	for first, last := 0, 0; last < records; last++ {
		for at[last]-at[first] >= time.Second {
			first++
		}
		most = max(most, last-first+1)
	}
	return most
}
