package response

import (
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// These reactions take a step back and then stop the release. Both colours have the same code, so an abort would not help.

// maxRecovery is how long users get to recover before the release stops.
const maxRecovery = 45 * time.Second

// restore gives the first colour its half back. A busy machine slows requests down too, so slowness must show twice.
func (r *responder) restore() Action {
	if r.seen.IsByHand {
		return r.notify()
	}
	h := r.harm
	symptom := "fails"
	if h.Limit > 0 {
		symptom = "slows down"
	}
	a := r.hold(Restoring, sdk.Both(1), r.seen.Plan.First, HarmText(h)+"; the drain is taken back")
	r.state.Hold.Reason = fmt.Sprintf("%s on %s %s above %.0f requests a second; it needs %.0f", h.Usual.Service, h.Color, symptom, r.state.Carried*h.Rate, h.Rate)
	if r.state.Carried == 1 { // the colour has passed the whole load test, so no rate is the limit
		r.state.Hold.Reason = HarmText(h)
	}
	r.state.Hold.IsTentative = h.Limit > 0 && r.state.RestoredAt.IsZero()
	return a
}

// withdraw gives all traffic back to the first colour.
func (r *responder) withdraw() Action {
	first := r.seen.Plan.First
	a := r.hold(Withdrawing, Share{}.With(first, 1), first, fmt.Sprintf("%s fails with the code that works on %s", first.Other(), first))
	r.state.Hold.Reason = r.verdict.Failure
	return a
}

// continueWithdrawal stops the release when the second colour has lost its traffic.
func (r *responder) continueWithdrawal() Action {
	if r.seen.Moment == Working { // the share is not in force yet
		return Action{}
	}
	if r.hasKeptShare() {
		return r.stop(shareKept + r.state.Hold.Reason)
	}
	first := r.seen.Plan.First
	return r.stop(fmt.Sprintf("%s keeps all traffic, and retry deploys %s again: %s", first, first.Other(), r.state.Hold.Reason))
}

// continueRestore stops the release when it is known whether users have recovered.
func (r *responder) continueRestore() Action {
	hold := r.state.Hold
	first := r.seen.Plan.First
	if r.seen.Share == hold.Share {
		r.state.RestoredAt = r.seen.PublishedAt
	}
	mayRecover := (r.harm != nil || r.seen.IsUnreadable) && r.held() < maxRecovery
	switch {
	case r.seen.Moment == Working: // the share is not in force yet
		return Action{}
	case r.hasKeptShare():
		return r.stop(shareKept + hold.Reason)
	case r.held() < briefHold, mayRecover:
		return Action{}
	case hold.IsTentative && r.seen.Moment == Before:
		r.state.Hold = Hold{}
		r.state.Approach = Approach{}
		return Action{Store, "the drain begins again, to see whether its load causes the slowness"}
	case r.harm != nil:
		return r.stop(fmt.Sprintf("nothing was deployed and %s has its share back, but users have not recovered: %s", first, r.harm))
	}
	return r.stop(fmt.Sprintf("%s. Nothing was deployed, and %s has its share back; add capacity and retry, or end the release with rollback", hold.Reason, first))
}

const shareKept = "the share could not be taken back, so check it now: "

// hasKeptShare reports whether the second colour still has a share that the mode should have replaced.
func (r *responder) hasKeptShare() bool {
	return r.seen.Share != r.state.Hold.Share && r.seen.Share.Of(r.seen.Plan.First.Other()) > 0
}

// stopAtEnd stops a release whose users still fare worse although both colours serve again.
func (r *responder) stopAtEnd() Action {
	isAtEqualLoad := !r.harm.Since.Before(r.seen.PublishedAt)
	if !isAtEqualLoad || r.seen.Moment == Working || r.seen.Moment == Halted {
		return r.notify()
	}
	if r.harm.Limit > 0 && r.held() < max(fullHold, r.seen.Plan.Verify.FinalHold)+maxRecovery { // a busy machine may recover
		return r.notify()
	}
	return r.stop(HarmText(r.harm) + "; both colours have the new code: rollback deploys the old code, and retry watches again")
}

func (r *responder) stop(reason string) Action {
	isStored := r.state.StopReason != ""
	r.state.StopReason = reason
	r.state.Hold = Hold{}
	r.state.Approach = Approach{}
	switch {
	case r.seen.Moment != Halted:
		return Action{FailGate, reason}
	case isStored:
		return Action{}
	}
	return Action{Store, reason}
}
