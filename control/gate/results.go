package gate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/control/internal/retest"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// totalsFindings returns what the totals of all services show.
func (j *healthAnalysis) totalsFindings() (found []Finding) {
	marks := 0
	for _, s := range j.totals {
		for _, o := range s.operations {
			marks += len(o.oldCode.Marks)
		}
	}
	const repeatedReading = 2 // the test is not sequential, so it pays for being read again and again
	for _, s := range j.services {
		a := totalsAnalysis{j, s, j.totals[s.name], evidenceThreshold(j.Settings, marks) + repeatedReading}
		if a.serviceTotals == nil || !s.isInChannel && len(s.transitiveCallees) == 0 && j.Channel.Share.Of(j.New.Other()) == 0 {
			continue
		}
		for _, o := range a.sortedOperations() {
			for _, m := range a.measuresOf(o) {
				found = append(found, a.compareResults(o, m)...)
			}
			if s.isInChannel {
				found = append(found, slices.Concat(a.findUnfinished(o), a.findUnused(o), a.compareDurations(o))...)
			}
		}
		found = append(a.addFailedJobs(found), a.findGrowth()...)
	}
	return append(found, j.unattendedGroupFindings()...)
}

// totalsAnalysis compares the totals of one service.
type totalsAnalysis struct {
	*healthAnalysis
	service *serviceAnalysis
	*serviceTotals
	threshold float64
}

// resultMeasure is one kind of bad request.
type resultMeasure struct {
	measure, result string // see [Finding]
	count           func(*outcome.Operation) tallyCounts
	minExcess       float64 // see [tallyTest]
	isBreakage      bool    // a plain difference is [Worse]
}

// mostRate is the additional part of requests for a difference that load or the mix of requests may also cause.
const mostRate = 0.5

// countAmong returns a function that counts a mark among the requests with some kinds of marks.
func countAmong(m outcome.Mark, kinds ...outcome.MarkKind) func(*outcome.Operation) tallyCounts {
	return func(o *outcome.Operation) tallyCounts {
		var total outcome.Tally
		for _, k := range kinds {
			total = total.Plus(o.Sum(k))
		}
		return newTallyCounts(o.Of(m), total)
	}
}

var countFailures = countAmong(outcome.Mark{Kind: outcome.Failed}, outcome.Ended)

// measuresOf returns what is compared for an operation.
func (a *totalsAnalysis) measuresOf(o *operationTotals) (all []resultMeasure) {
	if o.oldCode.Sum(outcome.Ended).All() == 0 {
		if a.isIncomplete || o.isSum || !a.service.isInChannel || len(a.oldCode.heap) == 0 && a.isOnBothColors(o.service) {
			return nil
		}
		return []resultMeasure{{measureNew, "", countFailures, 0, a.oldCode.lacks(o.seriesKey) || !a.isOnBothColors(o.service)}}
	}
	rejections, answers := 0.0, 2*plainRate
	if o.isSum {
		rejections, answers = plainRate, mostRate
	}
	for _, m := range o.newCode.Marks {
		switch {
		case m.Kind == outcome.Rejected:
			all = append(all, resultMeasure{measureAnswer, m.Name, countAmong(m.Mark, outcome.Answered, outcome.Rejected), rejections, true})
		case m.Kind == outcome.Answered:
			all = append(all, resultMeasure{measureAnswer, m.Name, countAmong(m.Mark, outcome.Answered, outcome.Rejected), answers, false})
		case m.Kind == outcome.Throttled:
			all = append(all, resultMeasure{measureAnswer, m.Name, countAmong(m.Mark, outcome.Ended), mostRate, false})
		case m.Kind == outcome.Missed:
			all = append(all, resultMeasure{measureOutcome, m.Name, func(o *outcome.Operation) tallyCounts {
				return newTallyCounts(o.Of(m.Mark), o.Of(outcome.Mark{Kind: outcome.Reported, Name: m.Name}))
			}, rejections, true})
		case o.isSum:
		case m.Kind == outcome.Failed && a.service.isInChannel:
			all = append(all, resultMeasure{"", "", countFailures, plainRate, true})
		case m.Kind == outcome.FailedWith && countFailures(&o.oldCode).step().badRate() >= plainRate: // errors are usual results here
			all = append(all, resultMeasure{measureAnswer, m.Name, countAmong(m.Mark, outcome.Ended), plainRate, false})
		}
	}
	return append(all, a.vanishedMeasures(o)...)
}

// vanishedMeasures returns a measure for each thing that the new code does a tenth as often as the old, or less.
func (a *totalsAnalysis) vanishedMeasures(o *operationTotals) (all []resultMeasure) {
	for _, m := range o.oldCode.Marks {
		measure := ""
		switch {
		case a.isIncomplete || o.isSum:
		case m.Kind == outcome.Called && (!a.Channel.Has(m.Name) || a.Channel.HasOn(m.Name, a.New)): // the plan may remove the service
			measure = measureCalls
		case m.Kind == outcome.Sent:
			measure = measureSends
		case m.Kind == outcome.Reported:
			measure = measureReports
		}
		if measure == "" {
			continue
		}
		if with := countAmong(m.Mark, outcome.Answered); 10*with(&o.newCode).all().badRate() <= with(&o.oldCode).all().badRate() {
			all = append(all, resultMeasure{measure: measure, result: m.Name, count: func(o *outcome.Operation) tallyCounts {
				return newTallyCounts(o.Sum(outcome.Answered).Minus(o.Of(m.Mark)), o.Sum(outcome.Answered))
			}})
		}
	}
	return all
}

