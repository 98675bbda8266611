package web

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// moveKind is a step of a release without a plan. It has the name of the corresponding command.
type moveKind string

// The kinds of moves.
const (
	moveAbort    moveKind = "abort"
	moveActivate moveKind = "activate"
	moveClose    moveKind = "close"
	moveOpen     moveKind = "open"
	moveShare    moveKind = "share"
	movePromote  moveKind = "promote"
	moveFinish   moveKind = "finish"
	moveLift     moveKind = "lift"
)

// handMove is a step that an operator takes without a plan.
type handMove struct {
	Kind  moveKind
	Color sdk.Color // for activate: the colour that gets the new code first; unset for finish
	// Percent is the colour's share of new requests after the move.
	Percent plan.Percent
	Asks    bool // the operator types the percentage
	Main    bool // the usual next step
}

// legalMoves returns the moves that the store accepts now, with an abort first. It calls the
// store's own functions to find them. certified contains the colours with a valid certificate.
// newest is the result of [newestColor].
func legalMoves(ch *sdk.Channel, newest sdk.Color, certified sdk.PerColor[bool]) (all []handMove) {
	if !ch.IsActive() {
		return []handMove{{Kind: moveActivate, Color: sdk.Blue}}
	}
	offer := func(kind moveKind, color sdk.Color, steps ...error) {
		if slices.Contains(steps, nil) {
			all = append(all, handMove{Kind: kind, Color: color})
		}
	}
	colors := []sdk.Color{ch.Gray(), ch.Gray().Other()}
	// An abort of the colour with the older code would shift all traffic to the newer code.
	if ch.Stage.Of(newest) != sdk.Out {
		_, err := store.Withdraw(ch, newest)
		offer(moveAbort, newest, err)
	}
	if ch.Zero != nil {
		offer(moveLift, ch.Zero.Color, nil)
	}
	for _, c := range colors {
		_, open := store.Register(ch, c)
		offer(moveOpen, c, open)
	}
	all = append(all, shares(ch)...)
	for _, c := range colors {
		_, promote := store.Promote(ch, c)
		offer(movePromote, c, promote)
	}
	for _, c := range colors {
		_, withhold := store.Withhold(ch, c)
		_, handOver := store.HandOver(ch, c)
		_, takeOut := store.TakeOut(ch, c)
		offer(moveClose, c, withhold, handOver, takeOut)
		if ch.Stage.Of(c) == sdk.Out && !certified.Of(c) { // a close that was interrupted
			offer(moveClose, c, nil)
		}
	}
	_, finish := store.Balance(ch)
	offer(moveFinish, sdk.Neutral, finish)
	return markUsual(ch, newest, all)
}

// newestColor returns the colour that got new code last. The stages do not show this: the stable
// colour has the same stage while it is being drained and after it was opened with new code. If the
// history cannot be read, it returns the gray colour, which never has the older code.
func newestColor(ctx context.Context, s *store.Store, ch *sdk.Channel) sdk.Color {
	if renewed, err := s.Renewed(ctx, ch.Name); err == nil && renewed {
		return ch.Gray().Other()
	}
	return ch.Gray()
}

// growing returns the colour that gets more traffic next, and its final share: 100 % for the colour
// with the new code, 50 % for the other one.
func growing(ch *sdk.Channel) (sdk.Color, plan.Percent) {
	gray := ch.Gray()
	if ch.Stage.Of(gray.Other()) < sdk.Full { // it was closed and gets the new code, too
		return gray.Other(), half
	}
	return gray, whole
}

const (
	whole = 10000 // 100 % as a [plan.Percent]
	half  = whole / 2
)

// percentOf returns a colour's share of new requests.
func percentOf(ch *sdk.Channel, color sdk.Color) plan.Percent {
	return plan.Percent(math.Round(whole * gate.Part(ch.Share, color)))
}

// shares returns moves to the next smaller and the next larger share in the series in which the
// share doubles, and a move to a share that the operator types.
func shares(ch *sdk.Channel) (all []handMove) {
	color, most := growing(ch)
	now := percentOf(ch, color)
	if _, err := store.Split(ch, plan.Percent(half).Split(color)); err != nil {
		return nil
	}
	smaller, larger := plan.Percent(0), most
	for _, p := range slices.Backward(plan.Doubling()) {
		if p > now && p < most {
			larger = p
		}
		if p < now {
			smaller = max(smaller, p)
		}
	}
	for _, p := range []plan.Percent{smaller, larger} {
		if _, err := store.Split(ch, p.Split(color)); err == nil && p != now {
			all = append(all, handMove{Kind: moveShare, Color: color, Percent: p})
		}
	}
	return append(all, handMove{Kind: moveShare, Color: color, Percent: now, Asks: true})
}

