package compare

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/reference"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// TotalsSource contains the totals behind a signal.
type TotalsSource struct {
	Operation *aggregate.Operation
	Count     aggregate.Counter
	// The parts of bad requests that the new code may have, and their ratio to those of the old code.
	ToleratedInStep, ToleratedInAll, ToleratedRatio float64
	HasUsers                                        bool // processes report the users with such requests
}

// operationTests lists what is tested in the totals of one operation.
type operationTests struct {
	*aggregate.Operation
	results []resultTest
}

// resultTest is the test of one kind of bad request.
type resultTest struct {
	measure, result string // see [Signal]
	count           aggregate.Counter
	minExcess       float64 // see [stats.TallyTest]
	harm            Harm    // of a plain difference
}

// planTotals prepares the tests of a service's totals, and returns their number.
func (t *serviceTests) planTotals() (tests int) {
	operations := t.Operations
	if t.HasSeveralCalls {
		operations = append([]*aggregate.Operation{t.AllCalls}, operations...)
	}
	for _, o := range operations {
		if t.References.OfTotals(o) == reference.None {
			continue
		}
		results := t.newWorkTests(o)
		if o.Old.Sum(outcome.Ended).All() > 0 {
			results = append(t.markTests(o), t.vanishedMarkTests(o)...)
		}
		t.totals, tests = append(t.totals, operationTests{o, results}), tests+max(1, len(results))
	}
	return tests
}

func (t *serviceTests) testTotals(threshold float64) (found []Signal) {
	test := stats.TallyTest{Ratio: t.tolerance.FailureRatio, Margin: t.tolerance.FailureMargin.Part(), Threshold: threshold}
	for _, o := range t.totals {
		for _, r := range o.results {
			found = append(found, t.testResult(o.Operation, r, test)...)
		}
		if t.IsInChannel {
			found = append(found, slices.Concat(t.testUnfinished(o.Operation, test), t.findUnused(o.Operation), t.testDurations(o.Operation))...)
		}
	}
	return found
}

// newWorkTests returns the tests for an operation that the old code has not done.
func (t *serviceTests) newWorkTests(o *aggregate.Operation) []resultTest {
	harm := Change
	switch {
	case t.IsIncomplete,
		o.IsSum,
		!t.IsInChannel,
		t.LacksOldTotals():
		return nil
	case t.Old.Lacks(o.Key) || !t.IsOnBothColors:
		harm = Breakage
	}
	return []resultTest{{NewWork, "", aggregate.CountFailures, 0, harm}}
}

// markTests returns a test for each result that the new code has had.
func (t *serviceTests) markTests(o *aggregate.Operation) (all []resultTest) {
	rejections, answers := 0.0, 2*plainRate
	if o.IsSum {
		rejections, answers = plainRate, mostRate
	}
	for _, m := range o.New.Marks {
		switch {
		case m.Kind == outcome.Rejected:
			all = append(all, resultTest{Answer, m.Name, aggregate.CountAmong(m.Mark, outcome.Answered, outcome.Rejected), rejections, Breakage})
		case m.Kind == outcome.Answered:
			all = append(all, resultTest{Answer, m.Name, aggregate.CountAmong(m.Mark, outcome.Answered, outcome.Rejected), answers, Change})
		case m.Kind == outcome.Throttled:
			all = append(all, resultTest{Answer, m.Name, aggregate.CountAmong(m.Mark, outcome.Ended), mostRate, Change})
		case m.Kind == outcome.Missed:
			all = append(all, resultTest{Outcome, m.Name, func(o *outcome.Operation) stats.Tally {
				return stats.NewTally(o.Of(m.Mark), o.Of(outcome.Mark{Kind: outcome.Reported, Name: m.Name}))
			}, rejections, Breakage})
		case o.IsSum:
		case m.Kind == outcome.Failed && t.IsInChannel:
			all = append(all, resultTest{"", "", aggregate.CountFailures, plainRate, Breakage})
		case m.Kind == outcome.FailedAs && t.comparesCauses(o):
			all = append(all, resultTest{Answer, m.Name, aggregate.CountAmong(m.Mark, outcome.Ended), 0, Breakage})
		case m.Kind == outcome.FailedWith && t.comparesCauses(o) && o.New.Of(outcome.Mark{Kind: outcome.FailedAs, Name: m.Name}).All() > 0:
			// The code is also a cause, and has the test above.
		case m.Kind == outcome.FailedWith && aggregate.CountFailures(&o.Old).Step().Rate() >= plainRate: // errors are usual results here
			all = append(all, resultTest{Answer, m.Name, aggregate.CountAmong(m.Mark, outcome.Ended), plainRate, Change})
		}
	}
	return all
}

