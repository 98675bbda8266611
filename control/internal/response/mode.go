package response

// Mode says what the response is doing.
type Mode string

// The modes. Most values are stored as [Hold.Purpose].
const (
	Following         Mode = ""         // the steps of the plan set the share
	Approaching       Mode = "approach" // added shares lead up to the step
	FallingBack       Mode = "fallback" // a suspected colour waits for its verdict with its first share
	RetestingFailures Mode = "retest"   // the old code has a small share again
	RetestingSlowness Mode = "slowness" // the old code has the same load again; stored as "retest"
	Resuming          Mode = "resume"   // the share from before a fallback or a retest returns
	Restoring         Mode = "restore"  // the first drain is taken back
	Withdrawing       Mode = "withdraw" // the second colour is drained again
	Stopping          Mode = "stop"     // the release must stop; stored as [State.StopReason]
)

// storedRetest is the [Hold.Purpose] of both retests.
const storedRetest = RetestingFailures

// Mode returns the mode that follows from the stored fields.
func (s State) Mode() Mode {
	hasEqualLoad := s.Hold.Share.Blue == s.Hold.Share.Green
	switch {
	case s.StopReason != "":
		return Stopping
	case s.Hold.Purpose == storedRetest && hasEqualLoad:
		return RetestingSlowness
	}
	return s.Hold.Purpose
}

// respond calls the function of the present mode.
func (r *responder) respond() Action {
	switch r.state.Mode() {
	case FallingBack:
		return r.reactOr(r.continueFallback)
	case RetestingFailures:
		return r.reactOr(r.continueFailureRetest)
	case RetestingSlowness:
		return r.reactOr(r.continueSlownessRetest)
	case Resuming:
		return r.reactOr(r.continueResumption)
	case Restoring:
		return r.continueRestore()
	case Withdrawing:
		return r.continueWithdrawal()
	case Stopping:
		return r.stop(r.state.StopReason)
	}
	return r.reactOr(r.advance)
}

// HasOwnShare reports whether the runner must publish [State.AddedShare].
func (m Mode) HasOwnShare() bool { return m != Following && m != Stopping }

// SuspendsStep reports whether a finding has replaced the share of the step.
func (m Mode) SuspendsStep() bool { return m.HasOwnShare() && m != Approaching }

// EndsInStop reports whether the mode takes a step back, and usually stops the release afterwards.
func (m Mode) EndsInStop() bool { return m == Restoring || m == Withdrawing }

// DefersMissing reports whether the share of the mode must not wait for missing processes.
func (m Mode) DefersMissing() bool {
	return m == RetestingFailures || m == RetestingSlowness || m == Restoring
}

// AddedShare returns the share of a mode that has its own, and the reason of a mode that ends in a stop.
func (s State) AddedShare() (share Share, reason string) { return s.Hold.Share, s.Hold.Reason }

// HasBegunApproach reports whether the step has passed the gates before it, and has had an added share.
func (s State) HasBegunApproach() bool { return s.Approach.HasBegun }

// HasStoppedAfterRestore reports whether the first drain was taken back, and the release has stopped.
func (s State) HasStoppedAfterRestore() bool { return s.Mode() == Stopping && !s.RestoredAt.IsZero() }
