package reconciler

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/revision"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// adviceDeployNow tells the operator how to bypass the release.
const adviceDeployNow = "set the annotation " + v1alpha1.AnnotationAction + "=" + v1alpha1.ActionDeployNow

// deployNow gives both colours the templates, without a request to Nacos. The action stays until the cache
// shows the result, so no later pass acts on the colours from before it.
func (p *pass) deployNow(ctx context.Context) error {
	p.isBypassing = true
	p.session.Close()
	var errs []error
	isApplied := true
	for _, t := range p.templates {
		if !p.isReleased(t) {
			continue
		}
		r, err := p.acceptedRevision(ctx, t)
		if err != nil {
			errs, isApplied = append(errs, err), false
			continue
		}
		s := t.asService()
		for _, color := range sdk.Colors {
			d := s.Colors.Of(color)
			if r == nil {
				if d != nil {
					errs, isApplied = append(errs, p.scope.Delete(ctx, d)), false
				}
				continue
			}
			isApplied = isApplied && d.Version() == r.Version && d.BypassesRelease()
			errs = append(errs, p.scope.Apply(ctx, p.view, cluster.Target{Color: color, Revision: r, Scale: s.LastScale(), BypassesRelease: true, UpdatesSettings: true}))
		}
	}
	if err := errors.Join(errs...); err != nil || !isApplied {
		return err
	}
	return p.removeAction(ctx, v1alpha1.ActionDeployNow)
}

// acceptedRevision returns the stored revision of a template, or the earlier one if its change was rejected.
// It returns nil for a new service that was rejected.
func (p *pass) acceptedRevision(ctx context.Context, t *template) (*revision.Revision, error) {
	switch c, isRejected := p.rejected.Find(t.snapshot.Service); {
	case !isRejected:
		return &t.snapshot.Revision, p.scope.Save(ctx, &t.snapshot)
	case c.KeptVersion != "":
		return p.scope.Load(ctx, c.Service, c.KeptVersion)
	}
	return nil, nil
}

// finishBypass ends the release that [pass.deployNow] has bypassed. When all pods are replaced, it lets
// releases begin again.
func (p *pass) finishBypass(ctx context.Context) error {
	isRolling := func(color sdk.Color) bool {
		return slices.ContainsFunc(p.view.SortedServices(), func(s *cluster.Service) bool { return s.Colors.Of(color).HasOutdatedPods() })
	}
	if !p.runsTemplates && len(p.rejected) == 0 {
		p.waits = append(p.waits, "the templates have changed again; their release begins when the pods are replaced, or "+adviceDeployNow)
	}
	for _, color := range sdk.Colors {
		if decision.TrafficOf(p.state.Channel).Of(color) == 0 && isRolling(color) {
			return nil // the end of the release would give aborted code traffic again
		}
	}
	if !p.state.IsIdle() {
		return p.abandonRelease(ctx, "the action "+v1alpha1.ActionDeployNow+" has replaced both colours")
	}
	if last := p.state.Progress; last != nil && last.State.IsAbandoned {
		absent := slices.DeleteFunc(slices.Concat(last.Plan.Add, last.Plan.Remove), func(name string) bool { return p.view.Services[name] != nil })
		if err := p.editServices(ctx, nil, absent); err != nil {
			return err
		}
	}
	p.isBypassing = isRolling(sdk.Blue) || isRolling(sdk.Green)
	return nil
}

func (p *pass) abandonRelease(ctx context.Context, why string) error {
	p.session.Close()
	if err := p.session.Runner.Abandon(ctx, p.object.Name, why); err != nil {
		return fmt.Errorf("cannot end the release in Nacos: %w", err)
	}
	return p.readAgain(ctx)
}

// findOutdatedPods describes the pods that have earlier values of a Secret or of the controller's settings.
func (p *pass) findOutdatedPods(ctx context.Context) {
	for _, t := range p.templates {
		for _, color := range sdk.Colors {
			d := t.asService().Colors.Of(color)
			if p.scope.HasOutdatedSettings(d, color, &t.snapshot.Revision) {
				p.outdated = append(p.outdated, d.Name+" has earlier settings for Nacos")
			}
			if d == nil || d.Version() == t.snapshot.Version {
				continue
			}
			if running, err := p.scope.Load(ctx, t.service.Name, d.Version()); err == nil { // applyColors reports an error
				for _, name := range t.snapshot.ChangedSecrets(running) {
					p.outdated = append(p.outdated, d.Name+" has earlier values of Secret "+name)
				}
			}
		}
	}
}
