package store

import (
	"fmt"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Event reports the progress of an operation. This file has all event types. String returns one
// line of text for operators; the JSON form is for programs.
type Event interface {
	fmt.Stringer
	event()
}

// Claimed reports that the channel owns its services in the index.
type Claimed struct {
	Channel  string   `json:"channel"`
	Services []string `json:"services"`
}

// Released reports that other channels may claim the channel's services again.
type Released struct {
	Channel  string   `json:"channel"`
	Services []string `json:"services"`
}

// Published reports that a document was replaced.
type Published struct {
	Channel  string                  `json:"channel"`
	Revision int64                   `json:"revision"`
	Step     string                  `json:"step"`
	State    sdk.State               `json:"state"`
	Share    sdk.PerColor[int]       `json:"share"`
	Stage    sdk.PerColor[sdk.Stage] `json:"stage"`
	// Drained is the result of [sdk.Channel.DrainedColor].
	Drained sdk.Color `json:"-"`
}

// Waiting reports that the blockers of a wait have changed.
type Waiting struct {
	Channel  string          `json:"channel"`
	Revision int64           `json:"revision"`
	What     message.Message `json:"what"`
	Holds    []fleet.Blocker `json:"holds"`
}

// Progress reports that a wait continues. See WithProgress.
type Progress struct {
	Channel string          `json:"channel"`
	What    message.Message `json:"what"`
	After   time.Duration   `json:"after"`
	Limit   time.Duration   `json:"limit"`
	Holds   []fleet.Blocker `json:"holds,omitempty"`
}

// Passed reports that a wait is over.
type Passed struct {
	Channel   string          `json:"channel"`
	Revision  int64           `json:"revision"`
	What      message.Message `json:"what"`
	Took      time.Duration   `json:"took"`
	Processes int             `json:"processes"`
	Forced    []fleet.Blocker `json:"forced,omitempty"` // blockers that the operator has ignored
}

// Settling reports that the operation waits for a fixed time.
type Settling struct {
	Channel string          `json:"channel"`
	What    message.Message `json:"what"`
	For     time.Duration   `json:"for"`
}

// Restarted reports that a drain check or the quiet time begins again.
type Restarted struct {
	Channel string          `json:"channel"`
	What    message.Message `json:"what"`
	Why     []fleet.Blocker `json:"why"`
}

// Certified reports that a colour has a certificate. It is drained unless a wait was forced.
type Certified struct {
	Certificate *Certificate `json:"certificate"`
}

// Revoked is an alarm: work has started on a colour that was certified as drained.
type Revoked struct {
	Certificate *Certificate `json:"certificate"`
}

// Warned reports a problem that does not block the operation.
type Warned struct {
	Channel string          `json:"channel"`
	Text    message.Message `json:"text"`
}

// Compared reports how a colour that comes in differs from the other one.
type Compared struct {
	Channel     string                  `json:"channel"`
	Color       sdk.Color               `json:"color"`
	Differences []difference.Difference `json:"differences"`
}

func (Claimed) event()   {}
func (Released) event()  {}
func (Published) event() {}
func (Waiting) event()   {}
func (Progress) event()  {}
func (Passed) event()    {}
func (Settling) event()  {}
func (Restarted) event() {}
func (Certified) event() {}
func (Revoked) event()   {}
func (Warned) event()    {}
func (Compared) event()  {}

// String implements [fmt.Stringer].
func (e Claimed) String() string {
	return fmt.Sprintf("%s: claimed services %s", e.Channel, strings.Join(e.Services, ", "))
}

// String implements [fmt.Stringer].
func (e Released) String() string {
	return fmt.Sprintf("%s: released the claim on services %s", e.Channel, strings.Join(e.Services, ", "))
}

// String implements [fmt.Stringer].
func (e Published) String() string {
	if e.State == sdk.Idle {
		return fmt.Sprintf("%s: published revision %d: %s (idle)", e.Channel, e.Revision, e.Step)
	}
	return fmt.Sprintf("%s: published revision %d: %s (share %d:%d, blue %s, green %s)",
		e.Channel, e.Revision, e.Step, e.Share.Blue, e.Share.Green, e.Stage.Blue, e.Stage.Green)
}

// String implements [fmt.Stringer].
func (e Waiting) String() string {
	return fmt.Sprintf("%s: waiting for %s at revision %d: %s", e.Channel, e.What, e.Revision, fleet.Summarize(e.Holds))
}

// String implements [fmt.Stringer].
func (e Progress) String() string {
	text := fmt.Sprintf("%s: %s of %s: %s", e.Channel, e.After.Round(time.Second), e.Limit, e.What)
	if len(e.Holds) > 0 {
		text += ": " + fleet.Summarize(e.Holds)
	}
	return text
}

// String implements [fmt.Stringer].
func (e Passed) String() string { return e.Message().String() }

// String implements [fmt.Stringer].
func (e Settling) String() string {
	return fmt.Sprintf("%s: %s: %s", e.Channel, e.What, e.For)
}

// String implements [fmt.Stringer].
func (e Restarted) String() string {
	return fmt.Sprintf("%s: %s starts again: %s", e.Channel, e.What, fleet.Summarize(e.Why))
}

// String implements [fmt.Stringer].
func (e Certified) String() string {
	c := e.Certificate
	word := "drained"
	if !c.Drained {
		word = "out by FORCE (it may still have work)"
	}
	text := fmt.Sprintf("%s: %s is %s at revision %d (%d processes)", c.Channel, c.Color, word, c.Revision, len(c.Roster))
	if len(c.Abandoned) > 0 {
		text += "; abandoned: " + fleet.Summarize(c.Abandoned)
	}
	return text
}

// String implements [fmt.Stringer].
func (e Revoked) String() string { return e.Message().String() }

// String implements [fmt.Stringer].
func (e Warned) String() string { return e.Message().String() }

// String implements [fmt.Stringer]. It returns one line for each difference, below a heading.
func (e Compared) String() string {
	return fmt.Sprintf("%s: %s differs from %s:\n  %s", e.Channel, e.Color, e.Color.Other(), difference.Join(e.Differences, "\n  "))
}
