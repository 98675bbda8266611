package response

import (
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Share has the traffic weights of both colours.
type Share = sdk.PerColor[int]

// Event says what a change of a release has done, and why. Decisions and displays read its fields, and never its
// sentence. So the sentence can be reworded and translated.
type Event struct {
	Kind  EventKind `yaml:"kind" json:"kind"`
	Cause Cause     `yaml:"cause,omitempty" json:"cause,omitempty"`
	Color sdk.Color `yaml:"color,omitempty" json:"color,omitzero"`
	Share Share     `yaml:"share,omitempty" json:"share,omitzero"`
	// Reason is zero if the kind says everything, or if only the sentence is known.
	Reason message.Message `yaml:"-" json:"-"`
}

// storedEvent is an event with the codes of its reason.
type storedEvent struct {
	Fields eventFields   `yaml:",inline"`
	Reason message.Coded `yaml:"reason,omitempty"`
}

type eventFields Event

// MarshalYAML implements yaml.Marshaler.
func (e Event) MarshalYAML() (any, error) { return storedEvent{eventFields(e), e.Reason.Coded()}, nil }

// UnmarshalYAML reads the output of [Event.MarshalYAML].
func (e *Event) UnmarshalYAML(decode func(any) error) error {
	var s storedEvent
	err := decode(&s)
	*e = Event(s.Fields)
	e.Reason = s.Reason.Message
	return err
}

// EventKind is the kind of an [Event]. A change that the response has not caused has the [plan.Kind] of its step.
type EventKind string

// The kinds of events. They are stored.
const (
	LoadTest    EventKind = "load-test"    // a share that leads up to the first drain
	RampStart   EventKind = "ramp-start"   // a share that leads up to the ramp
	SecondStart EventKind = "second-start" // a share that leads up to the half of the second colour
	ReturnStart EventKind = "return-start" // the same for the first colour, which has the old code again
	Moved       EventKind = "move"         // a finding has replaced the share
	Resumed     EventKind = "resume"       // the share of the step returns
	TakenBack   EventKind = "take-back"    // users have fared worse for a move
	Extended    EventKind = "extend"       // the last watch continues
	Asked       EventKind = "question"
	Unanswered  EventKind = "unanswered" // a question has waited as long as the plan allows
	Stopped     EventKind = "stop"
	Called      EventKind = "witness"      // the second colour gets the old code
	Dismissed   EventKind = "dismiss"      // it gets the new code again, because the old code has failed
	OwnRollback EventKind = "own-rollback" // a program, and no operator, rolls back after an abort by a gate
	Cleanup     EventKind = "cleanup"      // a program rolls back a release that its runner has left
)

// HasShare reports whether the event gives [Event.Color] its part of [Event.Share].
func (k EventKind) HasShare() bool {
	return ApproachSentences[k] != "" || slices.Contains([]EventKind{Moved, Resumed, TakenBack}, k)
}

// ApproachSentences has the words for the shares that lead up to a step. The logs of records up to 0.5.0 have only these.
var ApproachSentences = map[EventKind]string{
	LoadTest:    "load test",
	RampStart:   "the ramp begins with few requests",
	SecondStart: "the second colour begins with few requests",
	ReturnStart: "the drained colour returns with few requests",
}

// QuestionPrefix begins the sentence of a question of the gate.
const QuestionPrefix = "the health gate needs a decision: "

func (e Event) isQuestionOfGate() bool { return e.Kind == Asked && e.Cause != Unmigrated }

// Sentence returns the event in English.
func (e Event) Sentence() string {
	switch {
	case e.isQuestionOfGate():
		return QuestionPrefix + e.Reason.String()
	case e.Kind.HasShare():
		reason := message.Join(e.Reason, message.Text(ApproachSentences[e.Kind]))
		return fmt.Sprintf("%s: %s gets %s", reason, e.Color, ramp.Percent(e.Share, e.Color))
	}
	return e.Reason.String()
}

var textQuestion = message.Declare("response.question", QuestionPrefix+"%s")

// Message returns the text of [Event.Sentence], with codes unless the event has a share.
func (e Event) Message() message.Message {
	if e.isQuestionOfGate() {
		return textQuestion.New(e.Reason)
	}
	if e.Kind.HasShare() {
		return message.Text(e.Sentence())
	}
	return e.Reason
}

// ApproachEvent returns the event, without its share, for the shares that lead up to a step.
func ApproachEvent(p Phase, first sdk.Color) Event {
	switch p {
	case FirstDrain:
		return Event{Kind: LoadTest, Color: first.Other()}
	case SecondColor, LastWatch:
		return Event{Kind: SecondStart, Color: first.Other()}
	case Return:
		return Event{Kind: ReturnStart, Color: first.Other()}
	}
	return Event{Kind: RampStart, Color: first}
}

// Cause is what an event or an experiment blames for harm.
type Cause string

// The causes. They are stored.
const (
	Code       Cause = ""            // the new code, if the event blames anything
	Slowness   Cause = "slowness"    // the same, for new code that is only mildly slower
	OldCode    Cause = "old-code"    // the old code, which has returned
	Processes  Cause = "processes"   // those of one colour; the other colour works with the same code
	Load       Cause = "load"        // the share of one half
	Rush       Cause = "rush"        // the same, because the traffic has grown
	Outside    Cause = "outside"     // both colours suffer, and one has the old code
	Shared     Cause = "shared"      // the new code, through a service or data that both colours use
	ClosedGate Cause = "closed-gate" // a lock or a scheduler gives the runs of a job to a colour that refuses them
	Bystander  Cause = "bystander"   // a service that has nothing to do with the changes
	Unmigrated Cause = "unmigrated"  // the old code would get the messages of the new code
	Unknown    Cause = "unknown"
	Accepted   Cause = "accepted" // an operator has ended the search
	Operator   Cause = "operator" // an operator has changed the rules by hand
)

func (c Cause) isLoad() bool { return c == Load || c == Rush }
