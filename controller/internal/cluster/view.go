// Package cluster reads and writes the Kubernetes objects of one channel: the user's Deployments,
// which serve as templates, and the Deployment of each colour that is made from them.
//
// The Channel owns none of the objects that the controller creates. Otherwise a deletion of the
// Channel in the foreground would stop all pods before those of the templates have started.
package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Annotations of the Deployment of a colour.
const (
	annotationService = v1alpha1.AnnotationService
	annotationVersion = v1alpha1.Group + "/version"
	// annotationTotal has the last number of pods for the whole load.
	annotationTotal = v1alpha1.Group + "/total-replicas"
	// annotationCapacity has the colour's part of the total in percent, or capacityIdle. It applies
	// while Nacos is unavailable, and it shows that a release was in progress if Nacos loses its data.
	annotationCapacity = v1alpha1.Group + "/capacity"
	capacityIdle       = "idle"
	// annotationAdopting is set until the colours have replaced the pods of the template.
	annotationAdopting = v1alpha1.Group + "/adopting"
	// annotationBypass is set from the action deploy-now until the pods are replaced and no release is left in Nacos.
	annotationBypass = v1alpha1.Group + "/bypasses-release"
)

// Scope gives access to the objects of one channel.
type Scope struct {
	Client             client.Client
	Namespace, Channel string
	// Env has the variables that tell a pod where Nacos is. It must contain no credentials.
	Env []corev1.EnvVar
}

// View is the state of a channel's objects at one moment. Its objects belong to the cache and must
// not be changed.
type View struct {
	// Deployments has all Deployments of the namespace, by name.
	Deployments map[string]*Deployment
	// Services has the services for which a colour has a Deployment, by name.
	Services map[string]*Service
	// OrphanedVersions lists the versions of the ReplicaSets that [Scope.Orphan] has kept.
	OrphanedVersions []string
	// HasPendingReplicaSets means that Kubernetes has neither deleted nor orphaned the ReplicaSet of a deleted colour yet.
	HasPendingReplicaSets bool

	budgets []policyv1.PodDisruptionBudget
	nodes   map[string]*corev1.Node // by name
}

// Deployment is a Deployment with its ReplicaSets and pods.
type Deployment struct {
	*appsv1.Deployment
	ReplicaSets []*appsv1.ReplicaSet
	Pods        []pods.Pod

	autoscaler *autoscalingv2.HorizontalPodAutoscaler
	podObjects map[string]*corev1.Pod  // by name
	nodes      map[string]*corev1.Node // those of the view
	digests    digests                 // of the version of a colour
}

// Service is a service with the Deployments of its colours.
type Service struct {
	Name         string
	TemplateName string
	Template     *Deployment // nil: it is deleted
	Colors       sdk.PerColor[*Deployment]
}

// Read returns the present state of the channel's objects.
func (s *Scope) Read(ctx context.Context) (*View, error) {
	var deployments appsv1.DeploymentList
	var replicaSets appsv1.ReplicaSetList
	var podList corev1.PodList
	var autoscalers autoscalingv2.HorizontalPodAutoscalerList
	var budgets policyv1.PodDisruptionBudgetList
	var nodes corev1.NodeList
	for _, list := range []client.ObjectList{&deployments, &replicaSets, &podList, &autoscalers, &budgets} {
		if err := s.Client.List(ctx, list, client.InNamespace(s.Namespace), client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("failed to list the objects in namespace %s: %w", s.Namespace, err)
		}
	}
	if err := s.Client.List(ctx, &nodes, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("failed to list the nodes: %w", err)
	}
	v := &View{Deployments: map[string]*Deployment{}, Services: map[string]*Service{}, budgets: budgets.Items, nodes: map[string]*corev1.Node{}}
	for i := range nodes.Items {
		v.nodes[nodes.Items[i].Name] = &nodes.Items[i]
	}
	for i := range deployments.Items {
		v.Deployments[deployments.Items[i].Name] = &Deployment{Deployment: &deployments.Items[i], podObjects: map[string]*corev1.Pod{}, nodes: v.nodes}
	}
	for i := range replicaSets.Items {
		v.addReplicaSet(&replicaSets.Items[i], s.Channel)
	}
	for i := range autoscalers.Items {
		if target := autoscalers.Items[i].Spec.ScaleTargetRef; target.Kind == "Deployment" && v.Deployments[target.Name] != nil {
			v.Deployments[target.Name].autoscaler = &autoscalers.Items[i]
		}
	}
	v.addPods(podList.Items, nodes.Items)
	v.groupByService(s.Channel)
	s.loadDigests(ctx, v)
	return v, nil
}

func (v *View) addReplicaSet(rs *appsv1.ReplicaSet, channel string) {
	var d *Deployment
	owner := metav1.GetControllerOfNoCopy(rs)
	if owner != nil && v.Deployments[owner.Name] != nil && v.Deployments[owner.Name].UID == owner.UID {
		d = v.Deployments[owner.Name]
		d.ReplicaSets = append(d.ReplicaSets, rs)
	}
	switch {
	case rs.Labels[v1alpha1.LabelChannel] != channel:
	case owner != nil && d == nil:
		v.HasPendingReplicaSets = true
	case d == nil || d.Labels[v1alpha1.LabelColor] == "":
		v.OrphanedVersions = append(v.OrphanedVersions, pods.VersionOf(&rs.Spec.Template.Spec.Containers[0]))
	}
}

