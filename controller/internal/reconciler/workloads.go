package reconciler

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// pauseTemplates keeps the templates of adopted services without pods, also after a user has
// replaced or resumed one.
func (p *pass) pauseTemplates(ctx context.Context) error {
	var errs []error
	for _, s := range p.view.SortedServices() {
		isReturning := p.isLeaving(s) && (p.state == nil || p.isReturning)
		if s.Template == nil || s.IsAdopting() || isReturning {
			continue
		}
		errs = append(errs, p.scope.PauseTemplate(ctx, s.Template))
		if n := len(s.Template.Pods); n > 0 && p.state != nil && p.state.IsIdle() {
			p.isAdopting = true
			p.addShortages([]cluster.Shortage{{Text: message.Text("the pods of " + s.TemplateName + " without a colour are stopping")}})
		}
	}
	return errors.Join(errs...)
}

// applyColors gives each colour its code and its number of pods.
func (p *pass) applyColors(ctx context.Context) error {
	return p.session.WithDeployment(func(d *session.Deployment) error {
		var errs []error
		for _, color := range sdk.Colors {
			code, target := p.wantedCode(color), cluster.Target{Color: color, BypassesRelease: p.isBypassing}
			if d != nil && d.Color == color && !p.isDeleted && !p.isBalancerBehind() {
				code, target.IsDrained = d.Code, true
			}
			for _, name := range slices.Sorted(maps.Keys(code)) {
				errs = append(errs, p.applyColor(ctx, target, name, code[name]))
			}
			for _, s := range p.view.SortedServices() {
				if have := s.Colors.Of(color); have != nil && code[s.Name] == "" && !s.IsAdopting() {
					errs = append(errs, p.scope.Delete(ctx, have))
				}
			}
		}
		return errors.Join(errs...)
	})
}

// wantedCode returns the code of a colour that the runner does not deploy now. It changes only when an abort
// takes a deployment back. A Deployment that a user has deleted is created again: with the code of
// the release, or otherwise with the code of the other colour.
func (p *pass) wantedCode(color sdk.Color) decision.Code {
	running := p.view.Code()
	code := decision.Code{}
	switch {
	case p.state == nil, p.isBypassing:
	case p.state.Progress.IsRunning():
		progress := p.state.Progress
		if progress.IsAborted() && color != progress.Plan.First {
			return progress.Old()
		}
		maps.Copy(code, progress.CodeOf(color))
	default:
		maps.Copy(code, running.Of(color.Other()))
		maps.DeleteFunc(code, func(service, _ string) bool { return p.isLeaving(p.view.Services[service]) })
	}
	maps.Copy(code, running.Of(color))
	return code
}

func (p *pass) applyColor(ctx context.Context, target cluster.Target, service, version string) (err error) {
	if target.Revision, err = p.scope.Load(ctx, service, version); err != nil {
		return err
	}
	switch s := p.view.Services[service]; {
	case p.state != nil:
		target.Scale = p.state.Scale()
	case s != nil:
		target.Scale = s.LastScale()
	default:
		return nil // the size of a new service is unknown without Nacos
	}
	return p.scope.Apply(ctx, p.view, target)
}

func (p *pass) findUnpinnedImages() {
	for _, s := range p.view.Services {
		p.unpinned = slices.Concat(p.unpinned, s.Colors.Blue.UnpinnedImages(), s.Colors.Green.UnpinnedImages())
	}
}

func (p *pass) limitBudgets(ctx context.Context) error {
	return p.scope.LimitBudgets(ctx, p.view, decision.TrafficOf(cmp.Or(p.state, &session.State{}).Channel))
}

// prune deletes the revisions that neither run nor are needed for a rollback. Without the record of a
// release it deletes nothing: Nacos may have lost the record, and a restore brings it back.
func (p *pass) prune(ctx context.Context) error {
	if p.state == nil || p.state.Record == nil || !p.state.IsIdle() || p.hasSteered || p.isAdopting || p.isBypassing {
		return nil
	}
	versions := slices.Clone(p.view.OrphanedVersions)
	for _, s := range p.view.Services {
		versions = append(versions, s.Colors.Blue.Version(), s.Colors.Green.Version())
	}
	for _, t := range p.templates {
		versions = append(versions, t.snapshot.Version)
	}
	for _, c := range slices.Concat(p.status.memory.Rejected, p.status.memory.RejectedEarlier) {
		versions = append(versions, c.KeptVersion)
	}
	if last := p.state.Progress; last != nil {
		versions = slices.AppendSeq(slices.AppendSeq(versions, maps.Values(last.Old())), maps.Values(last.New()))
	}
	return p.scope.Prune(ctx, versions)
}
