package render

import (
	"fmt"
	"html/template"
	"time"

	"github.com/bluegreen-go/bluegreen/control/foresight"
	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/control/web/internal/auth"
	"github.com/bluegreen-go/bluegreen/control/web/internal/manual"
	"github.com/bluegreen-go/bluegreen/control/web/internal/state"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// summaryView is the summary of a release: the serving colour, the current step and the possible
// actions.
type summaryView struct {
	Channel               string
	Release               string
	Revision              int64
	Status                string // a [run.Status], none or by-hand
	Headline              string
	Reason                string
	Health                HealthView
	LastChanceWarning     string // the warning that the old code is about to be replaced
	StepNumber, StepCount int
	NextStep              string
	HoldEndTime           time.Time       // end of the hold
	LatestHoldEndTime     time.Time       // end of an automatic hold without enough requests
	WaitCondition         message.Message // the condition that ends the step
	RemainingWait         time.Duration   // the shortest remaining time; 0: unknown
	AbortButton           *abortButton    // nil: no abort is possible
	NoAbortReason         string          // why not, if the operator may expect one
	StatusChangedAt       time.Time
	ShareText             string
	IsActive              bool
	ShareBar              []shareBarSegment
	Colors                []colorView
	Buttons               []inputButton
	ManualMoves           []manual.Move // steps of a release without a plan
	CanBegin              bool          // a release may begin
	Blockers              []blocker
	MayOperate            bool // the user's role allows actions
	Operation             *state.Operation
	Problem               string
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
	HasOldCode   bool
	Certificate  string // drained, working, forced, revoked; "": none
}

// abortButton is the link to the confirmation of an abort. It has its own place on all pages of a
// channel.
type abortButton struct{ ID, Link, Text string }

// inputButton is a button.
type inputButton struct {
	Input             run.Input
	Channel           string
	Revision          int64
	SkipsConfirmation bool // harmless: needs no confirmation
	IsRecommended     bool
}

func (v *Views) newSummary(k PageKey, c *state.Channel, op *state.Operation) summaryView {
	if op != nil && op.IsOutdated(c, time.Now()) {
		op = nil
	}
	ch := c.Doc
	n := summaryView{
		Channel: ch.Name, Revision: ch.Revision, Status: "none", Headline: v.Text("release.now.none"), IsActive: ch.IsActive(),
		StatusChangedAt: ch.Publish.At, MayOperate: k.Role >= auth.Operator, Operation: op, Problem: c.Problem, ShareText: v.ShareText(ch), ShareBar: newShareBar(ch),
		Health: v.Health(c), ManualMoves: offeredMoves(c, op), CanBegin: !ch.IsActive() && (c.Release == nil || c.Release.State.Over()),
	}
	if n.Blockers = findBlockers(c, time.Now()); c.HasNoRunner {
		n.Problem = "" // it is a blocker
	}
	for _, color := range sdk.Colors {
		n.Colors = append(n.Colors, newColorView(c, color))
	}
	rec, possible := c.Release, run.Possible(c.Release, &store.Status{Channel: ch})
	if c.Board != nil {
		possible = run.Possible(rec, c.Board.Status)
	}
	switch {
	case rec != nil && !rec.State.Over():
		v.fillPlannedRelease(&n, rec)
		v.addButtons(&n, rec, possible)
		if c.Board != nil && rec.IsReasonShownBy(c.Board.Health) {
			n.Reason = ""
		}
		if b := c.Board; b != nil && b.WaitsFor != "" {
			_, n.WaitCondition = b.Messages()
			n.RemainingWait = b.WaitLeft
		}
	case ch.IsActive():
		v.fillManualRelease(&n, ch)
	case rec != nil:
		n.Status, n.Release, n.StatusChangedAt = string(rec.State.Status), rec.Release(), rec.Since
		if rec.State.IsAbandoned {
			n.Status, n.Reason = "abandoned", rec.State.Why
		}
		n.Headline = v.Text("release.now." + n.Status)
		if rec.State.IsRollback() {
			n.Status, n.Reason = "rolled-back", rec.State.Why
		}
		v.addButtons(&n, rec, possible)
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

// fillPlannedRelease fills in a release that is not over.
func (v *Views) fillPlannedRelease(n *summaryView, rec *run.Record) {
	st, steps := rec.State, rec.Machine().Steps(rec.State)
	n.Status, n.Release, n.StatusChangedAt, n.Reason = string(st.Status), rec.Release(), rec.Since, st.Why
	n.StepNumber, n.StepCount = st.At+1, len(steps)
	switch st.Status {
	case run.Aborting, run.Aborted:
		n.Headline = v.Text("release.now."+n.Status, v.Color(OldCodeColor(rec)))
	default:
		n.Headline = v.Text("release.now."+n.Status, v.Step(rec.Step()))
		if st.At+1 < len(steps) && !st.IsAsking {
			n.NextStep = v.Step(steps[st.At+1])
		}
	}
	if st.Status == run.Waiting && (rec.Step().Kind == plan.Person || st.IsAsking) {
		n.Headline = v.Text("release.now.person", v.Step(rec.Step()))
	}
	if st.Status == run.Holding {
		n.HoldEndTime = rec.Since.Add(rec.Step().Hold)
		if longest := rec.Step().MaxHold; longest > 0 {
			n.LatestHoldEndTime = rec.Since.Add(longest)
		}
	}
	n.LastChanceWarning = v.LastChanceWarning(rec)
	if st.Status == run.Running {
		n.WaitCondition = foresight.WaitsForMessage(rec.ParsedPlan(), rec.Step())
	}
	if phase := rec.Step().Phase; phase == plan.Redeploying || phase == plan.Balancing {
		n.NoAbortReason = v.Text("release.abort-late")
	}
	if st.Back || st.IsRollback() {
		n.Headline = v.Text("release.going-back", n.Headline)
	}
}

// addButtons adds a button for each possible input.
func (v *Views) addButtons(n *summaryView, rec *run.Record, possible []run.Input) {
	st := rec.State
	for _, in := range possible {
		if in == run.Abort {
			n.AbortButton = &abortButton{"say-abort", fmt.Sprintf("%s/say/abort?at=%d", ChannelPath(rec.Channel), rec.Revision), v.Text("say.abort")}
			continue
		}
		n.Buttons = append(n.Buttons, inputButton{
			Input: in, Channel: rec.Channel, Revision: rec.Revision, SkipsConfirmation: in == run.Pause,
			IsRecommended: in == run.Continue && st.Status == run.Waiting && !st.IsAsking || in == run.Retry || in == run.Resume,
		})
	}
}

// LastChanceWarning returns the warning that the old code is about to be replaced, or "".
func (v *Views) LastChanceWarning(rec *run.Record) string {
	if !rec.IsLastChanceToAbort() {
		return ""
	}
	return v.Text("release.last-chance", v.Color(OldCodeColor(rec)))
}

// OldCodeColor returns the colour that keeps the old code until the end.
func OldCodeColor(rec *run.Record) sdk.Color { return rec.First().Other() }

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
	return v.Text("release.split", view.Percent(ch.Share, sdk.Blue), view.Percent(ch.Share, sdk.Green))
}

// newShareBar divides 1000 units by the share. A colour with a share above 0 always has a visible part.
func newShareBar(ch *sdk.Channel) []shareBarSegment {
	share := ch.Share
	if !ch.IsActive() {
		share = sdk.Both(1)
	}
	const least = 4
	blue := int(1000 * gate.Part(share, sdk.Blue))
	if share.Blue > 0 && share.Green > 0 {
		blue = min(max(blue, least), 1000-least)
	}
	return []shareBarSegment{
		{sdk.Blue, 0, blue, view.Percent(share, sdk.Blue)},
		{sdk.Green, blue, 1000 - blue, view.Percent(share, sdk.Green)},
	}
}

func newColorView(c *state.Channel, color sdk.Color) colorView {
	ch := c.Doc
	out := colorView{Color: color, Stage: ch.StageOf(color), HasOldCode: ch.IsActive() && ch.Release.Stable == color}
	if ch.IsActive() && !run.IsByHand(c.Release, ch) {
		out.HasOldCode = c.Release.Code.Of(color).Runs == run.OldCode
	}
	if ch.IsActive() {
		out.Share = view.Percent(ch.Share, color)
	}
	if c.Board == nil {
		return out
	}
	for _, p := range c.Board.Processes {
		if p.Color == color {
			out.ProcessCount++
		}
	}
	out.Versions = view.Versions(c.Board.Processes, color)
	for _, cert := range c.Board.Certificates {
		switch {
		case cert.Color != color:
		case cert.Revoked != nil:
			out.Certificate = "revoked"
		case !cert.Drained:
			out.Certificate = "forced"
		case cert.RemainingWork() != "":
			out.Certificate = "working"
		default:
			out.Certificate = "drained"
		}
	}
	return out
}

// AbortButton renders the button that aborts the channel's release, for a page without live updates.
func (v *Views) AbortButton(role auth.Role, c *state.Channel, op *state.Operation) template.HTML {
	return v.Render("abort", v.newSummary(PageKey{Role: role}, c, op))
}
