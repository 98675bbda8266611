package compare

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/reference"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// Series is the sequential test of one measure of one subject.
type Series struct {
	counts.Key
	Parts   []counts.Key // what the periods add up
	IsWhole bool         // it has all operations of its kind
	Harm    Harm

	// A request is bad if it has failed. If limit is above 0, it is bad if it is slow instead: the new
	// code's from limit on, the old code's from usual on.
	usual, limit time.Duration
	percentile   int64       // of the old code's durations, at usual
	shift        shiftLimits // only for a [Shift]

	periods          []aggregate.Period
	references       []reference.Kind // of the periods
	followsShare     bool
	oldPerNewProcess float64
	warmSlot         outcome.Slot
	// comesWithTime is for events that may not come with requests, such as the errors of a background task. Each
	// process has as many of them, whatever its share is.
	comesWithTime bool

	test     stats.Sequential
	samples  []stats.Sample
	evidence stats.Evidence
}

// planSeries prepares the series of a service, and returns the number of those that can abort a release. Both colours
// get the same mix of calls, so calls are compared as a whole and by method. Consumer groups and jobs move between the
// colours one by one, so they are compared by name only.
func (t *serviceTests) planSeries() (tests int) {
	add := func(k counts.Key, isWhole bool, parts ...counts.Key) {
		s := t.newSeries(k, parts, t.Fleet.SumByPeriod(parts...))
		s.IsWhole = isWhole
		t.series = append(append(t.series, s), t.latencySeries(*s)...)
	}
	for _, kind := range []outcome.Kind{outcome.Call, outcome.Entry, outcome.Attempt, outcome.Message, outcome.Job} {
		whole, parts := counts.Key{Service: t.Name, Kind: kind}, t.KeysOf(kind)
		hasSum := len(parts) > 1 && !whole.IsBackground()
		if hasSum {
			add(whole, true, parts...)
		}
		for _, part := range parts {
			if part.Operation != "" || len(parts) == 1 {
				add(part, !hasSum, part)
			}
		}
	}
	if logs := t.KeysOf(outcome.Log); len(logs) > 0 {
		withWork := t.KeysOf(outcome.Log, outcome.Call, outcome.Entry, outcome.Message, outcome.Job)
		s := t.newSeries(logs[0], withWork, t.Fleet.SumEvents(logs, withWork))
		s.comesWithTime = true
		s.requireAllReports(t.Fleet)
		t.series = append(t.series, s)
	}
	for _, k := range t.Events {
		parts, periods := t.sumEvents(k)
		s := t.newSeries(k, parts, periods)
		s.IsWhole = true
		t.series = append(t.series, s)
	}
	for _, s := range t.series {
		if s.Harm != Shift { // a shift convicts only far beyond chance
			tests++
		}
	}
	return tests
}

// sumEvents returns the periods of a subject of [aggregate.Service.Events], and the subjects that they add up.
func (t *serviceTests) sumEvents(k counts.Key) ([]counts.Key, []aggregate.Period) {
	parts := append(t.KeysOf(k.Kind.Among()), k)
	return parts, t.Fleet.SumEvents([]counts.Key{k}, parts)
}

// newSeries returns a series of failures.
func (t *serviceTests) newSeries(k counts.Key, parts []counts.Key, periods []aggregate.Period) *Series {
	return &Series{
		Key: k, Parts: parts, Harm: Breakage, periods: periods, warmSlot: t.warmSlot, oldPerNewProcess: t.Fleet.OldPerNewProcess(k),
		references: t.References.OfPeriods(k, periods), followsShare: t.References.FollowsShare(k),
		test: stats.Sequential{Ratio: t.tolerance.FailureRatio, Margin: t.tolerance.FailureMargin.Part(), FirstIncompleteSlot: t.Fleet.FirstUnsampledSlot()},
	}
}

// requireAllReports prepares a test that needs the load of each colour, which a sample of the reports does not show.
func (s *Series) requireAllReports(f *aggregate.Fleet) {
	s.test.FirstIncompleteSlot = f.FirstIncompleteSlot
	if !f.HasBriefReports {
		return
	}
	for n := len(s.periods); n > 0 && s.periods[n-1].To > f.FirstIncompleteSlot; n-- {
		s.periods = s.periods[:n-1]
	}
}

