package compare

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// The other tests need requests, so they pass new code that has had none. These two ask about it.

// testTrial returns a signal if the service needs a trial and its new code has done no work, unless the release
// should still wait for that.
func (t *serviceTests) testTrial(coverage []Coverage) (found []Signal, isAwaited bool) {
	isTried := func(c Coverage) bool { return c.New.Total > 0 || c.Test != NotTested }
	takesRequests := func(c Coverage) bool { return c.Unit != UnitByKind[outcome.Job] }
	switch {
	case !t.Pace.NeedsTrial[t.Name], t.IsExternal:
		return nil, false
	case t.hasIntervalOfNewCode(), slices.ContainsFunc(coverage, isTried):
		return nil, false
	case !slices.ContainsFunc(coverage, takesRequests): // the full load has waited for the jobs that are due
		return nil, false
	case t.Pace.MayWait:
		return nil, true
	}
	return []Signal{newObservation(Figures{Service: t.Name}, Untried, t.Name+" "+Untried)}, false
}

// hasIntervalOfNewCode reports whether the intervals have work of the new code. Unlike the totals, they outlast a restart.
func (t *serviceTests) hasIntervalOfNewCode() bool {
	return slices.ContainsFunc(t.series, func(s *Series) bool { return s.testedRequests() > 0 })
}

// nameOfUnmetRamp is the same for all services, so that an operator answers once.
const nameOfUnmetRamp = "ramp " + Unused

// testUnmetRamp returns a signal if an entry rule points at the old code, and the new code of a busy service has had
// no call in the whole ramp. Until the reports cover the ramp, it lets the release wait.
func (t *serviceTests) testUnmetRamp() (found []Signal, isAwaited bool) {
	newCode, share := t.Fleet.New, t.Fleet.Channel.Share
	if t.Pace.RampEnd.IsZero() || share.Of(newCode) == 0 || !t.IsChanged || !t.IsOnBothColors || t.IsExternal || t.IsIncomplete {
		return nil, false
	}
	is, was := t.AllCalls.Failures()
	rules := ramp.RulesPointingAt(t.Fleet.Channel, newCode.Other(), t.Fleet.Now)
	expected := float64(t.AllCalls.Old.Sum(outcome.Ended).Step()) * ramp.PartOf(share, newCode)
	switch {
	case is.Total > 0, len(rules) == 0:
		return nil, false
	case t.Fleet.ReportedUntil.Before(t.Pace.RampEnd):
		return nil, true
	case expected < busyRequests:
		return nil, false
	}
	s := newObservation(figuresOf(t.AllCalls.Key, is, was), Unused, nameOfUnmetRamp)
	s.Result = strings.Join(rules, ", ")
	return []Signal{s}, false
}