// absoluteLimit replaces the old code's requests for what only the new code has.
var absoluteLimit = requestCounts{1000, 10_000}

// compareResults returns the finding of one measure, if it has one.
func (a *totalsAnalysis) compareResults(o *operationTotals, m resultMeasure) []Finding {
	is, old, tolerance := m.count(&o.newCode), m.count(&o.oldCode), a.service.tolerance
	t := tallyTest{tolerance.FailureRatio, tolerance.FailureMargin.Part(), m.minExcess, a.threshold, o.newCode.Sum(outcome.RetryFailed).Recent > 0}
	was, wasInAll, isPast := old.step(), old.all(), a.isAgainstPast(o) && m.measure != measureNew
	if isOutage(wasInAll, was) { // with its growing share, the new code has had more of its requests in the outage
		wasInAll = was
	}
	switch {
	case m.measure == measureNew:
		was, wasInAll, t.toleratedRatio = absoluteLimit, absoluteLimit, 1
	case isPast && was.badRate() <= wasInAll.badRate():
		was = wasInAll
	case !isPast && o.hasEntries && (o.isSum || o.name == ""): // unknown health checks reach each process equally often
		was.total = min(was.total, max(was.bad, int64(a.service.oldPerNewProcess*float64(is.step().total))))
	}
	isSuspect, isProven := t.evaluate(is, was, wasInAll)
	if !isSuspect {
		return nil
	}
	shown := old.step()
	if isPast {
		shown = was
	}
	f := a.newFinding(o, m.measure, m.result, is.step(), shown)
	if excess := max(is.step().badRate(), is.recent.badRate()) - was.badRate(); isProven {
		if f.State = Different; m.isBreakage && (excess >= plainRate || m.measure == measureOutcome) {
			f.State = Worse
		}
	}
	e := a.explainByHostsOf(o, t.tolerated(was).badRate(), m.count)
	if !e.isCertain && m.isBreakage {
		e = cmp.Or(a.explainByUsers(m.result == "", is.all(), t.tolerated(wasInAll).badRate()), e)
	}
	return a.qualify(f, o, e, isPast)
}

// isAgainstPast reports whether the old code has no requests of an operation now.
func (a *totalsAnalysis) isAgainstPast(o *operationTotals) bool {
	if o.followsShare() || a.returnsWithShare(o.seriesKey) {
		return a.Channel.Share.Of(a.New.Other()) == 0
	}
	return o.oldCode.Sum(outcome.Ended).Step() == 0
}

// qualify lowers the state of a finding that another cause may explain, or that rests on the old code's past.
func (a *totalsAnalysis) qualify(f Finding, o *operationTotals, e explanation, isPast bool) []Finding {
	f.applyExplanation(e, false)
	if f.IsAgainstPast = isPast; isPast && (o.followsShare() || a.returnsWithShare(o.seriesKey)) && f.State != Undecided && !e.isCertain {
		if f.State = Different; a.hasPlan {
			f.State, f.retestPercent = Undecided, retest.ForFailures
		}
	}
	return []Finding{f}
}

// newFinding returns a suspicion with its figures.
func (a *totalsAnalysis) newFinding(o *operationTotals, measure, result string, is, was requestCounts) Finding {
	f := Finding{
		Service: o.service, Operation: o.name, Of: unitNameByKind[o.kind], New: a.New, Measure: measure, Result: result, State: Undecided,
		Bad: sdk.Both(was.bad).With(a.New, is.bad), All: sdk.Both(was.total).With(a.New, is.total), evidenceStrength: suspiciousEvidenceThreshold,
	}
	f.Name = f.Service + " " + f.subject()
	return f
}

// maxFewUsers is the largest number of users that can explain a finding.
const maxFewUsers = 5

// explainByUsers judges the new code's requests again without the users who have most of the bad ones.
// s may be nil.
func (s *serviceTotals) explainByUsers(isFailure bool, is requestCounts, tolerated float64) (e explanation) {
	if s == nil {
		return e
	}
	users := maps.Clone(s.users)
	maps.DeleteFunc(users, func(u outcome.UserCount, _ int64) bool { return u.IsFailure != isFailure })
	counts := slices.Sorted(maps.Values(users))
	for _, n := range slices.Backward(counts[max(0, len(counts)-maxFewUsers):]) {
		e.users, e.bad = e.users+1, e.bad+n
		others := requestCounts{max(0, is.bad-e.bad), max(0, is.total-e.bad)}
		excess := float64(is.bad) - tolerated*float64(is.total)
		if float64(e.bad) >= 0.8*excess || float64(e.bad) >= excess/2 && others.evidenceAbove(tolerated) < 3*otherHostsEvidence {
			e.isCertain = e.bad >= int64(e.users)*minTallyEvents
			return e
		}
	}
	return explanation{}
}
