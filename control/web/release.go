package web

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/foresight"
	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// release renders the parts of a channel's page.
func (v *views) release(k key, c *channel, s *snapshot, op *operation) []fragment {
	now := v.now(k, c, op)
	return []fragment{
		v.part("abort", now),
		v.part("now", now),
		v.part("times", stepTimes(c.release)),
		v.part("differences", differences(c)),
		v.part("steps", v.steps(c.release)),
		v.part("compare", v.compare(c, k.service)),
		v.part("gates", gatesView{newGates(c), k.role >= Admin}),
		v.part("converged", newConvergence(c)),
		v.board(k, c),
		v.part("calls", newCalls(c.doc, s.traffic)),
		v.part("log", newLog(c.release)),
	}
}

// nowView is the summary of a release: the serving colour, the current step and the possible
// actions.
type nowView struct {
	Channel    string
	Release    string
	Revision   int64
	Status     string // a [run.Status], none or by-hand
	Line       string
	Why        string
	Health     healthView
	LastChance string // the warning that the old code is about to be replaced
	Step, Of   int
	Next       string
	Until      time.Time     // end of the hold
	AtMost     time.Time     // end of an automatic hold without enough requests
	WaitsFor   string        // the condition that ends the step
	WaitLeft   time.Duration // the shortest remaining time; 0: unknown
	Abort      *abortButton  // nil: no abort is possible
	NoAbort    string        // why not, if the operator may expect one
	Since      time.Time
	Serves     string
	Active     bool
	Bar        []barPart
	Colors     []colorView
	Actions    []action
	Moves      []handMove // steps of a release without a plan
	Begin      bool       // a release may begin
	Blockers   []blocker
	May        bool // the user's role allows actions
	Op         *operation
	Problem    string
}

// barPart is a colour's segment of a bar that is 1000 units wide.
type barPart struct {
	Color    sdk.Color
	X, Width int
	Label    string
}

type colorView struct {
	Color       sdk.Color
	Share       string
	Stage       sdk.Stage
	Processes   int
	Versions    string
	Old         bool
	Certificate string // drained, forced, revoked; "": none
}

// abortButton is the link to the confirmation of an abort. It has its own place on all pages of a
// channel.
type abortButton struct{ ID, Link, Text string }

// action is a button.
type action struct {
	Input   run.Input
	Channel string
	At      int64
	Direct  bool // harmless: needs no confirmation
	Main    bool
}

func (v *views) now(k key, c *channel, op *operation) nowView {
	if op != nil && op.isOutdated(c, time.Now()) {
		op = nil
	}
	ch := c.doc
	n := nowView{
		Channel: ch.Name, Revision: ch.Revision, Status: "none", Line: v.say("release.now.none"), Active: ch.IsActive(),
		Since: ch.Publish.At, May: k.role >= Operator, Op: op, Problem: c.problem, Serves: v.serves(ch), Bar: bar(ch),
		Health: v.health(c), Moves: movesOf(c, op), Begin: !ch.IsActive() && (c.release == nil || c.release.State.Over()),
	}
	if n.Blockers = blockers(c, time.Now()); c.unattended {
		n.Problem = "" // it is a blocker
	}
	for _, color := range sdk.Colors {
		n.Colors = append(n.Colors, newColorView(c, color))
	}
	rec := c.release
	switch {
	case rec != nil && !rec.State.Over():
		v.running(&n, rec)
		if c.board != nil && rec.CheckAbort(c.board.Status) != nil {
			n.Abort = nil
		}
		if b := c.board; b != nil && b.WaitsFor != "" {
			n.WaitsFor, n.WaitLeft = b.WaitsFor, b.WaitLeft
		}
	case ch.IsActive():
		v.byHand(&n, ch)
	case rec != nil:
		n.Status, n.Release, n.Since = string(rec.State.Status), rec.Release(), rec.Since
		n.Line = v.say("release.now." + n.Status)
		if rec.State.Rollback {
			n.Status, n.Why = "rolled-back", rec.State.Why
		}
		if slices.Contains(rec.Legal(), run.Rollback) && ch.Release.ID == rec.Release() {
			n.Actions = []action{{Input: run.Rollback, Channel: rec.Channel, At: rec.Revision}}
		}
	}
	return n
}

// byHand fills in a release without a plan.
func (v *views) byHand(n *nowView, ch *sdk.Channel) {
	n.Status, n.Release, n.Line = "by-hand", ch.Release.ID, v.say("release.now.by-hand")
	if len(n.Moves) > 0 && n.Moves[0].Kind == moveAbort {
		m := n.Moves[0]
		n.Abort = &abortButton{"move-" + m.ID(), fmt.Sprintf("%s/move/abort?color=%s&at=%d", channelPath(ch.Name), m.Color, ch.Revision), v.move(m)}
		n.Moves = n.Moves[1:]
	}
	if stable := ch.Gray().Other(); ch.Stage.Of(stable) == sdk.Out {
		n.NoAbort = v.say("release.abort-closed", v.color(stable))
	}
}

