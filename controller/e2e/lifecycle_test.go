//go:build linux

package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// TestLifecycle is the short pass: it takes three services from plain Deployments through a release,
// a rollback and an aborted release back to plain Deployments.
func TestLifecycle(t *testing.T) {
	v1 := initialManifests()
	v2 := v1.withTag("v2", "order", "payment")
	v2.Setting = "new"
	s := startShop(t, v1)
	s.installChart()
	s.adopt(v1, manualPlan)
	s.checkSelectors(4, 4, 1)
	s.awaitVerdicts("order", healthy)
	s.awaitVerdicts("gateway", healthy)
	s.checkPanel()
	s.checkMetrics()
	s.checkUpgradeKeepsToken()

	s.releaseWithDisturbances(v1, v2)

	s.announce("rollback by the old manifests")
	s.apply(v1)
	s.awaitIdle(v1, "rolled-back")

	s.releaseFaultyCode(v1)

	s.announce("removal")
	s.kubectl("delete", "channel", channelName, "--wait=false")
	s.awaitRemoval(v1)
	s.checkTotalCapacity(v1)
}

// releaseWithDisturbances releases v2. During the ramp it applies the manifests again, scales a
// service and kills the controller.
func (s *shop) releaseWithDisturbances(v1, v2 manifests) {
	s.announce("release of two images and a ConfigMap")
	stock, greenStock := s.replicaSetNames("stock"), s.pods(namespace, colorLabels("stock", "green"))
	s.apply(v2)
	release := s.awaitState("Ramping", "waiting", "blue=25% green=75%").Release
	s.awaitPods(namespace, colorLabels("order", "blue"), 1)
	s.awaitPods(namespace, colorLabels("order", "green"), 4)
	s.checkSelectors(4, 5, 0) // the Service selects green, and blue cannot lose its only pod
	s.checkPinned(colorLabels("order", "green"))
	firstNewPod := s.pods(namespace, colorLabels("order", "blue"))
	s.awaitVerdicts("order", progressing)
	if out := s.bluegreen("get", channelName); !strings.Contains(out, release) {
		s.t.Errorf("bluegreen get does not name the release %s:\n%s", release, out)
	}

	s.announce("the same manifests again")
	s.awaitPinned("order-blue", "payment-blue") // that changes the generations
	before := s.deploymentGenerations()
	for line := range strings.Lines(s.kubectlApply(s.render(v2) + channelObject(channelName, "order, payment, stock", manualPlan))) {
		// kubectl says "configured" for each PodDisruptionBudget with a selector.
		if !strings.HasSuffix(line, " unchanged\n") && !strings.HasPrefix(line, "poddisruptionbudget") {
			s.t.Errorf("kubectl apply of the same manifests: %s", line)
		}
	}
	s.awaitServed(v1, v2)
	if after := s.deploymentGenerations(); !maps.Equal(after, before) {
		s.t.Errorf("the same manifests have changed the generations from %v to %v", before, after)
	}

	s.announce("kubectl scale")
	s.kubectl("scale", "deployment/payment", "--replicas=3")
	s.awaitPods(namespace, colorLabels("payment", "green"), 3)
	s.awaitServed(v1, v2) // the new pod of the old code has the old setting

	s.act("promote")
	s.killLeader()
	s.awaitState("Ramping", "waiting", "blue=50% green=50%")
	s.awaitPods(namespace, colorLabels("payment", "blue"), 2)
	s.act("promote")
	s.awaitState("Verifying", "waiting", "blue=100% green=0%")
	s.awaitServed(v2)
	s.checkNotRestarted(append(greenStock, firstNewPod...))
	s.act("promote")
	if got := s.awaitIdle(v2.withEditedService("payment", func(s *service) { s.Replicas = 3 }), "completed").Release; got != release {
		s.t.Errorf("got the release %s at the end, want %s", got, release)
	}
	s.checkPinned(colorLabels("order", "green"))
	s.checkCapacity(release, v2)
	if got := s.replicaSetNames("stock"); !slices.Equal(got, stock) {
		s.t.Errorf("stock has not changed, but its ReplicaSets were %q and are %q", stock, got)
	}
}

