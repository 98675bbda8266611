package response

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/baseline"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Respond returns the next state and what the runner must do. The runner must store the state before it publishes
// a share of it. All other changes are measurements, which may wait for the next change of the release.
func Respond(s State, o Observation, now time.Time) (State, Action) {
	r := &responder{state: s, seen: o, now: now}
	if o.Verdict != nil {
		r.verdict = *o.Verdict
	}
	if o.Phase == SecondColor && o.Share.Blue == o.Share.Green {
		r.seen.Phase = LastWatch
	}
	r.measure()
	a := r.respond()
	return r.state, a
}

// responder is one call of [Respond].
type responder struct {
	state   State
	seen    Observation
	now     time.Time
	verdict Verdict        // zero while the colours are not compared
	harm    *baseline.Harm // beyond what is excused; may be nil
}

func (r *responder) pace() Pace { return r.state.Pace(r.seen.Plan) }

// firstStep returns the share of the first step of this ramp.
func (r *responder) firstStep() Share { return r.state.RampPace(r.seen.Plan).FirstStep() }

// held returns how long the present rules have been in force.
func (r *responder) held() time.Duration { return r.now.Sub(r.seen.PublishedAt) }

// MeasuredColor returns the colour that is compared with the baseline in a phase. It has all requests, or it is the
// reference for the other colour.
func (p Phase) MeasuredColor(first sdk.Color) sdk.Color {
	if p < FullLoad {
		return first.Other()
	}
	return first
}

// HarmText returns [State.Harm] for the result of a comparison with the baseline. h may be nil.
func HarmText(h *baseline.Harm) string {
	if h == nil || !h.IsLasting {
		return ""
	}
	return "worse than before the release: " + h.String()
}

// measure updates the measurements in the state, and compares the present with the baseline.
func (r *responder) measure() {
	if r.seen.IsUnreadable {
		return
	}
	if r.state.WatchesAllSteps {
		r.state.Tally = r.state.Tally.Add(r.seen.Counts)
	}
	r.state.Traffic = math.Round(100*r.traffic()) / 100
	color := r.seen.Phase.MeasuredColor(r.seen.Plan.First)
	switch {
	case r.seen.Phase == Unwatched:
		return
	case r.isBeforeDrain():
		r.state.Baseline = r.seen.Counts.Sample(r.state.RestoredAt, sdk.Blue, sdk.Green)
		r.state.Carried = 0.5
		r.state.Harm = ""
		return
	case r.seen.Phase == FirstDeployment:
		r.state.RampTraffic = r.state.Traffic
	}
	r.fillBaseline()
	r.state.Harm = HarmText(r.seen.Counts.Compare(color, r.state.Baseline, r.seen.Plan.Health()))
	if r.seen.IsOverridden {
		r.state.Excused = r.seen.Counts.Sample(time.Time{}, color)
		return
	}
	r.harm = r.seen.Counts.Compare(color, r.state.Baseline.Worst(r.state.Excused), r.seen.Plan.Health())
}

// traffic returns the requests a second of the busiest service. It does not fall below minTraffic again: a lull,
// missing reports or the harm itself must not cancel the added holds.
func (r *responder) traffic() float64 {
	present := cmp.Or(r.seen.Counts.Traffic(), r.state.Traffic, r.seen.Counts.ReportedTraffic())
	if r.pace().AddsHolds() {
		return max(present, minTraffic)
	}
	return present
}

// fillBaseline uses later requests of the old code for subjects that had too few, or no reports, before the drain.
func (r *responder) fillBaseline() {
	if r.seen.Phase >= FullLoad || !r.pace().AddsHolds() {
		return
	}
	old := []sdk.Color{r.seen.Plan.First.Other()}
	if r.seen.Phase == FirstDrain {
		old = append(old, r.seen.Plan.First)
	}
	r.state.Baseline = r.state.Baseline.Fill(r.seen.Counts.Sample(r.state.RestoredAt, old...))
}

// isBeforeDrain reports whether the requests still show the time before the release.
func (r *responder) isBeforeDrain() bool {
	isUntouched := r.seen.Share.Blue == r.seen.Share.Green && !r.state.Mode().HasOwnShare()
	return r.state.WatchesAllSteps && r.seen.Phase == FirstDrain && isUntouched
}

// reactOr returns the first possible reaction to a finding. Without one, it continues the mode.
func (r *responder) reactOr(continueMode func() Action) Action {
	for f := Worse; f <= WorseThanBaseline; f++ {
		if !r.has(f) {
			continue
		}
		if a := r.react(Table[r.seen.Phase][f], f); a.Kind != Stay {
			return a
		}
	}
	return continueMode()
}

func (r *responder) has(f Finding) bool {
	switch v := r.verdict; f {
	case Worse:
		return v.Failure != ""
	case FailsPlainly:
		return v.FailsPlainly
	case WorseThanEarlier:
		return v.RetestPercent > 0
	case Different:
		return v.IsDifferent
	case Suspect:
		return len(v.Names) > 0 || r.harm != nil && r.stopsForHarm()
	}
	return r.harm != nil && r.harm.IsLasting
}

// stopsForHarm reports whether lasting harm would stop the release in this phase.
func (r *responder) stopsForHarm() bool {
	reaction := Table[r.seen.Phase][WorseThanBaseline]
	return reaction == Restore || reaction == Stop
}

// react returns the action for a reaction, or [Stay] if the reaction is not possible now.
func (r *responder) react(reaction Reaction, f Finding) Action {
	switch reaction {
	case Abort:
		return Action{FailGate, r.verdict.Failure}
	case Ask:
		return r.ask("the new code behaves differently")
	case Notify:
		return r.notify()
	case FallBack:
		return r.fallBack()
	case Retest:
		return r.retest(f)
	case Restore:
		return r.restore()
	case Withdraw:
		return r.withdraw()
	case Stop:
		return r.stopAtEnd()
	}
	return Action{}
}

// maxAskedFindings limits the findings of one question. Further ones cause another question.
const maxAskedFindings = 50

// ask lets an operator decide on the findings. It does not interrupt an operation, or a wait for an operator.
func (r *responder) ask(reason string) Action {
	mayInterrupt := r.seen.Moment != Working && r.seen.Moment < Waiting
	if !mayInterrupt || len(r.verdict.Names) == 0 {
		return Action{}
	}
	r.state.Asked = r.verdict.Names[:min(len(r.verdict.Names), maxAskedFindings)]
	return Action{Question, fmt.Sprintf("the health gate needs a decision: %s: %s; promote accepts %q", reason, r.verdict.Cause, r.state.Asked)}
}

// notify tells people of the harm, once in a phase.
func (r *responder) notify() Action {
	if r.state.NotifiedIn == r.seen.Phase {
		return Action{}
	}
	r.state.NotifiedIn = r.seen.Phase
	return Action{Tell, HarmText(r.harm)}
}
