package response

import (
	"cmp"
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/baseline"
	"github.com/bluegreen-go/bluegreen/control/internal/message"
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
	if a.Kind == Stay && o.Phase != Unwatched {
		a = r.escalateHarm()
	}
	return r.state, a
}

// responder is one call of [Respond].
type responder struct {
	state   State
	seen    Observation
	now     time.Time
	verdict Verdict // zero while the colours are not compared
	growth  baseline.Growth
	// harms has the harm beyond what is excused, and harm that of the measured colour. Each may be nil.
	harms sdk.PerColor[*baseline.Harm]
	harm  *baseline.Harm
}

func (r *responder) pace() Pace { return r.state.Pace(r.seen.Plan) }

// firstStep returns the share of the first step of this ramp.
func (r *responder) firstStep() Share { return r.state.RampPace(r.seen.Plan).FirstStep() }

// held returns how long the present rules have been in force.
func (r *responder) held() time.Duration { return r.now.Sub(r.seen.PublishedAt) }

// patience returns how long something may be unresolved before an operator decides.
func (r *responder) patience() time.Duration { return cmp.Or(r.seen.Patience, maxSuspicion) }

// MeasuredColor returns the colour that is compared with the baseline in a phase. It has all requests, or it is the
// reference for the other colour.
func (s State) MeasuredColor(p Phase, first sdk.Color) sdk.Color {
	if p < FullLoad || s.Spared(first) == first {
		return first.Other()
	}
	return first
}

// measure updates the measurements in the state, and compares the present with the baseline.
func (r *responder) measure() {
	if r.seen.IsUnreadable {
		return
	}
	r.state.Tally = r.state.Tally.Add(r.seen.Counts)
	r.recordSkippedJobs()
	r.state.Traffic = roundToHundredths(r.traffic())
	switch {
	case r.seen.Phase == Unwatched:
		return
	case r.isBeforeDrain():
		r.state.Baseline = r.seen.Counts.Sample(r.state.RestoredAt, sdk.Blue, sdk.Green)
		r.state.Carried = 0.5
		r.state.Harm = ""
		r.state.Episode = Episode{}
		return
	case r.seen.Phase == FirstDeployment:
		r.state.RampTraffic = r.state.Traffic
		r.state.Attempts = Attempts{}
	}
	r.fillBaseline()
	r.growth = r.seen.Counts.Growth(r.state.Baseline)
	r.measureHarm(r.state.MeasuredColor(r.seen.Phase, r.seen.Plan.First))
	r.measureLoad()
}

func roundToHundredths(x float64) float64 { return math.Round(100*x) / 100 }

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
	later := r.seen.Counts.Sample(r.state.RestoredAt, old...)
	r.state.Baseline = r.state.Baseline.Fill(later).WithoutOutage(later)
}

// isBeforeDrain reports whether the requests still show the time before the release.
func (r *responder) isBeforeDrain() bool {
	isUntouched := r.seen.Share.Blue == r.seen.Share.Green && !r.state.Mode().HasOwnShare()
	return r.seen.Phase == FirstDrain && isUntouched
}

// reactOr returns the first possible reaction to a finding. Without one, it continues the mode.
func (r *responder) reactOr(continueMode func() Action) Action {
	for f := Overloaded; f <= WorseThanBaseline; f++ {
		if Table[r.seen.Phase][f] == NoReaction || !r.has(f) {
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
	case Overloaded:
		return r.isOverloaded()
	case Worse:
		return v.Failure != "" && !r.isVerdictOutdated()
	case FailsPlainly:
		return v.FailsPlainly
	case WorseThanEarlier:
		return v.RetestPercent > 0
	case Different:
		return v.IsDifferent && !r.isVerdictOutdated()
	case Suspect:
		return len(v.Names) > 0 || r.harmBlocksStep()
	case FirstSuffersAlone:
		return r.firstSuffersAlone()
	case BothSuffer:
		return r.hasLastingHarm() && r.isHarmOnBothColors() && !r.lacksOldCode()
	}
	return r.hasLastingHarm()
}

// react returns the action for a reaction, or [Stay] if the reaction is not possible now.
func (r *responder) react(reaction Reaction, f Finding) Action {
	switch reaction {
	case Wait: // the step goes on, and [responder.awaitEndOfDoubt] blocks the next one
	case Abort:
		return r.convict(message.Text(r.verdict.Failure))
	case Ask:
		return r.ask(message.Message{})
	case Notify:
		return r.notify()
	case FallBack:
		return r.fallBack()
	case Compare:
		return r.compare(f)
	case Equalize:
		return r.equalize()
	case AwaitOutside:
		return r.awaitOutside()
	case Spare:
		return r.spare(f)
	case Witness:
		return r.callWitness()
	}
	return Action{}
}

// convict aborts the new code.
func (r *responder) convict(reason message.Message) Action {
	return Action{FailGate, Event{Kind: Stopped, Cause: Code, Color: r.seen.Plan.First, Reason: reason}}
}

// maxAskedFindings limits the findings of one question. Further ones cause another question.
const maxAskedFindings = 50

// mayAsk reports whether a question would interrupt neither an operation nor a wait for an operator.
func (r *responder) mayAsk() bool { return r.seen.Moment != Working && r.seen.Moment < Waiting }

// ask lets an operator decide on the findings. The reason is zero if they speak for themselves.
func (r *responder) ask(reason message.Message) Action {
	isWitnessNew := r.state.Hold.IsWitness && r.held() < maxSmallShare // its first requests may still convict the code
	if !r.mayAsk() || len(r.verdict.Names) == 0 || r.awaitsWitness() || isWitnessNew {
		return Action{}
	}
	r.state.Asked = r.verdict.Names[:min(len(r.verdict.Names), maxAskedFindings)]
	figures := message.Text(r.verdict.Cause)
	if !reason.IsZero() {
		figures = textDetail.New(reason, figures)
	}
	return Action{Question, Event{Kind: Asked, Color: r.candidate(), Reason: message.Join(figures, textAccepts.New(r.state.Asked))}}
}
