//go:build linux

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// checkPinned checks that all pods with the labels name their image by a digest.
func (s *shop) checkPinned(labels client.MatchingLabels) {
	s.t.Helper()
	for _, pod := range s.pods(namespace, labels) {
		if image := pod.Spec.Containers[0].Image; isServing(&pod) && !strings.Contains(image, "@sha256:") {
			s.t.Errorf("pod %s has the image %s, want one with a digest", pod.Name, image)
		}
	}
}

// awaitPinned waits until the Deployments have their digests. The controller pauses them for that change.
func (s *shop) awaitPinned(deployments ...string) {
	s.t.Helper()
	s.Await(fmt.Sprintf("the images of %v are pinned", deployments), func() error {
		got := s.kubectl(append([]string{"get", "deployments", "-o=jsonpath={.items[*].spec.paused} {.items[*].spec.template.spec.containers[0].image}"}, deployments...)...)
		if strings.Contains(got, "true") || strings.Count(got, "@sha256:") != len(deployments) {
			return fmt.Errorf("got %q", got)
		}
		return nil
	})
}

func TestEachVersionKeepsItsImageWhileTheTagMoves(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, manualRampPlan)
	v2 := v1.withTag("v2", "order")
	s.appliedCode[v2.expectedCodeOnPath()] = true
	s.Kubelet.MoveTag(shopImage+"v1", shopImage+"v2")
	s.kubectl("patch", "deployment/order", "-p", "spec: {template: {spec: {containers: [{name: app, imagePullPolicy: Always}]}}}")
	s.awaitState("Ramping", "waiting", "blue=25% green=75%")
	s.checkPinned(client.MatchingLabels{"app": "order"})
	s.awaitServed(v1, v2)

	s.Kubelet.MoveTag(shopImage+"v1", shopImage+"v3")
	s.act("promote")
	s.awaitIdle(v2, "completed")
	s.act("rollback")
	s.awaitState("Idle", "rolled-back", "")
	s.awaitServed(v1)
}

func TestAbortedCodeStaysOutOfTheReleasesOfOtherServices(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, manualRampPlan)
	s.apply(v1.withTag("v2", "order"))
	s.awaitState("Ramping", "waiting", "")
	s.act("abort")
	s.awaitState("", "aborted", "")

	both, onlyStock := v1.withTag("v2", "order", "stock"), v1.withTag("v2", "stock")
	s.appliedCode[onlyStock.expectedCodeOnPath()] = true
	s.apply(both)
	s.awaitState("Ramping", "waiting", "")
	s.killLeader()
	s.awaitServed(v1, onlyStock)
	s.act("promote")
	s.awaitCondition(v1alpha1.ConditionStalled, "order v2-", "aborted")
	s.awaitServed(onlyStock)

	s.act("retry")
	s.awaitState("Ramping", "waiting", "")
	s.awaitServed(onlyStock, both)
}
