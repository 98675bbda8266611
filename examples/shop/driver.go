package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Time limits and intervals of the release driver.
const (
	sampleTimeout         = 90 * time.Second
	faultDetectionTimeout = 3 * time.Minute // until the health gate has aborted the faulty version
	checkInterval         = 20 * time.Millisecond
)

// maxJitter is the maximum delay of registry writes and reports. It is small because there are few
// processes.
const maxJitter = 200 * time.Millisecond

// financeShare is the share of the second channel during the whole release.
var financeShare = newShare(30, 70)

// releaseDriver plays the operator of the release. It knows the expected state of each step and reports
// it to the collector, which measures the actual one.
type releaseDriver struct {
	store     *store.Store
	processes *processGroup
	collector *tally.Collector
	profile   loadProfile
	onStep    func(n, of int, s step) // called when a step begins
	onVerdict func(text string)       // called with the verdict that aborts the release
	// setFullLoad switches between the full and the idle request rate. The full rate is only needed
	// while requests are measured.
	setFullLoad func(bool)

	runner              *release.Runner
	steps               []step
	stepIndex           int         // index of the current step
	sampleStart         time.Time   // start of the current sample
	cancelRelease       func(error) // ends the release
	faultDetectionTimer *time.Timer // ends it if the health gate misses the fault
}

// prepareChannels creates the channels, reduces the delays, and starts the release of the second channel.
func (d *releaseDriver) prepareChannels(ctx context.Context) error {
	for _, channel := range []string{shopChannel, financeChannel} {
		if _, err := d.store.Create(ctx, channel, servicesInChannel(channel)); err != nil {
			return err
		}
	}
	if err := d.store.SetJitter(ctx, maxJitter); err != nil {
		return err
	}
	if _, err := d.store.Activate(ctx, financeChannel, sdk.Release{ID: "demo-finance", Stable: sdk.Green}); err != nil {
		return err
	}
	if _, err := d.store.Share(ctx, financeChannel, financeShare); err != nil {
		return err
	}
	d.collector.SetStickyCheck(financeChannel, true)
	d.collector.StartSample("whole run", financeChannel, financeShare)
	return nil
}

// runPlan runs both releases by their plans, and then ends the release of the second channel.
func (d *releaseDriver) runPlan(ctx context.Context, steps []step) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	d.steps, d.cancelRelease = steps, cancel
	r := release.NewRunner(d.store, release.WithAuthor("examples/shop"), release.WithPoll(operatorPollInterval), release.WithDeployer(d),
		release.WithObserver(func(c record.Change) {
			if err := d.handleChange(ctx, c); err != nil {
				cancel(fmt.Errorf("%s: %w", d.currentStep().title, err))
			}
		}))
	d.runner = r
	if err := d.runRelease(ctx, faultyPlan(), record.GivenUp); err != nil {
		return err
	}
	if err := d.runRelease(ctx, fixPlan, record.Completed); err != nil {
		return err
	}
	if d.stepIndex != len(steps) {
		return fmt.Errorf("the releases have ended after %d of %d steps", d.stepIndex, len(steps))
	}
	if err := d.endSample(ctx, financeChannel); err != nil {
		return err
	}
	d.collector.SetStickyCheck(financeChannel, false)
	_, err := d.store.Finish(ctx, financeChannel)
	return err
}

// runRelease runs one release, which must end with a status.
func (d *releaseDriver) runRelease(ctx context.Context, planFile string, want record.Status) error {
	if _, err := d.runner.Begin(ctx, planFile); err != nil {
		return err
	}
	switch rec, err := d.runner.Run(ctx, shopChannel); {
	case err != nil:
		return errors.Join(err, context.Cause(ctx))
	case rec.State.Status != want:
		return fmt.Errorf("release %s is %s, and not %s", rec.Release(), rec.State.Status, want)
	}
	return nil
}

// currentStep returns the current step, or the last one after the end.
func (d *releaseDriver) currentStep() step { return d.steps[min(d.stepIndex, len(d.steps)-1)] }

