package compare

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/reference"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// countLate counts the late work among the work that runs now or has just ended.
func countLate(o *outcome.Operation) stats.Tally {
	return stats.Tally{Settled: stats.Counts{Bad: o.Late, Total: o.Late + o.Sum(outcome.Ended).Recent}}
}

// testUnfinished returns a signal if work of the new code begins and does not end, while the old code's does.
func (t *serviceTests) testUnfinished(o *aggregate.Operation, test stats.TallyTest) []Signal {
	isLeftToSum := t.HasSeveralCalls && o == t.UnnamedCalls()
	if o.New.Late == 0 || isLeftToSum {
		return nil
	}
	// Streams are late on both colours, and so is everything while a database behind both hangs.
	is, oldNow, becameLate := countLate(&o.New).All(), countLate(&o.Old).All(), o.Old.Sum(outcome.BecameLate)
	was := stats.NewTally(becameLate, o.Old.Sum(outcome.Ended).Plus(becameLate)).All()
	ever := stats.Counts{Bad: o.New.Late, Total: o.New.Late + o.New.Sum(outcome.Ended).All()}
	isNew := t.isNewGroup(o)
	if isNew && ever.IsAllBad() {
		was = reference.Limit
	}
	test.MinExcess = plainRate
	harm, minStuck := Change, int64(1)
	switch evidence := test.Evidence(is, was); {
	case evidence < 2*stats.Noticeable,
		!test.Exceeds(is, oldNow),
		ever.Rate() <= clearlyMore*was.Rate():
		return nil
	case isNew:
	case is.Rate() < 1-plainRate: // a new stream is late too, but it does not keep other requests from ending
	case o.Old.Late > 0:
	case evidence >= test.Threshold || isBlockedWorker(o.Operation, ever, was):
		harm, minStuck = Breakage, min(is.Bad, stats.MinEvents)
	}
	s := newSignal(figuresOf(o.Key, is, oldNow), harm, Unfinished, "")
	isPast := t.References.OfTotals(o) == reference.Past && !isNew
	if isPast {
		s.Old = was
	}
	s.Totals = &TotalsSource{Operation: o, Count: countLate, ToleratedInStep: plainRate, ToleratedRatio: test.Ratio}
	return []Signal{t.withLevel(s, o.New.Stuck >= minStuck, isPast)}
}

// isNewGroup reports whether only the new code has the consumer group of an operation.
func (t *serviceTests) isNewGroup(o *aggregate.Operation) bool {
	if o.Kind != outcome.Message || t.IsIncomplete {
		return false
	}
	return len(o.Old.Marks) == 0 && t.Old.Lacks(o.Key)
}

// DurationSource contains the totals behind a signal of the measure [Duration].
type DurationSource struct {
	Operation *aggregate.Operation
	limit     time.Duration
}

// IsSlow reports whether the operation is slow in one process.
func (d *DurationSource) IsSlow(o *outcome.Operation) bool {
	return typicalDuration(o, 1, outcome.Tally.All) >= d.limit/2
}

// typicalDuration returns about the geometric mean of an operation's durations in a period, or 0 if it has too few.
func typicalDuration(o *outcome.Operation, least int64, period func(outcome.Tally) int64) time.Duration {
	n := period(o.Sum(outcome.Timed))
	if n < least {
		return 0
	}
	return outcome.BinUpperBound(int(min(period(o.Sum(outcome.BinSum))/n, outcome.BinCount-1)))
}

func settledPart(t outcome.Tally) int64 { return t.Settled }
func recentPart(t outcome.Tally) int64  { return t.Recent }

// testDurations returns a signal if one of several operations is far slower at a comparable load. The
// intervals have durations only for the busiest operations.
func (t *serviceTests) testDurations(o *aggregate.Operation) []Signal {
	is, was := typicalDuration(&o.New, MinDurations/2, outcome.Tally.Step), typicalDuration(&o.Old, MinDurations/2, outcome.Tally.Step)
	switch {
	case o.IsSum,
		len(t.Operations) == 1,
		min(is, was) == 0,
		t.References.IsNewCodeAlone():
		return nil
	}
	load := t.Fleet.OldPerNewProcess(o.Key) * float64(o.New.Sum(outcome.Ended).Step()) / float64(o.Old.Sum(outcome.Ended).Step())
	load = max(load, 1/load)
	usual := max(was, typicalDuration(&o.Old, 1, recentPart), typicalDuration(&o.Old, 1, outcome.Tally.All))
	limit := max(time.Duration(2*t.tolerance.LatencyRatio*load*float64(usual)), usual+4**t.tolerance.LatencyMargin)
	if load > maxLoadRatio || min(is, typicalDuration(&o.New, 1, recentPart)) < limit {
		return nil
	}
	s := newSignal(figuresOf(o.Key, stats.Counts{Total: int64(is)}, stats.Counts{Total: int64(was)}), Slowness, Duration, "")
	s.Durations = &DurationSource{o, limit}
	isWarm := outcome.SlotOf(t.Fleet.ReportedUntil) >= t.warmSlot+aggregate.SlotsPerMinute/2
	if isWarm && typicalDuration(&o.New, MinDurations, settledPart) >= limit {
		s.Level = Proven
	}
	return []Signal{s}
}
