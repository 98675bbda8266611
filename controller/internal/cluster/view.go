// Package cluster reads and writes the Kubernetes objects of one channel: the user's Deployments,
// which serve as templates, and the Deployment of each colour that is made from them.
//
// The objects that the controller creates have no owner reference. With one, a deletion of the
// Channel in the foreground would stop all pods before those of the templates have started.
package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/api/v1alpha1"
	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/release"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Annotations of the Deployment of a colour.
const (
	annotationService = v1alpha1.Group + "/service"
	annotationVersion = v1alpha1.Group + "/version"
	// annotationTotal has the replicas of the template, for the time after the template is deleted.
	annotationTotal = v1alpha1.Group + "/total-replicas"
	// annotationCapacity has the colour's part of the total in percent, or capacityIdle. It applies
	// while Nacos is unavailable, and it shows that a release was in progress if Nacos loses its data.
	annotationCapacity = v1alpha1.Group + "/capacity"
	capacityIdle       = "idle"
	// annotationAdopting is set until the colours have replaced the pods of the template.
	annotationAdopting = v1alpha1.Group + "/adopting"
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
}

// Deployment is a Deployment with its ReplicaSets and pods.
type Deployment struct {
	*appsv1.Deployment
	ReplicaSets []*appsv1.ReplicaSet
	Pods        []pods.Pod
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
	var nodes corev1.NodeList
	for _, list := range []client.ObjectList{&deployments, &replicaSets, &podList} {
		if err := s.Client.List(ctx, list, client.InNamespace(s.Namespace), client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("failed to list the objects in namespace %s: %w", s.Namespace, err)
		}
	}
	if err := s.Client.List(ctx, &nodes, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("failed to list the nodes: %w", err)
	}
	v := &View{Deployments: map[string]*Deployment{}, Services: map[string]*Service{}}
	for i := range deployments.Items {
		v.Deployments[deployments.Items[i].Name] = &Deployment{Deployment: &deployments.Items[i]}
	}
	for i := range replicaSets.Items {
		if owner := metav1.GetControllerOfNoCopy(&replicaSets.Items[i]); owner != nil {
			if d := v.Deployments[owner.Name]; d != nil && d.UID == owner.UID {
				d.ReplicaSets = append(d.ReplicaSets, &replicaSets.Items[i])
			}
		}
	}
	v.addPods(podList.Items, nodes.Items)
	v.groupByService(s.Channel)
	return v, nil
}

// addPods finds the Deployment of a pod by the name of its ReplicaSet, which may be deleted already.
func (v *View) addPods(all []corev1.Pod, nodes []corev1.Node) {
	isUnreachable, now := map[string]bool{}, time.Now()
	for i := range nodes {
		isUnreachable[nodes[i].Name] = pods.IsUnreachable(&nodes[i])
	}
	for i := range all {
		p := &all[i]
		owner, suffix := metav1.GetControllerOfNoCopy(p), len("-"+p.Labels[appsv1.DefaultDeploymentUniqueLabelKey])
		if owner == nil || owner.Kind != "ReplicaSet" || len(owner.Name) < suffix {
			continue
		}
		if d := v.Deployments[owner.Name[:len(owner.Name)-suffix]]; d != nil {
			d.Pods = append(d.Pods, pods.Describe(p, cmp.Or(p.Labels[v1alpha1.LabelDeployment], d.Name), isUnreachable[p.Spec.NodeName], now))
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
func (v *View) Code() sdk.PerColor[release.Code] {
	code := sdk.PerColor[release.Code]{Blue: release.Code{}, Green: release.Code{}}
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

// totalReplicas returns the number of pods that the whole load needs.
func (s *Service) totalReplicas() int32 {
	if s.Template != nil {
		return s.Template.Replicas()
	}
	n, err := strconv.ParseInt(cmp.Or(s.Colors.Blue.annotation(annotationTotal), s.Colors.Green.annotation(annotationTotal)), 10, 32)
	if err != nil {
		return 1
	}
	return int32(n)
}
