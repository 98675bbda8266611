package reconciler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/selection"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// minReadyTime is how long new pods must be ready before an adoption or a removal stops the old ones.
// Callers find the new pods in that time.
const minReadyTime = 10 * time.Second

// changeMembers adopts new Deployments, and returns those that leave. Both wait for the end of a
// release.
func (p *pass) changeMembers(ctx context.Context) error {
	if !p.state.IsIdle() || p.hasSteered {
		p.leftAt = nil
		return nil
	}
	err := p.returnTemplates(ctx)
	isRefused := p.refusal != nil || len(p.invalid) > 0 && len(p.view.Code().Blue) == 0 // the first adoption takes all or none
	if err != nil || isRefused {
		return err
	}
	if err := p.adopt(ctx); err != nil || p.isAdopting {
		return err
	}
	// Nacos may have lost the channel, or an operator may have changed it.
	staying := slices.DeleteFunc(p.view.SortedServices(), func(s *cluster.Service) bool { return p.isLeaving(s) || p.isAdoptionStopped(s) })
	return p.editServices(ctx, namesOf(staying), nil)
}

// isAdoptionStopped reports whether the template of a service has become invalid before the service has joined the channel.
func (p *pass) isAdoptionStopped(s *cluster.Service) bool {
	return s.IsAdopting() && slices.ContainsFunc(p.invalidTemplates, func(t *template) bool { return t.service == s })
}

// isReplacingPods reports whether the colours of a service and its own pods are taking each other's place. That ends
// soon, and even a fix waits for it: a release could meet pods without a colour, or have the wrong list of services.
func (p *pass) isReplacingPods() bool {
	return p.state.IsIdle() && slices.ContainsFunc(p.view.SortedServices(), func(s *cluster.Service) bool {
		if s.IsAdopting() { // the view may be older than the end of the adoption
			return slices.Contains(p.adopted, s.Name) && !p.isAdoptionStopped(s)
		}
		if s.Template == nil || s.Template.Spec.Paused && len(s.Template.Pods) == 0 {
			return false
		}
		shortage := s.Template.Shortage(s.Template.Replicas(), "", 0)
		return shortage == nil || !shortage.IsStuck
	})
}

// suspendAdoptions takes the services whose adoption has not ended out of the channel in Nacos. Their pods
// without a colour would block the release that begins. [pass.adopt] adds them again after it.
func (p *pass) suspendAdoptions(ctx context.Context) error {
	if !p.state.IsIdle() {
		return nil
	}
	return p.editServices(ctx, nil, namesOf(slices.DeleteFunc(p.view.SortedServices(), func(s *cluster.Service) bool { return !s.IsAdopting() })))
}

// checkNewServices invalidates each new template whose service has processes elsewhere.
func (p *pass) checkNewServices(ctx context.Context) error {
	added := slices.DeleteFunc(slices.Clone(p.templates), func(t *template) bool { return t.service != nil || !p.isReleased(t) })
	if len(added) == 0 {
		return nil
	}
	reports, err := p.session.Reports(ctx, p.state)
	if err != nil {
		return fmt.Errorf("cannot read the reports in Nacos: %w", err)
	}
	for _, t := range added {
		if err := t.asService().CheckOwnership(reports); err != nil {
			p.invalidate(t, err)
		}
	}
	return nil
}

// adopt starts both colours next to the pods of each new Deployment. When all of them are ready and
// report, the services join the channel, and [pass.pauseTemplates] stops the old pods.
func (p *pass) adopt(ctx context.Context) error {
	adopted := slices.DeleteFunc(slices.Clone(p.templates), func(t *template) bool { return t.field == "" || p.isReleased(t) })
	if len(adopted) == 0 {
		return nil
	}
	p.isAdopting, p.adopted = true, nil
	reports, err := p.session.Reports(ctx, p.state)
	if err != nil {
		return fmt.Errorf("cannot read the reports in Nacos: %w", err)
	}
	services, unreported := nameServices(adopted, reports)
	external, err := p.session.ExternalInstances(ctx, unreported)
	if err != nil {
		return err
	}
	var shortages []cluster.Shortage
	reports = append(reports, external...)
	for _, t := range adopted {
		if err := cmp.Or(p.checkUniqueService(t), t.checkOwnership(reports)); err != nil {
			return err
		}
		shortages = append(shortages, t.adoptionShortages(reports, p.state.Scale())...)
	}
	if p.addShortages(shortages); len(shortages) > 0 {
		return p.applyAdopted(ctx, adopted, true)
	}
	if err := p.editServices(ctx, services, nil); err != nil {
		return err
	}
	if len(external) > 0 { // the guard finds the service now that it is in the channel
		p.waits = append(p.waits, fmt.Sprintf("service %s has no SDK, and no guard reports for it yet; the Helm value guard.channels must list %s", external[0].Identity.Service, p.object.Name))
		return p.applyAdopted(ctx, adopted, true)
	}
	p.adopted = services
	for _, t := range adopted { // before the mark is removed, so that no later change bypasses a release
		if err := p.scope.PauseTemplate(ctx, t.Deployment); err != nil {
			return err
		}
	}
	return p.applyAdopted(ctx, adopted, false)
}

