//go:build linux

package e2e

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

func TestChartValuesRestartNoPod(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, automaticPlan)
	before := s.pods(namespace, nil)
	s.upgradeChart("nacos.group=OTHER,nacos.registryNamespace=services", 2)
	s.awaitCondition(v1alpha1.ConditionOutdated, "earlier settings")
	s.awaitServed(v1)
	s.upgradeChart("nacos.group=,nacos.namespace=empty", 2)
	s.awaitState("Unknown", "", "")
	s.awaitBlocker("none of the ready pods reports")
	s.upgradeChart("nacos.namespace=,nacos.registryNamespace=", 2)
	s.awaitIdle(v1, "")
	s.checkNotRestarted(before)
}

func TestDeletedOrForbiddenNamespaceDoesNotStopTheOthers(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, automaticPlan)
	s.CreateNamespace("preview")
	s.upgradeChart("channels={shop/checkout,preview/draft}", 2)
	preview := s.render(manifests{Services: []service{{Name: "draft", Tag: "v1", Replicas: 1}}}) + channelObject("draft", "draft", "{}")
	awaitPhase := func(phase string) {
		s.MustRun("", "kubectl", "wait", "-n", "preview", "channel/draft", "--for=jsonpath={.status.phase}="+phase, "--timeout=5m")
	}
	s.MustRun(preview, "kubectl", "apply", "-n", "preview", "-f", "-")
	awaitPhase("Idle")
	s.kubectl("delete", "namespace", "preview", "--timeout=4m")
	s.MustRun("", "kubectl", "delete", "pods", "--all", "-n", systemNamespace)
	s.awaitPods(systemNamespace, componentLabels("controller"), 2)
	scaled := v1.withEditedService("order", func(s *service) { s.Replicas = 6 })
	s.apply(scaled)
	s.awaitIdle(scaled, "")

	s.announce("the namespace returns without the Role")
	s.CreateNamespace("preview")
	s.MustRun(preview, "kubectl", "apply", "-n", "preview", "-f", "-")
	awaitPhase("Unknown")
	s.upgradeChart("controller.replicas=2", 2)
	awaitPhase("Idle")
}
