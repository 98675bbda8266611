// Package timeline describes a release for all displays: what happens now, how users fare, how long
// the rest takes, and what an operator should do. [Of] and [Preview] compute that without I/O or a clock, and
// status.Board has the timeline of a running release.
//
// Texts have the type [message.Message]. Its method String returns the English text, and IsZero reports whether it is empty.
package timeline

import (
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Input is what is known apart from the plan and the record. Each field may be zero.
type Input struct {
	Now     time.Time
	Status  *store.Status
	Reports []sdk.Report
	Health  *verdict.Health // the present comparison of the colours
	// JudgedBy is the source of Health.
	JudgedBy Source
	// Tally has the requests that the runners have counted. The record has an older count.
	Tally baseline.Tally
	// Traffic has the requests a second of each service. Without it, the reports and the record say how many there are.
	Traffic map[string]float64
	// Deployment is the time of one deployment in the last release. It applies until the release has measured its own.
	Deployment time.Duration
	// Wait is a wait of the runner with a known end, and WaitLeft the time until then.
	Wait     message.Message
	WaitLeft time.Duration
	// Blocked is what the runner has stored with its heartbeat.
	Blocked Blocked
	// IsUnattended means that no process runs the release.
	IsUnattended bool
}

// Timeline is the account of one release at one time.
type Timeline struct {
	// State completes the sentence "the release is", and Reason says why it has stopped or turned back.
	State  message.Message
	Reason message.Message
	// Steps has the past, the present and the coming steps. In a rollback, they are those of the rollback.
	Steps []Step
	// StepCount is the highest number of a step in the plan, or in the rollback.
	StepCount int
	// Until is the condition that the present step waits for. UntilLeft is the least time until then; 0: unknown.
	Until     message.Message
	UntilLeft time.Duration
	// Blocked names the processes and gates that keep that condition from becoming true.
	Blocked Blocked
	// Left is the time until the end if each automatic hold ends as early as it may, and LeftAtMost if each lasts as
	// long as it may. Neither includes waits for operators. Both are 0 while the release is stopped or looks for the
	// cause of harm, and in its first seconds if the traffic is unknown.
	Left, LeftAtMost time.Duration
	// Assumes says which time these two assume for a deployment; zero if no deployment is left.
	Assumes message.Message

	// Share is the published split of new requests, and Traffic describes it. Both are zero without the rules.
	Share   sdk.PerColor[int]
	Traffic message.Message
	Users   Users
	// Cost counts the requests that have failed in the release, next to those of the baseline; zero without requests.
	Cost message.Message
	// Harm says how users fare clearly worse than before the release, apart from the trouble of bystanders; zero if they do not.
	Harm message.Message
	// Services says from which version to which each service goes, and how it does.
	Services Services
	// Verdict is the verdict on the new code. It is zero if Reason has it, or if it is outdated or would mislead.
	Verdict message.Message
	// Health is [Input.Health], but calls nothing healthy while users suffer.
	Health *verdict.Health
	// Suspicion is the operation behind the first finding of Health, with some of its requests. It is nil without a
	// finding, and if the record has the cause of a stop.
	Suspicion *cause.Cause
	// CauseText describes the cause of a stop, or else Suspicion. It repeats no figures of Reason or Verdict.
	CauseText message.Message

	// Next is what an operator should do; zero if the release needs none. Others has the other possible commands.
	Next   Action
	Others []string
	// LastChance warns that the old code is about to be replaced; zero if it is not.
	LastChance message.Message
	// Events has the history, oldest first.
	Events []Event

	fixCommand string
}

// Present returns the step that is in progress or has stopped, and false if there is none.
func (t *Timeline) Present() (Step, bool) {
	i := slices.IndexFunc(t.Steps, func(s Step) bool { return s.Progress == Present })
	if i < 0 {
		return Step{}, false
	}
	return t.Steps[i], true
}

// Position returns the number and the title of the present step; "" if there is none.
func (t *Timeline) Position() string {
	s, ok := t.Present()
	if !ok {
		return ""
	}
	return fmt.Sprintf("step %d of %d: %s", s.Number, t.StepCount, s.Title)
}

// Step is a step of the plan, or one that the runner adds.
type Step struct {
	// Number counts the steps of the plan from 1. An added step has the number of the step that it belongs to.
	Number   int
	IsAdded  bool
	Phase    plan.Phase
	Title    message.Message
	Progress Progress
	// Hold is how long the step is watched. MaxHold, if it is above 0, extends that until the gate has enough requests.
	Hold, MaxHold time.Duration
	IsManual      bool // an operator must start the next step
	// Share is the split of requests that the step publishes; zero if it publishes none.
	Share sdk.PerColor[int]
	// AtLeast, Likely and AtMost forecast the duration. Likely has the usual time of the operation and the shortest
	// hold, and AtMost the longest hold. Took is the real duration so far; 0: unknown.
	AtLeast, Likely, AtMost, Took time.Duration
}

// Progress says how far a step is.
type Progress string

// The values of Progress.
const (
	Past    Progress = "past"
	Present Progress = "present"
	Coming  Progress = "coming"
	Skipped Progress = "skipped"
)

// Users says how users fare, against the time before the release. It includes the trouble of bystanders.
type Users struct {
	State Welfare         `json:"state,omitempty"`
	Text  message.Message `json:"text,omitzero"` // zero if the release has not counted any request
	// Failed is the part of Requests that has failed. Both are estimates for the whole release, up to the newest reports.
	Failed   int64 `json:"failed"`
	Requests int64 `json:"requests"`
	// Foreign is the part of Failed that releases of other channels have caused; zero if the counts show none.
	Foreign baseline.Foreign `json:"foreign,omitzero"`
}

// Suffer reports whether users fare worse, with or without proof.
func (u Users) Suffer() bool { return u.State == Worse || u.State == InDoubt }

// Welfare is the result of the comparison with the time before the release.
type Welfare string

// The values of Welfare.
const (
	Unknown  Welfare = ""
	AsBefore Welfare = "as-before"
	InDoubt  Welfare = "in-doubt" // something looks worse, but it may be a short burst
	Worse    Welfare = "worse"
	// Recovered means that users fare as before, because a release that has harmed them is going back.
	Recovered Welfare = "recovered"
)

// Source says where a verdict comes from.
type Source string

// The values of Source.
const (
	ByRunner  Source = "runner"  // it is the verdict on which the runner acts
	ByReports Source = "reports" // no runner has stored a fresh one, so the display has judged the reports itself
)

// Describe returns the text of a verdict from this source.
func (s Source) Describe(h *verdict.Health) message.Message {
	if s == ByReports {
		return message.Join(h.Message(), verdictByReports.New())
	}
	return h.Message()
}

// Action is a command for an operator.
type Action struct {
	Command string // a subcommand of bluegreen that takes the channel, such as rollback
	Reason  message.Message
}

// Text returns the command line for a channel, with the reason; "" for the zero Action.
func (a Action) Text(channel string) string {
	if a.Command == "" {
		return ""
	}
	return fmt.Sprintf("bluegreen %s %s (%s)", a.Command, channel, a.Reason)
}

// Event is one thing that has happened in a release.
type Event struct {
	// Revision is that of the stored change. It is 0 for an event that only the runner has seen.
	Revision int64
	At       time.Time
	Actor    Actor
	// By names the actor: the gate, the runner, or the name of the person.
	By     message.Message
	Text   message.Message
	Detail message.Message // the stored reason or verdict
	// Users is set if the event is a change in how users fare.
	Users Welfare
}

// String returns the text with its detail.
func (e Event) String() string {
	if e.Detail.IsZero() {
		return e.Text.String()
	}
	return e.Text.String() + ": " + e.Detail.String()
}

// Actor is the cause of an event.
type Actor string

// The actors.
const (
	Gate   Actor = "gate"
	Runner Actor = "runner"
	Person Actor = "person"
)

// FormatRange returns a range of durations in whole seconds, as in "4m10s to 12m0s", or "about 30s" if its ends are equal.
func FormatRange(from, to time.Duration) string {
	from, to = max(time.Second, from.Round(time.Second)), to.Round(time.Second)
	if to <= from {
		return "about " + from.String()
	}
	return from.String() + " to " + to.String()
}
