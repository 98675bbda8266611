//go:build linux

package e2e

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

func TestReleasesAddAndRemoveAService(t *testing.T) {
	skipUnlessSoak(t)
	// Without expect, the gate health asks an operator whether the changed call is intended.
	const plan = "{ramp: {steps: [25], hold: 2s}, gates: [{name: health, health: {expect: [stock calls points]}}], " + shortWaits + "}"
	s, v1 := startAdoptedShop(t, plan)

	s.announce("a release adds points")
	v2 := v1.withEditedService("stock", func(s *service) { s.Tag, s.Next = "v2", "points" })
	v2.Services = append(v2.Services, service{Name: "points", Tag: "v2", Replicas: 2, IsPaused: true})
	s.apply(v2, channelObject(channelName, "order, payment, stock, points", plan))
	first := s.awaitIdle(v2, "completed").Release
	for _, now := range s.timeline.allSamples() {
		if now.servingPods[podGroup{"points", ""}] > 0 {
			t.Fatalf("points has a pod without a colour: %v", now)
		}
	}

	s.announce("a release removes points")
	v3 := v1.withTag("v3", "stock")
	s.kubectl("delete", "deployment", "points")
	s.apply(v3, channelObject(channelName, "order, payment, stock", plan))
	s.awaitChannel(channelName, "the next release begins", func(ch *v1alpha1.Channel) bool { return ch.Status.Release != first })
	s.awaitIdle(v3, "completed")
	s.awaitPods(namespace, client.MatchingLabels{"app": "points"}, 0)
	s.Await("the Deployments of points are deleted", func() error {
		if got := s.kubectl("get", "deployments", "-o", "name"); strings.Contains(got, "points") {
			return fmt.Errorf("got %q", got)
		}
		return nil
	})
}

func TestManualRollbackPersistsWhileManifestsHaveNewCode(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, automaticPlan)
	v2 := v1.withTag("v2", "order")
	v2.Setting = "new"
	s.apply(v2)
	release := s.awaitIdle(v2, "completed").Release

	s.announce("bluegreen rollback")
	s.bluegreen("rollback", channelName)
	s.awaitState("Idle", "rolled-back", "")
	s.awaitIdleReplicas("order", 4)
	s.apply(v2)
	// Three samples take longer than the time for which the controller collects changes.
	for range 3 {
		s.awaitServed(v1)
	}
	status := s.awaitState("", "", "")
	if status.Release != release || status.Phase != "Idle" || !meta.IsStatusConditionFalse(status.Conditions, v1alpha1.ConditionReady) {
		t.Errorf("got the status %+v, want an idle channel that is not ready, and no further release", status)
	}

	s.announce("revert")
	s.apply(v1)
	s.awaitIdle(v1, "rolled-back")
}

func TestAbortAndRetryByAnnotation(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, manualRampPlan)
	v2, v3 := v1.withTag("v2", "order"), v1.withTag("v2", "order").withTag("v3", "stock")
	s.apply(v2)
	first := s.awaitState("Ramping", "waiting", "blue=25% green=75%").Release
	s.act("abort")
	s.awaitState("", "aborted", "")
	s.awaitServed(v1)
	s.act("retry")
	s.awaitState("Ramping", "waiting", "blue=25% green=75%")

	s.announce("a change of another service waits for the end of the release")
	s.apply(v3)
	for range 3 {
		s.awaitServed(v1, v2)
	}
	s.act("promote")
	s.awaitChannel(channelName, "the next release begins", func(ch *v1alpha1.Channel) bool { return ch.Status.Release != first })
	s.awaitState("Ramping", "waiting", "blue=25% green=75%")
	s.awaitServed(v2, v3)
	s.act("promote")
	s.awaitIdle(v3, "completed")
}

// autoscalerManifest asks for one pod of order for each megabyte that its pods use together.
const autoscalerManifest = `
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: order}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: order}
  maxReplicas: 8
  metrics:
    - {type: Resource, resource: {name: memory, target: {type: AverageValue, averageValue: 1M}}}
`

func TestAutoscalerSetsTotalReplicasDuringRelease(t *testing.T) {
	skipUnlessSoak(t)
	v1 := initialManifests().withEditedService("order", func(s *service) { s.Replicas = 0 })
	v2 := v1.withTag("v2", "order")
	s := startShop(t, v1)
	var demand atomic.Int64 // in pods
	demand.Store(2)
	s.ServeMemoryMetrics(func(pods int64) int64 { return demand.Load() * 1e6 / pods })
	s.kubectlApply(autoscalerManifest)
	s.awaitPods(namespace, client.MatchingLabels{"app": "order"}, 2)
	s.installChart("--set", "panel.enabled=false,metrics.enabled=false")
	s.adopt(v1, "{ramp: {steps: [50], manual: true}, "+shortWaits+"}")
	s.awaitIdleReplicas("order", 2)
	demand.Store(3)
	s.awaitIdleReplicas("order", 3)

	s.apply(v2)
	s.awaitState("Ramping", "waiting", "blue=50% green=50%")
	s.announce("the load doubles")
	demand.Store(6)
	s.awaitPods(namespace, colorLabels("order", "green"), 6)
	s.awaitPods(namespace, colorLabels("order", "blue"), 3)
	s.act("promote")
	s.awaitIdle(v2, "completed")
	s.awaitIdleReplicas("order", 6)
	s.announce("the load falls")
	demand.Store(2)
	s.awaitIdleReplicas("order", 2)
}
