package baseline

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The intervals of a report have the durations of all HTTP routes together. Only its totals have each operation,
// with a geometric mean. So the intervals show that a service is slow and for how long, and the totals show whether
// another mix of operations explains that.

// Durations has the usual geometric mean of operations, by their names. No function changes a Durations.
type Durations map[string]time.Duration

const (
	// Limits of the operations with a usual duration. They keep the stored release small.
	maxOperationsOfLevel  = 16
	maxOperationsOfSample = 200

	// minUsualDurations is the number of timed requests that give an operation a usual duration.
	minUsualDurations = 3
	// minRecentDurations is the number of timed requests that show its present duration.
	minRecentDurations = 8
)

// timing adds up the timed requests of an operation.
type timing struct{ count, binSum outcome.Tally }

func (t timing) plus(o timing) timing { return timing{t.count.Plus(o.count), t.binSum.Plus(o.binSum)} }

// geometricMean returns the mean of at least one duration.
func geometricMean(binSum, count int64) time.Duration {
	return outcome.BinUpperBound(int(min((binSum+count/2)/count, outcome.BinCount-1)))
}

// slowLimit returns the duration from which on a request is slow.
func slowLimit(usual time.Duration, t plan.Tolerance) time.Duration {
	return max(time.Duration(t.LatencyRatio*float64(usual)), usual+*t.LatencyMargin)
}

// addOperations adds the totals of a process to the subjects that have requests.
func (c *Counts) addOperations(ch *sdk.Channel, p *counts.Process) {
	totals, _ := p.Totals()
	for i := range totals.Operations {
		o := &totals.Operations[i]
		own := timing{o.Sum(outcome.Timed), o.Sum(outcome.BinSum)}
		if own.count.All() <= 0 {
			continue
		}
		for _, subject := range subjectsOf(ch, &p.Identity, o.Key) {
			if s := c.series[subject]; s != nil && subject != wholeRequests {
				operations := s.byOperation.Of(sdk.Color(o.Color))
				operations[o.Name] = operations[o.Name].plus(own)
			}
		}
	}
}

// usualDurations returns the present durations of the busiest operations. For a rare one, they cover the whole step.
func (s *series) usualDurations(colors []sdk.Color) Durations {
	sums := map[string]timing{}
	for _, color := range colors {
		for name, t := range s.byOperation.Of(color) {
			sums[name] = sums[name].plus(t)
		}
	}
	names := slices.SortedFunc(maps.Keys(sums), func(a, b string) int {
		return cmp.Or(cmp.Compare(sums[b].count.Step(), sums[a].count.Step()), cmp.Compare(a, b))
	})
	usual := Durations{}
	for _, name := range names[:min(len(names), maxOperationsOfLevel)] {
		if t := sums[name]; t.count.Recent >= minRecentDurations {
			usual[name] = geometricMean(t.binSum.Recent, t.count.Recent)
		} else if t.count.Step() >= minUsualDurations {
			usual[name] = geometricMean(t.binSum.Step(), t.count.Step())
		}
	}
	if len(usual) == 0 {
		return nil
	}
	return usual
}

// isExplainedByMix reports whether the slow requests of a colour may be those of an operation that is always slow.
// It returns false if the durations of the operations are unknown.
func (s *series) isExplainedByMix(color sdk.Color, usual Level, t plan.Tolerance) bool {
	if len(usual.Operations) == 0 {
		return false
	}
	operations := s.byOperation.Of(color)
	hasSlowOperation := usual.Operations.hasOperationFrom(slowLimit(usual.P90, t)/2, operations)
	return hasSlowOperation && !usual.Operations.haveGrown(operations, t)
}

// hasOperationFrom reports whether one of the operations usually takes least or longer. An operation without a
// usual duration counts with all of its requests.
func (d Durations) hasOperationFrom(least time.Duration, operations map[string]timing) bool {
	for name, t := range operations {
		if cmp.Or(d[name], geometricMean(t.binSum.All(), t.count.All())) >= least {
			return true
		}
	}
	return false
}

// haveGrown reports whether an operation has become slower than it was, or all operations together. If half of its
// requests are slow, their mean is at least halfway to the limit.
func (d Durations) haveGrown(operations map[string]timing, t plan.Tolerance) bool {
	var count, excess int64
	for name, usual := range d {
		recent := operations[name]
		halfway := int64(outcome.Bin(usual-1)+outcome.Bin(slowLimit(usual, t)-1)) / 2
		ownExcess := recent.binSum.Recent - halfway*recent.count.Recent
		if recent.count.Recent >= minRecentDurations && ownExcess >= 0 {
			return true
		}
		count += recent.count.Recent
		excess += ownExcess
	}
	return count >= minRecentDurations && excess >= 0
}

// fill returns the durations with the operations that only other has. Durations without operations stay so.
func (d Durations) fill(other Durations) Durations {
	if len(d) == 0 {
		return d
	}
	return fillNames(d, other)
}

// fillNames returns a copy of a map, which is not nil, with the entries that only other has, as far as a level has room.
func fillNames[M ~map[string]V, V any](known, other M) M {
	filled := maps.Clone(known)
	for _, name := range slices.Sorted(maps.Keys(other)) {
		if _, isKnown := known[name]; !isKnown && len(filled) < maxOperationsOfLevel {
			filled[name] = other[name]
		}
	}
	return filled
}

// worst returns the durations with those of other, where they are longer.
func (d Durations) worst(other Durations) Durations {
	worst := maps.Clone(d)
	for name, usual := range d {
		worst[name] = max(usual, other[name])
	}
	return worst
}

// limitOperations removes the operations, topics and jobs of the last levels, until the rest fits into the sample.
func (s Sample) limitOperations() Sample {
	count := 0
	for i := range s {
		if count += len(s[i].Operations) + len(s[i].Topics) + len(s[i].Jobs); count > maxOperationsOfSample {
			s[i].Operations, s[i].Topics, s[i].Jobs = nil, nil, nil
		}
	}
	return s
}
