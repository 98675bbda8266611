package render

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/manual"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// summaryView is the summary of a release: the serving colour, the current step and the possible
// actions.
type summaryView struct {
	Channel               string
	Release               string
	Revision              int64
	Status                string // a [record.Status], none, by-hand or finished
	StatusText            string
	Headline              string
	Reason                string
	Health                HealthView
	Cause                 *cause.Cause
	CauseText             message.Message
	IsSuspicion           bool              // Cause has stopped nothing
	Gaps                  []message.Message // work that the release does not control
	LastChanceWarning     string            // the warning that the old code is about to be replaced
	StepNumber, StepCount int
	Next                  timeline.Action
	AbortButton           *abortButton // nil: no abort is possible
	NoAbortReason         string       // why not, if the operator may expect one
	StatusChangedAt       time.Time
	ShareText             string
	IsActive              bool
	ShareBar              []shareBarSegment
	Colors                []colorView
	Buttons               []inputButton
	ManualMoves           []manual.Move // steps of a release without a plan
	CanBegin              bool          // a release may begin
	CanFix                bool          // a fix may replace the release
	Blockers              []blocker
	MayOperate            bool // the user's role allows actions
	Operation             *state.Operation
	Problem               message.Message
}

// shareBarSegment is a colour's segment of a bar that is 1000 units wide.
type shareBarSegment struct {
	Color    sdk.Color
	X, Width int
	Label    string
}

type colorView struct {
	Color        sdk.Color
	Share        string
	Stage        sdk.Stage
	ProcessCount int
	Versions     string
	Certificate  string // drained, working, forced, revoked; "": none
}

// abortButton is the link to the confirmation of an abort. It has its own place on all pages of a
// channel.
type abortButton struct{ ID, Link, Text string }

// inputButton is a button.
type inputButton struct {
	Input             record.Input
	Channel           string
	Revision          int64
	SkipsConfirmation bool // harmless: needs no confirmation
	IsRecommended     bool
}

func (v *Views) newSummary(k PageKey, c *state.Channel, op *state.Operation) summaryView {
	if op != nil && op.IsOutdated(c, time.Now()) {
		op = nil
	}
	c = withoutOutdatedRelease(c)
	ch := c.Doc
	n := summaryView{
		Channel: ch.Name, Revision: ch.Revision, Status: "none", Headline: v.Text("release.now.none"), IsActive: ch.IsActive(),
		StatusChangedAt: ch.Publish.At, MayOperate: k.Role >= auth.Operator, Operation: op, Problem: c.Problem, ShareText: v.ShareText(ch), ShareBar: newShareBar(ch),
		Health: v.Health(c), ManualMoves: offeredMoves(c, op), CanBegin: !ch.IsActive() && (c.Release == nil || c.Release.State.Over()),
	}
	if n.Blockers = findBlockers(c, time.Now()); c.HasNoRunner {
		n.Problem = message.Message{} // it is a blocker
	}
	for _, color := range sdk.Colors {
		n.Colors = append(n.Colors, newColorView(c, color))
	}
	switch rec := c.Release; {
	case rec != nil && !rec.State.Over():
		n.Status, n.Release, n.StatusChangedAt = string(rec.State.Status), rec.Release(), rec.Since
	case ch.IsActive():
		v.fillManualRelease(&n, ch)
	case hasEndedManualRelease(c):
		n.Status, n.Release, n.Headline = "finished", ch.Release.ID, v.Text("release.now.finished")
	case rec != nil:
		n.Status, n.Release, n.StatusChangedAt = string(rec.State.Status), rec.Release(), rec.Since
		if rec.State.IsAbandoned {
			n.Status = "abandoned"
		}
		n.Headline = v.Text("release.now." + n.Status)
	}
	n.StatusText, n.CanFix = v.Text("status."+n.Status), CanFix(c.Release)
	if t := c.Timeline(); t != nil {
		v.fillFromTimeline(&n, c, t)
		v.addButtons(&n, c.Release, t)
		n.Cause, n.CauseText, n.IsSuspicion = cmp.Or(c.Release.Facts.Cause, t.Suspicion), t.CauseText, t.Suspicion != nil
		for _, gap := range c.Release.Facts.Gaps {
			n.Gaps = append(n.Gaps, gap.Text.Message)
		}
	}
	return n
}

// fillManualRelease fills in a release without a plan.
func (v *Views) fillManualRelease(n *summaryView, ch *sdk.Channel) {
	n.Status, n.Release, n.Headline = "by-hand", ch.Release.ID, v.Text("release.now.by-hand")
	if len(n.ManualMoves) > 0 && n.ManualMoves[0].Kind == manual.Abort {
		m := n.ManualMoves[0]
		n.AbortButton = &abortButton{"move-" + m.ID(), fmt.Sprintf("%s/move/abort?color=%s&at=%d", ChannelPath(ch.Name), m.Color, ch.Revision), v.MoveTitle(m)}
		n.ManualMoves = n.ManualMoves[1:]
	}
	if stable := ch.Gray().Other(); ch.Stage.Of(stable) == sdk.Out {
		n.NoAbortReason = v.Text("release.abort-closed", v.Color(stable))
	}
}

