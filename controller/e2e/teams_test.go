//go:build linux

package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// teams is a shop in which each service has its own team and its own tool. order uses kubectl and calls payment, which
// uses Flux. search uses Helm without a wait, as a HelmRelease does, and has no call to or from the others.
type teams struct {
	*shop
	git     manifests // without search, which is not on the path of the requests
	flux    *kustomization
	channel string // Flux applies it with payment
}

func startTeams(t *testing.T) *teams {
	t.Helper()
	git := manifests{Setting: "old", Services: []service{
		{Name: "gateway", Tag: "v1", Next: "order", Replicas: 1},
		{Name: "order", Tag: "v1", Next: "payment", Replicas: 1},
		{Name: "payment", Tag: "v1", Replicas: 1},
	}}
	s := startShop(t, git)
	c := &teams{shop: s, git: git, flux: &kustomization{shop: s}, channel: channelObject(channelName, "order, payment, search", manualRampPlan)}
	c.push("search", "v1")
	s.installChart("--set", "panel.enabled=false,metrics.enabled=false")
	s.announce("adoption")
	c.push("payment", "v1")
	s.timeline = startTimeline(s)
	s.awaitIdle(git, "")
	// The teams do not agree on their versions. Each request must still stay on one colour.
	for _, order := range []string{"v1", "v2"} {
		for _, payment := range []string{"v1", "v2", "v3-failing"} {
			s.appliedCode[git.withTag(order, "order").withTag(payment, "payment").expectedCodeOnPath()] = true
		}
	}
	return c
}

// push applies one team's commit with the tool of that team.
func (c *teams) push(name, tag string) {
	c.t.Helper()
	c.announce("push of " + name + " " + tag)
	if name == "search" {
		c.MustRun(service{Name: name, Tag: tag, Replicas: 1}.chartValues(c.t), "helm", "upgrade", "--install", name, c.serviceChart(), "-n", namespace, "-f", "-")
		return
	}
	c.git = c.git.withTag(tag, name)
	own := manifests{Setting: c.git.Setting, Services: slices.DeleteFunc(slices.Clone(c.git.Services), func(s service) bool { return s.Name != name })}
	if name == "payment" {
		c.flux.apply(c.render(own) + c.channel)
	} else {
		c.kubectlApply(c.render(own))
	}
}

// awaitStates waits until the release waits in its ramp, and order, payment and search have the states.
func (c *teams) awaitStates(want string) {
	c.t.Helper()
	c.awaitChannel(channelName, "the ramp waits, and the services are "+want, func(ch *v1alpha1.Channel) bool {
		var got []string
		for _, s := range ch.Status.Services {
			got = append(got, string(s.State))
		}
		return ch.Status.Phase == "Ramping" && ch.Status.State == "waiting" && strings.Join(got, " ") == want
	})
}

// awaitEvent waits until a Deployment has an event with the reason and the text.
func (c *teams) awaitEvent(name, reason, text string) {
	c.t.Helper()
	c.Await(fmt.Sprintf("%s has the event %s with %q", name, reason, text), func() error {
		if got := c.kubectl("get", "events", "--field-selector=involvedObject.kind=Deployment,involvedObject.name="+name+",reason="+reason); !strings.Contains(got, text) {
			return fmt.Errorf("got %q", got)
		}
		return nil
	})
}

func (c *teams) runPipeline(name string) (string, error) {
	return c.Run("", "env", "TIMEOUT=360", repositoryRoot+"/deploy/gitops/await-release.sh", namespace, name)
}

func TestThreeTeams(t *testing.T) {
	c := startTeams(t)
	c.revertInTheRamp()
	c.abortForOneTeam()
	c.revertAnEarlierRelease()
	c.failForOneTeam()
	c.outdateTheCRD()
	t.Logf("the events of order:\n%s", c.kubectl("events", "--for", "deployment/order"))
}

func (c *teams) revertInTheRamp() {
	v1, channel := c.git, c.channel
	c.channel = strings.Replace(channel, collectTime, "1h", 1) // both pushes go into one release, also on a busy machine
	c.setCollectTime("1h")
	c.push("order", "v2")
	c.push("payment", "v2")
	c.channel = channel
	c.setCollectTime(collectTime)
	c.awaitStates("InRelease InRelease Current")
	c.awaitEvent("payment", "Releasing", "has 25% of the requests")
	must(c.t, c.flux.startHealthCheck(c.t.Context(), "flux.yaml")()) // Flux is free for the next commit
	ctx, newRevision := context.WithCancel(c.t.Context())
	awaitResult := c.flux.startHealthCheck(ctx, "flux-wait.yaml")
	c.push("search", "v2")
	c.awaitEvent("search", "Waiting", "which changes order, payment")
	orderPods := c.pods(namespace, colorLabels("order", "blue"))
	if newRevision(); !errors.Is(awaitResult(), context.Canceled) {
		c.t.Error("the recipe that waits has ended during the ramp")
	}

	c.push("payment", "v1")
	c.awaitStates("InRelease Current Waiting")
	c.awaitServed(v1, c.git)
	c.checkNotRestarted(orderPods)
	must(c.t, c.flux.startHealthCheck(c.t.Context(), "flux-wait.yaml")())
}

