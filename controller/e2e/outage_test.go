//go:build linux

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// crash kills the processes of the services, and keeps their present code from starting again.
func (s *shop) crash(tag string, services ...string) {
	s.t.Helper()
	s.announce(fmt.Sprint("crash of ", services))
	s.kubectlApply(fmt.Sprintf("---\n"+`{apiVersion: v1, kind: ConfigMap, metadata: {name: faults, annotations: {%s: "false"}}, data: {BROKEN: %q}}`,
		v1alpha1.AnnotationTrack, strings.Join(services, ":"+tag+" ")+":"+tag))
	for _, name := range services {
		for _, pod := range s.pods(namespace, client.MatchingLabels{"app": name}) {
			s.Kubelet.Kill(&pod)
		}
		s.awaitBlocker("pod " + name)
	}
}

// awaitCode waits until all pods of a service serve with the tag.
func (s *shop) awaitCode(service, tag string) {
	s.t.Helper()
	s.Await("all pods of "+service+" have "+tag, func() error {
		for _, pod := range s.pods(namespace, client.MatchingLabels{"app": service}) {
			if image, _, _ := strings.Cut(pod.Spec.Containers[0].Image, "@"); !isServing(&pod) || image != shopImage+tag {
				return fmt.Errorf("got the pod %s", pod.Name)
			}
		}
		return nil
	})
}

func TestFixIsReleasedWhileServicesCrash(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, automaticPlan)
	s.kubectlApply(s.render(manifests{Setting: v1.Setting, Services: []service{{Name: "report", Tag: "v1", Replicas: 2}}}) +
		channelObject(channelName, "order, payment, stock, report", automaticPlan))
	s.awaitIdle(v1, "")
	v2 := v1.withTag("v2", "order")
	s.disturb(func() {
		s.crash("v1", "order", "report")
		s.apply(v2)
		s.awaitState("Redeploying", "", "")
	})
	s.awaitState("Idle", "completed", "")
	s.awaitServed(v2)
}

func TestFixReplacesAReleaseInWhichAServiceHasCrashed(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, manualRampPlan)
	v2 := v1.withTag("v2", "order")
	fixed, onlyFix := v2.withTag("v2", "payment"), v1.withTag("v2", "payment")
	s.appliedCode[onlyFix.expectedCodeOnPath()] = true
	s.apply(v2)
	s.awaitState("Ramping", "waiting", "")
	s.disturb(func() {
		s.crash("v1", "payment")
		s.apply(fixed)
		s.awaitState("Redeploying", "", "")
	})
	s.awaitState("Ramping", "waiting", "blue=25% green=75%") // order has not skipped its ramp
	s.awaitServed(onlyFix, fixed)
	s.act("promote")
	s.awaitIdle(fixed, "completed")
}

// unavailableNacos is a closed port in the network namespace of the test.
const unavailableNacos = "nacos.address=127.0.0.1:8847"

func TestDeployNowNeedsNoNacosAndEndsTheRelease(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, manualRampPlan)
	v3 := v1.withTag("v3", "order")
	s.apply(v1.withTag("v2", "order"))
	s.awaitState("Ramping", "waiting", "")
	s.upgradeChart(unavailableNacos, 2)
	s.awaitState("Unknown", "", "")
	s.disturb(func() {
		s.apply(v3)
		s.act(v1alpha1.ActionDeployNow)
		s.awaitCode("order", "v3")
		s.upgradeChart("nacos.address="+nacosAddress, 2)
		s.awaitCondition(v1alpha1.ConditionOutdated, "earlier settings")
		s.act(v1alpha1.ActionDeployNow)
		s.awaitCondition(v1alpha1.ConditionReady)
		s.awaitCode("order", "v3")
	})
	s.awaitIdle(v3, "abandoned")
	s.apply(v1)
	s.awaitState("Ramping", "waiting", "")
	s.awaitServed(v3, v1)
}

func TestDeletionEndsInAFailedReleaseAndKeepsTheServingPods(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, automaticPlan)
	s.apply(v1.withTag("missing", "order"))
	s.awaitState("Deploying", "failed", "")
	s.kubectl("delete", "channel", channelName, "--timeout=4m")
	s.awaitServed(v1)
	s.awaitPods(namespace, colorLabels("order", "green"), 3) // as in a rolling update with maxUnavailable: 25%
	v2 := v1.withTag("v2", "order")
	s.timeline = nil
	s.apply(v2)
	s.awaitCode("order", "v2")
	s.awaitServed(v2)
}

func TestRotatedSecretReachesThePods(t *testing.T) {
	skipUnlessSoak(t)
	m := initialManifests()
	s := startShop(t, m)
	rotate := func(password string) {
		m.Setting = password
		s.appliedCode[m.expectedCodeOnPath()] = true
		s.kubectlApply("---\n{apiVersion: v1, kind: Secret, metadata: {name: password}, stringData: {SETTING: " + password + "}}")
	}
	rotate(m.Setting)
	s.installChart("--set", "panel.enabled=false,metrics.enabled=false")
	s.adopt(m, manualRampPlan)
	rotate("second")
	s.awaitState("Ramping", "waiting", "")
	s.awaitCondition(v1alpha1.ConditionOutdated, "order-green has earlier values of Secret password", v1alpha1.ActionDeployNow)
	s.kubectl("patch", "channel", channelName, "--type=merge", "-p", `{"spec": {"secrets": "Live"}}`)
	awaitRollout := func() {
		s.kubectl("rollout", "status", "deployment", "-l", v1alpha1.LabelColor)
		s.awaitCondition(v1alpha1.ConditionReady)
		s.awaitIdleReplicas("order", 4)
		s.awaitIdleReplicas("payment", 2)
	}
	s.disturb(func() { s.act(v1alpha1.ActionDeployNow); awaitRollout() })
	s.awaitIdle(m, "abandoned")

	s.announce("a live Secret needs only a restart")
	s.awaitPinned("order-blue", "order-green", "payment-blue", "payment-green")
	rotate("third")
	s.disturb(func() { s.kubectl("rollout", "restart", "deployment", "-l", v1alpha1.LabelColor); awaitRollout() })
	s.awaitIdle(m, "abandoned")
}
