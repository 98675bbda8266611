package balance

import (
	"sync/atomic"
	"time"
)

// Load counts the calls in flight at one instance. The zero Load has none.
type Load struct{ calls atomic.Int64 }

// Begin adds a call.
func (l *Load) Begin() { l.calls.Add(1) }

// End removes a call that was added by Begin.
func (l *Load) End() { l.calls.Add(-1) }

// InFlight returns the number of calls in flight.
func (l *Load) InFlight() int64 { return l.calls.Load() }

// Instance contains the properties of an instance that the choice depends on.
type Instance struct {
	Weight    int64
	StartedAt time.Time     // when it started; zero: long ago
	Warmup    time.Duration // duration after the start in which its weight grows
	Load      *Load         // shared by all lists that contain the instance
}

// WeightAt returns the weight at the given time, and whether it is still growing. During the
// warm-up it grows from 1 in proportion to the time since the start. A start that is further in the
// future than the duration of the warm-up means a wrong clock; WeightAt ignores it.
func (i Instance) WeightAt(now time.Time) (weight int64, warming bool) {
	if i.Weight <= 0 || i.StartedAt.IsZero() {
		return max(0, i.Weight), false
	}
	age := now.Sub(i.StartedAt)
	if age >= i.Warmup || age <= -i.Warmup {
		return i.Weight, false
	}
	return max(1, int64(float64(i.Weight)*float64(age)/float64(i.Warmup))), true
}

// List picks among instances. Its methods may be called concurrently.
type List struct {
	instances []Instance
	loads     []*Load // the loads of the instances, adjacent in memory
	snapshot  atomic.Pointer[weightSnapshot]
}

// weightSnapshot holds the weights at one point in time.
type weightSnapshot struct {
	table       *Table
	weights     []int64
	isWarmingUp bool
}

// NewList returns a list with the weights at the time now. It needs at least one instance. The list
// keeps the slice.
func NewList(instances []Instance, now time.Time) *List {
	l := &List{instances: instances, loads: make([]*Load, len(instances))}
	for i := range instances {
		l.loads[i] = instances[i].Load
	}
	l.Refresh(now)
	return l
}

// Refresh recalculates the weights for the time now.
func (l *List) Refresh(now time.Time) {
	w := &weightSnapshot{weights: make([]int64, len(l.instances))}
	for i := range l.instances {
		weight, grows := l.instances[i].WeightAt(now)
		w.weights[i] = weight
		w.isWarmingUp = w.isWarmingUp || grows
	}
	w.weights = effectiveWeights(w.weights)
	w.table = NewTable(w.weights)
	l.snapshot.Store(w)
}

// IsWarmingUp reports whether an instance was still warming up at the last calculation. The weights
// must then be refreshed later.
func (l *List) IsWarmingUp() bool { return l.snapshot.Load().isWarmingUp }

// Pick returns the position of the instance for the next call. It picks a random instance by
// weight. If this instance has calls in flight, Pick picks a second one, and returns the one with
// fewer calls in proportion to its weight.
func (l *List) Pick() int {
	w := l.snapshot.Load()
	first := w.table.Pick()
	busy := l.loads[first].InFlight()
	if busy <= 0 {
		return first
	}
	second := w.table.Pick()
	if l.loads[second].InFlight()*w.weights[first] < busy*w.weights[second] {
		return second
	}
	return first
}
