package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/retest"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// retestSchedule changes only while no gate is being checked, so it needs no lock.
type retestSchedule = retest.Schedule

// retestRequest interrupts a step for a retest. It is the old code's percentage of the requests.
type retestRequest int

// Error implements error.
func (r retestRequest) Error() string {
	return fmt.Sprintf("the old code gets %d%% again, to compare both colours over the same seconds", int(r))
}

// respondTo returns the error with which a verdict interrupts the step, or nil. h may be nil.
func (w *healthWatcher) respondTo(h *gate.Health, mayAsk bool) error {
	if h == nil {
		return nil
	}
	w.mu.Lock()
	isTooLate := w.isClosing && h.RetestPercent == retest.ForSlowness
	w.mu.Unlock()
	switch action := w.runner.retests.Decide(h.RetestPercent, time.Now()); {
	case action == retest.Begin && !isTooLate:
		return retestRequest(h.RetestPercent)
	case mayAsk && h.State == gate.Different:
		return w.askOperator("the new code behaves differently", h)
	case mayAsk && action == retest.Ask && len(h.Findings) > 0:
		return w.askOperator("the new code looks worse whenever it has all requests", h)
	}
	return nil
}

// findUnfinishedRetest returns the retest that an input or the end of a runner has interrupted, or 0.
func (w *healthWatcher) findUnfinishedRetest(ctx context.Context) retestRequest {
	if step := w.record.Step(); len(w.gates) == 0 || w.record.State.IsAsking || step.Phase != plan.Verifying || step.Kind == plan.Share {
		return 0
	}
	if doc, err := w.runner.store.Document(ctx, w.record.Channel); err == nil && !doc.Release.ByHand {
		for _, percent := range []int{retest.ForFailures, retest.ForSlowness} {
			if doc.Share == w.retestShare(percent) {
				return retestRequest(percent)
			}
		}
	}
	return 0
}

func (w *healthWatcher) retestShare(percent int) sdk.PerColor[int] {
	return sdk.Both(percent).With(w.record.First(), 100-percent)
}

// runRetest gives the old code a percentage of the requests until the gates have compared the colours.
// A retest that cannot be done counts like one without a result, so an operator decides in the end.
func (w *healthWatcher) runRetest(ctx context.Context, percent int) error {
	err := w.watchDuring(ctx, func(ctx context.Context) error { return w.shareAndCompare(ctx, percent) }, func(gate.Answer) error { return nil })
	if _, hasFailed := errors.AsType[*GateError](err); hasFailed || errors.Is(err, errNeedsDecision) || ctx.Err() != nil {
		return err
	}
	if err != nil {
		w.runner.log.Warn("release: failed to compare the new code with the old code again", "channel", w.record.Channel, "error", err)
	}
	w.runner.retests.RecordEnd(percent, time.Now())
	return nil
}

func (w *healthWatcher) shareAndCompare(ctx context.Context, percent int) error {
	rec, s := w.record, w.runner.fencedStore(w.record)
	doc, err := s.Document(ctx, rec.Channel)
	if err != nil {
		return err
	}
	if doc.Release.ByHand {
		return fmt.Errorf("%s has changed the channel manually", doc.Publish.By)
	}
	w.runner.reportGateResult(GateResult{w.gates[0].Name, rec.Step().String(), gate.Answer{Verdict: gate.NoData, Text: retestRequest(percent).Error(), Health: &gate.Health{State: gate.Undecided, RetestPercent: percent}}})
	if old := rec.First().Other(); doc.StageOf(old) == sdk.Out {
		if _, err := s.OpenDeployed(ctx, rec.Channel, old, store.Deployment{IsUnchanged: true}); err != nil {
			return err
		}
	}
	if _, err := s.Share(ctx, rec.Channel, w.retestShare(percent)); err != nil {
		return err
	}
	began := time.Now()
	for _, g := range w.gates {
		if err := w.pollGate(ctx, g, gate.NotWorse, func(a gate.Answer) (bool, error) {
			if healthState(a) == gate.Different && (rec.State.Status == Running || rec.State.Status == Holding) {
				return true, w.askOperator("the new code behaves differently", a.Health)
			}
			return a.Health != nil && retest.IsOver(began, a.Health.ReportedUntil, hasFindings(a)), nil
		}); err != nil {
			return err
		}
	}
	_, err = s.Share(ctx, rec.Channel, sdk.PerColor[int]{}.With(rec.First(), 1))
	return err
}
