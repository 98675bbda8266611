//go:build linux

package e2e

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/traffic"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

const ingressManifest = `---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: %[1]s}
spec:
  rules:
    - http: {paths: [{path: %[2]s, pathType: Prefix, backend: {service: {name: %[1]s, port: {number: 8080}}}}]}
`

// TestEntryAndDNSNames releases an entry behind Traefik, and two services that are called by their DNS names
// over HTTP and gRPC. The plan has the default gates and waits.
func TestEntryAndDNSNames(t *testing.T) {
	skipUnlessSoak(t)
	v1 := manifests{Setting: "old", Services: []service{
		{Name: traffic.EntryService, Tag: "v1", Next: "order:8080", Replicas: 2},
		{Name: "order", Tag: "v1", Next: "stock:8080", Replicas: 2},
		{Name: "stock", Tag: "v1", Replicas: 2},
	}}
	v2 := v1.withTag("v2", traffic.EntryService, "order", "stock")
	s := startShopBehindIngress(t, v1)
	history := s.recordRules()

	s.announce("an Ingress to a service that is no entry")
	s.kubectlApply(fmt.Sprintf(ingressManifest, "order", "/unused"))
	s.awaitCondition(v1alpha1.ConditionUnrouted, "Service order", "Ingress order")
	s.kubectl("delete", "ingress", "order")

	s.announce("release")
	s.apply(v2)
	s.awaitState("Deploying", "", "")
	s.applyEntryService(v2, "--force-conflicts")
	s.awaitState("Ramping", "waiting", "blue=25% green=75%")
	s.applyEntryService(v2)
	s.applyEntryService(v2, "--force-conflicts")
	s.awaitServed(v1, v2)
	s.awaitChannel(channelName, "all callers follow", func(ch *v1alpha1.Channel) bool {
		return meta.IsStatusConditionFalse(ch.Status.Conditions, v1alpha1.ConditionUnrouted)
	})
	s.act("promote")
	s.awaitIdle(v2, "completed")
	s.awaitEntryColor("")

	s.announce("rollback")
	s.apply(v1)
	s.awaitIdle(v1, "rolled-back")

	s.announce("release of an entry that crashes")
	s.entryCrashesFrom = time.Now()
	s.apply(v1.withTag("v3-dying", traffic.EntryService))
	t.Log(s.awaitState("", "aborted", "").Blockers)
	s.entryCrashesUntil = time.Now()
	s.awaitEntryColor("green")
	s.awaitServed(v1)
	s.apply(v1)
	s.awaitIdle(v1, "given-up")
	s.checkNoRequestWithoutShare(history())
}

func startShopBehindIngress(t *testing.T, m manifests) *shop {
	s := newShop(t)
	s.StartNetwork()
	s.apply(m, fmt.Sprintf(ingressManifest, traffic.EntryService, "/"))
	s.installChart("--set", "panel.enabled=false,metrics.enabled=false")
	s.kubectlApply(channelObject(channelName, traffic.EntryService+", order, stock", "{ramp: {steps: [25], manual: true}}"))
	s.timeline = startTimeline(s)
	s.awaitCondition(v1alpha1.ConditionReady)
	s.load = traffic.Start("http://" + cluster.IngressAddress + traffic.Path)
	t.Cleanup(func() { s.checkRequests(s.load.Stop()) })
	s.awaitIdle(m, "")
	return s
}

// applyEntryService resets the selector of the entry as Flux and Helm 4 do, and waits until it is restored.
func (s *shop) applyEntryService(m manifests, flags ...string) {
	s.t.Helper()
	s.awaitEntryColor("green")
	text := s.MustRun(m.Services[0].chartValues(s.t), "helm", "template", traffic.EntryService, s.serviceChart(), "-f", "-", "-s", "templates/service.yaml")
	selector := s.MustRun(text, "kubectl", append([]string{"-n", namespace, "apply", "--server-side", "--field-manager=git", "-f", "-", "-o=jsonpath={.spec.selector}"}, flags...)...)
	began := time.Now()
	s.awaitEntryColor("green")
	s.t.Logf("a server-side apply with %q left the selector %s for %v", flags, selector, time.Since(began))
}

func (s *shop) awaitEntryColor(want string) {
	s.t.Helper()
	s.Await(fmt.Sprintf("the Service of the entry selects the colour %q", want), func() error {
		var service corev1.Service
		err := s.Client.Get(s.t.Context(), client.ObjectKey{Namespace: namespace, Name: traffic.EntryService}, &service)
		if err == nil && service.Spec.Selector[v1alpha1.LabelColor] != want {
			err = fmt.Errorf("got the selector %v", service.Spec.Selector)
		}
		return err
	})
}

// recordRules returns a function that lists the revisions of the channel so far.
func (s *shop) recordRules() func() []*sdk.Channel {
	source, err := nacos.Open(nacos.Config{Address: nacosAddress, CacheDir: s.t.TempDir()})
	must(s.t, err)
	reader, err := sdk.NewClient(sdk.Identity{Service: "test"}, source, sdk.WithLastGoodFile(""), sdk.WithLogger(s.Logger("rules")))
	must(s.t, err)
	reader.OnShutdown(sdk.StopClients, "nacos", source.Close)
	s.t.Cleanup(func() { must(s.t, reader.Shutdown(context.Background())) })
	var mu sync.Mutex
	var all []*sdk.Channel
	reader.Subscribe(func(rules *sdk.Rules) {
		mu.Lock()
		defer mu.Unlock()
		if ch := rules.Channel(channelName); ch != nil && (len(all) == 0 || all[len(all)-1].Revision < ch.Revision) {
			all = append(all, ch)
		}
	})
	return func() []*sdk.Channel {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(all)
	}
}

// checkNoRequestWithoutShare checks each colour from when it is out until it gets a share again.
func (s *shop) checkNoRequestWithoutShare(history []*sdk.Channel) {
	checked := 0
	for _, color := range sdk.Colors {
		var since time.Time
		for _, ch := range history {
			if since.IsZero() && ch.StageOf(color) == sdk.Out {
				since = ch.Publish.At.Add(time.Second) // the rules have whole seconds
			}
			if since.IsZero() || ch.Closing(color) {
				continue
			}
			for _, r := range slices.DeleteFunc(s.load.Since(since), func(r traffic.Request) bool { return r.End.After(ch.Publish.At) }) {
				if checked++; slices.ContainsFunc(r.Hops, func(h traffic.Hop) bool { return h.Color == color.String() }) {
					s.t.Fatalf("the request at %s has reached %s without a share: %+v", r.Start.Format(time.StampMilli), color, r.Answer)
				}
			}
			since = time.Time{}
		}
	}
	if s.t.Logf("%d requests while a colour had no share; none reached it", checked); checked == 0 {
		s.t.Error("no request was checked")
	}
}
