// Package cause finds the operation behind a stopped release, and some of its requests that people can look up in
// their traces and logs. It decides nothing and does no I/O.
//
// counts.go adds up the reports, find.go selects the operation, and describe.go adds its status and examples.
package cause

import (
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Cause is the worst operation of a release. It is stored, and contains no text of an error.
type Cause struct {
	Service string `yaml:"service" json:"service"`
	// Operation is a method, a route, a consumer group with its topic, or a job; "" if it has no name.
	Operation string    `yaml:"operation,omitempty" json:"operation,omitempty"`
	Symptom   Symptom   `yaml:"symptom" json:"symptom"`
	Color     sdk.Color `yaml:"color" json:"color"`
	// Bad is the part of All with the symptom, since each colour was opened.
	Bad sdk.PerColor[int64] `yaml:"bad,flow" json:"bad"`
	All sdk.PerColor[int64] `yaml:"all,flow" json:"all"`
	// Status is the commonest status of the bad requests, after those that the old code has too are subtracted.
	// It is "" if no process has reported one.
	Status   string    `yaml:"status,omitempty" json:"status,omitempty"`
	Examples []Example `yaml:"examples,omitempty" json:"examples,omitempty"`
}

// Symptom says what is wrong with the requests of a [Cause].
type Symptom string

// The symptoms.
const (
	Failed           Symptom = "failed"
	FailedForCallers Symptom = "failed-for-callers" // the service may hang, have crashed, or have no SDK
	Rejected         Symptom = "rejected"
	Missed           Symptom = "missed" // the status is a business outcome that was not ok
	Other            Symptom = "other"  // the verdict has found something else, such as longer durations
)

// Example is one bad request. The log of its process has a line with the ID and the error.
type Example struct {
	At      time.Time `yaml:"at" json:"at"`
	Process string    `yaml:"process" json:"process"` // its service and colour
	Host    string    `yaml:"host" json:"host"`
	PID     int       `yaml:"pid" json:"pid"`
	ID      string    `yaml:"id" json:"id"`
	Trace   Trace     `yaml:"trace" json:"trace"`
	Link    string    `yaml:"link,omitempty" json:"link,omitempty"` // to the team's trace viewer
}

// Trace says what the ID of an [Example] is.
type Trace string

// The values of Trace.
const (
	Sampled   Trace = "sampled"
	Unsampled Trace = "unsampled" // only logs have the trace ID
	Untraced  Trace = "none"      // the ID is random
)

var (
	textFailed           = message.Declare("cause.failed", "%s: %d of %d failed on %s, %d of %d on %s")
	textFailedForCallers = message.Declare("cause.failed-for-callers", "%s: its callers saw %d of %d calls fail on %s, %d of %d on %s")
	textRejected         = message.Declare("cause.rejected", "%s: %d of %d got the status %s on %s, %d of %d on %s")
	textMissed           = message.Declare("cause.missed", "%s: %d of %d reported %s as not ok on %s, %d of %d on %s")
	textOther            = message.Declare("cause.other", "%s: no unusual failures in the finished work on %s")
	textWithStatus       = message.Declare("cause.status", "%s; commonest status: %s")

	textFails           = message.Declare("cause.fails", "%s fails on %s")
	textFailsForCallers = message.Declare("cause.fails-for-callers", "%s fails on %s, as its callers see it")
	textRejects         = message.Declare("cause.rejects", "%s answers with the status %s on %s")
	textMisses          = message.Declare("cause.misses", "%s reports %s as not ok on %s")

	textSampled   = message.Declare("cause.example.sampled", "%s UTC, %s on %s (pid %d), trace %s")
	textUnsampled = message.Declare("cause.example.unsampled", "%s UTC, %s on %s (pid %d), unsampled trace %s")
	textUntraced  = message.Declare("cause.example.untraced", "%s UTC, %s on %s (pid %d), log ID %s")
)

// Text returns the operation with its figures and its status.
func (c *Cause) Text() message.Message {
	where, other := strings.TrimSpace(c.Service+" "+c.Operation), c.Color.Other()
	figures := func(status ...any) []any {
		args := append([]any{where, c.Bad.Of(c.Color), c.All.Of(c.Color)}, status...)
		return append(args, message.Color(c.Color), c.Bad.Of(other), c.All.Of(other), message.Color(other))
	}
	var text message.Message
	switch c.Symptom {
	case Rejected:
		return textRejected.New(figures(c.Status)...)
	case Missed:
		return textMissed.New(figures(c.Status)...)
	case Failed:
		text = textFailed.New(figures()...)
	case FailedForCallers:
		text = textFailedForCallers.New(figures()...)
	default:
		text = textOther.New(where, message.Color(c.Color))
	}
	return c.withStatus(text)
}

// TextNextTo is like [Cause.Text] for a display that also shows a finding of the gate. It leaves out the figures if that
// finding has those of the service: the gate counts only the compared time, so the two would differ. c may be nil.
func (c *Cause) TextNextTo(finding message.Message) message.Message {
	if c == nil {
		return message.Message{}
	}
	where, color := strings.TrimSpace(c.Service+" "+c.Operation), message.Color(c.Color)
	switch {
	case !HasFiguresOf(finding, c.Service):
	case c.Symptom == Failed:
		return c.withStatus(textFails.New(where, color))
	case c.Symptom == FailedForCallers:
		return c.withStatus(textFailsForCallers.New(where, color))
	case c.Symptom == Rejected:
		return textRejects.New(where, c.Status, color)
	case c.Symptom == Missed:
		return textMisses.New(where, c.Status, color)
	}
	return c.Text()
}

func (c *Cause) withStatus(text message.Message) message.Message {
	if c.Status == "" {
		return text
	}
	return textWithStatus.New(text, c.Status)
}

// HasFiguresOf reports whether a text includes a finding about a service. The first argument of a finding is the service,
// with or without an operation, and the figures follow.
func HasFiguresOf(text message.Message, service string) bool {
	args := text.Whole().Args()
	if len(args) > 1 && args[0].Code() == "" && strings.HasPrefix(args[0].String()+" ", service+" ") {
		return true
	}
	return slices.ContainsFunc(args, func(arg message.Message) bool { return HasFiguresOf(arg, service) })
}

// Text returns the time, the process and the ID.
func (e Example) Text() message.Message {
	format := textUntraced
	switch e.Trace {
	case Sampled:
		format = textSampled
	case Unsampled:
		format = textUnsampled
	}
	return format.New(e.At.UTC().Format(time.DateTime), e.Process, e.Host, e.PID, e.ID)
}

// String returns the English text, followed by the link.
func (e Example) String() string { return strings.TrimSpace(e.Text().String() + " " + e.Link) }

// Improves reports whether c should replace an earlier cause, which people may have read already. Both may be nil.
func (c *Cause) Improves(earlier *Cause) bool {
	switch {
	case c == nil || earlier == nil:
		return c != nil
	case len(c.Examples) > 0 && (c.Service != earlier.Service || earlier.Symptom == FailedForCallers && c.Symptom == Failed):
		return true // the report of the called service has arrived
	}
	return c.usefulness() > earlier.usefulness()
}

// usefulness counts the examples, and the sampled ones twice.
func (c *Cause) usefulness() int {
	n := len(c.Examples)
	for _, e := range c.Examples {
		if e.Trace == Sampled {
			n++
		}
	}
	return n
}
