package balance

import (
	"sync"
	"testing"
	"time"
)

var startTime = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)

// instances returns idle instances without a warm-up. Their weights are between 50 and 250.
func instances(n int) []Instance {
	out := make([]Instance, n)
	for i := range out {
		out[i] = Instance{Weight: int64(50 + i%5*50), Load: &Load{}}
	}
	return out
}

func TestWeightGrowsDuringWarmUp(t *testing.T) {
	for _, c := range []struct {
		name    string
		of      Instance
		after   time.Duration
		want    int64
		warming bool
	}{
		{"just started", Instance{Weight: 100, StartedAt: startTime, Warmup: 10 * time.Minute}, 0, 1, true},
		{"halfway", Instance{Weight: 100, StartedAt: startTime, Warmup: 10 * time.Minute}, 5 * time.Minute, 50, true},
		{"warm", Instance{Weight: 100, StartedAt: startTime, Warmup: 10 * time.Minute}, 10 * time.Minute, 100, false},
		{"started a little later than now", Instance{Weight: 100, StartedAt: startTime, Warmup: 10 * time.Minute}, -time.Minute, 1, true},
		{"a clock in another time zone", Instance{Weight: 100, StartedAt: startTime, Warmup: 10 * time.Minute}, -8 * time.Hour, 100, false},
		{"no start known", Instance{Weight: 100, Warmup: 10 * time.Minute}, 0, 100, false},
		{"no warm-up", Instance{Weight: 100, StartedAt: startTime}, 0, 100, false},
		{"no weight", Instance{StartedAt: startTime, Warmup: 10 * time.Minute}, 0, 0, false},
	} {
		if got, warming := c.of.WeightAt(startTime.Add(c.after)); got != c.want || warming != c.warming {
			t.Errorf("%s: weight %d, growing %t; want %d, %t", c.name, got, warming, c.want, c.warming)
		}
	}
}

// firstInstanceShare picks many times and returns the fraction of picks for the first of two instances.
func firstInstanceShare(l *List) float64 {
	const picks = 100_000
	first := 0
	for range picks {
		if l.Pick() == 0 {
			first++
		}
	}
	return float64(first) / picks
}

func TestRefreshRecalculatesWeights(t *testing.T) {
	l := NewList([]Instance{
		{Weight: 100, StartedAt: startTime, Warmup: 10 * time.Minute, Load: &Load{}}, {Weight: 100, Load: &Load{}},
	}, startTime)
	if got := firstInstanceShare(l); got > 0.02 {
		t.Errorf("an instance that has just started gets %.3f of the calls, want about 0.01", got)
	}
	if !l.IsWarmingUp() {
		t.Error("the weights do not grow, although an instance has just started")
	}
	l.Refresh(startTime.Add(time.Hour))
	if l.IsWarmingUp() {
		t.Error("the weights grow, although all instances are warm")
	}
	if got := firstInstanceShare(l); got < 0.48 || got > 0.52 {
		t.Errorf("once warm it gets %.3f, want about 0.5", got)
	}
}

func TestBusyInstancesGetFewerCalls(t *testing.T) {
	for _, c := range []struct {
		name          string
		weights       [2]int64
		first, second int
		low, high     float64
	}{
		{"both idle", [2]int64{1, 1}, 0, 0, 0.48, 0.52},
		{"one busy", [2]int64{1, 1}, 5, 0, 0.23, 0.27}, // only if it is picked twice
		{"busy alike", [2]int64{1, 1}, 5, 5, 0.48, 0.52},
		{"busy alike for their weights", [2]int64{300, 100}, 6, 2, 0.73, 0.77},
		{"no weights", [2]int64{0, 0}, 5, 1, 0.23, 0.27},
	} {
		l := NewList([]Instance{{Weight: c.weights[0], Load: &Load{}}, {Weight: c.weights[1], Load: &Load{}}}, startTime)
		for range c.first {
			l.instances[0].Load.Begin()
		}
		for range c.second {
			l.instances[1].Load.Begin()
		}
		if got := firstInstanceShare(l); got < c.low || got > c.high {
			t.Errorf("%s: the first gets %.3f of the calls, want between %.2f and %.2f", c.name, got, c.low, c.high)
		}
	}
}

func TestPicksWhileWeightsChange(t *testing.T) {
	l := NewList(instances(50), startTime)
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for range 5000 {
				load := l.instances[l.Pick()].Load
				load.Begin()
				load.End()
			}
		})
	}
	for range 200 {
		l.Refresh(startTime)
	}
	wg.Wait()
	for i := range l.instances {
		if n := l.instances[i].Load.InFlight(); n != 0 {
			t.Errorf("instance %d has %d calls under way, want none", i, n)
		}
	}
}

func TestPickAllocatesNothing(t *testing.T) {
	l := NewList(instances(100), startTime)
	l.instances[3].Load.Begin()
	if n := testing.AllocsPerRun(1000, func() { l.Pick() }); n != 0 {
		t.Errorf("a pick allocates %v times, want 0", n)
	}
}
