//go:build linux

package e2e

import (
	"fmt"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// TestPlainRollingUpdate runs without the controller. If it fails, the fault is in the test cluster
// or the SDK.
func TestPlainRollingUpdate(t *testing.T) {
	skipUnlessSoak(t)
	v1 := initialManifests()
	v2 := v1.withTag("v2", "order")
	s := startShop(t, v1)
	s.awaitServed(v1)
	s.apply(v2)
	s.kubectl("rollout", "status", "deployment/order")
	s.awaitPods(namespace, client.MatchingLabels{"app": "order"}, 4)
	s.awaitServed(v2)

	for tag, want := range map[string]string{"v3-crashing": "CrashLoopBackOff", "missing": "ImagePullBackOff"} {
		s.apply(v2.withTag(tag, "stock"))
		s.Await("a pod is in "+want, func() error {
			for _, pod := range s.pods(namespace, client.MatchingLabels{"app": "stock"}) {
				for _, c := range pod.Status.ContainerStatuses {
					if c.State.Waiting != nil && c.State.Waiting.Reason == want {
						return nil
					}
				}
			}
			return fmt.Errorf("got\n%s", s.kubectl("get", "pods"))
		})
	}
}
