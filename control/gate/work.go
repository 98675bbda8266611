package gate

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// findUnfinished returns a finding if work of the new code begins and does not end, while the old code's does.
func (a *totalsAnalysis) findUnfinished(o *operationTotals) []Finding {
	isNew := o.kind == outcome.Message && !a.isIncomplete && len(o.oldCode.Marks) == 0 && a.oldCode.lacks(o.seriesKey)
	if o.newCode.Late == 0 || o.name == "" && !o.isSum && a.sortedOperations()[0].isSum {
		return nil
	}
	running := func(o *outcome.Operation) requestCounts {
		return requestCounts{o.Late, o.Late + o.Sum(outcome.Ended).Recent}
	}
	// Streams are late on both colours, and so is everything while a database behind both hangs.
	was := newTallyCounts(o.oldCode.Sum(outcome.BecameLate), o.oldCode.Sum(outcome.Ended).Plus(o.oldCode.Sum(outcome.BecameLate))).all()
	newEnded := o.newCode.Sum(outcome.Ended).All()
	if isNew && newEnded == 0 {
		was = absoluteLimit
	}
	t := tallyTest{toleratedRatio: a.service.tolerance.FailureRatio, toleratedMargin: a.service.tolerance.FailureMargin.Part(), minExcess: plainRate}
	is, ever := running(&o.newCode), requestCounts{o.newCode.Late, o.newCode.Late + newEnded}
	if t.evidence(is, was) < confirmingTallyEvidence*2 || !t.exceeds(is, running(&o.oldCode)) || ever.badRate() <= 3*was.badRate() {
		return nil
	}
	isPast, shown := a.isAgainstPast(o) && !isNew, running(&o.oldCode)
	if isPast {
		shown = was
	}
	f := a.newFinding(o, measureUnfinished, "", is, shown)
	// A new stream is late too, but it does not keep other requests from ending.
	isPlain := !isNew && is.badRate() >= 1-plainRate && o.oldCode.Late == 0 && (t.evidence(is, was) >= a.threshold || isBlockedWorker(o.name, ever, was))
	switch stuck := o.newCode.Stuck; {
	case isPlain && stuck >= min(is.bad, minTallyEvents):
		f.State = Worse
	case !isPlain && stuck > 0:
		f.State = Different
	}
	e := a.explainByHostsOf(o, plainRate, func(o *outcome.Operation) tallyCounts { return tallyCounts{settled: running(o)} })
	return a.qualify(f, o, e, isPast)
}

// busyRequests is the number of requests whose absence is no chance.
const busyRequests = 30

// expectedRequests returns how many requests of an operation the new code would have had, by those of the old code.
func (j *healthAnalysis) expectedRequests(o *operationTotals) float64 {
	ended, share := o.oldCode.Sum(outcome.Ended), j.Channel.Share
	if !o.followsShare() || share.Of(j.New.Other()) == 0 {
		return float64(ended.All())
	}
	return float64(ended.Settled) * min(1, float64(share.Of(j.New))/float64(share.Of(j.New.Other())))
}

// findUnused returns a finding if the new code has lost a busy consumer group or route. Other operations may be
// silent because their callers, such as jobs, still run on the old code.
func (a *totalsAnalysis) findUnused(o *operationTotals) []Finding {
	expected := a.expectedRequests(o)
	if a.isIncomplete || o.name == "" || len(o.newCode.Marks) > 0 || expected < busyRequests || !a.isOnBothColors(o.service) {
		return nil
	}
	isLost := o.kind == outcome.Message && a.newCode.lacks(o.seriesKey) && a.oldCode.work[o.withoutTopic()]
	if unrouted := a.operations[seriesKey{o.service, outcome.Call, ""}]; unrouted != nil && o.kind == outcome.Call {
		isLost = float64(unrouted.newCode.Sum(outcome.Rejected).All()-unrouted.oldCode.Sum(outcome.Rejected).All()) >= expected/2
	}
	if !isLost {
		return nil
	}
	f := a.newFinding(o, measureUnused, "", requestCounts{}, requestCounts{0, o.oldCode.Sum(outcome.Ended).All()})
	f.State, f.Name = Different, o.service+" "+o.withoutTopic().name+" "+measureUnused
	return []Finding{f}
}

