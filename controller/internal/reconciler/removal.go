package reconciler

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// These limits count from the deletion of a Channel. After them, its removal continues without Nacos, and
// without the pods of the templates.
const (
	removalNacosLimit = 30 * time.Second
	removalLimit      = 5 * time.Minute
)

// removeChannel gives the services back to their templates, in any state of a release. readErr is the
// error of reading the namespace.
func (p *pass) removeChannel(ctx context.Context, readErr error) error {
	isLate := time.Since(p.object.DeletionTimestamp.Time) > removalLimit
	switch {
	case p.isNamespaceDeleted(ctx), readErr != nil && isLate:
		err := p.leaveNacos(ctx)
		p.isRemoved = err == nil
		return err
	case readErr != nil:
		return readErr
	}
	unready := p.resumeTemplates(ctx)
	if len(p.waits) > 0 && !isLate {
		return p.applyColors(ctx)
	}
	if err := p.leaveNacos(ctx); err != nil {
		return err
	}
	if err := p.returnServices(ctx); err != nil && !isLate { // an entry's Service may select only a colour
		return err
	}
	if len(p.view.Services) > 0 {
		return p.deleteColors(ctx, unready)
	}
	if p.view.HasPendingReplicaSets {
		p.isRemoved = isLate
		return nil
	}
	err := p.scope.Prune(ctx, p.view.OrphanedVersions)
	p.isRemoved = err == nil || isLate
	return err
}

func (p *pass) isNamespaceDeleted(ctx context.Context) bool {
	var namespace corev1.Namespace
	err := p.scope.Client.Get(ctx, client.ObjectKey{Name: p.object.Namespace}, &namespace)
	return err == nil && namespace.DeletionTimestamp != nil
}

// resumeTemplates lets all templates run pods again. It returns the services whose templates lack pods.
func (p *pass) resumeTemplates(ctx context.Context) (unready []*cluster.Service) {
	for _, s := range p.view.SortedServices() {
		if s.Template == nil {
			continue
		}
		p.warn(p.scope.ResumeTemplate(ctx, s.Template))
		if shortage := s.Template.Shortage(s.Template.Replicas(), "", minReadyTime); shortage != nil && !s.IsAdopting() {
			p.addShortages([]cluster.Shortage{*shortage})
			unready = append(unready, s)
		}
	}
	return unready
}

// deleteColors deletes the Deployments of all colours. An unready service keeps the pods that serve.
func (p *pass) deleteColors(ctx context.Context, unready []*cluster.Service) error {
	var errs []error
	for _, s := range p.view.SortedServices() {
		for _, color := range sdk.Colors {
			switch d := s.Colors.Of(color); {
			case d == nil || d.DeletionTimestamp != nil:
			case slices.Contains(unready, s) && s.LastScale().Capacity.Of(color) > 0:
				p.status.emit(p.object, corev1.EventTypeWarning, "PodsKept", "Deployment "+s.TemplateName+" lacks ready pods, so it gets the pods of "+d.Name+" and replaces them when it can")
				errs = append(errs, p.scope.Orphan(ctx, d))
			default:
				errs = append(errs, p.scope.Delete(ctx, d))
			}
		}
	}
	return errors.Join(errs...)
}

// leaveNacos ends the release, and takes the object's services out of the channel. After
// [removalNacosLimit], it emits an event instead of returning an error.
func (p *pass) leaveNacos(ctx context.Context) (err error) {
	if p.policy.CheckChannel(p.object.Namespace, p.object.Name) != nil {
		return nil // the channel in Nacos may belong to another object
	}
	ctx, cancel := context.WithTimeout(ctx, nacosTimeout)
	defer cancel()
	services := namesOf(cmp.Or(p.view, &cluster.View{}).SortedServices())
	for _, t := range p.object.Status.Templates { // the deletion of a namespace may have deleted the colours
		services = append(services, t.Service)
	}
	p.state, err = p.session.Read(ctx, p.view)
	if err == nil && !p.state.IsIdle() && len(services) > 0 {
		err = p.abandonRelease(ctx, "the Channel object was deleted")
	}
	if err == nil {
		err = errors.Join(p.editServices(ctx, nil, services), p.writeCapacity(ctx, appconfig.Capacity{}))
	}
	if err == nil || time.Since(p.object.DeletionTimestamp.Time) < removalNacosLimit {
		return err
	}
	p.status.emit(p.object, corev1.EventTypeWarning, "ChannelLeftInNacos", "the channel stays in Nacos; to remove it later, create and delete the Channel again: "+err.Error())
	return nil
}
