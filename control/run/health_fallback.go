package run

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
	"github.com/bluegreen-go/bluegreen/control/internal/retest"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// errFallBack interrupts a step of the ramp, so that the new code waits for its verdict with few requests.
var errFallBack = errors.New("the new code seems to fail, so it returns to the first step")

// maxFallbacks limits the fallbacks of one deployment. A fault that needs load vanishes in each of them, so in
// the end the share must stay until the verdict.
const maxFallbacks = 2

// needsFallback reports whether a verdict takes the share back. h may be nil.
func (w *healthWatcher) needsFallback(ctx context.Context, h *gate.Health) bool {
	if h == nil || !h.FailsPlainly || w.runner.fallbacks >= maxFallbacks {
		return false
	}
	ch := w.loadRampingChannel(ctx)
	return ch != nil && ramp.IsWellBelow(w.record.First(), w.firstShare(ctx, ch), ch.Share)
}

// loadRampingChannel returns the rules if the runner may change the share of its ramp now, or nil.
func (w *healthWatcher) loadRampingChannel(ctx context.Context) *sdk.Channel {
	if state := w.record.State; len(w.gates) == 0 || state.IsAsking || state.Status == Failed || w.record.Step().Phase != plan.Ramping {
		return nil
	}
	ch, err := w.runner.loadChannel(ctx, w.record.Channel)
	if err != nil || ch.Release.ByHand || ch.Share.Of(w.record.First()) == 0 {
		return nil
	}
	return ch
}

// firstShare returns the share with which the ramp would begin now.
func (w *healthWatcher) firstShare(ctx context.Context, ch *sdk.Channel) sdk.PerColor[int] {
	if shares, _ := w.startShares(ctx, ch); len(shares) > 0 { // the readable reports must do
		return shares[0]
	}
	written, _ := w.record.firstWrittenShare()
	return written
}

// hasReachedShare reports whether the present step has published its share.
func (r *Record) hasReachedShare() bool {
	return r.State.Status == Holding || r.State.Status == Waiting
}

// hasUnfinishedFallback reports whether an input or the end of a runner has interrupted a fallback.
func (w *healthWatcher) hasUnfinishedFallback(ctx context.Context) bool {
	if !w.record.hasReachedShare() {
		return false
	}
	ch := w.loadRampingChannel(ctx)
	return ch != nil && ramp.IsWellBelow(w.record.First(), ch.Share, w.record.Step().Share)
}

// runFallback gives the new code the first share until the gates have convicted or cleared it.
func (w *healthWatcher) runFallback(ctx context.Context) error {
	w.runner.fallbacks++
	err := w.watchDuring(ctx, w.fallBackAndResume, func(gate.Answer) error { return nil })
	w.resumedAt = time.Now()
	if _, hasFailed := errors.AsType[*GateError](err); err == nil || hasFailed || ctx.Err() != nil || w.record.mayAsk() {
		return err
	}
	w.runner.log.Warn("release: failed to change the share after a suspicion", "channel", w.record.Channel, "error", err)
	return nil // the release already waits for an operator
}

// mayAsk reports whether the present state can end with a question or a failure.
func (r *Record) mayAsk() bool { return r.State.Status == Running || r.State.Status == Holding }

func (w *healthWatcher) fallBackAndResume(ctx context.Context) error {
	rec, ch := w.record, w.loadRampingChannel(ctx)
	if ch == nil {
		return nil
	}
	before := ch.Share
	if rec.hasReachedShare() {
		before = rec.Step().Share
	}
	if err := w.shiftShare(ctx, w.firstShare(ctx, ch), errFallBack.Error()); err != nil {
		return err
	}
	began := time.Now()
	for _, g := range w.gates {
		if err := w.pollGate(ctx, g, gate.NotWorse, func(a gate.Answer) (bool, error) {
			isOver := a.Health != nil && retest.IsOver(began, a.Health.ReportedUntil, hasFindings(a))
			if hasFindings(a) && rec.mayAsk() && (isOver || a.Health.State == gate.Different) {
				return true, w.askOperator("the new code still looks worse at the first step", a.Health)
			}
			return isOver && !hasFindings(a), nil
		}); err != nil {
			return err
		}
	}
	if rec.State.Status == Paused {
		return nil // a paused release gives the new code no more traffic
	}
	return w.shiftShare(ctx, before, "the suspicion has passed")
}
