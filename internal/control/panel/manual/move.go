package manual

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Kind is the kind of a [Move]. It has the name of the corresponding command.
type Kind string

// The kinds of moves.
const (
	Abort    Kind = "abort"
	Activate Kind = "activate"
	Close    Kind = "close"
	Open     Kind = "open"
	Share    Kind = "share"
	Promote  Kind = "promote"
	Finish   Kind = "finish"
	Lift     Kind = "lift"
)

// Move is a step that an operator takes without a plan.
type Move struct {
	Kind  Kind
	Color sdk.Color // for activate: the colour that gets the new code first; unset for finish
	// Percent is the colour's share of new requests after the move.
	Percent        plan.Percent
	AsksForPercent bool // the operator types the percentage
	IsRecommended  bool // the usual next step
}

// ID returns an identifier that is unique among the moves of a channel.
func (m Move) ID() string {
	id := string(m.Kind)
	switch {
	case m.Kind == Finish || m.Kind == Activate || m.AsksForPercent:
		return id
	case m.Kind == Share:
		return id + "-" + m.Percent.String()
	}
	return id + "-" + m.Color.String()
}

// Execute runs the move like the command of the same name. It blocks until all processes follow.
func (m Move) Execute(ctx context.Context, s *store.Store, channel, release string) (err error) {
	switch m.Kind {
	case Activate:
		_, err = s.Activate(ctx, channel, sdk.Release{ID: release, Stable: m.Color.Other()})
	case Close:
		_, err = s.Close(ctx, channel, m.Color)
	case Open:
		_, err = s.Open(ctx, channel, m.Color)
	case Share:
		_, err = s.Share(ctx, channel, m.Percent.Split(m.Color))
	case Promote:
		_, err = s.Promote(ctx, channel, m.Color)
	case Finish:
		_, err = s.Finish(ctx, channel)
	case Abort:
		_, err = s.Abort(ctx, channel, m.Color, false)
	case Lift:
		_, err = s.Lift(ctx, channel)
	}
	return err
}
