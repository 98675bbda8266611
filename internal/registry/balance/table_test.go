package balance

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

// probabilities returns the probability of each position according to the cells of the table.
func (t *Table) probabilities() []float64 {
	out := make([]float64, len(t.cells))
	for i, c := range t.cells {
		own := float64(c.ownProbability) / (1 << 32)
		out[i] += own / float64(len(t.cells))
		out[c.alias] += (1 - own) / float64(len(t.cells))
	}
	return out
}

func TestProbabilitiesMatchWeights(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		weights := rapid.SliceOfN(rapid.OneOf(rapid.Int64Range(-1, 3), rapid.Int64Range(0, 10_000), rapid.Just(int64(math.MaxInt64))), 1, 200).Draw(t, "weights")
		counted, total := effectiveWeights(weights), 0.0
		for _, w := range counted {
			total += float64(w)
		}
		for i, got := range NewTable(weights).probabilities() {
			want := float64(counted[i]) / total
			if math.Abs(got-want) > 1e-9 {
				t.Errorf("position %d of weight %d: picked %.12f of the time, want %.12f", i, weights[i], got, want)
			}
			if weights[i] <= 0 && counted[i] == 0 && got != 0 {
				t.Errorf("position %d of weight %d is picked", i, weights[i])
			}
		}
	})
}

// TestPicksFollowTheWeights is Pearson's chi-square test, with the same random numbers in every
// run.
func TestPicksFollowTheWeights(t *testing.T) {
	const picks = 1_000_000
	source := rand.New(rand.NewPCG(1, 2))
	for _, n := range []int{2, 10, 100, 1000} {
		weights, total := make([]int64, n), 0.0
		for i := range weights {
			weights[i] = int64(50 + i%5*50)
			total += float64(weights[i])
		}
		table, count := NewTable(weights), make([]int, n)
		for range picks {
			count[table.indexForRandom(source.Uint64())]++
		}
		chi := 0.0
		for i, got := range count {
			want := picks * float64(weights[i]) / total
			chi += (float64(got) - want) * (float64(got) - want) / want
		}
		// Normal approximation of the 99 % quantile (Wilson and Hilferty).
		free := float64(n - 1)
		limit := free * math.Pow(1-2/(9*free)+2.326*math.Sqrt(2/(9*free)), 3)
		if chi > limit {
			t.Errorf("%d instances: chi-square %.1f, want at most %.1f", n, chi, limit)
		}
	}
}

func TestPickReturnsEveryIndexWithPositiveWeight(t *testing.T) {
	table, seen := NewTable([]int64{1, 0, 5, 5}), map[int]bool{}
	for range 10_000 {
		seen[table.Pick()] = true
	}
	if fmt.Sprint(seen) != "map[0:true 2:true 3:true]" {
		t.Errorf("picked %v, want 0, 2 and 3", seen)
	}
}

func BenchmarkPick(b *testing.B) {
	for _, n := range []int{10, 100, 1000, 10_000} {
		l := NewList(instances(n), startTime)
		b.Run(fmt.Sprintf("%d instances", n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				l.Pick()
			}
		})
	}
}

func BenchmarkNewList(b *testing.B) {
	for _, n := range []int{10, 1000} {
		of := instances(n)
		b.Run(fmt.Sprintf("%d instances", n), func(b *testing.B) {
			for b.Loop() {
				NewList(of, startTime)
			}
		})
	}
}