// usualFailureRate is the part of failed requests from which the tolerance for more of them can hide a new cause.
const usualFailureRate = 0.01

// comparesCauses reports whether each cause of an operation's failures gets a test of its own.
func (t *serviceTests) comparesCauses(o *aggregate.Operation) bool {
	return t.IsInChannel && aggregate.CountFailures(&o.Old).Step().Rate() >= usualFailureRate
}

var measureByVanishedMark = map[outcome.MarkKind]string{outcome.Called: Calls, outcome.Sent: Sends, outcome.Reported: Reports}

// vanishedMarkTests returns a test for each thing that the new code does a tenth as often as the old, or less.
func (t *serviceTests) vanishedMarkTests(o *aggregate.Operation) (all []resultTest) {
	if t.IsIncomplete || o.IsSum {
		return nil
	}
	for _, m := range o.Old.Marks {
		switch name, with := measureByVanishedMark[m.Kind], aggregate.CountAmong(m.Mark, outcome.Answered); {
		case name == "":
		case name == Calls && t.isRemovedService(m.Name):
		case 10*with(&o.New).All().Rate() <= with(&o.Old).All().Rate():
			all = append(all, resultTest{name, m.Name, func(o *outcome.Operation) stats.Tally {
				return stats.NewTally(o.Sum(outcome.Answered).Minus(o.Of(m.Mark)), o.Sum(outcome.Answered))
			}, 0, Change})
		}
	}
	return all
}

func (in *Input) isRemovedService(name string) bool {
	return in.Fleet.Channel.Has(name) && !in.Fleet.Channel.HasOn(name, in.Fleet.New)
}

// testResult returns the signal of one kind of bad request, if it has one.
func (t *serviceTests) testResult(o *aggregate.Operation, r resultTest, test stats.TallyTest) []Signal {
	test.MinExcess, test.IsBlocked = r.minExcess, o.New.Sum(outcome.RetryFailed).Recent > 0
	is, old := r.count(&o.New), r.count(&o.Old)
	was, shown := reference.OldCode{All: old.All(), Recent: old.Step()}, old.Step()
	if was.IsInOutage() { // with its growing share, the new code has had more of its requests in the outage
		was.All = was.Recent
	}
	isPast := t.References.OfTotals(o) == reference.Past
	switch {
	case r.measure == NewWork:
		was.All, was.Recent, test.Ratio, isPast = reference.Limit, reference.Limit, 1, false
	case isPast:
		if was.Recent.Rate() <= was.All.Rate() {
			was.Recent, shown = was.All, was.All
		}
	case o.HasEntries && o.Operation == "": // unknown health checks reach each process equally often
		atEqualLoad := int64(t.Fleet.OldPerNewProcess(o.Key) * float64(is.Step().Total))
		was.Recent.Total = min(was.Recent.Total, max(was.Recent.Bad, atEqualLoad))
	}
	isSuspect, isProven := test.Evaluate(is, was.Recent, was.All)
	if !isSuspect {
		return nil
	}
	s := newSignal(figuresOf(o.Key, is.Step(), shown), r.harm, r.measure, r.result)
	isNeverIntended := r.measure == Outcome || r.measure == Answer && r.result == outcome.Panic
	if excess := max(is.Step().Rate(), is.Recent.Rate()) - was.Recent.Rate(); excess < plainRate && !isNeverIntended {
		s.Harm = Change
	}
	s.Totals = &TotalsSource{
		Operation: o, Count: r.count, HasUsers: r.harm == Breakage, ToleratedRatio: t.tolerance.FailureRatio,
		ToleratedInStep: test.Tolerated(was.Recent).Rate(), ToleratedInAll: test.Tolerated(was.All).Rate(),
	}
	return []Signal{t.withLevel(s, isProven, isPast)}
}

// withLevel returns a signal of totals with its level and its reference.
func (t *serviceTests) withLevel(s Signal, isProven, isPast bool) Signal {
	s.IsAgainstPast, s.FollowsShare = isPast, t.References.FollowsShare(s.Totals.Operation.Key)
	switch {
	case !isProven:
	case isPast && s.FollowsShare:
		s.Level = Likely
	default:
		s.Level = Proven
	}
	return s
}
