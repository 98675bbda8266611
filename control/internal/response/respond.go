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
	r := &responder{State: s, Observation: o, now: now}
	if o.Verdict != nil {
		r.verdict = *o.Verdict
	}
	if o.Phase == SecondColor && o.Share.Blue == o.Share.Green {
		r.Phase = LastWatch
	}
	r.measure()
	a := r.decide()
	return r.State, a
}

// responder is one call of [Respond].
type responder struct {
	State
	Observation

	now     time.Time
	verdict Verdict        // zero while the colours are not compared
	harm    *baseline.Harm // beyond what is excused; may be nil
}

func (r *responder) pace() Pace { return r.Pace(r.Plan) }

// firstStep returns the share of the first step of this ramp.
func (r *responder) firstStep() Share { return r.RampPace(r.Plan).FirstStep() }

// held returns how long the present rules have been in force.
func (r *responder) held() time.Duration { return r.now.Sub(r.PublishedAt) }

// Carrier returns the colour that is compared with the baseline in a phase. It has all requests, or it is the
// reference for the other colour.
func (p Phase) Carrier(first sdk.Color) sdk.Color {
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
	if r.IsUnreadable {
		return
	}
	if r.WatchesAllSteps {
		r.Tally = r.Tally.Add(r.Counts)
	}
	r.Traffic = math.Round(100*r.traffic()) / 100
	carrier := r.Phase.Carrier(r.Plan.First)
	switch {
	case r.Phase == Unwatched:
		return
	case r.isBeforeDrain():
		r.Baseline, r.Carried, r.Harm = r.Counts.Sample(r.RestoredAt, sdk.Blue, sdk.Green), 0.5, ""
		return
	case r.Phase == FirstDeployment:
		r.RampTraffic = r.Traffic
	}
	r.fillBaseline()
	r.Harm = HarmText(r.Counts.Compare(carrier, r.Baseline, r.Plan.Health()))
	if r.IsOverridden {
		r.Excused = r.Counts.Sample(time.Time{}, carrier)
		return
	}
	r.harm = r.Counts.Compare(carrier, r.Baseline.Worst(r.Excused), r.Plan.Health())
}

// traffic returns the requests a second of the busiest service. It does not fall below minTraffic again: a lull,
// missing reports or the harm itself must not cancel the added holds.
func (r *responder) traffic() float64 {
	present := cmp.Or(r.Counts.Traffic(), r.Traffic, r.Counts.ReportedTraffic())
	if r.pace().AddsHolds() {
		return max(present, minTraffic)
	}
	return present
}

// fillBaseline uses later requests of the old code for subjects that had too few, or no reports, before the drain.
func (r *responder) fillBaseline() {
	if r.Phase >= FullLoad || !r.pace().AddsHolds() {
		return
	}
	old := []sdk.Color{r.Plan.First.Other()}
	if r.Phase == FirstDrain {
		old = append(old, r.Plan.First)
	}
	r.Baseline = r.Baseline.Fill(r.Counts.Sample(r.RestoredAt, old...))
}

// isBeforeDrain reports whether the requests still show the time before the release.
func (r *responder) isBeforeDrain() bool {
	isUntouched := r.Share.Blue == r.Share.Green && r.Hold.Purpose == ""
	return r.WatchesAllSteps && r.Phase == FirstDrain && isUntouched
}

func (r *responder) decide() Action {
	if r.StopReason != "" {
		return r.stop(r.StopReason)
	}
	if r.Hold.Reason != "" {
		return r.continueRetreat()
	}
	for f := Worse; f <= WorseThanBaseline; f++ {
		if !r.has(f) {
			continue
		}
		if a := r.react(Table[r.Phase][f], f); a.Kind != Stay {
			return a
		}
	}
	if r.isInDetour() {
		return r.continueDetour()
	}
	return r.advance()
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
	reaction := Table[r.Phase][WorseThanBaseline]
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
	if r.Moment == Working || r.Moment >= Waiting || len(r.verdict.Names) == 0 {
		return Action{}
	}
	r.Asked = r.verdict.Names[:min(len(r.verdict.Names), maxAskedFindings)]
	return Action{Question, fmt.Sprintf("the health gate needs a decision: %s: %s; promote accepts %q", reason, r.verdict.Cause, r.Asked)}
}

// notify tells people of the harm, once in a phase.
func (r *responder) notify() Action {
	if r.NotifiedIn == r.Phase {
		return Action{}
	}
	r.NotifiedIn = r.Phase
	return Action{Tell, HarmText(r.harm)}
}
