package render

import (
	"cmp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/manual"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// MoveTitle returns the text of the move's button.
func (v *Views) MoveTitle(m manual.Move) string {
	switch {
	case m.AsksForPercent:
		return v.Text("move.ask")
	case m.Kind == manual.Share:
		return v.Text("move.share", v.Color(m.Color), m.Percent)
	case m.Kind == manual.Activate || m.Kind == manual.Finish:
		return v.Text("move." + string(m.Kind))
	}
	return v.Text("move."+string(m.Kind), v.Color(m.Color))
}

// moveEffect describes the effect of the move and the condition that it waits for.
func (v *Views) moveEffect(m manual.Move) string {
	color, other := v.Color(m.Color), v.Color(m.Color.Other())
	switch m.Kind {
	case manual.Activate, manual.Finish, manual.Share:
		return v.Text("moves." + string(m.Kind))
	case manual.Abort:
		return v.Text("moves.abort", other, color)
	}
	return v.Text("moves."+string(m.Kind), color)
}

// certifiedColors returns the drained colours with a valid certificate.
func certifiedColors(c *state.Channel) (all sdk.PerColor[bool]) {
	if c.Board == nil {
		return sdk.Both(true) // unknown: both count as certified
	}
	for _, cert := range c.Board.Certificates {
		if cert.Drained && cert.Revoked == nil {
			all = all.With(cert.Color, true)
		}
	}
	return all
}

// offeredMoves returns the moves that the page of a channel offers. In a release with a plan, this is
// only a lift. While an operation runs, it is only an abort.
func offeredMoves(c *state.Channel, op *state.Operation) []manual.Move {
	all := manual.LegalMoves(c.Doc, cmp.Or(c.LastDeployedColor, c.Doc.Gray()), certifiedColors(c))
	if c.Release != nil && !c.Release.State.Over() {
		all = slices.DeleteFunc(all, func(m manual.Move) bool { return m.Kind != manual.Lift })
	}
	if op != nil && op.Status == state.StatusRunning {
		all = slices.DeleteFunc(all, func(m manual.Move) bool { return m.Kind != manual.Abort || op.IsAbort() })
	}
	return all
}