func (c *teams) abortForOneTeam() {
	good := c.git
	c.push("payment", "v3-failing")
	awaitResult := c.flux.startHealthCheck(c.t.Context(), "flux-wait.yaml")
	c.awaitStates("InRelease Waiting Waiting")
	c.act("promote")
	if out, err := c.runPipeline("order"); err != nil {
		c.t.Errorf("the pipeline of order has failed: %v\n%s", err, out)
	}

	c.awaitStates("Current Rejected InRelease") // search continues without a push
	c.awaitServed(good)
	c.awaitEvent("payment", "Stopped", "for its own fault")
	if out, err := c.runPipeline("payment"); err == nil || !strings.Contains(out, "taken back") {
		c.t.Errorf("the pipeline of payment: got the error %v and %q, want a failure with its reason", err, out)
	}
	if err := awaitResult(); err == nil || !strings.Contains(err.Error(), "payment status: 'Failed'") {
		c.t.Errorf("Flux: got %v, want the failure of payment", err)
	}
}

func (c *teams) revertAnEarlierRelease() {
	c.announce("search refers to a Secret that does not exist")
	c.kubectl("patch", "deployment/search", "-p", "spec: {template: {spec: {volumes: [{name: key, secret: {secretName: key}}]}}}")
	c.awaitEvent("search", "Stopped", "this template is invalid")
	c.awaitCondition(v1alpha1.ConditionStalled)
	c.push("payment", "v2")
	must(c.t, c.flux.startHealthCheck(c.t.Context(), "flux.yaml")()) // neither the stalled Channel nor the earlier failure counts
	c.awaitStates("Current InRelease Invalid")

	before := c.git.withTag("v1", "payment")
	c.push("order", "v1")
	c.awaitStates("InRelease Waiting Invalid")
	c.awaitServed(before, before.withTag("v1", "order"))
	c.act("promote")
	c.awaitStates("Current InRelease Invalid") // the interrupted change follows by itself
}

func (c *teams) failForOneTeam() {
	c.push("payment", "missing")
	c.awaitState("Deploying", "failed", "")
	c.push("order", "v2")
	c.awaitStates("InRelease Rejected Invalid")
	c.awaitEvent("payment", "Stopped", "for its own fault; fix or revert it; release "+c.awaitRejection("missing-").Release+" was replaced after it had failed")

	c.push("payment", "v3-failing") // the gate has aborted it, and no other version was accepted since
	c.awaitRejection("v3-failing-")
	c.awaitStates("InRelease Rejected Invalid")
}

// awaitRejection waits until the only rejected change has a version with the prefix.
func (c *teams) awaitRejection(prefix string) v1alpha1.RejectedChange {
	c.t.Helper()
	return c.awaitChannel(channelName, "only "+prefix+" is rejected", func(ch *v1alpha1.Channel) bool {
		return len(ch.Status.Rejected) == 1 && strings.HasPrefix(ch.Status.Rejected[0].Version, prefix)
	}).Status.Rejected[0]
}

func (c *teams) outdateTheCRD() {
	c.announce("the CRD lacks fields")
	const remove = `{"op": "remove", "path": "/spec/versions/0/schema/openAPIV3Schema/properties/%s"}`
	c.kubectl("patch", "crd", "channels."+v1alpha1.Group, "--type=json", "-p",
		fmt.Sprintf("["+remove+","+remove+"]", "spec/properties/secrets", "status/properties/services/items/properties/previous"))
	c.killLeader() // a controller checks the CRD when it starts
	const want = "the CRD lacks spec.secrets, status.services.previous"
	c.awaitCondition(v1alpha1.ConditionOutdatedCRD, want)
	c.Await("the Channel has a warning", func() error {
		if got := c.kubectl("get", "events", "--field-selector=type=Warning,reason=OutdatedCRD"); !strings.Contains(got, want) {
			return fmt.Errorf("got %q", got)
		}
		return nil
	})
	c.kubectl("apply", "-f", chartDir+"/crds")
	c.awaitChannel(channelName, "the CRD is up to date", func(ch *v1alpha1.Channel) bool {
		return meta.IsStatusConditionFalse(ch.Status.Conditions, v1alpha1.ConditionOutdatedCRD)
	})
}
