package reconciler

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func (f *fixture) addNode(name, runtime, architecture string, imageNames ...string) {
	must(f.t, f.client.Create(f.t.Context(), pods.TrimNode(&corev1.Node{
		Name: name, Labels: map[string]string{corev1.LabelArchStable: architecture},
		Status: corev1.NodeStatus{
			NodeInfo:   corev1.NodeSystemInfo{ContainerRuntimeVersion: runtime + "://1", Architecture: architecture},
			Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
			Images:     []corev1.ContainerImage{{Names: imageNames}},
		},
	})))
}

// newTaggedFixture returns an idle channel whose blue pod reports the digest a for the tag.
func newTaggedFixture(t *testing.T, tag string, nodeSelector map[string]string) *fixture {
	f := newFixture(t)
	f.editTemplate(func(s *appsv1.DeploymentSpec) {
		s.Template.Spec.NodeSelector, s.Template.Spec.Containers[0].ImagePullPolicy = nodeSelector, corev1.PullAlways
	})
	f.setReplicas(2)
	f.deploy(sdk.Green, tag, idleScale)
	f.deploy(sdk.Blue, tag, idleScale)
	f.createChannel()
	f.putReports(1)
	f.reportImage("blue", "order@a", time.Time{})
	return f
}

// checkImage reconciles, and checks the image of both colours and the text of the condition Unpinned.
func (f *fixture) checkImage(image, unpinned string) {
	f.t.Helper()
	for range 3 {
		f.reconcile()
	}
	f.checkColors("1×" + image + " 1×" + image)
	got := meta.FindStatusCondition(f.object().Status.Conditions, v1alpha1.ConditionUnpinned).Message
	if !strings.Contains(got, unpinned) || unpinned == "" && got != "" {
		f.t.Errorf("got the condition Unpinned with %q, want %q", got, unpinned)
	}
}

func TestOnlyADigestThatSuitsAllNodesIsPinned(t *testing.T) {
	for name, c := range map[string]struct {
		runtime, otherArchitecture, imageNames string
		selector                               map[string]string
		unpinned                               string
	}{
		"containerd on two architectures": {"containerd", "arm64", "order@a mirror/order@b", nil, ""},
		"containerd with an older index":  {"containerd", "amd64", "order@a order@b", nil, "several digests"},
		"CRI-O on one architecture":       {"cri-o", "amd64", "order@a order@b", nil, ""},
		"CRI-O on two architectures":      {"cri-o", "arm64", "", nil, "amd64 and arm64"},
		"CRI-O with a node selector":      {"cri-o", "arm64", "", map[string]string{corev1.LabelArchStable: "amd64"}, ""},
		"an unknown runtime":              {"other", "arm64", "", nil, "amd64 and arm64"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newTaggedFixture(t, "latest", c.selector)
			f.addNode("node-blue", c.runtime, "amd64", strings.Fields(c.imageNames)...)
			f.addNode("other", c.runtime, c.otherArchitecture)
			if c.unpinned == "" {
				f.checkImage("order:latest@a", "")
				return
			}
			f.checkImage("order:latest", c.unpinned)
			if got := f.view().Shortages(sdk.Blue, f.view().Code().Blue, idleScale); len(got) > 0 {
				t.Errorf("got %+v, want a deployment that waits for no digest", got)
			}
		})
	}
}

func TestAnotherDigestOfTheSameContentIsNoOtherBuild(t *testing.T) {
	f := newTaggedFixture(t, "v1", nil)
	f.checkImage("order:v1@a", "")
	f.reportImage("green", "order@b", time.Time{})
	f.checkImage("order:v1@a", "another build")
	f.addNode("node-green", "containerd", "amd64", "order@b", "order@a")
	f.checkImage("order:v1@a", "")
}

// failPull gives the green pod the pinned image, which it cannot pull.
func failPull(message string) func(*fixture) {
	return func(f *fixture) {
		var all corev1.PodList
		must(f.t, f.client.List(f.t.Context(), &all))
		green := &all.Items[1]
		green.Spec.Containers[0].Image += "@a"
		must(f.t, f.client.Update(f.t.Context(), green))
		waiting := corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff", Message: message}}
		f.editPodStatus("green", func(s *corev1.PodStatus) {
			*s = corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{Name: serviceName, State: waiting}}}
		})
	}
}

func TestUnusableDigestIsDroppedUnlessItsTagMayHaveMoved(t *testing.T) {
	addARM := func(f *fixture) { f.addNode("new", "cri-o", "arm64") }
	for name, c := range map[string]struct {
		tag             string
		change          func(*fixture)
		image, unpinned string
		greenPods       int
	}{
		"a new architecture":         {"v1", addARM, "order:v1", "keeps its tag", 1},
		"the same with latest":       {"latest", addARM, "order:latest@a", "may not start", 1},
		"deleted, with containerd":   {"v1", failPull("order@a: not found"), "order:v1", "no longer has", 0},
		"deleted, with CRI-O":        {"v1", failPull("reading manifest a: manifest unknown"), "order:v1", "no longer has", 0},
		"deleted, with a moving tag": {"latest", failPull("order@a: not found"), "order:latest@a", "may not start", 1},
		"an unreachable registry":    {"v1", failPull("i/o timeout"), "order:v1@a", "", 1},
	} {
		t.Run(name, func(t *testing.T) {
			f := newTaggedFixture(t, c.tag, nil)
			f.checkImage("order:"+c.tag+"@a", "") // without an architecture, as earlier controllers have stored it
			f.addNode("node-blue", "cri-o", "amd64")
			c.change(f)
			f.checkImage(c.image, c.unpinned)
			if colors := f.view().Services[serviceName].Colors; len(colors.Blue.Pods) != 1 || len(colors.Green.Pods) != c.greenPods {
				t.Errorf("got %d blue and %d green pods, want 1 and %d", len(colors.Blue.Pods), len(colors.Green.Pods), c.greenPods)
			}
		})
	}
}

func TestOldColorKeepsItsDigestIfTheNextVersionHasTheSameTag(t *testing.T) {
	f := newTaggedFixture(t, "stable", nil)
	f.addNode("node-blue", "cri-o", "amd64")
	f.checkImage("order:stable@a", "")
	f.editTemplate(func(s *appsv1.DeploymentSpec) { s.Template.Annotations = map[string]string{"build": "2"} })
	f.deploy(sdk.Blue, "stable", idleScale)
	f.addNode("new", "cri-o", "arm64")
	f.reconcile()
	f.checkColors("1×order:stable 1×order:stable@a")
}
