package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// Network has the Kubernetes Services of a namespace. Its objects belong to the cache and must not be changed.
type Network struct {
	// Frontends lists the user's Services that select a template, by name.
	Frontends []*Frontend

	services map[string]*corev1.Service
}

// Frontend is a Kubernetes Service of the user that selects the pods of a template.
type Frontend struct {
	*corev1.Service
	Target *Service
	// OtherDeployment names a further Deployment that the Service selects, or is "".
	OtherDeployment string
	// Exposure says how clients from outside reach the Service, such as "Ingress shop"; "" if it is unknown.
	Exposure string
}

// ReadNetwork returns the Services that select the targets.
func (s *Scope) ReadNetwork(ctx context.Context, v *View, targets []*Service) (*Network, error) {
	var services corev1.ServiceList
	var ingresses networkingv1.IngressList
	for _, list := range []client.ObjectList{&services, &ingresses} {
		if err := s.Client.List(ctx, list, client.InNamespace(s.Namespace), client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("failed to list the Services and Ingresses in namespace %s: %w", s.Namespace, err)
		}
	}
	n := &Network{services: map[string]*corev1.Service{}}
	for i := range services.Items {
		service := &services.Items[i]
		n.services[service.Name] = service
		if f := v.frontendOf(service, targets); f != nil {
			f.Exposure, n.Frontends = exposureOf(service, ingresses.Items), append(n.Frontends, f)
		}
	}
	slices.SortFunc(n.Frontends, func(a, b *Frontend) int { return cmp.Compare(a.Name, b.Name) })
	return n, nil
}

// userSelector returns a copy of the selector without the colour that the controller has added.
func userSelector(service *corev1.Service) map[string]string {
	selector := maps.Clone(service.Spec.Selector)
	if service.Annotations[annotationEntry] != "" {
		delete(selector, v1alpha1.LabelColor)
	}
	return selector
}

// frontendOf returns nil if a Service selects no target, or if its author has chosen a colour.
func (v *View) frontendOf(service *corev1.Service, targets []*Service) *Frontend {
	selector := userSelector(service)
	if len(selector) == 0 || selector[v1alpha1.LabelColor] != "" || service.Spec.Type == corev1.ServiceTypeExternalName {
		return nil
	}
	isSelected := func(d *Deployment) bool {
		return labels.ValidatedSetSelector(selector).Matches(labels.Set(d.Spec.Template.Labels))
	}
	i := slices.IndexFunc(targets, func(s *Service) bool { return slices.ContainsFunc(s.deployments(), isSelected) })
	if i < 0 {
		return nil
	}
	f := &Frontend{Service: service, Target: targets[i]}
	for name, d := range v.Deployments {
		if name = cmp.Or(d.Labels[v1alpha1.LabelDeployment], name); name != f.Target.TemplateName && isSelected(d) {
			f.OtherDeployment = max(f.OtherDeployment, name)
		}
	}
	return f
}

// deployments returns the template and the colours, as far as they exist.
func (s *Service) deployments() []*Deployment {
	return slices.DeleteFunc([]*Deployment{s.Template, s.Colors.Blue, s.Colors.Green}, func(d *Deployment) bool { return d == nil })
}

func exposureOf(service *corev1.Service, ingresses []networkingv1.Ingress) (exposure string) {
	if t := service.Spec.Type; t == corev1.ServiceTypeLoadBalancer || t == corev1.ServiceTypeNodePort {
		return "its type " + string(t)
	}
	isTarget := func(b *networkingv1.IngressBackend) bool {
		return b != nil && b.Service != nil && b.Service.Name == service.Name
	}
	hasTarget := func(rule networkingv1.IngressRule) bool {
		return rule.HTTP != nil && slices.ContainsFunc(rule.HTTP.Paths, func(p networkingv1.HTTPIngressPath) bool { return isTarget(&p.Backend) })
	}
	for i := range ingresses {
		if spec := &ingresses[i].Spec; isTarget(spec.DefaultBackend) || slices.ContainsFunc(spec.Rules, hasTarget) {
			exposure = max(exposure, "Ingress "+ingresses[i].Name)
		}
	}
	return exposure
}

// LeadsTo reports whether the Service sends connections to a port of the pods.
func (f *Frontend) LeadsTo(port int) bool {
	isNameOfPort := map[string]bool{}
	for _, d := range f.Target.deployments() {
		for i := range d.Spec.Template.Spec.Containers {
			for _, p := range d.Spec.Template.Spec.Containers[i].Ports {
				if p.Name != "" && int(p.ContainerPort) == port {
					isNameOfPort[p.Name] = true
				}
			}
		}
	}
	return slices.ContainsFunc(f.Spec.Ports, func(p corev1.ServicePort) bool {
		return isNameOfPort[p.TargetPort.StrVal] || int(p.TargetPort.IntVal) == port
	})
}

// IsUntracked reports whether the user forbids a colour in the selector.
func (f *Frontend) IsUntracked() bool { return f.Annotations[v1alpha1.AnnotationTrack] == "false" }

// IsForAllPods reports whether the Service seems to list the pods for scrapes or for their peers, and not for requests.
func (f *Frontend) IsForAllPods() bool {
	hasOtherPort := slices.ContainsFunc(f.Spec.Ports, func(p corev1.ServicePort) bool { return !strings.Contains(p.Name, "metrics") })
	return f.Spec.PublishNotReadyAddresses || strings.HasSuffix(f.Name, "metrics") || len(f.Spec.Ports) > 0 && !hasOtherPort
}
