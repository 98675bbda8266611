//go:build linux

package kubelet

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// The container runtimes and architectures of nodes. A node begins with Containerd and AMD64.
const (
	// Containerd reports the first index under which the node has pulled the content of an image.
	Containerd = "containerd://2.1.4"
	// CRIO reports the manifest for the node's architecture.
	CRIO = "cri-o://1.34.3"

	AMD64 = "amd64"
	ARM64 = "arm64"
)

// containerRuntime pulls the images of one node. Each start of a container pulls its image.
type containerRuntime struct {
	registry              *registry
	version, architecture string
	firstIndexes          sync.Map // by key of the registry's images
}

// SetRuntime gives a node another runtime and architecture, without any images. Its running pods stay.
func (k *Kubelet) SetRuntime(ctx context.Context, nodeName, version, architecture string) error {
	k.mu.Lock()
	k.runtimes[nodeName] = &containerRuntime{registry: k.registry, version: version, architecture: architecture}
	k.mu.Unlock()
	patch := fmt.Appendf(nil, `{"status":{"nodeInfo":{"containerRuntimeVersion":%q,"architecture":%q}}}`, version, architecture)
	return k.Client.Status().Patch(ctx, &corev1.Node{Name: nodeName}, client.RawPatch(types.MergePatchType, patch))
}

// pull returns an image and its ID, or the reason why its container cannot start.
func (r *containerRuntime) pull(reference string) (_ Image, id string, _ *corev1.ContainerStateWaiting) {
	key, err := r.registry.resolve(reference, r.architecture)
	repository, _, _ := strings.Cut(key, ":")
	switch {
	case errors.Is(err, errArchitecture):
		return Image{}, "", &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff", Message: err.Error()}
	case err != nil:
		return Image{}, "", &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff", Message: fmt.Sprintf("Back-off pulling image %q: ErrImagePull: %v", reference, err)}
	case isLoaded(key):
		id = digestOf(key)
	case r.version == CRIO:
		id = repository + "@" + manifestOf(key, r.architecture)
	default:
		first, _ := r.firstIndexes.LoadOrStore(key, r.registry.indexOf(key))
		id = repository + "@" + first.(string)
	}
	return r.registry.images[key], id, nil
}
