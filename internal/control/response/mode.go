package response

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Mode says what the response is doing.
type Mode string

// The modes; modes.md draws them.
const (
	Following     Mode = ""           // the steps of the plan set the share
	Approaching   Mode = "approach"   // added shares lead up to the step
	FallingBack   Mode = "fallback"   // a suspected colour waits for its verdict with its first share
	Experimenting Mode = "experiment" // another share shows the cause of harm
	Resuming      Mode = "resume"     // the share from before a move returns
	Witnessing    Mode = "witness"    // the old code has returned, and proves itself with few requests
	Dismissing    Mode = "dismiss"    // it has done worse, and loses its share
	Sparing       Mode = "spare"      // one colour suffers alone with the same code, and loses its share
	Avoiding      Mode = "avoid"      // a bystander has trouble on the colour on trial, which loses its share
	Stopping      Mode = "stop"       // the release must stop
)

// HasOwnShare reports whether the runner must publish [State.AddedShare].
func (m Mode) HasOwnShare() bool { return m != Following && m != Stopping }

// SuspendsStep reports whether a finding has replaced the share of the step.
func (m Mode) SuspendsStep() bool { return m.HasOwnShare() && m != Approaching }

// DefersMissing reports whether the share of the mode must not wait for missing processes.
func (m Mode) DefersMissing() bool {
	return slices.Contains([]Mode{Experimenting, Witnessing, Dismissing, Avoiding}, m)
}

// ModeState is a mode with its own fields. Its types are values, so a copy of a [State] is independent.
type ModeState interface {
	mode() Mode
	share() Share
}

// Move is a share that a finding has caused.
type Move struct {
	// Share is what the runner publishes. It is never zero, and may not be in force yet.
	Share Share
	// Before is the share of the step, which returns at the end. A move that follows another one keeps it.
	Before Share
	// From is the share that was in force when this move began, and Unserved has the failed and slow requests of its
	// last seconds. Both are zero in the first move of a witness, and after a move was taken back.
	From     Share
	Unserved stats.Counts
}

// InApproach is the state of [Approaching]. [State.Approach] has begun, and is not over.
type InApproach struct {
	Share Share // the present share of the approach; never zero
}

// InFallback is the state of [FallingBack]. The move gives the colour on trial less than the step does.
type InFallback struct{ Move }

// InExperiment is the state of [Experimenting].
type InExperiment struct {
	Move

	// Suspect is the cause that the experiment tests or has found. It is never [OldCode] or [Processes], which have their own modes.
	Suspect Cause
	// HasHarmOutlasted means that harm from [Outside] has continued at equal load, or without the new code. Each move resets it.
	HasHarmOutlasted bool
	// HasWitness means that the old code is a witness. It is true only in the phase [FullLoad].
	HasWitness bool
	// TakesDrainBack is true exactly in the phase [FirstDrain]. The share is equal then.
	TakesDrainBack bool
	// Reason is for the stop that may follow. It is zero unless TakesDrainBack is true.
	Reason message.Message
}

// InResumption is the state of [Resuming]. It ends when the runner has tried to publish the share.
type InResumption struct {
	Share Share // [Move.Before] of the move that has ended
}

// InWitness is the state of [Witnessing]. The move gives the second colour less than half of the requests.
type InWitness struct{ Move }

// InDismissal is the state of [Dismissing].
type InDismissal struct {
	Share  Share           // gives the first colour all requests
	Reason message.Message // the figures against the witness; never zero
}

// InSparing is the state of [Sparing].
type InSparing struct {
	Move

	Color  sdk.Color       // the colour that suffers; never neutral
	Reason message.Message // the question about its processes; never zero
}

// InAvoidance is the state of [Avoiding]. [State.Asked] is empty as soon as an operator has answered.
type InAvoidance struct {
	Move

	Reason message.Message // the question about the bystander; never zero
}

// InStop is the state of [Stopping]. Only the input of an operator ends it.
type InStop struct {
	Reason message.Message // fails the release as soon as it is neither paused nor failed; never empty
}

func (InApproach) mode() Mode   { return Approaching }
func (InFallback) mode() Mode   { return FallingBack }
func (InExperiment) mode() Mode { return Experimenting }
func (InResumption) mode() Mode { return Resuming }
func (InWitness) mode() Mode    { return Witnessing }
func (InDismissal) mode() Mode  { return Dismissing }
func (InSparing) mode() Mode    { return Sparing }
func (InAvoidance) mode() Mode  { return Avoiding }
func (InStop) mode() Mode       { return Stopping }

func (m Move) share() Share         { return m.Share }
func (m InApproach) share() Share   { return m.Share }
func (m InResumption) share() Share { return m.Share }
func (m InDismissal) share() Share  { return m.Share }
func (InStop) share() Share         { return Share{} }

// moving is the state of a mode that has a [Move].
type moving interface{ move() Move }

func (m Move) move() Move { return m }

// gainer returns the colour that has more requests than in the step, or [sdk.Neutral].
func (m Move) gainer() sdk.Color {
	for _, color := range sdk.Colors {
		if ramp.PartOf(m.Share, color) > ramp.PartOf(m.Before, color) {
			return color
		}
	}
	return sdk.Neutral
}
