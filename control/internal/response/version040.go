package response

// A release that version 0.4.0 has begun keeps its rules: each share is tried once, harm from outside is excused
// or stops the release, and no witness is deployed. [State.FindsCause] is false in it.

// compareOnce gives the old code one share for each kind of harm, and only tells people afterwards.
func (r *responder) compareOnce() Action {
	isSlow := r.harm.Limit > 0
	isUsedUp := r.state.Attempts.FailureRetests > 0
	suspect := Code
	if isSlow {
		isUsedUp = r.now.Sub(r.state.Attempts.SlownessEnd) < experimentMemory
		suspect = Slowness
	}
	if isUsedUp || r.seen.Verdict == nil || !r.mayChangeShare() {
		return r.notify("")
	}
	return r.beginComparison(suspect, isSlow)
}

// continueWithoutCause ends an experiment without a wait for the end of the harm.
func (r *responder) continueWithoutCause() Action {
	mayRecover := (r.harm != nil || r.seen.IsUnreadable) && r.held() < maxRecovery
	switch {
	case r.awaitsVerdict():
		return Action{}
	case !r.state.TakesDrainBack():
		return r.conclude()
	case mayRecover:
		return Action{}
	case r.state.Hold.IsTentative:
		return r.repeatStep("a busy machine may have caused the slowness")
	case r.harm != nil:
		return r.stopUnrecovered()
	}
	return r.nameLimit()
}

// excuseComparedHarm keeps harm that the old code has had too from stopping the last watch.
func (r *responder) excuseComparedHarm() {
	wasCompared := r.state.Attempts.FailureRetests > 0 || !r.state.Attempts.SlownessEnd.IsZero()
	if !r.state.FindsCause && wasCompared && r.seen.Step.IsLastToAbort() {
		r.excuseHarm(r.seen.Plan.First)
	}
}
