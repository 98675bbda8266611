package response

// Mode says what the response is doing.
type Mode string

// The modes. Most values are stored as [Hold.Purpose].
const (
	Following     Mode = ""         // the steps of the plan set the share
	Approaching   Mode = "approach" // added shares lead up to the step
	FallingBack   Mode = "fallback" // a suspected colour waits for its verdict with its first share
	Experimenting Mode = "retest"   // another share shows the cause of harm; see [Hold.Suspect]
	Resuming      Mode = "resume"   // the share from before a fallback or an experiment returns
	Withdrawing   Mode = "withdraw" // the second colour is drained again
	Stopping      Mode = "stop"     // the release must stop; stored as [State.StopReason]
)

// storedRestore is the [Hold.Purpose] of an experiment in the first drain.
const storedRestore Mode = "restore"

// Mode returns the mode that follows from the stored fields.
func (s State) Mode() Mode {
	switch {
	case s.StopReason != "":
		return Stopping
	case s.Hold.Purpose == storedRestore:
		return Experimenting
	}
	return s.Hold.Purpose
}

// respond calls the function of the present mode.
func (r *responder) respond() Action {
	switch r.state.Mode() {
	case FallingBack:
		return r.reactOr(r.continueFallback)
	case Experimenting:
		return r.reactOr(r.continueExperiment)
	case Resuming:
		return r.reactOr(r.continueResumption)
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

// DefersMissing reports whether the share of the mode must not wait for missing processes.
func (m Mode) DefersMissing() bool { return m == Experimenting }

// TakesDrainBack reports whether an experiment gives the first colour its half again, before its deployment.
func (s State) TakesDrainBack() bool { return s.Hold.Purpose == storedRestore }

// TakesStepBack reports whether the added share undoes a step of the plan, to protect users.
func (s State) TakesStepBack() bool { return s.TakesDrainBack() || s.Mode() == Withdrawing }

// AddedShare returns the share of a mode that has its own, and the reason of one that takes a step back.
func (s State) AddedShare() (share Share, reason string) { return s.Hold.Share, s.Hold.Reason }

// HasBegunApproach reports whether the step has passed the gates before it, and has had an added share.
func (s State) HasBegunApproach() bool { return s.Approach.HasBegun }

// HasRestoredFirstColor reports whether the first drain was taken back, and has not begun again.
func (s State) HasRestoredFirstColor() bool {
	return (s.Mode() == Stopping || s.TakesDrainBack()) && !s.RestoredAt.IsZero()
}
