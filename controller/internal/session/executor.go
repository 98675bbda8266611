package session

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/policy"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/observe"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// executor implements [release.Controller]. It only waits: the reconciler writes all objects.
type executor struct {
	session    *Session
	scope      *cluster.Scope
	policy     *policy.Policy
	object     string
	deployment lockedDeployment
}

// pollInterval is the time between two checks of the pods.
const pollInterval = 500 * time.Millisecond

// errNoPods is the error of a step that has failed because pods did not come.
var errNoPods noPodsError

type noPodsError struct{}

func (e noPodsError) Error() string { return e.Message().String() }

// Message returns the text of the error in the form that the panel translates.
func (noPodsError) Message() message.Message { return textPodsMissing.New() }

// FailureCause returns the value for [record.Change.Cause].
func (noPodsError) FailureCause() string { return "no-pods" }

// hasFailedForPods reports whether the release has stopped with [errNoPods].
func hasFailedForPods(rec *record.Record) bool {
	for _, c := range slices.Backward(rec.Log) {
		switch {
		case c.Input == record.Override, c.Input == record.Shift:
		case c.Cause == "": // records of earlier versions have only the text
			return strings.Contains(c.Why.String(), errNoPods.Error())
		default:
			return c.Cause == errNoPods.FailureCause()
		}
	}
	return false
}

// Check implements [release.Controller]. Others may write to Nacos, so a stored plan needs the same
// check as the plan of an object.
func (e *executor) Check(rec *record.Record) error {
	if decision.ProgressOf(rec, e.object) == nil {
		return fmt.Errorf("release %s was not begun by the controller of %s", rec.Release(), e.object)
	}
	if err := e.policy.CheckPlan(e.scope.Namespace, rec.ParsedPlan()); err != nil {
		return fmt.Errorf("the plan of release %s: %w", rec.Release(), err)
	}
	return nil
}

var _ observe.OutageReporter = (*executor)(nil)

// DownServices implements [observe.OutageReporter].
func (e *executor) DownServices(ctx context.Context) (down sdk.PerColor[[]string], err error) {
	v, err := e.scope.Read(ctx)
	if err != nil {
		return down, err
	}
	for _, s := range v.SortedServices() {
		for _, color := range sdk.Colors {
			if s.Colors.Of(color).IsDown() {
				down = down.With(color, append(down.Of(color), s.Name))
			}
		}
	}
	return down, nil
}

// Prepare implements [release.Controller].
func (e *executor) Prepare(ctx context.Context, rec *record.Record) error {
	ctx, cancel := context.WithTimeout(ctx, rec.ParsedPlan().Deploy.Timeout)
	defer cancel()
	return e.await(ctx, func(v *cluster.View, s *State) ([]cluster.Shortage, error) {
		colors := s.Progress.AwaitedColors(s.Channel)
		if shortages := shortagesOf(v, s, colors); len(shortages) > 0 || len(colors) == 0 {
			if rec.Step().Phase == plan.Balancing {
				leaveToHealthGate(shortages, v.Shortages(rec.First(), nil, s.Scale()))
			}
			return shortages, nil
		}
		return e.unreported(ctx, v, s, colors)
	})
}

// leaveToHealthGate makes the step wait for stuck pods of the second colour if their service lacks pods on the first
// one too. Both have the new code, and a failed release would bring no witness.
func leaveToHealthGate(second, first []cluster.Shortage) {
	for i, s := range second {
		if slices.ContainsFunc(first, func(other cluster.Shortage) bool { return other.Service == s.Service }) {
			second[i].IsStuck = false
		}
	}
}

// unreported describes the ready pods that callers may not know yet.
func (e *executor) unreported(ctx context.Context, v *cluster.View, s *State, colors []sdk.Color) (all []cluster.Shortage, err error) {
	ch := s.Channel
	reports, err := e.session.Reports(ctx, s)
	if err != nil {
		return nil, err
	}
	hasConverged := func(r *sdk.Report) bool {
		c, _ := r.Of(ch.Name)
		return !ch.IsActive() || c.Converged >= ch.Revision
	}
	for _, service := range v.SortedServices() {
		for _, color := range colors {
			if ch.Has(service.Name) && !s.Record.IsWaived(service.Name, color) {
				all = append(all, service.Unreported(color, reports, hasConverged)...)
			}
		}
	}
	return all, nil
}

