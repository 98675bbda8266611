package response

import (
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// A retreat takes a step back and then stops the release. Both colours have the same code, so an abort would not help.

// maxRecovery is how long users get to recover before the release stops.
const maxRecovery = 45 * time.Second

// restore gives the first colour its half back. A busy machine slows requests down too, so slowness must show twice.
func (r *responder) restore() Action {
	if r.IsByHand {
		return r.notify()
	}
	h, symptom := r.harm, "fails"
	if h.Limit > 0 {
		symptom = "slows down"
	}
	a := r.hold(Restoring, sdk.Both(1), r.Plan.First, HarmText(h)+"; the drain is taken back")
	r.Hold.Reason = fmt.Sprintf("%s on %s %s above %.0f requests a second; it needs %.0f", h.Usual.Service, h.Color, symptom, r.Carried*h.Rate, h.Rate)
	if r.Carried == 1 { // the colour has passed the whole load test, so no rate is the limit
		r.Hold.Reason = HarmText(h)
	}
	r.Hold.IsTentative = h.Limit > 0 && r.RestoredAt.IsZero()
	return a
}

// withdraw gives all traffic back to the first colour.
func (r *responder) withdraw() Action {
	first := r.Plan.First
	a := r.hold(Withdrawing, Share{}.With(first, 1), first, fmt.Sprintf("%s fails with the code that works on %s", first.Other(), first))
	r.Hold.Reason = r.verdict.Failure
	return a
}

// continueRetreat stops the release when the result of the step back is known.
func (r *responder) continueRetreat() Action {
	first, reason := r.Plan.First, r.Hold.Reason
	isHarmed := r.harm != nil || r.IsUnreadable
	if r.Hold.Purpose == Restoring && r.Share == r.Hold.Share {
		r.RestoredAt = r.PublishedAt
	}
	switch {
	case r.Moment == Working: // the share is not in force yet
		return Action{}
	case r.Share != r.Hold.Share && r.Share.Of(first.Other()) > 0:
		return r.stop("the share could not be taken back, so check it now: " + reason)
	case r.Hold.Purpose == Withdrawing:
		return r.stop(fmt.Sprintf("%s keeps all traffic, and retry deploys %s again: %s", first, first.Other(), reason))
	case r.held() < briefHold, isHarmed && r.held() < maxRecovery:
		return Action{}
	case r.Hold.IsTentative && r.Moment == Before:
		r.Hold, r.Approach = Hold{}, Approach{}
		return Action{Store, "the drain begins again, to see whether its load causes the slowness"}
	case r.harm != nil:
		return r.stop(fmt.Sprintf("nothing was deployed and %s has its share back, but users have not recovered: %s", first, r.harm))
	}
	return r.stop(fmt.Sprintf("%s. Nothing was deployed, and %s has its share back; add capacity and retry, or end the release with rollback", reason, first))
}

// stopAtEnd stops a release whose users still fare worse although both colours serve again.
func (r *responder) stopAtEnd() Action {
	isAtEqualLoad := !r.harm.Since.Before(r.PublishedAt)
	if !isAtEqualLoad || r.Moment == Working || r.Moment == Halted {
		return r.notify()
	}
	if r.harm.Limit > 0 && r.held() < max(fullHold, r.Plan.Verify.FinalHold)+maxRecovery { // a busy machine may recover
		return r.notify()
	}
	return r.stop(HarmText(r.harm) + "; both colours have the new code: rollback deploys the old code, and retry watches again")
}

func (r *responder) stop(reason string) Action {
	isStored := r.StopReason != ""
	r.StopReason, r.Hold, r.Approach = reason, Hold{}, Approach{}
	switch {
	case r.Moment != Halted:
		return Action{FailGate, reason}
	case isStored:
		return Action{}
	}
	return Action{Store, reason}
}