// handleChange handles each change of the release while the runner waits. It also performs the manual
// steps.
func (d *releaseDriver) handleChange(ctx context.Context, c record.Change) error {
	switch {
	case c.Status == record.Failed || c.Input == record.Fail:
		return errors.New(c.Why.String())
	case c.Input == record.GateBad && d.currentStep().action != actionAwaitGate:
		return errors.New(c.Why.String())
	case c.Input == record.GateBad:
		d.faultDetectionTimer.Stop()
		d.setFullLoad(false)
		d.onVerdict(c.Why.String())
		d.stepIndex++
	case c.Input == record.Rollback, c.Input == record.Continue, c.Step == manualApprovalStep, d.currentStep().action == actionAwaitGate:
		return nil // not a step of the script
	case c.Input == record.Done:
		if err := d.finishStep(ctx); err != nil {
			return err
		}
	}
	if c.Status == record.GivenUp || c.Status == record.Completed {
		return nil
	}
	d.beginStep()
	return nil
}

// manualApprovalStep is the step at which an operator could check the new code with all traffic on it.
var manualApprovalStep = plan.Step{Phase: plan.Verifying, Kind: plan.Person, Color: sdk.Blue}.String()

// beginStep reports the start of a step to the collector.
func (d *releaseDriver) beginStep() {
	s := d.currentStep()
	d.onStep(d.stepIndex+1, len(d.steps), s)
	switch s.action {
	case actionOpen:
		d.collector.RecordReopening(shopChannel, s.color, time.Now())
	case actionAwaitGate:
		d.setFullLoad(true)
		d.faultDetectionTimer = time.AfterFunc(faultDetectionTimeout, func() {
			d.cancelRelease(fmt.Errorf("the health gate did not abort version %s within %v", s.version, faultDetectionTimeout))
		})
	case actionAbort:
		d.collector.RecordAbortStart(time.Now())
	case actionFinish:
		d.collector.SetStickyCheck(shopChannel, false)
	}
}

// finishStep reports the new state to the collector, measures the share, and allows the next step to
// begin.
func (d *releaseDriver) finishStep(ctx context.Context) error {
	s := d.currentStep()
	switch s.action {
	case actionActivate:
		d.collector.SetStickyCheck(shopChannel, true)
	case actionClose, actionAbort:
		d.collector.RecordCertificate(shopChannel, s.color, time.Now())
	}
	if s.measuresShare {
		d.collector.StartSample(s.title, shopChannel, s.share)
		d.sampleStart = time.Now()
		if err := d.endSample(ctx, shopChannel); err != nil {
			return err
		}
	}
	d.stepIndex++
	if s.needsOperator {
		_, err := d.runner.Submit(ctx, shopChannel, record.Continue, "")
		return err
	}
	return nil
}

// Deploy implements [steps.Deployer] with the processes of the demo.
func (d *releaseDriver) Deploy(ctx context.Context, what record.Deployment) error {
	return d.processes.deploy(ctx, what.Channel, what.Color, d.currentStep().version)
}

// endSample waits until the current sample of a channel is large and old enough, and ends it. It
// then waits for the in-flight requests of the sample, so that all of them finish before the share
// changes.
func (d *releaseDriver) endSample(ctx context.Context, channel string) error {
	if !d.collector.IsSampling(channel) {
		return nil
	}
	d.setFullLoad(true)
	defer d.setFullLoad(false)
	err := d.waitUntil(ctx, sampleTimeout, "enough requests to measure the share", func() bool {
		return d.collector.SampleSize(channel) >= d.profile.minSampleSize && time.Since(d.sampleStart) >= d.profile.hold
	})
	if err != nil {
		return err
	}
	d.collector.EndSample(channel)
	return d.waitUntil(ctx, sampleTimeout, "the in-flight requests of the sample to finish", d.collector.AreEndedSamplesComplete)
}

// waitUntil waits until the condition holds.
func (d *releaseDriver) waitUntil(ctx context.Context, limit time.Duration, what string, holds func() bool) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("timed out after %v waiting for %s", limit, what))
	defer cancel()
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()
	for !holds() {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
	}
	return nil
}
