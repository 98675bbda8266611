package cluster

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// annotationPinned on a pod template replaces the pods that have started before their digests were known.
const annotationPinned = v1alpha1.Group + "/pinned"

// pinImages gives the digests to a colour that runs their version already. It changes next, which the caller writes.
//
// The running pods stay if that is safe. They are replaced if one has restarted with another image. A colour
// that a release or an adoption deploys also replaces the pods to which that could happen.
func (s *Scope) pinImages(ctx context.Context, have *Deployment, next *appsv1.Deployment, want digests, isDeploying bool) error {
	mustReplace := have.hasTaggedImage(want, func(i pods.Image) bool {
		digest := want.ByContainer[i.Container]
		isWrong := digest != "" && !i.HasDigest(digest)
		return isWrong && i.StartedAt.After(want.FoundAt) || isDeploying && (isWrong || i.IsPulledAgain)
	})
	if !mustReplace || len(want.ByContainer) == 0 {
		return s.pinWithoutRestart(ctx, have, next, want)
	}
	want.pin(&next.Spec.Template.Spec)
	metav1.SetMetaDataAnnotation(&next.Spec.Template.ObjectMeta, annotationPinned, "true")
	return nil
}

// pinWithoutRestart makes the same change in a Deployment and its ReplicaSet, so Kubernetes sees no reason for a
// rolling update. The Deployment is paused while the two differ. Each call does the next step that the objects
// show. The colour keeps its size until new pods get the digests.
func (s *Scope) pinWithoutRestart(ctx context.Context, have *Deployment, next *appsv1.Deployment, want digests) error {
	if have.HasOutdatedPods() && !have.Spec.Paused { // a pause would stop the rolling update
		if have.CountPods(func(p pods.Pod) bool { return p.IsStuck }) > 0 && len(want.Unusable) > 0 { // it cannot end with a dropped digest
			want.pin(&next.Spec.Template.Spec)
		}
		return nil
	}
	if want.pin(&next.Spec.Template.Spec) || have.Spec.Paused && !have.isObserved() {
		next.Spec.Paused, next.Spec.Replicas = true, have.Spec.Replicas
		return nil
	}
	for _, rs := range have.ReplicaSets {
		if !have.Spec.Paused || pods.VersionOf(&rs.Spec.Template.Spec.Containers[0]) != have.Version() {
			continue
		}
		pinned := rs.DeepCopy()
		if !want.pin(&pinned.Spec.Template.Spec) {
			next.Spec.Paused = next.Spec.Paused || rs.Status.ObservedGeneration < rs.Generation
			continue
		}
		next.Spec.Paused = true
		if err := s.Client.Patch(ctx, pinned, client.StrategicMergeFrom(rs)); client.IgnoreNotFound(err) != nil {
			return wrapWriteError("pin the images of", pinned, err)
		}
	}
	return nil
}

// hasTaggedImage reports whether a pod of the colour's version names a matching image only by its tag, although
// the image has a usable digest.
func (d *Deployment) hasTaggedImage(known digests, matches func(pods.Image) bool) bool {
	return allowsPinning(&d.Spec.Template) && slices.ContainsFunc(d.Pods, func(p pods.Pod) bool {
		return !p.IsTerminating && p.Version == d.Version() && d.podObjects[p.Name].Annotations[annotationPinned] == "" &&
			slices.ContainsFunc(d.imagesOf(p), func(i pods.Image) bool {
				return !i.IsPinned && i.Digest != "" && !known.isUnusable(i.Container) && matches(i)
			})
	})
}

// pinningShortage returns nil unless a restart of a container could give the colour other code.
func (d *Deployment) pinningShortage() *Shortage {
	if !d.hasTaggedImage(d.digests, func(i pods.Image) bool { return i.IsPulledAgain }) {
		return nil
	}
	return &Shortage{Text: textPinning.New(d.Name)}
}
