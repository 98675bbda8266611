package run

import (
	"cmp"
	"context"
	"fmt"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Controller deploys the code of a release and scales its colours, on a platform such as
// Kubernetes. Its plans have the field deploy.controller.
type Controller interface {
	Deployer
	// Check returns an error if the controller must not execute the release. The runner calls it
	// each time that it has read the release, and returns the error.
	Check(rec *Record) error
	// Prepare blocks until both colours have the processes that the present step needs. An error
	// fails the step.
	Prepare(ctx context.Context, rec *Record) error
}

// OutageReporter is an optional interface of a [Controller]. Process reports cannot tell a service that
// crashes from one that is scaled to zero, or that has never run. The platform can.
type OutageReporter interface {
	// DownServices returns, for each colour, the services that should have processes and cannot keep any running.
	DownServices(ctx context.Context) (sdk.PerColor[[]string], error)
}

// WithController lets the runner begin and execute releases whose plan has deploy.controller. A
// runner without this option cannot scale the colours. It can abort such a release and give it
// inputs, and its [Runner.Run] waits while the controller executes the steps.
func WithController(c Controller) Option {
	return optionFunc(func(r *Runner) { r.controller, r.deployer = c, c })
}

// isRunByController reports whether a controller, and not this runner, executes the release.
func (r *Runner) isRunByController(rec *Record) bool {
	return r.controller == nil && rec.plan.Deploy.Controller != nil
}

// checkMayExecute returns an error if this runner must not execute the release.
func (r *Runner) checkMayExecute(rec *Record) error {
	if r.isRunByController(rec) {
		return fmt.Errorf("release %s: %w: only the controller of %s can run a plan with deploy.controller; change the templates there to begin a release",
			rec.Release(), ErrIllegal, rec.plan.Deploy.Controller.Name)
	}
	if r.controller != nil {
		return r.controller.Check(rec)
	}
	return nil
}

// prepareStep blocks until the controller has scaled the colours, if there is one.
func (r *Runner) prepareStep(ctx context.Context, rec *Record) error {
	if r.controller == nil {
		return nil
	}
	return r.controller.Prepare(ctx, rec)
}

// watchControllerRelease reports the changes of a release that a controller executes, until it is over. It writes no
// heartbeat, so that a missing controller is noticed.
func (r *Runner) watchControllerRelease(ctx context.Context, rec *Record) (*Record, error) {
	for seen := r.reportChanges(rec, 0); !r.shouldStopRunning(rec); seen = r.reportChanges(rec, seen) {
		if err := sleep(ctx, r.pollInterval); err != nil {
			return rec, err
		}
		next, err := loadRecord(ctx, r.store, rec.Channel, rec)
		if err != nil {
			return rec, err
		}
		if next.Release() != rec.Release() {
			return rec, cmp.Or(checkNotReplaced(rec, next),
				fmt.Errorf("channel %s: release %s has ended and release %s has begun; \"bluegreen releases %[1]s\" shows the result", rec.Channel, rec.Release(), next.Release()))
		}
		rec = next
	}
	return rec, nil
}