// fillFromTimeline fills in a release with a plan.
func (v *Views) fillFromTimeline(n *summaryView, c *state.Channel, t *timeline.Timeline) {
	rec := c.Release
	n.StatusText, n.Next = v.Translate(t.State), t.Next
	for i := range n.ManualMoves {
		n.ManualMoves[i].IsRecommended = n.ManualMoves[i].IsRecommended && t.Next.Command == ""
	}
	if !showsReasonAsVerdict(c) {
		reason := reasonOf(rec)
		if rec.State.Status == record.Failed { // the reason for another status may come from an operator
			reason = reader.Stored(reason)
		}
		n.Reason = v.Translate(reason)
	}
	step, isInProgress := t.Present()
	if !isInProgress {
		return
	}
	n.StepNumber, n.StepCount, n.Headline = step.Number, t.StepCount, v.Translate(step.Title)
	if n.IsActive {
		n.ShareText = v.Translate(t.Traffic)
	}
	n.LastChanceWarning = v.LastChanceWarning(rec)
	if step.Phase == plan.Redeploying || step.Phase == plan.Balancing {
		n.NoAbortReason = v.Text("release.abort-late")
	}
}

// addButtons adds a button for each possible input. The next action is the first and the only main one.
func (v *Views) addButtons(n *summaryView, rec *record.Record, t *timeline.Timeline) {
	for _, command := range append([]string{t.Next.Command}, t.Others...) {
		switch in := record.Input(command); {
		case in == record.Abort:
			n.AbortButton = &abortButton{"say-abort", fmt.Sprintf("%s/say/abort?at=%d", ChannelPath(rec.Channel), rec.Revision), v.Text("say.abort")}
		case slices.Contains(record.OperatorInputs, in): // "run" needs a shell
			n.Buttons = append(n.Buttons, inputButton{
				Input: in, Channel: rec.Channel, Revision: rec.Revision, SkipsConfirmation: in == record.Pause, IsRecommended: command == t.Next.Command,
			})
		}
	}
}

// LastChanceWarning returns the warning that the old code is about to be replaced, or "".
func (v *Views) LastChanceWarning(rec *record.Record) string {
	if !rec.IsLastChanceToAbort() {
		return ""
	}
	return v.Text("release.last-chance", v.Color(OldCodeColor(rec)))
}

// OldCodeColor returns the colour that keeps the old code until the end.
func OldCodeColor(rec *record.Record) sdk.Color { return rec.First().Other() }

// ShareText says which colours get new requests.
func (v *Views) ShareText(ch *sdk.Channel) string {
	switch {
	case !ch.IsActive():
		return v.Text("release.both")
	case ch.Share.Blue == 0:
		return v.Text("release.serves", v.Color(sdk.Green))
	case ch.Share.Green == 0:
		return v.Text("release.serves", v.Color(sdk.Blue))
	}
	return v.Text("release.split", ramp.Percent(ch.Share, sdk.Blue), ramp.Percent(ch.Share, sdk.Green))
}

// newShareBar divides 1000 units by the share. A colour with a share above 0 always has a visible part.
func newShareBar(ch *sdk.Channel) []shareBarSegment {
	share := ch.Share
	if !ch.IsActive() {
		share = sdk.Both(1)
	}
	const least = 4
	blue := int(1000 * verdict.Part(share, sdk.Blue))
	if share.Blue > 0 && share.Green > 0 {
		blue = min(max(blue, least), 1000-least)
	}
	return []shareBarSegment{
		{sdk.Blue, 0, blue, ramp.Percent(share, sdk.Blue)},
		{sdk.Green, blue, 1000 - blue, ramp.Percent(share, sdk.Green)},
	}
}

func newColorView(c *state.Channel, color sdk.Color) colorView {
	ch := c.Doc
	out := colorView{Color: color, Stage: ch.StageOf(color)}
	if ch.IsActive() {
		out.Share = ramp.Percent(ch.Share, color)
	}
	if c.Board == nil {
		return out
	}
	for _, p := range c.Board.Processes {
		if p.Color == color {
			out.ProcessCount++
		}
	}
	out.Versions = describeVersions(c.Board.Processes, color)
	for _, cert := range c.Board.Certificates {
		if cert.Color == color {
			out.Certificate = cert.State()
		}
	}
	return out
}

// AbortButton renders the button that aborts the channel's release, for a page without live updates.
func (v *Views) AbortButton(role auth.Role, c *state.Channel, op *state.Operation) template.HTML {
	return v.Render("abort", v.newSummary(PageKey{Role: role}, c, op))
}
