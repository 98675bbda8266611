package pods

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// TrimNode returns only the parts of a node that the controller reads, to save memory.
func TrimNode(n *corev1.Node) *corev1.Node {
	info := corev1.NodeSystemInfo{Architecture: n.Status.NodeInfo.Architecture, ContainerRuntimeVersion: n.Status.NodeInfo.ContainerRuntimeVersion}
	trimmed := &corev1.Node{
		Name: n.Name, UID: n.UID, ResourceVersion: n.ResourceVersion, Labels: n.Labels,
		Spec:   corev1.NodeSpec{Unschedulable: n.Spec.Unschedulable},
		Status: corev1.NodeStatus{Conditions: n.Status.Conditions, NodeInfo: info},
	}
	for _, image := range n.Status.Images {
		if strings.Count(strings.Join(image.Names, " "), "@") > 1 {
			trimmed.Status.Images = append(trimmed.Status.Images, image)
		}
	}
	return trimmed
}

// reportsIndex reports whether the runtime of a node names an image by its index, which covers all architectures.
// CRI-O may name it by the manifest for its own architecture.
func reportsIndex(n *corev1.Node) bool {
	runtime, _, _ := strings.Cut(n.Status.NodeInfo.ContainerRuntimeVersion, "://")
	return runtime == "containerd" || runtime == "docker"
}

// addNodeFacts adds what the pod's node knows about an image of the repository.
func (i *Image) addNodeFacts(n *corev1.Node, repository string) {
	digestsPerPull := 1
	if !reportsIndex(n) {
		i.Architecture, digestsPerPull = n.Status.NodeInfo.Architecture, 2
	}
	for _, stored := range n.Status.Images {
		var digests []string
		for _, name := range stored.Names {
			if name, digest, hasDigest := strings.Cut(name, "@"); hasDigest && repositoryOf(name) == repository {
				digests = append(digests, digest)
			}
		}
		if slices.Contains(digests, i.Digest) {
			i.aliases, i.IsAmbiguous = digests, len(digests) > digestsPerPull
		}
	}
}

// ConflictingArchitectures returns the architectures that a digest would have to cover, or nil if it suits all
// nodes that match the selector. origin is [Image.Architecture]; "" if the digest has none, or if it is unknown.
func ConflictingArchitectures(nodes map[string]*corev1.Node, selector map[string]string, origin string) (all []string) {
	mayBePartial := origin != ""
	if mayBePartial {
		all = append(all, origin)
	}
	for _, n := range nodes {
		architecture := n.Status.NodeInfo.Architecture
		if architecture == "" || !labels.ValidatedSetSelector(selector).Matches(labels.Set(n.Labels)) {
			continue
		}
		if mayBePartial = mayBePartial || !reportsIndex(n); !slices.Contains(all, architecture) {
			all = append(all, architecture)
		}
	}
	if !mayBePartial || len(all) < 2 {
		return nil
	}
	slices.Sort(all)
	return all
}
