package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/revision"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// Snapshot returns the present revision of a template.
func (s *Scope) Snapshot(ctx context.Context, ch *v1alpha1.Channel, template *Deployment) (revision.Snapshot, error) {
	return revision.Take(ch, template.Deployment, func(name string, into client.Object) error { return s.getObject(ctx, name, into) })
}

func (s *Scope) getObject(ctx context.Context, name string, into client.Object) error {
	return s.Client.Get(ctx, client.ObjectKey{Namespace: s.Namespace, Name: name}, into)
}

// Save stores a snapshot, unless it is stored already. The ControllerRevision is created last, so it
// proves that the copies exist.
func (s *Scope) Save(ctx context.Context, snapshot *revision.Snapshot) error {
	name := revision.ObjectName(s.Channel, snapshot.Version)
	var existing appsv1.ControllerRevision
	switch err := s.getObject(ctx, name, &existing); {
	case apierrors.IsNotFound(err):
	case err != nil:
		return err
	default:
		if _, err := s.Load(ctx, snapshot.Service, snapshot.Version); err == nil {
			return nil
		}
		if err := s.deleteObject(ctx, &existing); err != nil { // an adoption has corrected the name of the service
			return err
		}
	}
	data, err := json.Marshal(snapshot.Revision)
	if err != nil {
		return err
	}
	stored := &appsv1.ControllerRevision{
		Name: name, Namespace: s.Namespace, Labels: map[string]string{v1alpha1.LabelChannel: s.Channel},
		Data: runtime.RawExtension{Raw: data},
	}
	for _, o := range append(slices.Clip(snapshot.Objects), stored) {
		inheritLabels(o, snapshot.Labels)
		if err := client.IgnoreAlreadyExists(s.Client.Create(ctx, o)); err != nil {
			return wrapWriteError("create", o, err)
		}
	}
	return nil
}

// Load returns a stored revision of a service.
func (s *Scope) Load(ctx context.Context, service, version string) (*revision.Revision, error) {
	var stored appsv1.ControllerRevision
	var r revision.Revision
	name := revision.ObjectName(s.Channel, version)
	err := s.getObject(ctx, name, &stored)
	if err == nil {
		err = json.Unmarshal(stored.Data.Raw, &r)
	}
	if err == nil && (r.Service != service || r.Version != version || r.Spec.Selector == nil) {
		err = fmt.Errorf("ControllerRevision %s does not contain the expected service and version", name)
	}
	if err != nil {
		return nil, fmt.Errorf("failed to load version %s of service %s: %w", version, service, err)
	}
	return &r, nil
}

// Prune deletes the revisions of the channel that have none of the versions, and the copies of
// ConfigMaps and Secrets that only those revisions use.
func (s *Scope) Prune(ctx context.Context, versions []string) error {
	var stored appsv1.ControllerRevisionList
	mine := []client.ListOption{client.InNamespace(s.Namespace), client.MatchingLabels{v1alpha1.LabelChannel: s.Channel}}
	if err := s.Client.List(ctx, &stored, mine...); err != nil {
		return err
	}
	isUsed, isUnused := map[string]bool{}, map[string]bool{}
	var unused []client.Object
	for i := range stored.Items {
		var r revision.Revision
		if err := json.Unmarshal(stored.Items[i].Data.Raw, &r); err != nil {
			return fmt.Errorf("failed to decode ControllerRevision %s: %w", stored.Items[i].Name, err)
		}
		copies := isUsed
		if !slices.Contains(versions, r.Version) {
			unused, copies = append(unused, &stored.Items[i]), isUnused
		}
		for _, name := range r.Copies {
			copies[name] = true
		}
	}
	// Only objects that a revision names are deleted: a user's object may have the label, too.
	for _, list := range []client.ObjectList{&corev1.ConfigMapList{}, &corev1.SecretList{}} {
		if err := s.Client.List(ctx, list, mine...); err != nil {
			return err
		}
		_ = meta.EachListItem(list, func(item runtime.Object) error { // fails only for other types than lists
			if o, _ := item.(client.Object); isUnused[o.GetName()] && !isUsed[o.GetName()] {
				unused = append(unused, o)
			}
			return nil
		})
	}
	for _, o := range unused {
		if err := s.deleteObject(ctx, o); err != nil {
			return err
		}
	}
	return nil
}
