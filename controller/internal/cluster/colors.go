package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/api/v1alpha1"
	"github.com/bluegreen-go/bluegreen/controller/internal/release"
	"github.com/bluegreen-go/bluegreen/controller/internal/revision"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ColorName returns the name of the Deployment of a colour.
func ColorName(template string, color sdk.Color) string { return template + "-" + color.String() }

// Target is the wanted state of one colour of a service.
type Target struct {
	Color      sdk.Color
	Revision   *revision.Revision
	Scale      Scale
	IsAdopting bool
}

// Apply creates or changes the Deployment of a colour. It writes nothing if that has the wanted state.
func (s *Scope) Apply(ctx context.Context, v *View, t Target) error {
	service := v.Services[t.Revision.Service]
	if service == nil {
		service = &Service{Template: v.Deployments[t.Revision.Deployment]}
	}
	total := service.totalReplicas()
	if service.Template == nil && service.Colors == (sdk.PerColor[*Deployment]{}) && t.Revision.Spec.Replicas != nil {
		total = *t.Revision.Spec.Replicas // a rollback restores a service whose template is deleted
	}
	want, have := s.renderDeployment(t, service.Template, total), service.Colors.Of(t.Color)
	if have == nil {
		return wrapWriteError("create", want, client.IgnoreAlreadyExists(s.Client.Create(ctx, want)))
	}
	if !equality.Semantic.DeepEqual(want.Spec.Selector, have.Spec.Selector) { // a selector cannot be changed
		return s.Delete(ctx, have)
	}
	next := have.DeepCopy()
	delete(next.Annotations, annotationAdopting)
	maps.Copy(next.Annotations, want.Annotations)
	// What others have added stays, such as the annotation of "kubectl rollout restart".
	if have.Version() != t.Revision.Version || !equality.Semantic.DeepDerivative(want.Spec.Template, have.Spec.Template) {
		next.Spec.Template = want.Spec.Template
	}
	next.Spec.Replicas, next.Spec.Strategy, next.Spec.MinReadySeconds, next.Spec.Paused = want.Spec.Replicas, want.Spec.Strategy, want.Spec.MinReadySeconds, false
	if equality.Semantic.DeepEqual(next, have.Deployment) {
		return nil
	}
	return wrapWriteError("change", next, s.Client.Patch(ctx, next, client.MergeFrom(have.Deployment)))
}

// renderDeployment returns the Deployment of a colour. template is nil if it is deleted.
func (s *Scope) renderDeployment(t Target, template *Deployment, total int32) *appsv1.Deployment {
	r := t.Revision
	labels := map[string]string{v1alpha1.LabelChannel: s.Channel, v1alpha1.LabelColor: t.Color.String(), v1alpha1.LabelDeployment: r.Deployment}
	d := &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{
			Name: ColorName(r.Deployment, t.Color), Namespace: s.Namespace, Labels: labels,
			Annotations: map[string]string{
				annotationService: r.Service, annotationVersion: r.Version, annotationTotal: strconv.Itoa(int(total)),
				annotationCapacity: t.Scale.Capacity.Of(t.Color).String(),
			},
		},
		Spec: *r.Spec.DeepCopy(),
	}
	if t.Scale.IsIdle {
		d.Annotations[annotationCapacity] = capacityIdle
	}
	if t.IsAdopting {
		d.Annotations[annotationAdopting] = "true"
	}
	if template != nil { // these fields are not part of a version
		d.Spec.Strategy, d.Spec.MinReadySeconds = *template.Spec.Strategy.DeepCopy(), template.Spec.MinReadySeconds
	}
	d.Spec.Replicas = new(release.Replicas(total, t.Scale.Capacity, t.Scale.IsIdle).Of(t.Color))
	d.Spec.RevisionHistoryLimit = new(int32(0))
	d.Spec.Selector.MatchLabels = mergeLabels(d.Spec.Selector.MatchLabels, labels)
	d.Spec.Template.Labels = mergeLabels(d.Spec.Template.Labels, labels)
	for _, c := range revision.Containers(&d.Spec.Template.Spec) {
		c.Env = s.containerEnv(c.Env, t.Color, r.Version)
	}
	return d
}

func mergeLabels(labels, more map[string]string) map[string]string {
	all := maps.Clone(more)
	for key, value := range labels {
		if _, isOurs := all[key]; !isOurs {
			all[key] = value
		}
	}
	return all
}

// containerEnv returns the variables of a container. Those of the controller come first, so that the
// others can refer to them.
func (s *Scope) containerEnv(own []corev1.EnvVar, color sdk.Color, version string) []corev1.EnvVar {
	env := []corev1.EnvVar{{Name: sdk.EnvColor, Value: color.String()}, {Name: sdk.EnvVersion, Value: version}}
	for _, v := range s.Env {
		if !slices.ContainsFunc(own, func(o corev1.EnvVar) bool { return o.Name == v.Name }) {
			env = append(env, v)
		}
	}
	return append(env, slices.DeleteFunc(own, func(v corev1.EnvVar) bool { return v.Name == sdk.EnvVersion })...)
}

// Delete deletes the Deployment of a colour. Its pods stop gracefully.
func (s *Scope) Delete(ctx context.Context, d *Deployment) error {
	return s.deleteObject(ctx, d.DeepCopy())
}

// PauseTemplate makes the Deployment a template without pods: it is paused and has no ReplicaSets.
// Kubernetes then ignores changes of its pod template and of its replicas. Its manifest in Git does
// not contain the field paused, so applying it again changes nothing.
func (s *Scope) PauseTemplate(ctx context.Context, d *Deployment) error {
	if !d.Spec.Paused {
		return s.setPaused(ctx, d, true)
	}
	if d.Status.ObservedGeneration < d.Generation { // Kubernetes may not know of the pause, and create a ReplicaSet again
		return nil
	}
	for _, rs := range d.ReplicaSets {
		if err := s.deleteObject(ctx, rs.DeepCopy()); err != nil {
			return err
		}
	}
	return nil
}

// ResumeTemplate lets the Deployment run pods of its own again.
func (s *Scope) ResumeTemplate(ctx context.Context, d *Deployment) error {
	if !d.Spec.Paused {
		return nil
	}
	return s.setPaused(ctx, d, false)
}

func (s *Scope) setPaused(ctx context.Context, d *Deployment, isPaused bool) error {
	next := d.DeepCopy()
	next.Spec.Paused = isPaused
	return wrapWriteError("change", next, s.Client.Patch(ctx, next, client.MergeFrom(d.Deployment)))
}

func (s *Scope) deleteObject(ctx context.Context, o client.Object) error {
	err := s.Client.Delete(ctx, o, client.Preconditions{UID: new(o.GetUID())}, client.PropagationPolicy(metav1.DeletePropagationBackground))
	return wrapWriteError("delete", o, client.IgnoreNotFound(err))
}

func wrapWriteError(verb string, o client.Object, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("failed to %s object %s: %w", verb, o.GetName(), err)
}
