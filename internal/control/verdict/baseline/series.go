package baseline

import (
	"maps"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// sampleScope has the kinds in a new level. It is what all supported versions count, because the release may
	// update the SDK after the baseline.
	sampleScope = outcome.WithDelivery
	// answerScope shows whether a service answers at all. It takes neither cut answers nor blamed events for failures.
	answerScope = outcome.WithOuter
)

// storedScope returns the scope for the marks of a stored [Level] or [Recovery].
func storedScope(hasOuter, hasDelivery bool) outcome.Scope {
	switch {
	case hasDelivery:
		return outcome.WithDelivery
	case hasOuter:
		return outcome.WithOuter
	}
	return 0
}

// series has the newest work of a subject.
type series struct {
	columns map[column]slotCounts
	sums    map[sumKey]slotCounts // the results of bySlot so far
	excuses *series               // its cancelled calls may explain the failures, see [Counts.ExcuseCancellations]
	rate    float64               // requests a second on both colours

	byOperation sdk.PerColor[map[string]timing]
	queues      queues // of messages
}

type column struct {
	kind  outcome.Kind
	color sdk.Color
}

type sumKey struct {
	color sdk.Color
	scope outcome.Scope
}

func newSeries() *series {
	s := &series{columns: map[column]slotCounts{}, sums: map[sumKey]slotCounts{}, queues: newQueues()}
	s.byOperation.Blue = map[string]timing{}
	s.byOperation.Green = map[string]timing{}
	return s
}

type slotCounts map[outcome.Slot]outcome.Counts

func (s slotCounts) add(slot outcome.Slot, counts outcome.Counts) {
	sum := s[slot]
	sum.Add(counts)
	s[slot] = sum
}

// add adds an interval. It must precede all calls of bySlot.
func (s *series) add(kind outcome.Kind, color sdk.Color, in *outcome.Interval) {
	slots := s.of(kind, color)
	if slots == nil {
		slots = slotCounts{}
		s.columns[column{kind, color}] = slots
	}
	slots.add(in.From, in.Counts)
}

// dropSlotsFrom removes a slot and all later ones. It must precede all calls of bySlot.
func (s *series) dropSlotsFrom(first outcome.Slot) {
	for _, slots := range s.columns {
		maps.DeleteFunc(slots, func(slot outcome.Slot, _ outcome.Counts) bool { return slot >= first })
	}
}

// of returns the counts of one kind. s may be nil.
func (s *series) of(kind outcome.Kind, color sdk.Color) slotCounts {
	if s == nil {
		return nil
	}
	return s.columns[column{kind, color}]
}

// has reports whether a colour has counts of a kind. s may be nil.
func (s *series) has(kind outcome.Kind) bool {
	return len(s.of(kind, sdk.Blue))+len(s.of(kind, sdk.Green)) > 0
}

// without returns a copy that lacks one kind.
func (s *series) without(kind outcome.Kind) *series {
	rest := *s
	rest.columns, rest.sums = maps.Clone(s.columns), map[sumKey]slotCounts{}
	maps.DeleteFunc(rest.columns, func(c column, _ slotCounts) bool { return c.kind == kind })
	return &rest
}

// excusedBy returns a copy whose failures the cancelled calls of another series may explain.
func (s *series) excusedBy(calls *series) *series {
	excused := *s
	excused.excuses, excused.sums = calls, map[sumKey]slotCounts{}
	return &excused
}

// bySlot returns the sum of a colour's kinds in a scope, for the slots with requests. The caller must not change it.
// s may be nil.
func (s *series) bySlot(color sdk.Color, scope outcome.Scope) slotCounts {
	if s == nil {
		return nil
	}
	key := sumKey{color, scope}
	if s.sums[key] == nil {
		s.sums[key] = s.sumColumns(color, scope)
	}
	return s.sums[key]
}

func (s *series) sumColumns(color sdk.Color, scope outcome.Scope) slotCounts {
	sum := slotCounts{}
	add := func(isBlamed bool) {
		for c, slots := range s.columns {
			if c.color != color || c.kind.IsBlamed() != isBlamed || !c.kind.HasEffect() {
				continue
			}
			for slot, counts := range slots {
				sum.add(slot, c.kind.Effect(counts, scope))
			}
		}
	}
	add(false)
	excuses := s.excuses.of(outcome.Canceled, color)
	for slot, counts := range sum { // this also keeps a retraction without its failure from hiding a blamed event
		if counts.Failed != 0 && stats.AccountsFor(outcome.Canceled.Effect(excuses[slot], scope).Failed, counts.Failed) {
			counts.Failed = 0
			sum[slot] = counts
		}
	}
	add(true)
	for slot, counts := range sum {
		counts.Failed -= s.of(outcome.Saved, color)[slot].Failed // users have not met these failures
		if counts.Clamp(); counts.Ended == 0 {
			delete(sum, slot)
		} else {
			sum[slot] = counts
		}
	}
	return sum
}