// markUsual marks the usual next step. It marks none while both colours serve equally, because the
// release may have just begun or may be about to end.
func markUsual(ch *sdk.Channel, newest sdk.Color, all []handMove) []handMove {
	gray, stable := ch.Gray(), ch.Gray().Other()
	want := handMove{Color: gray}
	switch {
	case ch.Zero != nil:
		want = handMove{Kind: moveLift, Color: ch.Zero.Color}
	case ch.Stage.Of(gray) == sdk.Out:
		want.Kind = moveOpen
	case ch.Stage.Of(stable) == sdk.Out:
		want = handMove{Kind: moveOpen, Color: stable}
	case ch.Stage.Of(stable) == sdk.Registered && newest == gray:
		return all // the old code is being drained, or was opened again for an abort
	case ch.Share.Blue == ch.Share.Green && ch.Stage == sdk.Both(sdk.Full):
		return all
	case ch.Share.Blue == ch.Share.Green:
		want = handMove{Kind: moveFinish}
	case ch.Share.Of(stable) > 0, ch.Stage.Of(stable) < sdk.Full:
		want.Kind = moveShare
	case ch.Stage.Of(gray) < sdk.Full:
		want.Kind = movePromote
	default:
		want = handMove{Kind: moveClose, Color: stable}
	}
	for i := range slices.Backward(all) { // the larger share comes last
		m := &all[i]
		if m.Kind == want.Kind && !m.Asks && (m.Color == want.Color || m.Kind == moveShare) {
			m.Main = true
			break
		}
	}
	return all
}

// ID returns an identifier that is unique among the moves of a channel.
func (m handMove) ID() string {
	id := string(m.Kind)
	switch {
	case m.Kind == moveFinish || m.Kind == moveActivate || m.Asks:
		return id
	case m.Kind == moveShare:
		return id + "-" + m.Percent.String()
	}
	return id + "-" + m.Color.String()
}

// move returns the text of the move's button.
func (w *words) move(m handMove) string {
	switch {
	case m.Asks:
		return w.say("move.ask")
	case m.Kind == moveShare:
		return w.say("move.share", w.color(m.Color), m.Percent)
	case m.Kind == moveActivate || m.Kind == moveFinish:
		return w.say("move." + string(m.Kind))
	}
	return w.say("move."+string(m.Kind), w.color(m.Color))
}

// moveEffect describes the effect of the move and the condition that it waits for.
func (w *words) moveEffect(m handMove) string {
	color, other := w.color(m.Color), w.color(m.Color.Other())
	switch m.Kind {
	case moveActivate, moveFinish, moveShare:
		return w.say("moves." + string(m.Kind))
	case moveAbort:
		return w.say("moves.abort", other, color)
	}
	return w.say("moves."+string(m.Kind), color)
}

// do runs the move like the command of the same name. It blocks until all processes follow.
func (m handMove) do(ctx context.Context, s *store.Store, channel, release string) (err error) {
	switch m.Kind {
	case moveActivate:
		_, err = s.Activate(ctx, channel, sdk.Release{ID: release, Stable: m.Color.Other()})
	case moveClose:
		_, err = s.Close(ctx, channel, m.Color)
	case moveOpen:
		_, err = s.Open(ctx, channel, m.Color)
	case moveShare:
		_, err = s.Share(ctx, channel, m.Percent.Split(m.Color))
	case movePromote:
		_, err = s.Promote(ctx, channel, m.Color)
	case moveFinish:
		_, err = s.Finish(ctx, channel)
	case moveAbort:
		_, err = s.Abort(ctx, channel, m.Color, false)
	case moveLift:
		_, err = s.Lift(ctx, channel)
	}
	return err
}

// certifiedColors returns the drained colours with a valid certificate.
func certifiedColors(c *channel) (all sdk.PerColor[bool]) {
	if c.board == nil {
		return sdk.Both(true) // unknown: both count as certified
	}
	for _, cert := range c.board.Certificates {
		if cert.Drained && cert.Revoked == nil {
			all = all.With(cert.Color, true)
		}
	}
	return all
}

// movesOf returns the moves that the page of a channel offers. In a release with a plan, this is
// only a lift. While an operation runs, it is only an abort.
func movesOf(c *channel, op *operation) []handMove {
	all := legalMoves(c.doc, cmp.Or(c.newest, c.doc.Gray()), certifiedColors(c))
	if c.release != nil && !c.release.State.Over() {
		all = slices.DeleteFunc(all, func(m handMove) bool { return m.Kind != moveLift })
	}
	if op != nil && op.Status == opRunning {
		all = slices.DeleteFunc(all, func(m handMove) bool { return m.Kind != moveAbort || op.isAbort() })
	}
	return all
}

// newReleaseName suggests a name: the date and a letter, which follows the letter of the last
// release of that day.
func newReleaseName(last string, now time.Time) string {
	day := now.Format(time.DateOnly)
	if n := len(last); n == len(day)+2 && last[:len(day)+1] == day+"-" && last[n-1] >= 'a' && last[n-1] < 'z' {
		return last[:n-1] + string(last[n-1]+1)
	}
	return day + "-a"
}
