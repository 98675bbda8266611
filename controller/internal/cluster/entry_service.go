package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// annotationEntry has CHANNEL/COLOUR on a Service to whose selector the controller has added the colour. A
	// server-side apply replaces the whole selector, but keeps the annotation.
	annotationEntry = v1alpha1.Group + "/entry"
	selectorManager = "bluegreen-entry"
)

func entryMarkOf(service *corev1.Service) (channel string, color sdk.Color) {
	channel, name, _ := strings.Cut(service.Annotations[annotationEntry], "/")
	color, _ = sdk.ParseColor(name) // an unknown colour counts as neutral
	return channel, color
}

// SelectedColor returns the last colour of [Scope.SelectColor].
func (f *Frontend) SelectedColor() sdk.Color {
	_, color := entryMarkOf(f.Service)
	return color
}

// SelectColor makes a Service of the user select one colour; Neutral: all pods. It writes nothing if the
// Service does so already.
func (s *Scope) SelectColor(ctx context.Context, have *corev1.Service, color sdk.Color) error {
	next := have.DeepCopy()
	next.Spec.Selector = userSelector(have)
	delete(next.Annotations, annotationEntry)
	if color != sdk.Neutral && len(next.Spec.Selector) > 0 {
		next.Spec.Selector[v1alpha1.LabelColor] = color.String()
		metav1.SetMetaDataAnnotation(&next.ObjectMeta, annotationEntry, s.Channel+"/"+color.String())
	}
	if equality.Semantic.DeepEqual(next, have) {
		return nil
	}
	err := s.Client.Patch(ctx, next, client.MergeFromWithOptions(have, client.MergeFromWithOptimisticLock{}), client.FieldOwner(selectorManager))
	if err == nil {
		err = s.disownSelector(ctx, next)
	}
	return wrapWriteError("change the selector of", next, client.IgnoreNotFound(err))
}

// disownSelector removes the controller from the managers of a Service. Otherwise each server-side apply
// without force, such as that of Helm 4, would fail with a conflict.
func (s *Scope) disownSelector(ctx context.Context, service *corev1.Service) error {
	i := slices.IndexFunc(service.ManagedFields, func(m metav1.ManagedFieldsEntry) bool { return m.Manager == selectorManager })
	if i < 0 {
		return nil
	}
	patch := fmt.Appendf(nil, `[{"op":"test","path":"/metadata/managedFields/%d/manager","value":%q},{"op":"remove","path":"/metadata/managedFields/%[1]d"}]`, i, selectorManager)
	return s.Client.Patch(ctx, service, client.RawPatch(types.JSONPatchType, patch))
}

// RestoreSelector adds the colour to the selector of a Service again, after an apply has removed it.
func RestoreSelector(ctx context.Context, c client.Client, key client.ObjectKey) error {
	var service corev1.Service
	if err := c.Get(ctx, key, &service); err != nil {
		return client.IgnoreNotFound(err)
	}
	channel, color := entryMarkOf(&service)
	return (&Scope{Client: c, Namespace: key.Namespace, Channel: channel}).SelectColor(ctx, &service, color)
}
