package render

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// gatesView shows the gates of the current step.
type gatesView struct {
	Gates       []gateView
	MayOverride bool // the user may override a gate
}

type gateView struct {
	Channel, Name string
	Override      *record.Overridden // nil: the gate is evaluated
	Verdict       string             // the current verdict; "": only the runner of the release knows it
	Text          message.Message
	isBlocking    bool // the step cannot end with this verdict
}

// newGateViews lists the gates of the current step. An abort has none.
func newGateViews(c *state.Channel) (all []gateView) {
	rec := c.Release
	if rec == nil || rec.State.Over() || rec.State.Status == record.Aborting || rec.State.Status == record.Aborted {
		return nil
	}
	for _, name := range rec.Gates() {
		g := gateView{Channel: rec.Channel, Name: name}
		for i := range rec.Overrides {
			if rec.Overrides[i].Gate == name {
				g.Override = &rec.Overrides[i]
			}
		}
		if a, ok := c.GateAnswers[name]; ok {
			g.Verdict, g.Text = strings.ReplaceAll(a.Verdict.String(), " ", "-"), a.Text
			own := rec.Gate(name)
			g.isBlocking = g.Override == nil && (a.Verdict == verdict.Fails || a.Verdict == verdict.NoData && own.NoData != plan.Pass)
		}
		for _, pending := range storedBlockers(c).Gates { // the answer of the runner decides
			if pending.Name == name {
				g.Verdict, g.Text, g.isBlocking = strings.ReplaceAll(pending.Verdict.String(), " ", "-"), pending.Text.Message, g.Override == nil
			}
		}
		all = append(all, g)
	}
	return all
}
