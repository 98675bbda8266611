package response

import (
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// State is the memory of the decisions. No function changes the elements of its slices.
type State struct {
	// Current is the mode with its own fields. It is nil in [Following]. All other fields outlast a mode.
	Current ModeState

	// Approach belongs to the present step. A move interrupts it, and keeps it.
	Approach Approach
	// Attempts belongs to the last deployment.
	Attempts Attempts
	// Completion is zero until the second deployment.
	Completion Completion
	// SharedHarm has only CheckedAt outside the ramp.
	SharedHarm SharedHarm
	// Culprit is the last release of another channel that has caused harm; zero if none has.
	Culprit Culprit
	// Told keeps the runner from repeating a message.
	Told Told

	// MayWitness means that the plan allows a witness, and that the release has had none. It never becomes true again.
	MayWitness bool
	// Carried is the largest load that a half has carried well, as a multiple of all traffic in the baseline.
	// It is 0.5 before the first drain, and only grows after it. 0 means unknown.
	Carried float64
	// Overload is a time whose requests the verdict ignores, because they say nothing about the present code.
	Overload Span
	// RestoredAt is when the first drain was last taken back. It is zero until that share is in force.
	RestoredAt time.Time
	// Cover is the time up to which all processes must have reported before the share rises.
	Cover time.Time
	// Asked has the names of the findings in the last question. The answer moves them to Accepted.
	Asked, Accepted []string
}

// The names under which questions ask about something else than a finding of the verdict. The next decision
// removes them from [State.Accepted].
const (
	harmFinding      = "harm"
	processesFinding = "processes"
)

// Span is a period of time. The zero value is empty.
type Span struct {
	From  time.Time `yaml:"from,omitempty"`
	Until time.Time `yaml:"until,omitempty"`
}

// Approach is the series of added shares that leads up to the present step.
type Approach struct {
	HasBegun bool    `yaml:"begun,omitempty"` // the other fields are zero without it
	Left     []Share `yaml:"left,omitempty"`  // the shares after the present one
	IsOver   bool    `yaml:"over,omitempty"`  // the step may begin; Left is empty
}

// maxAttempts limits the fallbacks, and the experiments of one kind. A fault that needs load vanishes in each.
const maxAttempts = 2

// Attempts counts the fallbacks and experiments of one deployment. A time is zero until its first event.
type Attempts struct {
	Fallbacks   int       `yaml:"fallbacks,omitempty"`      // at most maxAttempts
	Comparisons int       `yaml:"failureRetests,omitempty"` // of failures, without a conviction
	FailuresEnd time.Time `yaml:"failuresEnd,omitempty"`    // of the last of them
	SlownessEnd time.Time `yaml:"slownessEnd,omitempty"`    // of the last comparison of durations
	TakenBackAt time.Time `yaml:"takenBackAt,omitempty"`    // of the last move that has done harm
	Overloads   int       `yaml:"overloads,omitempty"`      // that equal load has ended; at most maxAttempts
	// ExpectsRelapse means that equal load has ended harm, and that the step is tried again with the same traffic.
	ExpectsRelapse bool  `yaml:"expectsRelapse,omitempty"`
	LeftShare      Share `yaml:"leftShare,omitempty"` // at which the last fallback or overload has begun
	// Bystanders counts the comparisons that bystanders have caused, and BystanderEnd is the end of the last one.
	Bystanders   int       `yaml:"bystanders,omitempty"`
	BystanderEnd time.Time `yaml:"bystanderEnd,omitempty"`
	// Withholdings is zero again experimentMemory after the last of them.
	Withholdings Withholdings `yaml:"withholdings,omitempty"`
}

// Completion has what speaks against the end of the release.
type Completion struct {
	// Harm is the last lasting harm since the second deployment, or in the present extension of the last watch.
	Harm       message.Coded `yaml:"harm,omitempty"`
	Extensions int           `yaml:"extensions,omitempty"` // at most maxExtensions
	IsAccepted bool          `yaml:"accepted,omitempty"`   // by an operator, in the last watch
}

// Told says what people know already.
type Told struct {
	Episode    time.Time // the beginning of the last episode that they were told of
	Phase      Phase     // in which that happened
	LostRuns   bool      // stays true for the whole release
	Bystanders []string  // that have had trouble
	Culprit    time.Time // [Culprit.At] of the last release that they were told of
	// Incidents is for the history. A change of the release would interrupt its deployment, so the log lacks them.
	Incidents []Incident
}

// Incident is harm that people were told of.
type Incident struct {
	At   time.Time     `yaml:"at"`
	Harm message.Coded `yaml:"harm"`
}

// maxIncidents limits the size of the stored release. The first ones stay.
const maxIncidents = 10

// Mode returns the present mode.
func (s State) Mode() Mode {
	if s.Current == nil {
		return Following
	}
	return s.Current.mode()
}

// AddedShare returns the share of a mode that has its own, and otherwise zero.
func (s State) AddedShare() Share {
	if s.Current == nil {
		return Share{}
	}
	return s.Current.share()
}

// Experiment returns the present experiment. It is zero in other modes.
func (s State) Experiment() InExperiment {
	m, _ := s.Current.(InExperiment)
	return m
}

// Spared returns the colour whose processes are blamed, or [sdk.Neutral].
func (s State) Spared() sdk.Color {
	m, _ := s.Current.(InSparing)
	return m.Color
}

// HasWitness reports whether the old code has returned as a witness, and is still being judged or dismissed.
func (s State) HasWitness() bool {
	switch s.Mode() {
	case Witnessing, Dismissing:
		return true
	}
	return s.Experiment().HasWitness
}

// WithholdsShare reports whether an experiment keeps all requests from the new code, to test it for harm on both colours.
func (s State) WithholdsShare() bool { return s.Experiment().Suspect == Shared }

// HasWithheld reports whether such an experiment has begun lately.
func (s State) HasWithheld() bool { return s.Attempts.Withholdings.Count > 0 }

// TakesDrainBack reports whether an experiment gives the first colour its half again, before its deployment.
func (s State) TakesDrainBack() bool { return s.Experiment().TakesDrainBack }

// TakesStepBack reports whether the added share undoes a step of the plan, to protect users.
func (s State) TakesStepBack() bool { return s.TakesDrainBack() || s.Mode() == Sparing }

// ReasonForStepBack returns why [State.TakesStepBack] is true.
func (s State) ReasonForStepBack() string {
	if m, isSparing := s.Current.(InSparing); isSparing {
		return m.Reason.String()
	}
	return s.Experiment().Reason.String()
}

// HasBegunApproach reports whether the step has passed the gates before it, and has had an added share.
func (s State) HasBegunApproach() bool { return s.Approach.HasBegun }

// HasRestoredFirstColor reports whether the first drain was taken back, and has not begun again.
func (s State) HasRestoredFirstColor() bool {
	if s.RestoredAt.IsZero() {
		return false
	}
	return s.Mode() == Stopping || s.TakesDrainBack()
}

// HasAcceptedDifference reports whether an operator has accepted anything else than harm.
func (s State) HasAcceptedDifference() bool {
	return slices.ContainsFunc(s.Accepted, func(name string) bool { return name != harmFinding })
}

// loadMargin is the factor by which a load may exceed the carried one, and still count as carried.
const loadMargin = 1.1

// IsRush reports whether a growth of the traffic is beyond what one half has carried.
func (s State) IsRush(growth float64) bool { return growth > loadMargin*max(1, s.Carried) }

// The record calls the following methods when the release changes.

// EndStep prepares the next step.
func (s *State) EndStep() { s.Approach = Approach{} }

// EndHold follows a hold of the plan. The reports must cover it, except for its last seconds.
func (s *State) EndHold(hold time.Duration, now time.Time) {
	const uncovered = 10 * time.Second
	if cover := now.Add(-min(hold/2, uncovered)); hold > 0 && cover.After(s.Cover) {
		s.Cover = cover
	}
}

// EndSecondDeployment prepares the trial of the second colour. Accepted hosts were those of the first.
func (s *State) EndSecondDeployment() {
	s.Attempts = Attempts{}
	s.Accepted = slices.DeleteFunc(slices.Clone(s.Accepted), func(name string) bool { return strings.HasSuffix(name, " hosts") })
}

// Accept records that an operator has accepted the findings of the question.
func (s *State) Accept() {
	s.Accepted = slices.Concat(s.Accepted, s.Asked)
	s.Asked = nil
}

// takeAnswer removes a name from the accepted ones, and reports whether it was there.
func (s *State) takeAnswer(name string) bool {
	if !slices.Contains(s.Accepted, name) {
		return false
	}
	s.Accepted = slices.DeleteFunc(slices.Clone(s.Accepted), func(other string) bool { return other == name })
	return true
}

// Retry lets a failed step begin again. A move stays in force, except in the first drain.
func (s *State) Retry() {
	if !s.Mode().SuspendsStep() || s.TakesDrainBack() {
		s.Current = nil
	}
	s.Approach = Approach{}
	s.Attempts.TakenBackAt = time.Time{}
}

// BeginAbort ends the mode. The rest stays, because the abort may come too late.
func (s *State) BeginAbort() { s.Current = nil }

// RedeploySecondColor ends the mode and the question, which were about the processes that the deployment replaces.
func (s *State) RedeploySecondColor() {
	s.Current = nil
	s.Asked = nil
}

// Suspend ends the mode and the question, which were about a share that the new code has lost.
func (s *State) Suspend() {
	s.Current = nil
	s.Asked = nil
	s.Approach = Approach{}
}

// HasFoundHalfTooSmall reports whether one half has suffered from its load since the last deployment.
func (s State) HasFoundHalfTooSmall() bool {
	return s.Attempts.Overloads > 0 || s.Attempts.ExpectsRelapse || s.Experiment().Suspect.isLoad()
}

// DeployWitness records that the second colour gets the old code.
func (s *State) DeployWitness() {
	s.Current = nil
	s.MayWitness = false
	s.Approach = Approach{}
	s.Attempts = Attempts{}
}

// FirstWitness returns the mode in which a witness gets its first requests.
func FirstWitness(p Pace) InWitness {
	return InWitness{Move{Share: p.witnessStart(), Before: Share{}.With(p.Plan.First, 1)}}
}
