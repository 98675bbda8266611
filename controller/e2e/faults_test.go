//go:build linux

package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// The plan allows 15 minutes for a deployment, which is longer than a test waits. So the step can only
// fail in time because of the pods' status.
func TestPodsThatCannotStartFailTheStepAndAFixReplacesTheRelease(t *testing.T) {
	skipUnlessSoak(t)
	s, v1 := startAdoptedShop(t, automaticPlan)
	for _, fault := range []struct{ tag, reason string }{{"missing", "ImagePullBackOff"}, {"v3-crashing", "CrashLoopBackOff"}} {
		s.announce("release of the image " + fault.tag)
		s.apply(v1.withTag(fault.tag, "payment"))
		s.awaitChannel(channelName, "the step has failed with "+fault.reason, func(ch *v1alpha1.Channel) bool {
			return ch.Status.State == "failed" && meta.IsStatusConditionTrue(ch.Status.Conditions, v1alpha1.ConditionBlocked) &&
				slices.ContainsFunc(ch.Status.Blockers, func(b string) bool { return strings.Contains(b, "payment") && strings.Contains(b, fault.reason) })
		})
		s.awaitServed(v1)
	}
	s.announce("fix")
	v3 := v1.withTag("v3", "payment")
	s.apply(v3)
	s.awaitIdle(v3, "completed")
	s.checkTotalCapacity(v1)
}

func TestInvalidChannelsAreRejectedWithoutSideEffects(t *testing.T) {
	skipUnlessSoak(t)
	const services = "order, payment, stock"
	s, v1 := startAdoptedShop(t, automaticPlan)
	valid, before := channelObject(channelName, services, automaticPlan), s.deploymentGenerations()
	for field, object := range map[string]string{
		"spec.deployments":    channelObject(channelName, "", "{}"),
		"spec.deployments[1]": channelObject(channelName, "order, other/payment", "{}"),
		"spec.collect":        strings.Replace(valid, collectTime, "soon", 1),
		"spec.colect":         strings.Replace(valid, "collect", "colect", 1),
	} {
		if out, err := s.Run(object, "kubectl", "-n", namespace, "apply", "-f", "-"); err == nil || !strings.Contains(out, field) {
			t.Errorf("a wrong %s: got %q and the error %v, want a refusal that names the field", field, out, err)
		}
	}
	for _, tt := range []struct{ name, deployments, plan, want string }{
		{channelName, services, "{ramp: {stepps: [10]}}", "spec.plan.ramp.stepps"},
		{channelName, services, "{gates: [{name: smoke, command: 'true'}]}", "allow.commands"},
		{channelName, services, "{gates: [{name: smoke, url: 'http://" + nacosAddress + "/'}]}", "allow.urls"},
		{channelName, services, "{deploy: {command: 'true'}}", "spec.plan.deploy.command"},
		{channelName, services + ", points", automaticPlan, "points"},
		{"unlisted", "gateway", automaticPlan, "metadata.name"},
	} {
		s.kubectlApply(channelObject(tt.name, tt.deployments, tt.plan))
		ch := s.awaitChannel(tt.name, "the condition Valid is false and names "+tt.want, func(ch *v1alpha1.Channel) bool {
			c := meta.FindStatusCondition(ch.Status.Conditions, v1alpha1.ConditionValid)
			return c != nil && c.Status == metav1.ConditionFalse && strings.Contains(c.Message, tt.want)
		})
		t.Log(meta.FindStatusCondition(ch.Status.Conditions, v1alpha1.ConditionValid).Message)
		s.awaitServed(v1)
	}
	s.kubectl("delete", "channel", "unlisted", "--timeout=5m")
	s.kubectlApply(valid)
	s.awaitIdle(v1, "")
	if after := s.deploymentGenerations(); !maps.Equal(after, before) {
		t.Errorf("the bad objects have changed the generations from %v to %v", before, after)
	}
}

func TestControllerContinuesAfterAKillInEachPhase(t *testing.T) {
	skipUnlessSoak(t)
	// Each phase lasts long enough to appear in the status.
	const plan = "{drain: {steps: [25], hold: 3s}, deploy: {warm: 3s}, ramp: {steps: [25], hold: 3s}, verify: {hold: 3s}, balance: {steps: [25], hold: 3s}, " + shortWaits + "}"
	v1 := initialManifests()
	v2 := v1.withTag("v2", "order", "payment")
	s := startShop(t, v1)
	s.installChart("--set", "panel.enabled=false,metrics.enabled=false")
	s.timeline = startTimeline(s)
	killed := map[string]bool{"": true, "Idle": true}
	killInEachPhaseUntil := func(state string) {
		for isOver := false; !isOver; {
			status := s.awaitChannel(channelName, fmt.Sprintf("a new phase begins, or the state is %q", state), func(ch *v1alpha1.Channel) bool {
				isOver = ch.Status.Phase == "Idle" && ch.Status.State == state
				return isOver || !killed[ch.Status.Phase]
			}).Status
			killed[status.Phase] = true
			s.killLeader()
		}
	}
	s.kubectlApply(channelObject(channelName, "order, payment, stock", plan))
	killInEachPhaseUntil("")
	s.awaitIdle(v1, "")
	s.apply(v2)
	killInEachPhaseUntil("completed")
	s.checkCapacity(s.awaitIdle(v2, "completed").Release, v2)
	s.apply(v1)
	killInEachPhaseUntil("rolled-back")
	s.awaitIdle(v1, "rolled-back")
	s.kubectl("delete", "channel", channelName, "--wait=false")
	s.awaitState("Removing", "", "")
	s.killLeader()
	s.awaitRemoval(v1)
	s.checkTotalCapacity(v1)
	for phase := range strings.FieldsSeq("Adopting Collecting Draining Deploying Ramping Verifying Redeploying Balancing Restoring Switching Returning") {
		if !killed[phase] {
			t.Errorf("the status never showed the phase %s, so the controller was not killed in it", phase)
		}
	}
}
