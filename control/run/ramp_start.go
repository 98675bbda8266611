package run

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/ramp"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// firstWrittenShare returns the first share that the plan gives the new code, and the index of its step.
func (r *Record) firstWrittenShare() (share sdk.PerColor[int], at int) {
	steps := r.machine.steps
	at = 1 + slices.IndexFunc(steps, func(s plan.Step) bool { return s.Phase == plan.Ramping })
	return steps[at].Share, at
}

// startShares returns the shares before the first written step, at the present traffic.
func (w *healthWatcher) startShares(ctx context.Context, ch *sdk.Channel) ([]sdk.PerColor[int], error) {
	rec := w.record
	if rec.plan.Ramp.StartRate == 0 {
		return nil, nil
	}
	reports, err := w.runner.store.ChannelReports(ctx, ch)
	written, _ := rec.firstWrittenShare()
	return ramp.Start(rec.First(), rec.plan.Ramp.StartRate, busiestRate(ch, reports), written), err
}

// busiestRate returns the requests a second of the channel's busiest service; 0 if they are unknown. It uses the
// counted requests: after a quick deployment, [sdk.Load] may still be from before the drain.
func busiestRate(ch *sdk.Channel, reports []sdk.Report) (busiest float64) {
	loads := gate.Loads(ch, reports, time.Now())
	for _, service := range ch.Services {
		sum := 0.0
		for _, color := range sdk.Colors {
			if rate := loads[service].Of(color).Rate; !math.IsNaN(rate) {
				sum += rate
			}
		}
		busiest = max(busiest, sum)
	}
	return busiest
}

// startRamp gives the new code the shares before the first written step. They belong to that step, so the steps
// of a release do not depend on its traffic. It continues at the published share.
func (w *healthWatcher) startRamp(ctx context.Context, ch *sdk.Channel) error {
	rec := w.record
	if written, at := rec.firstWrittenShare(); len(w.gates) == 0 || rec.Step().Phase != plan.Ramping || rec.State.At != at || ch.Share == written {
		return nil
	}
	shares, err := w.startShares(ctx, ch)
	for began := time.Now(); err != nil; shares, err = w.startShares(ctx, ch) {
		if time.Since(began) >= backendOutageTimeout || sleep(ctx, plan.DefaultHealthEvery) != nil {
			return fmt.Errorf("failed to read the traffic for ramp.startRate: %w", err)
		}
	}
	for _, share := range shares {
		if ramp.IsWellBelow(rec.First(), share, ch.Share) {
			continue
		}
		if err := w.shiftShare(ctx, share, "the ramp begins with few requests"); err != nil {
			return err
		}
		if err := w.holdStartShare(ctx); err != nil {
			return err
		}
	}
	return nil
}

// holdStartShare blocks for the hold time of the ramp, and until nothing looks worse.
func (w *healthWatcher) holdStartShare(ctx context.Context) error {
	step, began := w.record.Step(), time.Now()
	if step.Hold+step.MaxHold == 0 {
		step.Hold, step.MaxHold = plan.AutoHold, plan.AutoMaxHold
	}
	if err := sleep(ctx, step.Hold); err != nil {
		return err
	}
	for !w.isStepCleared() && time.Since(began) < step.MaxHold {
		if err := sleep(ctx, w.runner.pollInterval); err != nil {
			return err
		}
	}
	return w.awaitVerdicts(ctx, gate.NotWorse)
}

// isStepCleared reports whether the last verdict has enough requests under the present rules.
func (w *healthWatcher) isStepCleared() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.verdict.Health != nil && w.verdict.Health.IsStepCleared
}

// shiftShare publishes a share that is no step of the plan, and tells the observer why.
func (w *healthWatcher) shiftShare(ctx context.Context, share sdk.PerColor[int], why string) error {
	rec := w.record
	text := fmt.Sprintf("%s: %s gets %.3g%%", why, rec.First(), 100*gate.Part(share, rec.First()))
	w.runner.reportGateResult(GateResult{w.gates[0].Name, rec.Step().String(), gate.Answer{Verdict: gate.NoData, Text: text, ChangesShare: true}})
	_, err := w.runner.fencedStore(rec).Share(ctx, rec.Channel, share)
	return err
}
