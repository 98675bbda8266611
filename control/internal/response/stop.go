package response

import (
	"fmt"
)

// These reactions stop the release. Both colours have the same code, so an abort would not help.

// withdraw gives all traffic back to the first colour.
func (r *responder) withdraw() Action {
	first := r.seen.Plan.First
	a := r.hold(Withdrawing, Share{}.With(first, 1), first, fmt.Sprintf("%s fails with the code that works on %s", first.Other(), first))
	r.state.Hold.Reason = r.verdict.Failure
	return a
}

// continueWithdrawal stops the release when the second colour has lost its traffic. If the first one suffers too,
// the code may be the cause after all, and a witness finds that out.
func (r *responder) continueWithdrawal() Action {
	switch {
	case r.seen.Moment == Working: // the share is not in force yet
		return Action{}
	case r.hasKeptShare():
		return r.stop(shareKept + r.state.Hold.Reason)
	case !r.mayBeginWitness():
	case r.hasLastingHarm() && !r.isRush():
		return r.beginWitness()
	case r.held() < briefHold, r.isHarmed() && r.held() < witnessDelay:
		return Action{}
	}
	first := r.seen.Plan.First
	return r.stop(fmt.Sprintf("%s keeps all traffic, and retry deploys %s again: %s", first, first.Other(), r.state.Hold.Reason))
}

const shareKept = "the share could not be taken back, so check it now: "

// hasKeptShare reports whether the second colour still has a share that the mode should have replaced.
func (r *responder) hasKeptShare() bool {
	return r.seen.Share != r.state.Hold.Share && r.seen.Share.Of(r.seen.Plan.First.Other()) > 0
}

// stopAtEnd stops a release whose users still fare worse although both colours serve again, if it has no witness.
func (r *responder) stopAtEnd() Action {
	if !r.hasHarmAtPresentShare() || r.seen.Moment == Working || r.seen.Moment == Halted {
		return Action{}
	}
	if r.harm.Limit > 0 && r.held() < max(fullHold, r.seen.Plan.Verify.FinalHold)+maxRecovery { // a busy machine may recover
		return Action{}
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
