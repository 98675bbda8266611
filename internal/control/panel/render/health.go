package render

import (
	"cmp"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// HealthView says how users fare, and has the verdict on the new code. The zero value shows nothing.
type HealthView struct {
	Users   timeline.Users
	State   verdict.State // "": the verdict is an earlier one
	Verdict message.Message
	Details []message.Message // the further differences
}

// Health returns how users fare, and the verdict on the new code of a channel, in the words of the command. If a verdict has
// stopped the release, the result has that verdict, with the figures on which the runner has acted.
func (v *Views) Health(c *state.Channel) (out HealthView) {
	b := c.Board
	switch {
	case b == nil:
		return out
	case showsReasonAsVerdict(c):
		out.Users, out.Verdict = b.Timeline.Users, reasonOf(c.Release)
	case b.Timeline != nil:
		out.Users, out.Verdict = b.Timeline.Users, b.Timeline.Verdict
	case b.Health != nil:
		out.Verdict = b.Verdict()
	}
	if b.Health != nil && !out.Verdict.IsZero() {
		out.State = b.Health.State
		for _, f := range b.Health.Details() {
			out.Details = append(out.Details, f.Message())
		}
	}
	return out
}

// showsReasonAsVerdict reports whether the reason for a stop takes the place of the verdict, which all pages of a channel show.
func showsReasonAsVerdict(c *state.Channel) bool {
	b, rec := c.Board, c.Release
	if b == nil || b.Timeline == nil || b.Health == nil || rec.State.ReturnsFirstColor() || rec.State.IsRollback() {
		return false
	}
	return rec.IsReasonAVerdict() && (b.Health.State == verdict.Worse || b.Health.State == verdict.Different && rec.State.IsAsking)
}

// reasonOf returns why a release has stopped. It leaves out the commands in a question, because the page has buttons for them.
func reasonOf(rec *record.Record) message.Message {
	return cmp.Or(rec.EventOfReason().Reason, rec.Reason())
}