// typicalDuration returns about the geometric mean of an operation's durations in a period, or 0 if it has too few.
func typicalDuration(o *outcome.Operation, least int64, period func(outcome.Tally) int64) time.Duration {
	n := period(o.Sum(outcome.Timed))
	if n < least {
		return 0
	}
	return outcome.BinUpperBound(int(min(period(o.Sum(outcome.BinSum))/n, outcome.BinCount-1)))
}

// compareDurations returns a finding if one of several operations is far slower at a comparable load. The
// history has durations only for the busiest operations.
func (a *totalsAnalysis) compareDurations(o *operationTotals) []Finding {
	step, settled, recent := outcome.Tally.Step, func(t outcome.Tally) int64 { return t.Settled }, func(t outcome.Tally) int64 { return t.Recent }
	is, was := typicalDuration(&o.newCode, minLatencySamples/2, step), typicalDuration(&o.oldCode, minLatencySamples/2, step)
	if o.isSum || len(a.operations) == 1 || is == 0 || was == 0 || a.Channel.Share.Of(a.New.Other()) == 0 {
		return nil
	}
	const maxLoadRatio = 6
	load := a.oldPerNewReporter(o.seriesKey, a.service.oldPerNewProcess) * float64(o.newCode.Sum(outcome.Ended).Step()) / float64(o.oldCode.Sum(outcome.Ended).Step())
	load = math.Max(load, 1/load)
	usual := max(was, typicalDuration(&o.oldCode, 1, recent), typicalDuration(&o.oldCode, 1, outcome.Tally.All))
	limit := max(time.Duration(2*a.service.tolerance.LatencyRatio*load*float64(usual)), usual+4**a.service.tolerance.LatencyMargin)
	if load > maxLoadRatio || is < limit || typicalDuration(&o.newCode, 1, recent) < limit {
		return nil
	}
	slowHosts := slices.DeleteFunc(slices.Clone(o.newCodeByHost), func(h hostOperation) bool { return typicalDuration(h.Operation, 1, outcome.Tally.All) < limit/2 })
	f := a.newFinding(o, measureDuration, "", requestCounts{0, int64(is)}, requestCounts{0, int64(was)})
	f.isNote = 2*len(slowHosts) <= len(o.newCodeByHost) || len(a.newCode.heap) == 1 && len(a.oldCode.heap) > 2
	if typicalDuration(&o.newCode, minLatencySamples, settled) >= limit && outcome.SlotOf(a.counts.reportedUntil) >= a.service.warmSlot+slotsPerMinute/2 {
		f.State = Worse
	}
	return []Finding{f}
}

// findGrowth returns a note for each resource that grows in this step beyond what the old code has ever needed.
func (a *totalsAnalysis) findGrowth() (notes []Finding) {
	for _, r := range []struct {
		measure     string
		is, was     []outcome.Gauge
		least, unit int64
	}{{measureHeap, a.newCode.heap, a.oldCode.heap, 16 << 10, 1 << 10}, {measureGoroutines, a.newCode.goroutines, a.oldCode.goroutines, 100, 1}} {
		is, was := medianGauge(r.is), medianGauge(r.was)
		if is.AtStep > 0 && was.Peak > 0 && is.Now-is.AtStep >= max(r.least, is.AtStep/10) && is.Now >= was.Peak*3/2 {
			f := Finding{Service: a.service.name, Of: unitProcesses, New: a.New, Measure: r.measure, State: Undecided, Name: a.service.name + " " + r.measure, isNote: true}
			f.Bad, f.All = f.Bad.With(a.New, is.AtStep/r.unit), sdk.Both(was.Peak/r.unit).With(a.New, is.Now/r.unit)
			notes = append(notes, f)
		}
	}
	return notes
}

// medianGauge sorts the gauges and returns that of a typical process.
func medianGauge(all []outcome.Gauge) outcome.Gauge {
	if len(all) == 0 {
		return outcome.Gauge{}
	}
	slices.SortFunc(all, func(a, b outcome.Gauge) int { return int(a.Peak - b.Peak) })
	return all[len(all)/2]
}
