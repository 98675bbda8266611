package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ApplyColorServices creates or changes NAME-blue and NAME-green, and returns the entry for the rules.
func (s *Scope) ApplyColorServices(ctx context.Context, n *Network, f *Frontend) (sdk.DNSName, error) {
	name := sdk.DNSName{Name: f.Name, Namespace: f.Namespace, Service: f.Target.Name}
	if f.Spec.ClusterIP != corev1.ClusterIPNone {
		name.IP = f.Spec.ClusterIP
	}
	for _, p := range f.Spec.Ports {
		name.Ports = append(name.Ports, int(p.Port))
	}
	if f.OtherDeployment != "" {
		return name, fmt.Errorf("it selects both Deployment %s and %s; give each one its own Service", f.Target.TemplateName, f.OtherDeployment)
	}
	if excess := len(ColorName(f.Name, sdk.Green)) - validation.DNS1035LabelMaxLength; excess > 0 {
		return name, fmt.Errorf("its name has no room for a colour; shorten it by %d characters", excess)
	}
	for _, color := range sdk.Colors {
		if err := s.applyColorService(ctx, s.renderColorService(f, color), n.services[ColorName(f.Name, color)]); err != nil {
			return name, err
		}
	}
	return name, nil
}

// renderColorService omits the user's labels, because a ServiceMonitor would then scrape pods twice, and under
// another job name.
func (s *Scope) renderColorService(f *Frontend, color sdk.Color) *corev1.Service {
	labels, spec := map[string]string{v1alpha1.LabelChannel: s.Channel, v1alpha1.LabelColor: color.String()}, f.Spec.DeepCopy()
	service := &corev1.Service{
		Name: ColorName(f.Name, color), Namespace: s.Namespace, Labels: labels,
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "v1", Kind: "Service", Name: f.Name, UID: f.UID}},
		Spec: corev1.ServiceSpec{
			Selector: mergeLabels(spec.Selector, labels), Ports: spec.Ports, IPFamilies: spec.IPFamilies, IPFamilyPolicy: spec.IPFamilyPolicy,
			SessionAffinity: spec.SessionAffinity, SessionAffinityConfig: spec.SessionAffinityConfig, TrafficDistribution: spec.TrafficDistribution,
		},
	}
	for i := range spec.Ports {
		spec.Ports[i].NodePort = 0
	}
	if spec.ClusterIP == corev1.ClusterIPNone {
		service.Spec.ClusterIP = corev1.ClusterIPNone
	}
	return service
}

func (s *Scope) isColorService(service *corev1.Service) bool {
	return service.Labels[v1alpha1.LabelChannel] == s.Channel && len(service.OwnerReferences) == 1 && service.OwnerReferences[0].Kind == "Service"
}

func (s *Scope) applyColorService(ctx context.Context, want, have *corev1.Service) error {
	switch {
	case have == nil:
		return wrapWriteError("create", want, client.IgnoreAlreadyExists(s.Client.Create(ctx, want)))
	case !s.isColorService(have):
		return fmt.Errorf("its colour needs the name %s, which another Service has; delete or rename that one", have.Name)
	}
	next := have.DeepCopy()
	next.Spec.Selector, next.Spec.Ports, next.Spec.TrafficDistribution = want.Spec.Selector, want.Spec.Ports, want.Spec.TrafficDistribution
	next.Spec.SessionAffinity, next.Spec.SessionAffinityConfig = want.Spec.SessionAffinity, want.Spec.SessionAffinityConfig
	if equality.Semantic.DeepEqual(next, have) {
		return nil
	}
	return wrapWriteError("change", next, s.Client.Patch(ctx, next, client.MergeFrom(have)))
}

// PruneNetwork undoes the changes of the controller for all Services that are no frontends any more.
func (s *Scope) PruneNetwork(ctx context.Context, n *Network) error {
	isFrontend := func(name string) bool {
		return slices.ContainsFunc(n.Frontends, func(f *Frontend) bool { return f.Name == name })
	}
	var errs []error
	for _, service := range n.services {
		switch channel, _ := entryMarkOf(service); {
		case s.isColorService(service) && !isFrontend(service.OwnerReferences[0].Name):
			errs = append(errs, s.deleteObject(ctx, service.DeepCopy()))
		case channel == s.Channel && !isFrontend(service.Name):
			errs = append(errs, s.SelectColor(ctx, service, sdk.Neutral))
		}
	}
	return errors.Join(errs...)
}
