package backoff

import (
	"math"
	"slices"
	"testing"
	"time"
)

func TestDelayDoublesUpToMax(t *testing.T) {
	p := Policy{First: time.Second, Max: 5 * time.Second}
	for failures, want := range map[int]time.Duration{
		-1: time.Second, 0: time.Second, 1: 2 * time.Second, 2: 4 * time.Second,
		3: p.Max, 34: p.Max, 64: p.Max, math.MaxInt: p.Max,
	} {
		if got := p.Delay(failures); got != want {
			t.Errorf("Delay(%d): got %v, want %v", failures, got, want)
		}
	}
}

func TestJitterStaysInUpperHalfOfDelay(t *testing.T) {
	p := Policy{First: time.Second, Max: time.Minute, Jitter: true}
	seen := map[time.Duration]bool{}
	for range 100 {
		got := p.Delay(2)
		if got < 2*time.Second || got >= 4*time.Second {
			t.Fatalf("got %v, want 2s to 4s", got)
		}
		seen[got] = true
	}
	if len(seen) < 2 {
		t.Error("all delays are equal")
	}
}

func TestResetRestartsSequence(t *testing.T) {
	s := Policy{First: 1, Max: 3}.Start()
	got := []time.Duration{s.Next(), s.Next(), s.Next()}
	s.Reset()
	got = append(got, s.Next())
	if want := []time.Duration{1, 2, 3, 1}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
