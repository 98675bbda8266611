package compare

import (
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// Coverage says whether the new code has done an operation. Its figures count failures.
type Coverage struct {
	Figures
	IsUntried bool // the new code has no requests, or only failures while the old code mostly succeeds
	IsSilent  bool // it is untried although it is busy on the old code
	Test      TestResult
}

// busyRequests is the number of requests whose absence is no chance.
const busyRequests = 30

// listCoverage returns the operations that either colour has done, and the other known ones of the new code.
func (t *serviceTests) listCoverage() (all []Coverage) {
	if t.New.Processes == 0 {
		return nil
	}
	if t.LacksOldTotals() {
		return t.listWithoutOldCode()
	}
	idle := maps.Clone(t.New.Work)
	for _, o := range t.Operations {
		delete(idle, o.WithoutTopic())
		is, was := o.Failures()
		if is.Total == 0 && (!t.isExpectedOnNewCode(o) || t.isDoneInOtherGroup(o)) {
			continue
		}
		onlyFails := is.IsAllBad() && was.Rate() < mostRate
		c := Coverage{Figures: figuresOf(o.Key, is, was), IsUntried: is.Total == 0 || onlyFails}
		c.IsSilent = c.IsUntried && t.isBusy(o)
		all = append(all, c)
	}
	for key := range t.Tests {
		delete(idle, key.WithoutTopic())
	}
	for key := range idle {
		all = append(all, untried(key))
	}
	return t.addUncalled(t.addTests(all))
}

// listWithoutOldCode returns the operations that the new code has done, if no process of the old code reports. Its
// callers may then send all their calls to the new code.
func (t *serviceTests) listWithoutOldCode() (done []Coverage) {
	for _, o := range t.Operations {
		if is, was := o.Failures(); is.Total > 0 && t.Processes.Of(t.Fleet.New.Other()) == 0 {
			done = append(done, Coverage{Figures: figuresOf(o.Key, is, was), IsUntried: is.IsAllBad()})
		}
	}
	return done
}

func (t *serviceTests) isExpectedOnNewCode(o *aggregate.Operation) bool {
	if t.HasRemoved(o.Key) {
		return false
	}
	if o.Operation != "" {
		return true
	}
	isNamedCall := func(o *aggregate.Operation) bool { return o.Kind == outcome.Call && o.Operation != "" }
	return o.Old.Sum(outcome.Ended).All() > 0 && !slices.ContainsFunc(t.Operations, isNamedCall)
}

// isDoneInOtherGroup reports whether the new code has handled the topic of an operation in the base group or in a
// coloured group. All of them call the same handler.
func (t *serviceTests) isDoneInOtherGroup(o *aggregate.Operation) bool {
	return o.Kind == outcome.Message && slices.ContainsFunc(t.Operations, func(other *aggregate.Operation) bool {
		is, _ := other.Failures()
		return other.Kind == o.Kind && is.Total > is.Bad && outcome.InAnyGroup(other.Operation) == outcome.InAnyGroup(o.Operation)
	})
}

// isBusy reports whether the totals of the new code should have requests of an operation.
func (t *serviceTests) isBusy(o *aggregate.Operation) bool {
	return !t.IsIncomplete && t.expectedRequests(o) >= busyRequests
}

// expectedRequests returns how many requests of an operation the new code would have had, by those of the old code.
func (t *serviceTests) expectedRequests(o *aggregate.Operation) float64 {
	ended, share := o.Old.Sum(outcome.Ended), t.Fleet.Channel.Share
	if !outcome.FollowsShare(o.Kind, o.Operation) || t.References.IsNewCodeAlone() {
		return float64(ended.All())
	}
	return float64(ended.Settled) * min(1, float64(share.Of(t.Fleet.New))/float64(share.Of(t.Fleet.New.Other())))
}

// findUnused returns a signal if the new code has lost a busy consumer group or route. Other operations may be
// silent because their callers, such as jobs, still run on the old code.
func (t *serviceTests) findUnused(o *aggregate.Operation) []Signal {
	isLost := false
	switch unrouted := t.UnnamedCalls(); {
	case o.Operation == "":
	case len(o.New.Marks) > 0:
	case !t.isBusy(o):
	case !t.IsOnBothColors:
	case o.Kind == outcome.Message:
		isLost = t.HasRemoved(o.Key)
	case o.Kind == outcome.Call && unrouted != nil:
		moreRejected := unrouted.New.Sum(outcome.Rejected).All() - unrouted.Old.Sum(outcome.Rejected).All()
		isLost = float64(moreRejected) >= t.expectedRequests(o)/2
	}
	if !isLost {
		return nil
	}
	f := figuresOf(o.Key, stats.Counts{}, stats.Counts{Total: o.Old.Sum(outcome.Ended).All()})
	s := newObservation(f, Unused, t.Name+" "+o.WithoutTopic().Operation+" "+Unused)
	s.Strength = stats.Suspicious
	return []Signal{s}
}

// findRequired returns a signal for each operation that the plan requires and the new code has not done.
func (in *Input) findRequired(coverage []Coverage) (found []Signal) {
	if in.Settings == nil {
		return nil
	}
	for _, name := range in.Settings.Require {
		if !slices.ContainsFunc(coverage, func(c Coverage) bool {
			return (c.hasSucceeded() || c.Test == TestPassed) && strings.HasPrefix(c.Service+" "+c.Operation+" ", name+" ")
		}) {
			service, operation, _ := strings.Cut(name, " ")
			found = append(found, newObservation(Figures{Service: service, Operation: operation}, Untried, name+" "+Untried))
		}
	}
	return found
}

func (c Coverage) hasSucceeded() bool { return c.New.Total > c.New.Bad }

// findOnlyFailures returns a signal for each operation that has failed repeatedly and never succeeded. In a service
// without any success, one failure is enough. others has the service's signals so far.
func (t *serviceTests) findOnlyFailures(coverage []Coverage, others []Signal) (found []Signal) {
	var failed []Figures
	for _, c := range coverage {
		if c.IsUntried && c.New.Bad > 1 {
			failed = append(failed, c.Figures)
		}
	}
	if len(failed) == 0 && !slices.ContainsFunc(coverage, Coverage.hasSucceeded) {
		failed = t.failuresWithoutSuccess()
	}
	for _, f := range failed {
		// The rule for failed runs names the job, so its acceptance does not cover the whole service.
		isFailedJob := f.New.Bad > 1 && slices.ContainsFunc(t.Operations, func(o *aggregate.Operation) bool { return o.Operation == f.Operation && t.isFailedJob(o) })
		if !isFailedJob && !slices.ContainsFunc(others, func(s Signal) bool { return s.settlesFailuresOf(f.Operation) }) {
			found = append(found, newObservation(f, "", t.Name+" "+subjectFailures))
		}
	}
	return found
}

// settlesFailuresOf reports whether a test has proven the failures of an operation, or has enough of them to do so
// soon. A question to the operator must not come before the abort then.
func (s *Signal) settlesFailuresOf(operation string) bool {
	if s.Level == Weak || !s.isFailureOf(operation) {
		return false
	}
	return s.Level == Proven || s.New.Bad >= plainFailures
}

// failuresWithoutSuccess returns the first failures in the intervals, if those have no success. Unlike the totals,
// they include the calls that only the callers have counted.
func (t *serviceTests) failuresWithoutSuccess() (first []Figures) {
	for _, s := range t.series {
		if !t.IsInChannel || !s.countsAllFailures() {
			continue
		}
		is, was := s.CountsAfter(0)
		if is.Total > is.Bad {
			return nil
		}
		if is.Bad > 0 && first == nil {
			first = []Figures{figuresOf(s.Key, is, was)}
		}
	}
	return first
}