func (s *shop) releaseFaultyCode(v1 manifests) {
	s.announce("release of faulty code")
	s.apply(v1.withTag("v3-failing", "payment"))
	s.awaitState("", "aborted", "")
	s.awaitChannel(channelName, "the condition Healthy is false and the verdict names payment", func(ch *v1alpha1.Channel) bool {
		return meta.IsStatusConditionFalse(ch.Status.Conditions, v1alpha1.ConditionHealthy) && strings.Contains(ch.Status.Verdict, "payment")
	})
	s.awaitVerdicts("payment", degraded)
	s.Await("a warning has the reason for the abort", func() error {
		if got := s.kubectl("get", "events", "--field-selector=type=Warning,reason=Aborted"); !strings.Contains(got, "payment") {
			return fmt.Errorf("got %q", got)
		}
		return nil
	})
	s.t.Logf("kubectl get channels:\n%s", s.kubectl("get", "channels"))
	s.awaitServed(v1)
	s.announce("revert")
	s.apply(v1)
	s.awaitIdle(v1, "given-up")
}

// awaitRemoval waits until the plain Deployments serve all requests again.
func (s *shop) awaitRemoval(m manifests) {
	s.t.Helper()
	s.Await("only the objects of the manifests are left", func() error {
		got := strings.Fields(s.kubectl("get", "channels,deployments,controllerrevisions,configmaps,secrets,services", "-o", "name"))
		want := []string{
			"deployment.apps/gateway", "deployment.apps/order", "deployment.apps/payment", "deployment.apps/stock",
			"configmap/kube-root-ca.crt", "configmap/settings",
			"service/gateway", "service/order", "service/payment", "service/stock",
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("got %q", got)
		}
		return nil
	})
	for _, service := range m.Services {
		s.awaitPods(namespace, client.MatchingLabels{"app": service.Name}, service.Replicas)
	}
	s.awaitServed(m)
}

// checkSelectors checks how many pods the Service and the disruption budget of order select.
func (s *shop) checkSelectors(inService, want int, evictions int32) {
	s.t.Helper()
	key := client.ObjectKey{Namespace: namespace, Name: "order"}
	var service corev1.Service
	must(s.t, s.Client.Get(s.t.Context(), key, &service))
	s.awaitPods(namespace, service.Spec.Selector, inService)
	s.Await("the disruption budget counts all pods of order", func() error {
		var budget policyv1.PodDisruptionBudget
		must(s.t, s.Client.Get(s.t.Context(), key, &budget))
		if got := budget.Status; int(got.ExpectedPods) != want || got.DisruptionsAllowed != evictions {
			return fmt.Errorf("got %+v, want %d pods and %d allowed disruptions", got, want, evictions)
		}
		return nil
	})
}

// checkNotRestarted checks that the pods still run their first process.
func (s *shop) checkNotRestarted(pods []corev1.Pod) {
	s.t.Helper()
	for _, pod := range pods {
		err := s.Client.Get(s.t.Context(), client.ObjectKeyFromObject(&pod), &pod)
		if err != nil || !isServing(&pod) || pod.Status.ContainerStatuses[0].RestartCount > 0 {
			s.t.Errorf("%s was stopped or restarted; error: %v", pod.Name, err)
		}
	}
}

// replicaSetNames returns the names of a service's ReplicaSets. Each pod template has its own, so a
// restart or a new version adds one.
func (s *shop) replicaSetNames(service string) []string {
	s.t.Helper()
	return strings.Fields(s.kubectl("get", "replicasets", "-l", "app="+service, "-o", "name"))
}

// deploymentGenerations returns the generation of each Deployment. It grows with each change of the spec.
func (s *shop) deploymentGenerations() map[string]int64 {
	s.t.Helper()
	var list appsv1.DeploymentList
	must(s.t, s.Client.List(s.t.Context(), &list, client.InNamespace(namespace)))
	all := map[string]int64{}
	for _, d := range list.Items {
		all[d.Name] = d.Generation
	}
	return all
}
