package run

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/baseline"
	"github.com/bluegreen-go/bluegreen/control/internal/response"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Trial returns the input of [gate.Judge] for a channel and its last release. The record may be nil. It
// returns false while a release with a plan is in a step without a comparison.
func (r *Record) Trial(ch *sdk.Channel, reports []sdk.Report, now time.Time) (gate.Trial, bool) {
	t := gate.Trial{Channel: ch, Reports: reports, Now: now}
	if r == nil || r.State.Over() {
		return t, true
	}
	t.New, t.Settings, t.Accepted = r.First(), r.plan.Health(), r.watch.Accepted
	if r.triesSecondColor() {
		t.New, t.Settings = r.First().Other(), settingsForSecondColor(t.Settings)
		return t, true
	}
	step := r.Step()
	return t, step.Phase == plan.Ramping && step.Kind != plan.Open || step.Phase == plan.Verifying
}

// Harm says how users fare clearly worse than before the release. It returns "" if they do not, or if the release
// has no baseline or is over. The record may be nil.
func (r *Record) Harm(ch *sdk.Channel, reports []sdk.Report, now time.Time) string {
	if r == nil || r.watchPhase() == response.Unwatched || len(r.watch.Baseline) == 0 {
		return ""
	}
	return response.HarmText(baseline.Read(ch, reports, now).Compare(r.watchPhase().Carrier(r.First()), r.watch.Baseline, r.plan.Health()))
}

// Baseline returns the requests that a service had on both colours before the first drain. The service "" stands
// for all of them, without a duration. Only Rate, Failed and P50 are set; Rate is 0 if there is no baseline.
func (r *Record) Baseline(service string) gate.Load {
	l := r.watch.Baseline.OfService(service)
	return gate.Load{Rate: l.Rate, Failed: l.FailureRate(), P50: l.P50}
}

// LastVerdict returns the last text of the gate health in the log, or "" if the code that is deployed
// now has none. If users fared worse than before the release at the last change, it says that instead.
func (r *Record) LastVerdict() string {
	if r.watch.Harm != "" && !r.State.Over() && !r.State.isGoingBack() {
		return r.watch.Harm
	}
	return lastVerdict(r.Log)
}

// finalVerdict returns the verdict with which the release ends. It adds the number of failed requests.
func (r *Record) finalVerdict() string {
	ended := slices.IndexFunc(r.Log, func(c Change) bool { return c.Status == Completed })
	return r.watch.Summary(lastVerdict(r.Log[ended+1:])) // a rollback does not repeat the summary of the release
}

func lastVerdict(log []Change) string {
	for i, c := range slices.Backward(log) {
		switch {
		case c.Health != "":
			return c.Health
		case c.Input == Retry && i > 0 && log[i-1].Status == Aborted:
			return ""
		}
	}
	return ""
}

// LastChance is the warning for [Record.IsLastChanceToAbort].
const LastChance = "last chance to abort: the old code will be replaced without another confirmation"

// IsLastChanceToAbort reports whether the release can still be aborted, and no later step waits for an
// operator before the old code is replaced.
func (r *Record) IsLastChanceToAbort() bool {
	if r.State.Back || r.State.Over() || r.State.Status == Aborting || r.State.Status == Aborted {
		return false
	}
	steps := r.Machine().Steps(r.State)[r.State.At:]
	last := slices.IndexFunc(steps, plan.Step.IsLastToAbort)
	isNear := steps[0].Manual || steps[0].Phase == plan.Verifying
	return last >= 0 && isNear && !slices.ContainsFunc(steps[1:last+1], func(s plan.Step) bool { return s.Manual })
}