// collectSamples pairs each period of the new code with its reference.
func (s *Series) collectSamples() {
	old := s.oldCode(s.usual)
	if old.All.Total == 0 {
		return
	}
	for i := range s.periods {
		p, kind := &s.periods[i], s.references[i]
		sample := stats.Sample{From: p.From, To: p.To, New: s.CountBad(p.New), Old: s.count(p.Old, s.usual)}
		switch {
		case kind == reference.None:
			continue
		case sample.New.Total == 0:
			continue
		case s.Harm == Shift && !s.hasLittleLoad(p):
			continue
		case kind == reference.Past:
			sample.Old, sample.PastRate = stats.Counts{}, old.ExpectedRate()
			sample.IsTentative = s.followsShare || s.IsLatency()
		case sample.Old.Total == 0:
			continue
		default:
			sample.IsTentative = kind == reference.Mixed
			s.allowForConditions(&sample, p, old.All.Rate())
			s.forgetRetestedSamples()
		}
		s.samples = append(s.samples, sample)
	}
}

// allowForConditions adjusts a sample of both colours to what makes equal code look worse.
func (s *Series) allowForConditions(sample *stats.Sample, p *aggregate.Period, usualRate float64) {
	if s.IsLatency() {
		s.allowForLoad(sample, p, usualRate)
	}
	if s.comesWithTime {
		atEqualLoad := int64(s.oldPerNewProcess * float64(sample.New.Total))
		sample.Old.Total = min(sample.Old.Total, max(1, sample.Old.Bad, atEqualLoad))
	}
}

// forgetRetestedSamples removes the last samples if they rest on the past. A retest replaces them.
func (s *Series) forgetRetestedSamples() {
	if !s.followsShare {
		return
	}
	for n := len(s.samples); n > 0 && s.samples[n-1].PastRate > 0; n-- {
		s.samples = s.samples[:n-1]
	}
}

// IsLatency reports whether slow requests are the bad ones.
func (s *Series) IsLatency() bool { return s.limit > 0 }

// CountBad counts the bad requests of the new code.
func (s *Series) CountBad(requests outcome.Counts) stats.Counts { return s.count(requests, s.limit) }

func (s *Series) count(requests outcome.Counts, slow time.Duration) stats.Counts {
	if s.IsLatency() {
		return stats.Counts{Bad: requests.Latencies.CountAtLeast(slow), Total: requests.Latencies.Total()}
	}
	return stats.Counts{Bad: requests.Failed, Total: requests.Ended}
}

func (s *Series) oldCode(slow time.Duration) reference.OldCode {
	return reference.SumOldCode(s.periods, s.references, func(c outcome.Counts) stats.Counts { return s.count(c, slow) })
}

// Onset returns the slot in which the difference began. The series must have a signal.
func (s *Series) Onset() outcome.Slot { return s.samples[s.evidence.PeakStartIndex].From }

// CountsAfter returns the requests in the periods that end after a slot and have requests of the new code.
// If the old code has too few in them, it returns all of the old code's requests.
func (s *Series) CountsAfter(slot outcome.Slot) (is, was stats.Counts) {
	for i := range s.periods {
		if p := &s.periods[i]; p.To > slot && p.New.Ended > 0 {
			is, was = is.Plus(s.CountBad(p.New)), was.Plus(s.CountBad(p.Old))
		}
	}
	if all := s.oldCode(s.limit).All; was.Total < min(stats.MinOldRequests, all.Total) {
		was = all
	}
	return is, was
}

// ToleratedRate returns about the highest part of bad requests that the new code may have.
func (s *Series) ToleratedRate(old stats.Counts) float64 {
	return min(1, s.test.Ratio*max(old.Rate(), s.rateAbovePercentile())+s.test.Margin)
}

func (s *Series) rateAbovePercentile() float64 { return float64(100-cmp.Or(s.percentile, 100)) / 100 }

// evaluateWithout repeats the test without some samples.
func (s *Series) evaluateWithout(isLeftOut func(stats.Sample) bool) stats.Evidence {
	rest := slices.DeleteFunc(slices.Clone(s.samples), isLeftOut)
	if len(rest) == len(s.samples) {
		return s.evidence
	}
	return s.test.Evaluate(rest)
}
