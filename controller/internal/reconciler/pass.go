package reconciler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/policy"
	"github.com/bluegreen-go/bluegreen/controller/internal/revision"
	"github.com/bluegreen-go/bluegreen/controller/internal/session"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// pass is one reconciliation of one object.
type pass struct {
	*channel
	findings
	object   *v1alpha1.Channel
	view     *cluster.View
	policy   *policy.Policy
	monitors *monitorCache

	plan             *plan.Plan  // nil: the object has an invalid one
	templates        []*template // the valid ones
	invalidTemplates []*template // their services keep the running versions
}

// template is a Deployment that the object lists, or whose colours still exist.
type template struct {
	*cluster.Deployment // nil only if err is set
	name                string
	err                 error // why the template cannot be used
	snapshot            revision.Snapshot
	service             *cluster.Service // nil: it has no colours yet
	field               string           // such as spec.deployments[1]; "" if it is not listed
}

// serviceName returns the name of the service. An invalid template may not show it, and then gives its own name.
func (t *template) serviceName() string {
	if t.err != nil && t.service != nil {
		return t.service.Name
	}
	return cmp.Or(t.snapshot.Service, t.name)
}

// run does all steps. A step that fails does not stop the others: pods must follow the autoscaler
// also while the object is invalid or Nacos is unavailable.
func (p *pass) run(ctx context.Context) {
	var err error
	p.isDeleted = p.object.DeletionTimestamp != nil
	if p.view, err = p.scope.Read(ctx); p.isDeleted {
		p.warn(p.removeChannel(ctx, err))
		return
	}
	if p.readPlan(); err != nil {
		p.warn(err)
		return
	}
	p.isBypassing = p.view.IsReleaseBypassed()
	p.readTemplates(ctx)
	p.observeTemplates()
	p.findRejected()
	if p.object.Annotations[v1alpha1.AnnotationAction] == v1alpha1.ActionDeployNow {
		p.warn(p.deployNow(ctx))
	} else {
		p.followRelease(ctx)
	}
	p.findOutdatedPods(ctx)
	p.findUnpinnedImages()
	p.warn(p.reportServices(ctx))
}

// followRelease steers the release in Nacos, and makes the objects follow it.
func (p *pass) followRelease(ctx context.Context) {
	nacosCtx, cancel := context.WithTimeout(ctx, nacosTimeout)
	defer cancel()
	var err error
	p.state, err = p.readState(nacosCtx)
	if err != nil { // the replicas may have changed during the wait for Nacos
		if view, err := p.scope.Read(ctx); err == nil {
			p.view = view
		}
	}
	p.warn(errors.Join(err, p.routeServices(ctx, nacosCtx)))
	switch {
	case err != nil:
	case p.isBypassing:
		p.warn(p.finishBypass(nacosCtx))
	default:
		p.warn(p.handleAction(nacosCtx))
		p.warn(p.steerRelease(nacosCtx))
		p.warn(p.changeMembers(nacosCtx))
		p.warn(p.announceCapacity(nacosCtx))
	}
	p.warn(p.pauseTemplates(ctx))
	p.warn(p.applyColors(ctx))
	p.warn(p.limitBudgets(ctx))
	p.warn(p.prune(ctx))
	p.observe(nacosCtx)
}

// readState returns the state of the channel in Nacos. It returns an error if Nacos may have lost a
// release. With such a state, a colour would shrink while it may still get all requests.
func (p *pass) readState(ctx context.Context) (*session.State, error) {
	state, err := p.session.Read(ctx, p.view)
	if err != nil {
		return nil, fmt.Errorf("cannot read the channel in Nacos: %w", err)
	}
	if !p.view.WasInRelease() {
		if state.Channel == nil && len(p.view.Code().Blue) > 0 { // an empty Nacos may be the wrong one
			if err := p.checkReports(ctx, state); err != nil {
				return nil, fmt.Errorf("the channel is missing in Nacos: %w; check the Helm values below nacos", err)
			}
		}
		return state, nil
	}
	if err = p.session.Store.CheckLost(ctx, p.object.Name); err == nil && state.IsIdle() {
		err = p.confirmReleaseEnd(ctx, state)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot tell whether the release has ended: %w", err)
	}
	return state, nil
}

// confirmReleaseEnd returns an error for the signs of a data loss that no process can report.
func (p *pass) confirmReleaseEnd(ctx context.Context, state *session.State) error {
	err := p.checkReports(ctx, state)
	if err == nil && state.Channel == nil {
		return errors.New("the channel is missing in Nacos; run bluegreen restore with the last backup, or bluegreen channel create")
	}
	return err
}

// checkReports returns an error if the channel has ready pods, and Nacos knows none of them.
func (p *pass) checkReports(ctx context.Context, state *session.State) error {
	reports, err := p.session.Reports(ctx, state)
	if err == nil && state.Channel == nil && p.view.AreAllReportsMissing(reports) { // a guard reports only if its channel exists
		reports, err = p.session.ExternalInstances(ctx, namesOf(p.view.SortedServices()))
	}
	switch {
	case err != nil:
		return fmt.Errorf("cannot read the reports in Nacos: %w", err)
	case p.view.AreAllReportsMissing(reports):
		return errors.New("none of the ready pods reports to Nacos")
	}
	return nil
}

