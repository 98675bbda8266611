package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/revision"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// annotationDigests has the [digests] of a version on its ControllerRevision, whose data is immutable.
const annotationDigests = v1alpha1.Group + "/digests"

// digests says which images belong to a version. They come from its oldest ready pod. A digest can be dropped, but
// never replaced.
type digests struct {
	ByContainer map[string]string `json:"byContainer"`
	FoundAt     time.Time         `json:"foundAt"`
	// Architecture is [pods.Image.Architecture] of that pod.
	Architecture string `json:"architecture,omitempty"`
	// Unusable is indexed by container. Such a container keeps its tag, unless it is also in ByContainer.
	Unusable map[string]unusableDigest `json:"unusable,omitempty"`
}

func newDigests() digests {
	return digests{ByContainer: map[string]string{}, Unusable: map[string]unusableDigest{}}
}

func (d digests) isEmpty() bool { return len(d.ByContainer)+len(d.Unusable) == 0 }

func parseDigests(stored *appsv1.ControllerRevision) (d digests, isStored bool) {
	d = newDigests()
	isStored = json.Unmarshal([]byte(stored.Annotations[annotationDigests]), &d) == nil
	return d, isStored
}

// loadDigests gives each colour the stored digests of its version.
func (s *Scope) loadDigests(ctx context.Context, v *View) {
	for _, service := range v.Services {
		for _, d := range service.deployments() {
			var stored appsv1.ControllerRevision
			if d.Version() != "" && s.getObject(ctx, revision.ObjectName(s.Channel, d.Version()), &stored) == nil { // Load reports errors
				d.digests, _ = parseDigests(&stored)
			}
		}
	}
}

// pin adds the digests to the images that have none, and removes the dropped ones. It reports whether it has
// changed an image.
func (d digests) pin(pod *corev1.PodSpec) (hasChanged bool) {
	for _, c := range revision.Containers(pod) {
		switch tagged, digest, isPinned := strings.Cut(c.Image, "@"); {
		case !isPinned && d.ByContainer[c.Name] != "":
			c.Image, hasChanged = tagged+"@"+d.ByContainer[c.Name], true
		case d.keepsTag(c.Name) && digest == d.Unusable[c.Name].Digest:
			c.Image, hasChanged = tagged, true
		}
	}
	return hasChanged
}

func allowsPinning(pod *corev1.PodTemplateSpec) bool {
	return pod.Annotations[v1alpha1.AnnotationPinImages] != "false"
}

// resolveDigests returns the digests of the target's version, and stores them when they are new or have changed.
// The result is usable also after an error.
func (s *Scope) resolveDigests(ctx context.Context, v *View, service *Service, t Target) (found digests, _ error) {
	if !allowsPinning(&t.Revision.Spec.Template) {
		return found, nil
	}
	var stored appsv1.ControllerRevision
	err := s.getObject(ctx, revision.ObjectName(s.Channel, t.Revision.Version), &stored)
	found, isStored := parseDigests(&stored)
	if !isStored {
		found = service.findDigests(t)
	}
	s.dropUnusableDigests(ctx, v, service, t.Revision, &found, isStored)
	if err != nil || found.isEmpty() {
		return found, client.IgnoreNotFound(err) // the cache gets a new revision before the next pass
	}
	text, err := json.Marshal(found)
	if err != nil || string(text) == stored.Annotations[annotationDigests] {
		return found, err
	}
	metav1.SetMetaDataAnnotation(&stored.ObjectMeta, annotationDigests, string(text))
	// An update sends the immutable data back byte for byte. With a patch, the API server may encode it differently.
	return found, wrapWriteError("store the digests of the images in", &stored, ignoreConflict(s.Client.Update(ctx, &stored)))
}

// findDigests returns the digests of the ready pod that has run the target's version for the longest time. An
// adoption keeps the images of the template's own pods, unless these are being replaced.
func (s *Service) findDigests(t Target) digests {
	found, longest := newDigests(), time.Duration(0)
	for _, d := range s.deployments() {
		isAdopted := t.IsAdopting && d == s.Template && d.isObserved() && d.Status.UpdatedReplicas == d.Status.Replicas
		for _, p := range d.Pods {
			if !p.IsReady || !isAdopted && p.Version != t.Revision.Version || !found.isEmpty() && p.ReadyFor <= longest {
				continue
			}
			if shown := digestsOf(d.imagesOf(p)); !shown.isEmpty() {
				found, longest = shown, p.ReadyFor
			}
		}
	}
	found.FoundAt = time.Now()
	return found
}

func digestsOf(images []pods.Image) digests {
	d := newDigests()
	for _, image := range images {
		switch {
		case image.IsAmbiguous:
			d.Unusable[image.Container] = unusableDigest{image.Digest, reasonAmbiguous}
		case image.Digest != "":
			d.ByContainer[image.Container], d.Architecture = image.Digest, cmp.Or(image.Architecture, d.Architecture)
		}
	}
	return d
}

func (d *Deployment) imagesOf(p pods.Pod) []pods.Image {
	pod := d.podObjects[p.Name]
	return pods.ImagesOf(pod, &d.Spec.Template.Spec, d.nodes[pod.Spec.NodeName])
}

// isObserved reports whether Kubernetes knows the present spec of the Deployment.
func (d *Deployment) isObserved() bool { return d.Status.ObservedGeneration >= d.Generation }

// UnpinnedImages describes the images of a colour for which its ready pods show no digest, a wrong one or
// an unusable one. d may be nil.
func (d *Deployment) UnpinnedImages() (all []string) {
	if d == nil || !allowsPinning(&d.Spec.Template) {
		return nil
	}
	var running []pods.Image
	for _, p := range d.Pods {
		if p.IsReady && p.Version == d.Version() {
			running = append(running, d.imagesOf(p)...)
		}
	}
	for _, c := range revision.Containers(&d.Spec.Template.Spec) {
		name, digest, isPinned := strings.Cut(c.Image, "@")
		switch reason := d.digests.Unusable[c.Name].Reason; {
		case d.digests.keepsTag(c.Name):
			all = append(all, fmt.Sprintf("image %s keeps its tag, because %s; do not move that tag, or write the digest of its index into the template", name, reason))
		case reason != "":
			all = append(all, fmt.Sprintf("new pods with image %s may not start, because %s; its tag may have moved, so deploy a new tag with the action %s", name, reason, v1alpha1.ActionDeployNow))
		case !isPinned && slices.ContainsFunc(running, func(i pods.Image) bool { return i.Container == c.Name && i.Digest == "" }):
			all = append(all, fmt.Sprintf("the nodes report no digest from a registry for image %s, so each new pod runs what its node has under that tag", name))
		case isPinned && slices.ContainsFunc(running, func(i pods.Image) bool { return i.Container == c.Name && i.Digest != "" && !i.HasDigest(digest) }):
			all = append(all, fmt.Sprintf("pods of %s run another build of image %s than their version has; restart that Deployment", d.Name, name))
		}
	}
	return all
}
