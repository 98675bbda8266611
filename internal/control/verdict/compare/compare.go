// Package compare is the third stage of the verdict: it tests the new code against its reference, and returns a
// [Signal] for each difference.
//
// series.go, latency.go and shift.go test intervals. results.go and work.go test totals. processes.go, background.go,
// referrals.go and coverage.go observe what needs no statistics. untried.go adds the operations without requests of users.
// neighbors.go runs the tests of intervals and totals on the work of neighbours.
// pace.go, quiet.go and unmet.go say which requests a release waits for.
package compare

import (
	"cmp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/reference"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

const (
	// plainRate is the additional part of bad requests from which on a fault is plain.
	plainRate = 0.1
	// plainFailures is the least number of failures of a plain fault.
	plainFailures = 10
	// mostRate is the additional part of requests for a difference that load or the mix of requests may also cause.
	mostRate = 0.5
	// clearlyMore is a factor between two rates that needs no test.
	clearlyMore = 3
)

// Input contains the results of the earlier stages, and the settings.
type Input struct {
	Fleet              *aggregate.Fleet
	References         reference.Chooser
	Settings           *plan.Health // nil: the defaults
	Crashes            map[string]Crashes
	IsFinal            bool // the old code is about to go
	PrecedesAcceptance bool // an operator is about to accept the new code
	Pace               Pace

	firstSlot outcome.Slot // of the new code
}

// Result is the output of [Run].
type Result struct {
	Signals  []Signal
	Series   map[string][]*Series // by service
	Coverage []Coverage
	// PaceSetters has the work that an automatic hold waits for.
	PaceSetters Subjects
	// Awaited lists the quiet and untried services that need more requests before the old code goes.
	Awaited []string

	sequentialTests, tallyTests int
}

// serviceTests runs the tests of one service.
type serviceTests struct {
	*Input
	*aggregate.Service
	tolerance plan.Tolerance
	warmSlot  outcome.Slot // the end of the new code's warm-up
	series    []*Series
	totals    []operationTests
}

// Run runs all tests. It divides the allowed chance of a false abort among them.
func Run(in Input) Result {
	in.firstSlot = firstSlotOfNewCode(in.Fleet)
	var services []*serviceTests
	var sequentialTests, tallyTests int
	for _, s := range in.Fleet.Services {
		t := &serviceTests{Input: &in, Service: s, tolerance: in.toleranceOf(s), warmSlot: in.Fleet.FirstSlotOf(s) + warmUpSlots}
		sequentialTests += t.planSeries()
		tallyTests += t.planTotals()
		services = append(services, t)
	}
	r, budget := Result{Series: map[string][]*Series{}, sequentialTests: sequentialTests, tallyTests: tallyTests}, BudgetOf(in.Settings)
	for _, t := range services {
		coverage := t.listCoverage()
		found := slices.Concat(
			t.findCrashes(),
			t.testSeries(budget.SequentialThreshold(sequentialTests)),
			t.addFailedJobs(t.testTotals(budget.TallyThreshold(tallyTests))),
			t.findGrowth(),
		)
		if in.IsFinal || in.PrecedesAcceptance {
			found = append(found, t.excuseStandingFailures(t.findOnlyFailures(coverage, found))...)
		}
		quiet, isAwaited := t.testQuietWork(found)
		untried, isTrialAwaited := t.testTrial(coverage)
		unmet, isRampAwaited := t.testUnmetRamp()
		if found = slices.Concat(found, quiet, untried, unmet); isAwaited || isTrialAwaited || isRampAwaited {
			r.Awaited = append(r.Awaited, t.Name)
		}
		r.Signals, r.Series[t.Name], r.Coverage = append(r.Signals, found...), t.series, append(r.Coverage, coverage...)
	}
	if in.IsFinal {
		r.Signals = slices.Concat(r.Signals, in.findRequired(r.Coverage), in.findUntriedWorkers(r.Coverage))
	}
	r.Signals = slices.Concat(r.Signals, in.findUnattendedGroups(), in.findReferrals(), in.findBrakes())
	r.PaceSetters = in.findPaceSetters(&r)
	return r
}

// excuseStandingFailures marks the failures of a bystander as [Unrelated] if the old colour has had no success either.
func (t *serviceTests) excuseStandingFailures(found []Signal) []Signal {
	for i := range found {
		if s := &found[i]; t.IsBystander && s.Old.Bad == s.Old.Total {
			s.Harm = Unrelated
		}
	}
	return found
}

// BudgetOf returns the error budget of the settings, which may be nil.
func BudgetOf(settings *plan.Health) stats.Budget {
	chance := plan.DefaultFalseAborts
	if settings != nil {
		chance = cmp.Or(settings.FalseAborts, chance)
	}
	return stats.Budget(chance.Part())
}

// toleranceOf returns the tolerance of a service. A caller passes on the failures and delays of the
// services that it calls, so it tolerates as much as the plan allows them.
func (in *Input) toleranceOf(s *aggregate.Service) plan.Tolerance {
	t := in.Settings.ToleranceOf(s.Name)
	if in.Settings == nil {
		return t
	}
	if _, hasOwn := in.Settings.Services[s.Name]; hasOwn {
		return t
	}
	for callee := range s.Callees {
		other := in.Settings.ToleranceOf(callee)
		t.FailureRatio, t.FailureMargin = max(t.FailureRatio, other.FailureRatio), new(max(*t.FailureMargin, *other.FailureMargin))
		t.LatencyRatio, t.LatencyMargin = max(t.LatencyRatio, other.LatencyRatio), new(max(*t.LatencyMargin, *other.LatencyMargin))
	}
	return t
}