// Deploy implements [steps.Deployer].
func (e *executor) Deploy(ctx context.Context, d record.Deployment) error {
	defer e.deployment.set(nil)
	return e.await(ctx, func(v *cluster.View, s *State) ([]cluster.Shortage, error) {
		code := d.Versions
		if d.Restore { // see [decision.Progress.LimitRollback]
			code = s.Progress.Old()
		}
		e.deployment.set(&Deployment{Color: d.Color, Code: code})
		return deploymentShortages(v, s, d.Color, code), nil
	})
}

// await blocks until check finds no shortage. It returns an error at once if pods are stuck.
func (e *executor) await(ctx context.Context, check func(*cluster.View, *State) ([]cluster.Shortage, error)) error {
	reason := textNoTime.New()
	defer release.ReportWait(ctx, message.Message{})
	for {
		shortages, err := e.poll(ctx, check)
		if i := slices.IndexFunc(shortages, func(s cluster.Shortage) bool { return s.IsStuck }); i >= 0 {
			return message.Because.NewError(errNoPods, message.Error(shortages[i].Text, nil))
		}
		switch {
		case err == nil && len(shortages) == 0:
			return nil
		case err == nil:
			reason = shortages[0].Text
			release.ReportWait(ctx, reason)
		case ctx.Err() == nil:
			reason = message.OfError(err)
		}
		select {
		case <-ctx.Done():
			return message.Because.NewError(errNoPods, message.Because.NewError(message.Error(reason, nil), context.Cause(ctx)))
		case <-time.After(pollInterval):
		}
	}
}

func (e *executor) poll(ctx context.Context, check func(*cluster.View, *State) ([]cluster.Shortage, error)) ([]cluster.Shortage, error) {
	v, err := e.scope.Read(ctx)
	if err != nil {
		return nil, err
	}
	s, err := e.session.Read(ctx, v)
	if err != nil {
		return nil, err
	}
	if s.Progress == nil || s.Channel == nil {
		return nil, textReleaseMissing.NewError()
	}
	return check(v, s)
}

// waivedScaleUpLimit is how long a step waits for more pods of code that is on its way out.
const waivedScaleUpLimit = 30 * time.Second

// shortagesOf returns the shortages that block a step. Waived code may never become ready, so its pods
// block only for a limited time, and not at all if they crash or are stuck.
func shortagesOf(v *cluster.View, s *State, colors []sdk.Color) (all []cluster.Shortage) {
	isLate := time.Since(s.Record.Since) >= waivedScaleUpLimit
	for _, color := range colors {
		for _, shortage := range v.Shortages(color, nil, s.Scale()) {
			isHopeless := isLate || shortage.IsStuck || shortage.Service != "" && v.Services[shortage.Service].Colors.Of(color).IsDown()
			isWaived := isHopeless && s.Record.IsWaived(shortage.Service, color)
			if !isWaived && !isOldCodeDegraded(v, s, color, shortage) {
				all = append(all, shortage)
			}
		}
	}
	return all
}

// isOldCodeDegraded reports whether the shortage is that of old code which serves, but cannot keep all its
// pods up. A wait would not help, and the release may be the fix.
func isOldCodeDegraded(v *cluster.View, s *State, color sdk.Color, shortage cluster.Shortage) bool {
	return shortage.IsDegraded && v.Services[shortage.Service].Colors.Of(color).Version() == s.Progress.Old()[shortage.Service]
}

// deploymentShortages returns the shortages that block a deployment. Old code that was down before
// the release need not come up.
func deploymentShortages(v *cluster.View, s *State, color sdk.Color, code decision.Code) []cluster.Shortage {
	return slices.DeleteFunc(v.Shortages(color, code, s.Scale()), func(shortage cluster.Shortage) bool {
		_, wasDown := s.Record.Facts.Down[shortage.Service]
		return wasDown && code[shortage.Service] == s.Progress.Old()[shortage.Service] || isOldCodeDegraded(v, s, color, shortage)
	})
}

// CanContinue reports whether a step has failed only because pods were missing, and these are ready
// now. So a release goes on by itself after an image was pushed late, or a node was added.
func CanContinue(v *cluster.View, s *State) bool {
	p := s.Progress
	if p.State.Status != record.Failed || !hasFailedForPods(s.Record) {
		return false
	}
	if step := p.Step(); step.Kind == plan.DeployTo {
		return len(deploymentShortages(v, s, step.Color, p.CodeOf(step.Color))) == 0
	}
	return len(shortagesOf(v, s, p.AwaitedColors(s.Channel))) == 0
}
