//go:build linux

package e2e

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// policyAndClaim requires a label of Deployments, and forbids the colours of the gateway.
const policyAndClaim = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: labels}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]
  validations:
    - expression: "'app.kubernetes.io/instance' in object.metadata.labels"
    - {expression: "!object.metadata.name.startsWith('gateway-')", message: the name is reserved}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: labels}
spec: {policyName: labels, validationActions: [Deny]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
`

func TestAdoptionRefusesWhatCannotWorkAndAcceptsTheRest(t *testing.T) {
	skipUnlessSoak(t)
	v1 := initialManifests().withEditedService("order", func(s *service) { s.Deployment = "shop-order" })
	s := startShop(t, v1)
	s.kubectlApply(policyAndClaim)
	s.installChart("--set", "panel.enabled=false,metrics.enabled=false")
	s.InjectSidecars()
	s.kubectlApply(s.render(manifests{Setting: v1.Setting, Services: []service{{Name: "writer", Tag: "v1"}, {Name: "single", Tag: "v1"}, {Name: "idle", Tag: "v1"}}}))
	s.kubectl("patch", "deployment/writer", "-p", "spec: {template: {spec: {volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}}")
	s.kubectl("patch", "deployment/single", "-p", "spec: {strategy: {type: Recreate, rollingUpdate: null}}")
	s.kubectl("scale", "deployment/idle", "--replicas=0")
	s.kubectlApply(channelObject(channelName, "stock, writer, single, gateway", "{}"))
	s.awaitCondition(v1alpha1.ConditionBlocked, "spec.template.spec.volumes[0]", "ReadWriteMany", "spec.strategy.type", "the name is reserved")
	if got := s.kubectl("get", "deployments", "-l", v1alpha1.LabelColor, "-o", "name"); got != "" {
		t.Errorf("got the colours %q of a refused Channel", got)
	}

	s.kubectlApply(channelObject(channelName, "shop-order, payment, stock, idle", manualRampPlan))
	s.timeline = startTimeline(s)
	s.awaitIdle(v1, "")
	v2 := v1.withTag("v2", "order")
	s.apply(v2, s.render(manifests{Setting: v1.Setting, Services: []service{{Name: "idle", Tag: "v2"}}}))
	s.awaitState("Ramping", "waiting", "blue=25% green=75%") // a service without pods is not down, so the ramp stays
	s.act("promote")
	s.awaitIdle(v2, "completed")
	s.kubectl("scale", "deployment/idle", "--replicas=2")
	s.awaitIdleReplicas("idle", 2)
}
