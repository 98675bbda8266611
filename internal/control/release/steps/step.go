package steps

import (
	"context"
	"errors"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var textChangedByHand = message.Declare("reason.by-hand", "%s changed the channel manually, to revision %d (%s)")

// errByHand marks an error with that text.
var errByHand = message.Declare("step.manual-change", "changed the channel manually").NewError()

// loadUnchangedChannel returns the rules, or an error if an operator has changed them in the present state.
func (e *Executor) loadUnchangedChannel(ctx context.Context, rec *record.Record) (*sdk.Channel, error) {
	doc, err := e.Fenced(rec).Document(ctx, rec.Channel)
	if err != nil {
		return nil, err
	}
	takesOver := rec.State.IsRollback() && !doc.Release.Back // an alert may act until the rules have the direction
	if doc.Revision != rec.Base && doc.Release.ByHand && !takesOver {
		return nil, message.Error(textChangedByHand.New(doc.Publish.By, doc.Revision, doc.Publish.Note), errByHand)
	}
	return doc.Channel, nil
}

// operate executes the present step after its checks.
func (e *Executor) operate(ctx context.Context, rec *record.Record) error {
	ch, err := e.loadUnchangedChannel(ctx, rec)
	if err != nil {
		return err
	}
	step := rec.Step()
	if rec.ClosesRejectedCode() {
		step.Kind = plan.Withdraw
	}
	if step.Phase == plan.Redeploying && rec.HasRejectedSecondColor() && ch.StageOf(step.Color) != sdk.Out { // its withdrawal has not ended
		if _, err := e.Fenced(rec).Abort(ctx, rec.Channel, step.Color, false); err != nil {
			return err
		}
		return e.operate(ctx, rec)
	}
	return e.runOperation(ctx, rec, step, ch)
}

// setShare publishes a share unless the rules have it, and waits until all processes follow.
func setShare(ctx context.Context, s *store.Store, ch *sdk.Channel, share sdk.PerColor[int]) (err error) {
	if ch.Share == share {
		_, err = s.WaitConverged(ctx, ch.Name, 0)
	} else {
		_, err = s.Share(ctx, ch.Name, share)
	}
	return err
}

// publishAddedShare brings the share of the response into force. It opens a colour that a drain has taken out.
func (e *Executor) publishAddedShare(ctx context.Context, rec *record.Record) error {
	s := e.Fenced(rec)
	mode := rec.Watch().Mode()
	share := rec.Watch().AddedShare()
	if rec.Watch().TakesStepBack() {
		ctx = e.Notifier.Delays(ctx, rec, rec.Watch().ReasonForStepBack())
	}
	ch, err := e.loadUnchangedChannel(ctx, rec)
	switch {
	case err != nil:
		return err
	case ch.Release.ByHand && mode.SuspendsStep():
		return textManualChangeBy.NewError(ch.Publish.By)
	case mode == response.Sparing && share.Of(rec.SparedColor()) == 0: // its messages and jobs move too, and it can be restarted
		_, err = s.Abort(ctx, rec.Channel, rec.SparedColor(), false)
		return err
	}
	if err := reopen(ctx, s, rec, ch, share); err != nil {
		return err
	}
	if err = setShare(ctx, s, ch, share); err == nil && rec.Watch().TakesDrainBack() {
		_, err = s.Promote(ctx, rec.Channel, rec.First())
	}
	return err
}

// reopen opens the colours that the runner has drained without a deployment, and that must serve again.
func reopen(ctx context.Context, s *store.Store, rec *record.Record, ch *sdk.Channel, share sdk.PerColor[int]) error {
	for _, color := range sdk.Colors {
		if ch.StageOf(color) == sdk.Out && (share.Of(color) > 0 || rec.Step().Phase == plan.Balancing) {
			if _, err := s.OpenDeployed(ctx, rec.Channel, color, store.Deployment{IsUnchanged: true}); err != nil {
				return err
			}
		}
	}
	return nil
}

// runOperation calls the operation of the store for a step.
func (e *Executor) runOperation(ctx context.Context, rec *record.Record, step plan.Step, doc *sdk.Channel) (err error) {
	s := e.Fenced(rec)
	channel := rec.Channel
	if rec.Machine().Fences(rec.State) && step.Kind != plan.Activate {
		if _, err := s.Fence(ctx, channel); err != nil {
			return err
		}
	}
	switch step.Kind {
	case plan.Activate:
		if err = e.activate(ctx, s, rec); err == nil {
			err = e.awaitConfigMayBegin(ctx, rec)
		}
	case plan.Share:
		if step.Phase == plan.Balancing && doc.Zero == nil { // a spared colour may have failed to open
			err = reopen(ctx, s, rec, doc, step.Share)
		}
		if err == nil {
			err = setShare(ctx, s, doc, step.Share)
		}
	case plan.Promote:
		_, err = s.Promote(ctx, channel, step.Color)
	case plan.Close:
		_, err = s.Close(ctx, channel, step.Color)
	case plan.Open:
		want := rec.ExpectedCode(step.Color)
		want.IsUnchanged = !rec.State.Deployed
		_, err = s.OpenDeployed(ctx, channel, step.Color, want)
	case plan.Person:
		if err = s.WaitFaultless(ctx, channel); err == nil && step.Phase != plan.Verifying {
			err = awaitJobRuns(ctx, s, rec, doc)
		}
		if err == nil && step.Phase != plan.Verifying {
			err = e.deployConfig(ctx, rec, doc) // before the operator starts new processes
		}
	case plan.Withdraw:
		_, err = s.Abort(ctx, channel, step.Color, false)
	case plan.DeployTo:
		if err = s.WaitFaultless(ctx, channel); err == nil {
			err = awaitJobRuns(ctx, s, rec, doc)
		}
		if err == nil {
			err = e.deploy(ctx, s, rec, doc)
		}
	case plan.Finish:
		if record.NeedsShareBeforeFinish(rec.State, doc) {
			if _, err := s.Share(ctx, channel, sdk.Both(1)); err != nil {
				return err
			}
		}
		err = e.finish(ctx, s, rec, doc)
	}
	return err
}

// activate begins the release or its rollback. If it takes over an active channel, it fences off the
// previous runner and waits until the deployment of that runner has ended.
func (e *Executor) activate(ctx context.Context, s *store.Store, rec *record.Record) error {
	// Do not wait for requests from before the release here: they end while the first colour is
	// closed. Until then both colours run the same code, and none is out.
	s = s.With(store.WithSettle(0))
	release := sdk.Release{ID: rec.Release(), Stable: rec.First().Other(), Jitter: sdk.Duration(rec.ParsedPlan().Jitter)}
	if !rec.Machine().Fences(rec.State) {
		if err := e.refuseUnfitHost(ctx, rec); err != nil {
			return err
		}
		if err := e.migrateGroups(ctx, rec); err != nil {
			return err
		}
		_, err := s.Activate(ctx, rec.Channel, release)
		return err
	}
	if rec.State.RestoresSecondColor() {
		release.ID += "-rollback"
	} else if err := e.migrateGroups(ctx, rec); err != nil {
		return err
	}
	if err := e.prepareConfigActivation(ctx, rec, release.ID); err != nil {
		return err
	}
	if _, err := s.Reactivate(ctx, rec.Channel, release); err != nil {
		return err
	}
	return e.Lease.AwaitDeploymentEnded(ctx)
}

// abort moves all traffic to the colour with the old code. If that colour is out, abort opens it
// first.
func (e *Executor) abort(ctx context.Context, rec *record.Record) error {
	s := e.Fenced(rec)
	first := rec.First()
	doc, err := s.Document(ctx, rec.Channel)
	if err != nil {
		return err
	}
	if doc.Stage.Of(first.Other()) == sdk.Out {
		if err := e.stopRedeployment(ctx, rec); err != nil {
			return err
		}
		if _, err := s.Fence(ctx, rec.Channel); err != nil { // from now on, no process waits for the new code
			return err
		}
		if _, err := s.OpenDeployed(ctx, rec.Channel, first.Other(), store.Deployment{IsUnchanged: true}); err != nil {
			return err
		}
	}
	if doc.IsActive() {
		if err := e.withdrawFirstColor(ctx, rec, doc.Channel); err != nil {
			return err
		}
	}
	if doc, err = s.Fence(ctx, rec.Channel); err != nil {
		return err
	}
	if doc.IsActive() && doc.Stage.Of(first) != sdk.Out { // the abort had nothing to publish, and the last step went on until the fence
		return e.abort(ctx, rec)
	}
	return e.Lease.AwaitDeploymentEnded(ctx)
}

// withdrawFirstColor sends all traffic to the second colour, and takes the first one out. In a rollback, it returns
// an error if the old code is gone.
func (e *Executor) withdrawFirstColor(ctx context.Context, rec *record.Record, ch *sdk.Channel) error {
	abort := func() error {
		_, err := e.Fenced(rec).Abort(ctx, rec.Channel, rec.First(), false)
		return err
	}
	if !rec.State.SkipsDelays() || !rec.State.Deployed || ch.StageOf(rec.First()) == sdk.Out {
		return abort()
	}
	if !reporting.IsLarge(ch) { // in a large channel, the read of the reports would delay the abort
		if err := e.AwaitOldCode(ctx, rec); err != nil {
			return err
		}
	}
	err := abort()
	if refusal, ok := errors.AsType[*transition.RuleError](err); !ok || refusal.Rule != transition.RuleS2 {
		return err
	}
	if err := e.AwaitOldCode(ctx, rec); err != nil {
		return err
	}
	return abort()
}

// stopRedeployment waits until the deployment of the second colour has ended, and returns an error if
// that colour cannot serve with the old code. The new code then keeps its traffic.
func (e *Executor) stopRedeployment(ctx context.Context, rec *record.Record) error {
	if rec.Step().Phase != plan.Redeploying {
		return nil
	}
	if err := e.Lease.AwaitDeploymentEnded(ctx); err != nil {
		return err
	}
	if err := e.CheckAbortPossible(ctx, rec); err != nil {
		return err
	}
	return e.revertRedeployedConfig(ctx, rec)
}