func (p *pass) readPlan() {
	parsed, err := decision.ParsePlan(p.object)
	if err == nil {
		if err = p.policy.CheckPlan(p.object.Namespace, parsed); err != nil {
			err = fmt.Errorf("spec.plan.%w", err)
		}
	}
	if err != nil {
		p.refusal, p.invalid = err, append(p.invalid, err)
		return
	}
	p.plan = parsed
	p.warn(p.session.Commands.Add(given.Of(parsed)...))
}

func (p *pass) readTemplates(ctx context.Context) {
	names := slices.Clone(p.object.Spec.Deployments)
	for _, s := range p.view.SortedServices() {
		if s.Template != nil && !slices.Contains(names, s.TemplateName) {
			names = append(names, s.TemplateName)
		}
	}
	for i, name := range names {
		t := &template{Deployment: p.view.Deployments[name], name: name, service: p.view.ServiceOf(name)}
		if i < len(p.object.Spec.Deployments) {
			t.field = fmt.Sprintf("spec.deployments[%d]", i)
		}
		if err := p.readTemplate(ctx, t); err != nil {
			p.invalidate(t, err)
		} else {
			p.templates = append(p.templates, t)
		}
	}
}

// invalidate keeps a template out of all releases.
func (p *pass) invalidate(t *template, err error) {
	where := strings.TrimPrefix(t.field+": Deployment "+t.name, ": ")
	t.err, p.invalid = err, append(p.invalid, fmt.Errorf("%s: %w", where, err))
	p.templates = slices.DeleteFunc(slices.Clone(p.templates), func(valid *template) bool { return valid == t })
	p.invalidTemplates = append(p.invalidTemplates, t)
}

func (p *pass) readTemplate(ctx context.Context, t *template) (err error) {
	switch {
	case t.Deployment == nil:
		return fmt.Errorf("it does not exist in namespace %s; create it, or remove it from the list", p.object.Namespace)
	case t.Labels[v1alpha1.LabelColor] != "":
		return fmt.Errorf("it is a colour of %s; list that Deployment instead", t.Labels[v1alpha1.LabelDeployment])
	}
	for _, color := range sdk.Colors {
		other := p.view.Deployments[cluster.ColorName(t.Name, color)]
		switch {
		case other == nil || t.service != nil && other == t.service.Colors.Of(color):
		case other.Labels[v1alpha1.LabelChannel] != "":
			return fmt.Errorf("it belongs to channel %s; remove it there first", other.Labels[v1alpha1.LabelChannel])
		default:
			return fmt.Errorf("its colour needs the name %s, which another Deployment has; rename that one", other.Name)
		}
	}
	if t.snapshot, err = p.scope.Snapshot(ctx, p.object, t.Deployment); err != nil {
		return err
	}
	switch {
	case t.service == nil:
		if err := p.scope.CheckAdoptable(ctx, t.Deployment, &t.snapshot.Revision); err != nil {
			return err
		}
	case !t.snapshot.NamesService:
		t.snapshot.Service = t.service.Name
	case t.service.Name != t.snapshot.Service && !t.service.IsAdopting():
		return fmt.Errorf("its service was %s and is now %s; remove it from the list before you rename the service", t.service.Name, t.snapshot.Service)
	}
	return p.checkUniqueService(t)
}

func (p *pass) checkUniqueService(t *template) error {
	if other := p.otherTemplateOf(t); other != "" {
		return fmt.Errorf("service %s is made from Deployment %s already; a service has one Deployment", t.snapshot.Service, other)
	}
	return nil
}

// otherTemplateOf returns the name of another Deployment with the same service, or "".
func (p *pass) otherTemplateOf(t *template) string {
	if other := p.view.Services[t.snapshot.Service]; other != nil && other != t.service {
		return other.TemplateName
	}
	if i := slices.IndexFunc(p.templates, func(o *template) bool { return o != t && o.snapshot.Service == t.snapshot.Service }); i >= 0 {
		return p.templates[i].Name
	}
	return ""
}

// isReleased reports whether changes of the template go through releases. A paused Deployment without
// pods is a new service, which the next release adds. Any other Deployment is adopted first.
func (p *pass) isReleased(t *template) bool {
	if t.service != nil {
		return !t.service.IsAdopting()
	}
	code := p.view.Code()
	return t.Spec.Paused && len(t.ReplicaSets) == 0 && len(code.Blue)+len(code.Green) > 0
}

// isLeaving reports whether the service must go back to its template. It stays while the template would
// start code that was taken back.
func (p *pass) isLeaving(s *cluster.Service) bool {
	return s.Template != nil && !slices.Contains(p.object.Spec.Deployments, s.TemplateName) && !p.isRejected(s.Name) ||
		s.Template == nil && s.IsAdopting()
}
