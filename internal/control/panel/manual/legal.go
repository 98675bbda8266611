package manual

import (
	"context"
	"math"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// LegalMoves returns the moves that the store accepts now, with an abort first. It calls the
// store's own functions to find them. certified contains the colours with a valid certificate.
// newest is the result of [LastDeployedColor].
func LegalMoves(ch *sdk.Channel, newest sdk.Color, certified sdk.PerColor[bool]) (all []Move) {
	if !ch.IsActive() {
		return []Move{{Kind: Activate, Color: sdk.Blue}}
	}
	offer := func(kind Kind, color sdk.Color, steps ...error) {
		if slices.Contains(steps, nil) {
			all = append(all, Move{Kind: kind, Color: color})
		}
	}
	colors := []sdk.Color{ch.Gray(), ch.Gray().Other()}
	// An abort of the colour with the older code would shift all traffic to the newer code.
	if ch.Stage.Of(newest) != sdk.Out {
		_, err := transition.BeginAbort(ch, newest)
		offer(Abort, newest, err)
	}
	if ch.Zero != nil {
		offer(Lift, ch.Zero.Color, nil)
	}
	for _, c := range colors {
		_, open := transition.RegisterColor(ch, c)
		offer(Open, c, open)
	}
	all = append(all, shareMoves(ch)...)
	for _, c := range colors {
		_, promote := transition.Promote(ch, c)
		offer(Promote, c, promote)
	}
	for _, c := range colors {
		_, withhold := transition.StopNewRequests(ch, c)
		_, handOver := transition.MoveConsumersAndJobs(ch, c)
		_, takeOut := transition.TakeOut(ch, c)
		offer(Close, c, withhold, handOver, takeOut)
		if ch.Stage.Of(c) == sdk.Out && !certified.Of(c) { // a close that was interrupted
			offer(Close, c, nil)
		}
	}
	_, finish := transition.EqualizeShares(ch)
	offer(Finish, sdk.Neutral, finish)
	return markRecommendedMove(ch, newest, all)
}

// LastDeployedColor returns the colour that got new code last. The stages do not show this: the stable
// colour has the same stage while it is being drained and after it was opened with new code. If the
// history cannot be read, it returns the gray colour, which never has the older code.
func LastDeployedColor(ctx context.Context, s *store.Store, ch *sdk.Channel) sdk.Color {
	if renewed, err := s.Renewed(ctx, ch.Name); err == nil && renewed {
		return ch.Gray().Other()
	}
	return ch.Gray()
}

// colorGainingTraffic returns the colour that gets more traffic next, and its final share: 100 % for the colour
// with the new code, 50 % for the other one.
func colorGainingTraffic(ch *sdk.Channel) (sdk.Color, plan.Percent) {
	gray := ch.Gray()
	if ch.Stage.Of(gray.Other()) < sdk.Full { // it was closed and gets the new code, too
		return gray.Other(), HalfTraffic
	}
	return gray, AllTraffic
}

// Shares as values of [plan.Percent].
const (
	AllTraffic  = 10000
	HalfTraffic = AllTraffic / 2
)

// SharePercent returns a colour's share of new requests.
func SharePercent(ch *sdk.Channel, color sdk.Color) plan.Percent {
	return plan.Percent(math.Round(AllTraffic * verdict.Part(ch.Share, color)))
}

// shareMoves returns moves to the next smaller and the next larger share in the series in which the
// share doubles, and a move to a share that the operator types.
func shareMoves(ch *sdk.Channel) (all []Move) {
	color, most := colorGainingTraffic(ch)
	now := SharePercent(ch, color)
	if _, err := transition.SetShare(ch, plan.Percent(HalfTraffic).Split(color)); err != nil {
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
		if _, err := transition.SetShare(ch, p.Split(color)); err == nil && p != now {
			all = append(all, Move{Kind: Share, Color: color, Percent: p})
		}
	}
	return append(all, Move{Kind: Share, Color: color, Percent: now, AsksForPercent: true})
}

// markRecommendedMove marks the usual next step. It marks none while both colours serve equally, because the
// release may have just begun or may be about to end.
func markRecommendedMove(ch *sdk.Channel, newest sdk.Color, all []Move) []Move {
	gray, stable := ch.Gray(), ch.Gray().Other()
	want := Move{Color: gray}
	switch {
	case ch.Zero != nil:
		want = Move{Kind: Lift, Color: ch.Zero.Color}
	case ch.Stage.Of(gray) == sdk.Out:
		want.Kind = Open
	case ch.Stage.Of(stable) == sdk.Out:
		want = Move{Kind: Open, Color: stable}
	case ch.Stage.Of(stable) == sdk.Registered && newest == gray:
		return all // the old code is being drained, or was opened again for an abort
	case ch.Share.Blue == ch.Share.Green && ch.Stage == sdk.Both(sdk.Full):
		return all
	case ch.Share.Blue == ch.Share.Green:
		want = Move{Kind: Finish}
	case ch.Share.Of(stable) > 0, ch.Stage.Of(stable) < sdk.Full:
		want.Kind = Share
	case ch.Stage.Of(gray) < sdk.Full:
		want.Kind = Promote
	default:
		want = Move{Kind: Close, Color: stable}
	}
	for i := range slices.Backward(all) { // the larger share comes last
		m := &all[i]
		if m.Kind == want.Kind && !m.AsksForPercent && (m.Color == want.Color || m.Kind == Share) {
			m.IsRecommended = true
			break
		}
	}
	return all
}
