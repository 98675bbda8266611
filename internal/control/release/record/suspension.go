package record

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A suspension takes the share from new code that nobody has accepted and nothing watches. The colour then is as it was
// after its opening, and the release continues from there. A failed release keeps its step until a retry.

// suspend accepts a suspension between the opening of the first colour and its acceptance, unless an operator holds the release.
func (m *Machine) suspend(s State, refuse refuseFunc) (State, error) {
	phase := m.Step(s).Phase
	switch {
	case !s.isLeftToRunner() || phase != plan.Ramping && phase != plan.Verifying:
		return refuse(textHasStatus, s.statusMessage())
	case s.Status == Failed:
		return s, nil
	}
	return m.rampAgain(), nil
}

func (m *Machine) rampAgain() State {
	return State{Status: Running, At: m.opening(State{}), Deployed: true}
}

// isLeftToRunner reports whether the release goes forward, and no operator has held it.
func (s State) isLeftToRunner() bool {
	isUnheld := s.Status == Running || s.Status == Holding || s.Status == Failed || s.Status == Waiting && s.IsAsking
	return isUnheld && s.route() == forward
}

var textSuspended = message.Declare("suspension.reason", "nobody has accepted the new code, so %s gets no requests until a runner ramps it again")

// Suspension returns the change that suspends the release.
func (r *Record) Suspension() Change {
	return Change{Input: Suspend, Why: textSuspended.New(message.Color(r.First()))}
}

// IsSuspended reports whether the release has not continued since a suspension.
func (r *Record) IsSuspended() bool {
	for _, c := range slices.Backward(r.Log) {
		if !slices.Contains([]Input{Override, Shift, Pause, Resume}, c.Input) {
			return c.Input == Suspend
		}
	}
	return false
}

// logBeforeSuspension returns the log without a suspension at its end.
func (r *Record) logBeforeSuspension() []Change {
	if last := len(r.Log) - 1; last >= 0 && r.Log[last].Input == Suspend {
		return r.Log[:last]
	}
	return r.Log
}

// LastChange returns the change that has led to the present status, or zero. A suspension only follows that change.
func (r *Record) LastChange() Change {
	if log := r.logBeforeSuspension(); len(log) > 0 {
		return log[len(log)-1]
	}
	return Change{}
}

// HasUnansweredQuestion reports whether the step has failed because no operator has answered the gate.
func (r *Record) HasUnansweredQuestion() bool {
	return r.State.Status == Failed && r.LastChange().Event.Kind == response.Unanswered
}

// HasNewCodeWork reports whether the rules give requests, messages or jobs to new code that a suspension could take them from.
func (r *Record) HasNewCodeWork(ch *sdk.Channel) bool {
	_, _, err := r.Next(Suspend)
	return err == nil && ch.IsActive() && ch.StageOf(r.First()) > sdk.Registered
}

// MayLeaveNewCode reports whether a program may take users from the new code although no gate has found a fault in it.
// c has the newest requests.
func (r *Record) MayLeaveNewCode(st *store.Status, c baseline.Counts, now time.Time) bool {
	isHeld := !r.State.isLeftToRunner() || r.Step().Manual && !r.State.IsAsking && r.State.Status != Failed || st.Channel.Release.ByHand
	isAccepted := r.HasPassedVerification() || r.WitnessChange() >= 0
	isWanted := r.Facts.IsRevert || r.MendsOutage() // users suffer with the old code
	switch {
	case isHeld, isAccepted, isWanted, r.plan.Deploy.Controller != nil:
		return false
	case !r.HasNewCodeWork(st.Channel):
		return true
	}
	return r.CanSecondColorServe(st, c, now)
}

// CanSecondColorServe reports whether the second colour runs the old code, and is neither too small nor worse for users.
func (r *Record) CanSecondColorServe(st *store.Status, c baseline.Counts, now time.Time) bool {
	isTooSmall := r.watch.HasFoundHalfTooSmall() || r.watch.IsRush(c.Growth(r.watch.Baseline).Recent)
	return len(r.ServicesWithoutOldCode(st)) == 0 && !isTooSmall && !r.isOldColorWorse(c, now)
}

// isOldColorWorse reports whether users fare worse on the second colour. If it has had hardly any requests lately, its
// baseline and its last requests stand in for them.
func (r *Record) isOldColorWorse(c baseline.Counts, now time.Time) bool {
	const lookBack, minRequests, minExcess = time.Minute, 20, 0.02
	if cause, _ := r.ReasonAgainstRollback(); cause == response.OldCode {
		return true
	}
	users := r.watch.Baseline.Users()
	if users.Ended == 0 {
		users = c.Sample(time.Time{}, sdk.Colors[:]...).Users()
	}
	unserved := func(color sdk.Color) stats.Counts {
		return c.Served(users, now.Add(-lookBack), r.plan.Health(), color).Unserved()
	}
	withOld, withNew := unserved(r.First().Other()), unserved(r.First())
	isWorse := func(a, b stats.Counts) bool {
		return a.Rate() >= b.Rate()+minExcess && stats.EvidenceOfWorse(a, b) >= stats.Suspicious
	}
	if withOld.Total >= minRequests {
		return isWorse(withOld, withNew)
	}
	lastWithOld, withNewThen := c.LastRequests(r.First().Other(), minRequests)
	wasWorse := isWorse(lastWithOld, withNewThen) && isWorse(lastWithOld, withNew)
	return wasWorse || isWorse(stats.Counts{Bad: users.Failed, Total: users.Ended}, withNew)
}

// Postponed has overrides that apply when the release reaches a step again.
type Postponed struct {
	At        int          `yaml:"at,omitempty"`
	Overrides []Overridden `yaml:"overrides,omitempty"`
}

// keepOverridesForNextRamp carries the overrides of a step through the ramp that follows a suspension. Otherwise a runner
// with --fail-fast could never pass the gate. before is the record without the input.
func (r *Record) keepOverridesForNextRamp(before *Record, in Input) {
	postponed := &r.Facts.Postponed
	rampsAgain := in == Suspend || in == Retry && before.IsSuspended()
	switch {
	case r.State.isGoingBack():
		*postponed = Postponed{}
	case rampsAgain && r.State.At < before.State.At && len(before.Overrides) > 0:
		*postponed = Postponed{before.State.At, before.Overrides}
	case len(postponed.Overrides) > 0 && r.State.At == postponed.At:
		r.Overrides, *postponed = postponed.Overrides, Postponed{}
	}
}
