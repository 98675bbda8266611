package compare

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/reference"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// RunForNeighbors tests the work that neighbours have done for each colour. in.Fleet has their counts, and own is the
// fleet of the channel, with the result of its tests.
//
// Good code changes which operations it calls, and how often. So only single operations are compared, in the seconds in
// which both colours have used them. A signal is a [Breakage] only if it has [plainRate] more failures.
//
// The tests of the channel keep their threshold, so neighbours do not weaken them.
func RunForNeighbors(in Input, own *aggregate.Fleet, ownResult *Result) Result {
	var services []*serviceTests
	sequentialTests, tallyTests := ownResult.sequentialTests, ownResult.tallyTests
	for _, s := range in.Fleet.Services {
		t := &serviceTests{Input: &in, Service: s, tolerance: in.toleranceOf(own.Service(s.Name)), warmSlot: in.Fleet.FirstSlotOf(s) + warmUpSlots}
		t.planOperations()
		sequentialTests += len(t.series)
		for _, o := range t.totals {
			tallyTests += len(o.results)
		}
		services = append(services, t)
	}
	r, budget, newPerOld := Result{Series: map[string][]*Series{}}, BudgetOf(in.Settings), newPerOldRequest(own)
	for _, t := range services {
		threshold := budget.TallyThreshold(tallyTests)
		signals := slices.Concat(t.testSeries(budget.SequentialThreshold(sequentialTests)), t.testTotals(threshold))
		for i := range signals {
			if selectsUsers(own.Channel) && !t.hasMoreFailuresInAll(signals[i].Operation, threshold) {
				signals[i].Harm = Change
			}
		}
		for _, s := range append(signals, t.findBlockedQueues(threshold)...) {
			if !t.failsPlainlyMore(&s, newPerOld) {
				s.Harm = Change
			}
			if !s.IsAgainstPast {
				r.Signals = append(r.Signals, s)
			}
		}
		r.Series[t.Name] = t.series
	}
	return r
}

// planOperations prepares the tests of each named operation that both colours have used.
func (t *serviceTests) planOperations() {
	for _, k := range t.Keys {
		periods := t.Fleet.SumByPeriod(k)
		if k.Operation == "" || !slices.ContainsFunc(periods, func(p aggregate.Period) bool { return min(p.New.Ended, p.Old.Ended) > 0 }) {
			continue
		}
		s := t.newSeries(k, []counts.Key{k}, periods)
		t.series = append(append(t.series, s), t.latencySeries(*s)...)
	}
	for _, o := range t.Operations {
		if is, was := o.Failures(); o.Operation == "" || min(is.Total, was.Total) == 0 || t.References.OfTotals(o) != reference.Concurrent {
			continue
		}
		t.totals = append(t.totals, operationTests{o, append(t.markTests(o), resultTest{"", "", aggregate.CountFailures, plainRate, Breakage})})
	}
}

// findBlockedQueues returns a signal for each topic in which only the messages of the new code fail again and again. In
// an ordered group, the first such message blocks its queue for both colours. The other tests then get no more messages,
// so this one takes those of all steps.
func (t *serviceTests) findBlockedQueues(threshold float64) (found []Signal) {
	test := stats.TallyTest{Ratio: t.tolerance.FailureRatio, Margin: t.tolerance.FailureMargin.Part(), MinExcess: plainRate}
	for _, o := range t.Operations {
		is, was := o.Failures()
		retries := o.New.Sum(outcome.RetryFailed)
		isBlocked := retries.Recent > 0 && retries.All() >= stats.MinEvents*is.Bad && o.Old.Sum(outcome.RetryFailed).Recent == 0
		if evidence := test.Evidence(is, was); isBlocked && evidence >= stats.Noticeable {
			s := newSignal(figuresOf(o.Key, is, was), Breakage, "", "")
			if s.Level, s.Strength = Likely, evidence; evidence >= threshold {
				s.Level = Proven
			}
			found = append(found, s)
		}
	}
	return found
}

// newPerOldRequest returns the ratio of the colours' requests in the busiest service of a channel.
func newPerOldRequest(f *aggregate.Fleet) float64 {
	var is, was int64
	for _, s := range f.Services {
		if n, o := s.AllCalls.Failures(); s.IsInChannel && o.Total > was {
			is, was = n.Total, o.Total
		}
	}
	return float64(is) / float64(max(1, was))
}

// selectsUsers reports whether the colours of a channel may get different kinds of users.
func selectsUsers(ch *sdk.Channel) bool {
	return len(ch.Entry) > 0 || len(ch.Rings) > 0 || ch.Key != ""
}

// hasMoreFailuresInAll reports whether an operation fails more often than in the earlier steps, for both colours together.
// Otherwise a gray rule may only have moved the users whose work has always failed.
func (t *serviceTests) hasMoreFailuresInAll(operation string, threshold float64) bool {
	return slices.ContainsFunc(t.Operations, func(o *aggregate.Operation) bool {
		is, was := aggregate.CountFailures(&o.New), aggregate.CountFailures(&o.Old)
		return o.Operation == operation && is.Step().Plus(was.Step()).EvidenceAgainst(is.Earlier.Plus(was.Earlier)) >= threshold
	})
}

// failsPlainlyMore reports whether a signal has [plainRate] more failures. The calls that the new code saves count as
// successes: behind a new cache, only the hard calls remain.
func (t *serviceTests) failsPlainlyMore(s *Signal, newPerOld float64) bool {
	if s.Subject() != subjectFailures {
		return false
	}
	remaining := 1.0
	if i := slices.IndexFunc(t.Operations, func(o *aggregate.Operation) bool { return o.Kind == outcome.Call && o.Operation == s.Operation }); i >= 0 {
		is, was := t.Operations[i].Failures()
		remaining = min(1, float64(is.Total)/max(1, newPerOld*float64(was.Total)))
	}
	return remaining*s.New.Rate() >= s.Old.Rate()+plainRate
}
