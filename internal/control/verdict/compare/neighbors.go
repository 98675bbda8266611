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
	r, budget := Result{Series: map[string][]*Series{}}, BudgetOf(in.Settings)
	for _, t := range services {
		threshold := budget.TallyThreshold(tallyTests)
		signals := slices.Concat(t.testSeries(budget.SequentialThreshold(sequentialTests)), t.testTotals(threshold))
		for i := range signals {
			if selectsUsers(own.Channel) && !t.hasMoreFailuresInAll(signals[i].Operation, threshold) {
				signals[i].Harm = Change
			}
		}
		for _, s := range append(signals, t.findBlockedQueues(threshold)...) {
			if !t.failsPlainlyMore(&s, own) {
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

// busiestService returns the service of a channel whose old code has had the most calls.
func busiestService(f *aggregate.Fleet) *aggregate.Service {
	busiest, most := &aggregate.Service{}, int64(0)
	for _, s := range f.Services {
		if _, was := s.AllCalls.Failures(); s.IsInChannel && was.Total > most {
			busiest, most = s, was.Total
		}
	}
	return busiest
}

// relativeCalls returns the new code's calls of an operation and the failed ones among them, for each call that the old
// code would make. Both are 1 if that is unknown. own is the fleet of the channel.
func (t *serviceTests) relativeCalls(operation string, own *aggregate.Fleet) (all, failed float64) {
	i := slices.IndexFunc(t.Operations, func(o *aggregate.Operation) bool { return o.Kind == outcome.Call && o.Operation == operation })
	sender := busiestService(own)
	if i < 0 || sender.AllCalls == nil {
		return 1, 1
	}
	from, until := own.FirstSlotOf(sender), min(own.FirstIncompleteSlot, t.Fleet.FirstIncompleteSlot)
	is, was := sumBetween(t.Fleet.SumByPeriod(t.Operations[i].Key), from, until)
	newRequests, oldRequests := sumBetween(own.SumByPeriod(sender.KeysOf(outcome.Call, outcome.Entry)...), from, until)
	if min(is.Total, was.Total, newRequests.Total, oldRequests.Total) == 0 {
		// Totals are less exact, because they end with the last report of each process.
		is, was = t.Operations[i].Failures()
		newRequests, oldRequests = sender.AllCalls.Failures()
	}
	expected := max(1, float64(was.Total)*float64(newRequests.Total)/float64(max(1, oldRequests.Total)))
	return float64(is.Total) / expected, float64(is.Bad) / expected
}

// sumBetween returns the requests of the new and the old code in the periods between two slots.
func sumBetween(periods []aggregate.Period, from, until outcome.Slot) (is, was stats.Counts) {
	for _, p := range periods {
		if from <= p.From && p.To <= until {
			is = is.Plus(stats.Counts{Bad: p.New.Failed, Total: p.New.Ended})
			was = was.Plus(stats.Counts{Bad: p.Old.Failed, Total: p.Old.Ended})
		}
	}
	return is, was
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

// maxRetries is how often good code may repeat a call that keeps failing.
const maxRetries = 9

// failsPlainlyMore reports whether a signal has [plainRate] more failures. The calls that the new code saves count as
// successes: behind a new cache, only the hard calls remain. Additional calls count as retries, as far as the old
// code's failures explain them.
func (t *serviceTests) failsPlainlyMore(s *Signal, own *aggregate.Fleet) bool {
	if s.Subject() != subjectFailures {
		return false
	}
	calls, failed := t.relativeCalls(s.Operation, own)
	rate := s.New.Rate()
	if calls <= 1 {
		rate *= calls
	} else if failed > 0 {
		// At least one of the attempts of a request is no retry.
		retryPart := min(min(calls-1, maxRetries*s.Old.Rate())/failed, maxRetries/(maxRetries+1.0))
		rate = rate * (1 - retryPart) / (1 - rate*retryPart)
	}
	return rate >= s.Old.Rate()+plainRate
}