// addPods finds the Deployment of a pod by the name of its ReplicaSet, which may be deleted already.
func (v *View) addPods(all []corev1.Pod, nodes []corev1.Node) {
	isUnreachable, isCordoned, now := map[string]bool{}, map[string]bool{}, time.Now()
	for i := range nodes {
		isUnreachable[nodes[i].Name], isCordoned[nodes[i].Name] = pods.IsUnreachable(&nodes[i]), nodes[i].Spec.Unschedulable
	}
	for i := range all {
		p := &all[i]
		owner, suffix := metav1.GetControllerOfNoCopy(p), len("-"+p.Labels[appsv1.DefaultDeploymentUniqueLabelKey])
		if owner == nil || owner.Kind != "ReplicaSet" || len(owner.Name) < suffix {
			continue
		}
		if d := v.Deployments[owner.Name[:len(owner.Name)-suffix]]; d != nil {
			pod := pods.Describe(p, cmp.Or(p.Labels[v1alpha1.LabelDeployment], d.Name), isUnreachable[p.Spec.NodeName], now)
			pod.IsCordoned = isCordoned[p.Spec.NodeName]
			d.Pods, d.podObjects[p.Name] = append(d.Pods, pod), p
		}
	}
	for _, d := range v.Deployments {
		slices.SortFunc(d.Pods, func(a, b pods.Pod) int { return cmp.Compare(a.Name, b.Name) })
	}
}

func (v *View) groupByService(channel string) {
	for _, d := range v.Deployments {
		color, err := sdk.ParseColor(d.Labels[v1alpha1.LabelColor])
		if err != nil || color == sdk.Neutral || d.Labels[v1alpha1.LabelChannel] != channel {
			continue
		}
		name, template := d.Annotations[annotationService], d.Labels[v1alpha1.LabelDeployment]
		// An adoption may correct the name of the service, and changes one colour after the other.
		name = cmp.Or(v.Deployments[ColorName(template, sdk.Blue)].annotation(annotationService), name)
		if v.Services[name] == nil {
			v.Services[name] = &Service{Name: name, TemplateName: template, Template: v.Deployments[template]}
		}
		v.Services[name].Colors = v.Services[name].Colors.With(color, d)
	}
}

// SortedServices returns the services in the order of their names.
func (v *View) SortedServices() []*Service {
	return slices.SortedFunc(maps.Values(v.Services), func(a, b *Service) int { return cmp.Compare(a.Name, b.Name) })
}

// ServiceOf returns the service that is made from the template with the name, or nil.
func (v *View) ServiceOf(template string) *Service {
	for _, s := range v.Services {
		if s.TemplateName == template {
			return s
		}
	}
	return nil
}

// Code returns the versions that the Deployments of each colour have, without services whose
// adoption is in progress.
func (v *View) Code() sdk.PerColor[decision.Code] {
	code := sdk.PerColor[decision.Code]{Blue: decision.Code{}, Green: decision.Code{}}
	for _, s := range v.Services {
		for _, color := range sdk.Colors {
			if d := s.Colors.Of(color); d != nil && !s.IsAdopting() {
				code.Of(color)[s.Name] = d.Version()
			}
		}
	}
	return code
}

// Version returns the version of the Deployment of a colour; "" if d is nil.
func (d *Deployment) Version() string { return d.annotation(annotationVersion) }

func (d *Deployment) annotation(name string) string {
	if d == nil {
		return ""
	}
	return d.Annotations[name]
}

// Replicas returns the number of pods that the Deployment asks for.
func (d *Deployment) Replicas() int32 {
	if d.Spec.Replicas == nil {
		return 1
	}
	return *d.Spec.Replicas
}

// IsAdopting reports whether the service still follows its template without a release.
func (s *Service) IsAdopting() bool {
	return s.Colors.Blue.annotation(annotationAdopting) != "" || s.Colors.Green.annotation(annotationAdopting) != ""
}

// HasPlainPods reports whether the template may run pods of its own, which have no colour.
func (s *Service) HasPlainPods() bool {
	return s.Template != nil && (!s.Template.Spec.Paused || s.Colors == sdk.PerColor[*Deployment]{} && len(s.Template.ReplicaSets) > 0)
}

// CountPods returns the number of matching pods; 0 if d is nil.
func (d *Deployment) CountPods(matches func(pods.Pod) bool) (n int32) {
	for _, p := range cmp.Or(d, &Deployment{}).Pods {
		if matches(p) {
			n++
		}
	}
	return n
}

// BypassesRelease reports whether the colour has the mark of [Target.BypassesRelease]. d may be nil.
func (d *Deployment) BypassesRelease() bool { return d.annotation(annotationBypass) != "" }

// IsReleaseBypassed reports whether a colour has got its code without a release. A release in Nacos must
// not continue then.
func (v *View) IsReleaseBypassed() bool {
	return slices.ContainsFunc(v.SortedServices(), func(s *Service) bool { return s.Colors.Blue.BypassesRelease() || s.Colors.Green.BypassesRelease() })
}