// nameServices gives each template the service that its pods report, unless it names one. It returns all
// services, and those that have ready pods but no report.
func nameServices(adopted []*template, reports []sdk.Report) (all, unreported []string) {
	for _, t := range adopted {
		if !t.snapshot.NamesService { // Helm names a Deployment RELEASE-CHART
			t.snapshot.Service = cmp.Or(t.asService().ReportedName(reports), t.snapshot.Service)
		}
		all = append(all, t.snapshot.Service)
		isReported := slices.ContainsFunc(reports, func(r sdk.Report) bool { return r.Identity.Service == t.snapshot.Service })
		if !isReported && t.asService().HasPod(func(p pods.Pod) bool { return p.IsReady }) {
			unreported = append(unreported, t.snapshot.Service)
		}
	}
	return all, unreported
}

// applyAdopted writes the colours. A pass may call it only once, because it compares them with the view.
func (p *pass) applyAdopted(ctx context.Context, adopted []*template, isAdopting bool) error {
	for _, t := range adopted {
		if err := p.scope.Save(ctx, &t.snapshot); err != nil {
			return err
		}
		for _, color := range sdk.Colors {
			target := cluster.Target{Color: color, Revision: &t.snapshot.Revision, Scale: p.state.Scale(), IsAdopting: isAdopting, UpdatesSettings: isAdopting}
			if err := p.scope.Apply(ctx, p.view, target); err != nil {
				return err
			}
		}
	}
	return nil
}

// asService returns the service of a template, also before it has colours.
func (t *template) asService() *cluster.Service {
	s := &cluster.Service{Name: t.snapshot.Service, TemplateName: t.Name, Template: t.Deployment}
	if t.service != nil {
		s.Colors = t.service.Colors
	}
	return s
}

func (t *template) checkOwnership(reports []sdk.Report) error {
	if err := t.asService().CheckOwnership(reports); err != nil {
		return fmt.Errorf("%s: %w", t.field, err)
	}
	return nil
}

func (t *template) adoptionShortages(reports []sdk.Report, scale cluster.Scale) (all []cluster.Shortage) {
	for _, color := range sdk.Colors {
		if t.service == nil || t.service.Colors.Of(color) == nil {
			return []cluster.Shortage{{Text: message.Text("the colours of " + t.Name + " are being created")}}
		}
		if s := t.service.Colors.Of(color).Shortage(t.service.Replicas(scale).Of(color), t.snapshot.Version, minReadyTime); s != nil {
			if s.IsStuck && selection.RepelsOwnPods(&t.Spec.Template) {
				s.Text = message.Join(s.Text, message.Text("spec.template.spec.affinity.podAntiAffinity keeps the colours away from the present pods, so add nodes or lower the replicas until the adoption has ended"))
			}
			all = append(all, *s)
		} else {
			all = append(all, t.service.Unreported(color, reports, func(*sdk.Report) bool { return true })...)
		}
	}
	return all
}

// returnTemplates lets the Deployments of leaving services run their own pods again. When all of
// these are ready, the services leave the channel and their colours are deleted.
func (p *pass) returnTemplates(ctx context.Context) error {
	leaving := slices.DeleteFunc(p.view.SortedServices(), func(s *cluster.Service) bool { return !p.isLeaving(s) })
	earlier := p.leftAt
	if p.leftAt = map[string]time.Time{}; len(leaving) == 0 {
		return nil
	}
	p.isReturning = true
	var shortages []cluster.Shortage
	for _, s := range leaving {
		if s.Template == nil {
			continue
		}
		// A tool that prunes changes the Channel first, and then deletes the Deployment.
		if p.leftAt[s.Name] = cmp.Or(earlier[s.Name], time.Now()); s.Template.Spec.Paused && time.Since(p.leftAt[s.Name]) < p.collectTime() {
			shortages = append(shortages, cluster.Shortage{Text: message.Text("Deployment " + s.TemplateName + " has left the Channel; it runs its own pods after spec.collect, unless it is deleted")})
			continue
		}
		if err := p.scope.ResumeTemplate(ctx, s.Template); err != nil {
			return err
		}
		if shortage := s.Template.Shortage(s.Template.Replicas(), "", minReadyTime); shortage != nil && !s.IsAdopting() {
			shortages = append(shortages, *shortage)
		}
	}
	if p.addShortages(shortages); len(shortages) > 0 {
		return nil
	}
	if err := p.editServices(ctx, nil, namesOf(leaving)); err != nil {
		return err
	}
	var errs []error
	for _, s := range leaving {
		for _, color := range sdk.Colors {
			if d := s.Colors.Of(color); d != nil {
				errs = append(errs, p.scope.Delete(ctx, d))
			}
		}
	}
	return errors.Join(errs...)
}

// editServices changes the services of the channel in Nacos, and creates or deletes the channel if
// necessary. Services that an operator has added there stay.
func (p *pass) editServices(ctx context.Context, add, remove []string) (err error) {
	var have []string
	if p.state.Channel != nil {
		have = p.state.Channel.Services
	}
	want := map[string]bool{}
	for _, service := range slices.Concat(have, add) {
		if !slices.Contains(remove, service) {
			want[service] = true
		}
	}
	services, s, name := slices.Sorted(maps.Keys(want)), p.session.Store, p.object.Name
	var doc store.Doc
	switch {
	case slices.Equal(services, slices.Sorted(slices.Values(have))):
		return nil
	case len(have) == 0:
		doc, err = s.Create(ctx, name, services)
	case len(services) == 0:
		err = s.Delete(ctx, name)
	default:
		doc, err = s.Configure(ctx, name, store.Basics{Services: services})
	}
	if err != nil {
		return fmt.Errorf("cannot change the channel in Nacos: %w", err)
	}
	p.state.Channel = doc.Channel
	return nil
}

func namesOf(services []*cluster.Service) (names []string) {
	for _, s := range services {
		names = append(names, s.Name)
	}
	return names
}
