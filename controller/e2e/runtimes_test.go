//go:build linux

package e2e

import (
	"fmt"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/kubelet"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

const serviceMonitorKind = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: servicemonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: ServiceMonitor, plural: servicemonitors}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
`

const orderMonitor = `
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: order}
spec: {selector: {matchLabels: {app.kubernetes.io/instance: order}}, endpoints: [{port: http}]}
`

// TestClusterChangesAfterTheAdoption changes the monitoring, the registry and the nodes under running versions.
func TestClusterChangesAfterTheAdoption(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, automaticPlan)
	s.kubectl("wait", "--for=condition=Unscraped=false", "--timeout=2m", "channel/"+channelName)
	s.kubectlApply(serviceMonitorKind)
	s.kubectl("wait", "--for=condition=Established", "--timeout=2m", "crd/servicemonitors.monitoring.coreos.com")
	s.kubectlApply(orderMonitor)
	order := client.MatchingLabels{"app": "order"}
	s.checkPinned(order)
	running := s.pods(namespace, client.MatchingLabels{v1alpha1.LabelChannel: channelName})

	s.announce("the registry deletes the index that containerd reports")
	s.Kubelet.ReplaceIndex(shopImage + "v1")
	s.kubectl("scale", "deployment/order", "--replicas=6")
	s.awaitCondition(v1alpha1.ConditionUnpinned, "no longer has its digest")
	s.awaitIdleReplicas("order", 6)

	s.announce("CRI-O on two architectures")
	for i, architecture := range []string{kubelet.AMD64, kubelet.ARM64, kubelet.AMD64, kubelet.ARM64, kubelet.AMD64} {
		must(t, s.Kubelet.SetRuntime(t.Context(), fmt.Sprint("node-", i+1), kubelet.CRIO, architecture))
	}
	s.awaitCondition(v1alpha1.ConditionUnpinned, "amd64 and arm64")
	s.awaitCondition(v1alpha1.ConditionUnscraped, "ServiceMonitor "+namespace+"/order through Service order")
	s.checkNotRestarted(running)
	v2 := v1.withTag("v2", "order")
	s.apply(v2)
	s.awaitIdle(v2, "completed")
	s.awaitCondition(v1alpha1.ConditionUnpinned, shopImage+"v2 keeps its tag")
}
