package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/revision"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// unusableDigest is a digest with which some pods may not start.
type unusableDigest struct {
	Digest string `json:"digest"`
	Reason string `json:"reason"`
}

const (
	reasonAmbiguous = "its node has the same content under several digests, and the registry may delete the older ones"
	reasonDeleted   = "the registry no longer has its digest"
)

func (d digests) isUnusable(container string) bool { return d.Unusable[container].Reason != "" }

// keepsTag reports whether a container must run without the digest that its pods show.
func (d digests) keepsTag(container string) bool {
	return d.isUnusable(container) && d.ByContainer[container] == ""
}

// dropUnusableDigests compares the digests of a version with the present nodes and pods. If a digest is in use and
// its tag may have moved, it stays: a pod that cannot start does less harm than other code in the old colour.
func (s *Scope) dropUnusableDigests(ctx context.Context, v *View, service *Service, r *revision.Revision, d *digests, isInUse bool) {
	pod := &r.Spec.Template.Spec
	architectures := pods.ConflictingArchitectures(v.nodes, pod.NodeSelector, d.Architecture)
	for _, c := range revision.Containers(pod) {
		digest := d.ByContainer[c.Name]
		switch {
		case digest == "" || strings.Contains(c.Image, "@"):
			continue
		case architectures != nil:
			d.Unusable[c.Name] = unusableDigest{digest, "its digest may suit only one of the architectures " + strings.Join(architectures, " and ")}
		case service.lacksDigest(digest):
			d.Unusable[c.Name] = unusableDigest{digest, reasonDeleted}
		default:
			delete(d.Unusable, c.Name)
			continue
		}
		if !isInUse || !s.mayTagHaveMoved(ctx, r, c.Image, digest) {
			delete(d.ByContainer, c.Name)
		}
	}
}

// lacksDigest reports whether the registry has told a pod of the service that the digest does not exist.
func (s *Service) lacksDigest(digest string) bool {
	isMissing := func(i pods.Image) bool { return i.IsPinned && i.IsMissing && i.Digest == digest }
	return slices.ContainsFunc(s.deployments(), func(d *Deployment) bool {
		return d.CountPods(func(p pods.Pod) bool { return !p.IsReady && slices.ContainsFunc(d.imagesOf(p), isMissing) }) > 0
	})
}

// mayTagHaveMoved reports whether the tag is latest, or another version of the service has it without this digest.
func (s *Scope) mayTagHaveMoved(ctx context.Context, own *revision.Revision, image, digest string) bool {
	var stored appsv1.ControllerRevisionList
	err := s.Client.List(ctx, &stored, client.InNamespace(s.Namespace), client.MatchingLabels{v1alpha1.LabelChannel: s.Channel})
	return err != nil || pods.IsLatest(image) || slices.ContainsFunc(stored.Items, func(o appsv1.ControllerRevision) bool {
		var other revision.Revision
		if json.Unmarshal(o.Data.Raw, &other) != nil || other.Service != own.Service || other.Version == own.Version {
			return false
		}
		known, _ := parseDigests(&o)
		return slices.ContainsFunc(revision.Containers(&other.Spec.Template.Spec), func(c *corev1.Container) bool {
			return c.Image == image && cmp.Or(known.ByContainer[c.Name], known.Unusable[c.Name].Digest) != digest
		})
	})
}

// deleteUnstartablePods deletes the stuck pods that still have a dropped digest, once new pods get the tag.
// d may be nil.
func (s *Scope) deleteUnstartablePods(ctx context.Context, d *Deployment) (err error) {
	if d == nil || len(d.digests.Unusable) == 0 || d.Spec.Paused || d.digests.pin(d.Spec.Template.Spec.DeepCopy()) {
		return nil
	}
	isDropped := func(i pods.Image) bool { return i.IsPinned && d.digests.keepsTag(i.Container) }
	for _, p := range d.Pods {
		if p.IsStuck && !p.IsTerminating && p.Version == d.Version() && slices.ContainsFunc(d.imagesOf(p), isDropped) {
			err = errors.Join(err, s.deleteObject(ctx, d.podObjects[p.Name].DeepCopy()))
		}
	}
	return err
}
