package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/revision"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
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
	// IsDrained means that a release deploys the colour now, so its pods may be replaced.
	IsDrained bool
	// BypassesRelease marks the colour for [View.IsReleaseBypassed].
	BypassesRelease bool
	// UpdatesSettings restarts pods that have the right version, but earlier settings of the controller.
	UpdatesSettings bool
}

// Apply creates or changes the Deployment of a colour. It writes nothing if that has the wanted state.
func (s *Scope) Apply(ctx context.Context, v *View, t Target) error {
	service := v.ServiceOf(t.Revision.Deployment)
	if service == nil {
		service = &Service{Template: v.Deployments[t.Revision.Deployment]}
	}
	total := service.totalReplicas()
	if service.Template == nil && service.Colors == (sdk.PerColor[*Deployment]{}) && t.Revision.Spec.Replicas != nil {
		total = *t.Revision.Spec.Replicas // a rollback restores a service whose template is deleted
	}
	want, have := s.renderDeployment(t, service.Template, total), service.Colors.Of(t.Color)
	if service.needsSparePod(t.Scale, t.Color) {
		want.Spec.Replicas = new(int32(2))
	}
	images, err := s.resolveDigests(ctx, v, service, t)
	images.pin(&want.Spec.Template.Spec)
	return errors.Join(err, s.writeColor(ctx, have, want, t, images), s.deleteUnstartablePods(ctx, have))
}

// writeColor creates the Deployment of a colour if have is nil, and otherwise changes what differs.
func (s *Scope) writeColor(ctx context.Context, have *Deployment, want *appsv1.Deployment, t Target, images digests) (err error) {
	if have == nil {
		return wrapWriteError("create", want, client.IgnoreAlreadyExists(s.Client.Create(ctx, want)))
	}
	if !equality.Semantic.DeepEqual(want.Spec.Selector, have.Spec.Selector) { // a selector cannot be changed
		return s.Delete(ctx, have)
	}
	next := have.DeepCopy()
	delete(next.Annotations, annotationAdopting)
	delete(next.Annotations, annotationBypass)
	maps.Copy(next.Labels, want.Labels)
	maps.Copy(next.Annotations, want.Annotations)
	next.Spec.Replicas, next.Spec.Strategy, next.Spec.MinReadySeconds, next.Spec.Paused = want.Spec.Replicas, want.Spec.Strategy, want.Spec.MinReadySeconds, false
	if have.Version() != t.Revision.Version || isEdited(have, t.Revision, images) || t.UpdatesSettings && s.HasOutdatedSettings(have, t.Color, t.Revision) {
		next.Spec.Template = want.Spec.Template
	} else {
		err = s.pinImages(ctx, have, next, images, t.IsDrained || t.IsAdopting)
	}
	if equality.Semantic.DeepEqual(next, have.Deployment) {
		return err
	}
	patch := client.MergeFrom(have.Deployment)
	if next.Spec.Paused || have.Spec.Paused { // the steps of pinWithoutRestart must not act on an outdated object
		patch = client.MergeFromWithOptions(have.Deployment, client.MergeFromWithOptimisticLock{})
	}
	return errors.Join(err, wrapWriteError("change", next, ignoreConflict(s.Client.Patch(ctx, next, patch))))
}

// ignoreConflict returns nil if an object has changed since it was read. The next pass has the new object.
func ignoreConflict(err error) error {
	if apierrors.IsConflict(err) {
		return nil
	}
	return err
}

// Delete deletes the Deployment of a colour. Its pods stop gracefully.
func (s *Scope) Delete(ctx context.Context, d *Deployment) error {
	return s.deleteObject(ctx, d.DeepCopy())
}

// Orphan deletes the Deployment of a colour and keeps its pods. Kubernetes gives their ReplicaSets to the
// template, whose selector matches them. The template replaces them as in any rolling update.
func (s *Scope) Orphan(ctx context.Context, d *Deployment) error {
	err := s.Client.Delete(ctx, d.DeepCopy(), client.Preconditions{UID: new(d.UID)}, client.PropagationPolicy(metav1.DeletePropagationOrphan))
	return wrapWriteError("delete", d.Deployment, client.IgnoreNotFound(err))
}

// PauseTemplate makes the Deployment a template without pods: it is paused and has no ReplicaSets.
// Kubernetes then ignores changes of its pod template and of its replicas. Its manifest in Git does
// not contain the field paused, so applying it again changes nothing.
func (s *Scope) PauseTemplate(ctx context.Context, d *Deployment) error {
	if !d.Spec.Paused {
		return s.setPaused(ctx, d, true)
	}
	if !d.isObserved() { // Kubernetes may not know of the pause, and create a ReplicaSet again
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
	if err := s.setPaused(ctx, d, false); err != nil {
		return err
	}
	return s.patchCondition(ctx, d, map[string]any{"$patch": "delete"})
}

// ReleasedMessage returns the message of the condition [v1alpha1.TemplateReleased], or "".
func (d *Deployment) ReleasedMessage() string {
	for _, c := range d.Status.Conditions {
		if c.Type == v1alpha1.TemplateReleased {
			return c.Message
		}
	}
	return ""
}

// SetReleased writes the condition [v1alpha1.TemplateReleased] for the generation that d has.
func (s *Scope) SetReleased(ctx context.Context, d *Deployment, status corev1.ConditionStatus, message string) error {
	reason := fmt.Sprintf("Generation%d", d.Generation) // the conditions of a Deployment have no field for it
	if slices.ContainsFunc(d.Status.Conditions, func(c appsv1.DeploymentCondition) bool {
		return c.Type == v1alpha1.TemplateReleased && c.Status == status && c.Reason == reason && c.Message == message
	}) {
		return nil
	}
	return s.patchCondition(ctx, d, map[string]any{"status": status, "reason": reason, "message": message, "lastUpdateTime": metav1.Now()})
}

func (s *Scope) patchCondition(ctx context.Context, d *Deployment, fields map[string]any) error {
	fields["type"] = v1alpha1.TemplateReleased
	patch, err := json.Marshal(map[string]any{"status": map[string]any{"conditions": []any{fields}}})
	if err == nil {
		err = s.Client.Status().Patch(ctx, d.DeepCopy(), client.RawPatch(types.StrategicMergePatchType, patch))
	}
	return wrapWriteError("change the status of", d.Deployment, client.IgnoreNotFound(err))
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