// running fills in a release that is not over.
func (v *views) running(n *nowView, rec *run.Record) {
	st, steps := rec.State, rec.Machine().Steps(rec.State)
	n.Status, n.Release, n.Since, n.Why = string(st.Status), rec.Release(), rec.Since, st.Why
	n.Step, n.Of = st.At+1, len(steps)
	switch st.Status {
	case run.Aborting, run.Aborted:
		n.Line = v.say("release.now."+n.Status, v.color(oldCode(rec)))
	default:
		n.Line = v.say("release.now."+n.Status, v.step(rec.Step()))
		if st.At+1 < len(steps) {
			n.Next = v.step(steps[st.At+1])
		}
	}
	if st.Status == run.Waiting && rec.Step().Kind == plan.Person {
		n.Line = v.say("release.now.person", v.step(rec.Step()))
	}
	if st.Status == run.Holding {
		n.Until = rec.Since.Add(rec.Step().Hold)
		if longest := rec.Step().MaxHold; longest > 0 {
			n.AtMost = rec.Since.Add(longest)
		}
	}
	n.LastChance = v.lastChance(rec)
	if st.Status == run.Running {
		n.WaitsFor = foresight.WaitsFor(rec.ParsedPlan(), rec.Step())
	}
	if phase := rec.Step().Phase; phase == plan.Redeploying || phase == plan.Balancing {
		n.NoAbort = v.say("release.abort-late")
	}
	for _, in := range rec.Legal() {
		if in == run.Abort {
			n.Abort = &abortButton{"say-abort", fmt.Sprintf("%s/say/abort?at=%d", channelPath(rec.Channel), rec.Revision), v.say("say.abort")}
			continue
		}
		n.Actions = append(n.Actions, action{
			Input: in, Channel: rec.Channel, At: rec.Revision, Direct: in == run.Pause,
			Main: in == run.Continue && st.Status == run.Waiting || in == run.Retry || in == run.Resume,
		})
	}
}

// lastChance returns the warning that the old code is about to be replaced, or "".
func (v *views) lastChance(rec *run.Record) string {
	if !rec.IsLastChanceToAbort() {
		return ""
	}
	return v.say("release.last-chance", v.color(oldCode(rec)))
}

// differences returns how the new code differs from the old code.
func differences(c *channel) []store.Difference {
	if c.board == nil {
		return nil
	}
	return c.board.Differences
}

// stepTimes returns the durations of the steps of a release that is over, and then their sum.
func stepTimes(rec *run.Record) []run.StepTime {
	if rec == nil || !rec.State.Over() {
		return nil
	}
	times := rec.Times()
	return append(times, run.SumTimes(times))
}

// oldCode returns the colour that keeps the old code until the end.
func oldCode(rec *run.Record) sdk.Color { return rec.First().Other() }

func (v *views) serves(ch *sdk.Channel) string {
	switch {
	case !ch.IsActive():
		return v.say("release.both")
	case ch.Share.Blue == 0:
		return v.say("release.serves", v.color(sdk.Green))
	case ch.Share.Green == 0:
		return v.say("release.serves", v.color(sdk.Blue))
	}
	return v.say("release.split", view.Percent(ch.Share, sdk.Blue), view.Percent(ch.Share, sdk.Green))
}

// bar divides 1000 units by the share. A colour with a share above 0 always has a visible part.
func bar(ch *sdk.Channel) []barPart {
	share := ch.Share
	if !ch.IsActive() {
		share = sdk.Both(1)
	}
	const least = 4
	blue := int(1000 * gate.Part(share, sdk.Blue))
	if share.Blue > 0 && share.Green > 0 {
		blue = min(max(blue, least), 1000-least)
	}
	return []barPart{
		{sdk.Blue, 0, blue, view.Percent(share, sdk.Blue)},
		{sdk.Green, blue, 1000 - blue, view.Percent(share, sdk.Green)},
	}
}

func newColorView(c *channel, color sdk.Color) colorView {
	ch := c.doc
	out := colorView{Color: color, Stage: ch.StageOf(color), Old: ch.IsActive() && ch.Release.Stable == color}
	if ch.IsActive() {
		out.Share = view.Percent(ch.Share, color)
	}
	if c.board == nil {
		return out
	}
	for _, p := range c.board.Processes {
		if p.Color == color {
			out.Processes++
		}
	}
	out.Versions = view.Versions(c.board.Processes, color)
	for _, cert := range c.board.Certificates {
		switch {
		case cert.Color != color:
		case cert.Revoked != nil:
			out.Certificate = "revoked"
		case !cert.Drained:
			out.Certificate = "forced"
		default:
			out.Certificate = "drained"
		}
	}
	return out
}

// phaseView is a phase with its steps.
type phaseView struct {
	Phase plan.Phase
	Mark  string // done, current, ahead
	Steps []stepView
	Final bool // there is no way back from here
}

type stepView struct {
	N             int
	Mark          string
	Text          string
	Hold, MaxHold time.Duration
	Manual        bool
}

func (v *views) steps(rec *run.Record) (phases []phaseView) {
	if rec == nil {
		return nil
	}
	steps, at := rec.Machine().Steps(rec.State), rec.State.At
	for i, s := range steps {
		if i == 0 || steps[i-1].Phase != s.Phase {
			phases = append(phases, phaseView{Phase: s.Phase, Final: s.Phase == plan.Redeploying})
		}
		p := &phases[len(phases)-1]
		p.Steps = append(p.Steps, stepView{N: i + 1, Mark: mark(i, at), Text: v.step(s), Hold: s.Hold, MaxHold: s.MaxHold, Manual: s.Manual})
	}
	for i := range phases {
		first, last := phases[i].Steps[0], phases[i].Steps[len(phases[i].Steps)-1]
		phases[i].Mark = "current"
		if last.Mark == "done" || first.Mark == "ahead" {
			phases[i].Mark = first.Mark
		}
	}
	return phases
}

func mark(i, at int) string {
	return [...]string{"done", "current", "ahead"}[cmp.Compare(i, at)+1]
}

// logLines is the largest number of changes that the log shows.
const logLines = 12

// newLog returns the last changes of a release, newest first.
func newLog(rec *run.Record) (last []run.Change) {
	if rec == nil {
		return nil
	}
	for i := len(rec.Log) - 1; i >= 0 && len(last) < logLines; i-- {
		last = append(last, rec.Log[i])
	}
	return last
}
