//go:build linux

package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/traffic"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/devstack"
)

const (
	namespace    = "shop"
	channelName  = "checkout"
	nacosAddress = "127.0.0.1:8848"
	collectTime  = "3s"
)

// shop is a cluster with Nacos and the test services, under load. At the end of the test it checks
// all requests.
type shop struct {
	*cluster.Cluster
	t            *testing.T
	startTime    time.Time
	nacos        *devstack.Server
	load         *traffic.Load
	appliedCode  map[string]bool // the code of all manifests that the test has applied
	timeline     *timeline       // nil until the channel exists
	rendered     map[service]string
	disturbances [][2]time.Time // the periods of [shop.disturb]

	// In this period, the new code of the entry crashes at each request.
	entryCrashesFrom, entryCrashesUntil time.Time
}

// newShop starts the cluster and Nacos.
func newShop(t *testing.T) *shop {
	t.Helper()
	skipUnlessEnabled(t)
	s := &shop{t: t, startTime: time.Now(), appliedCode: map[string]bool{}, rendered: map[service]string{}}
	s.Cluster = cluster.Start(t, images())
	s.nacos = devstack.RunT(t, devstack.WithAddr(nacosAddress), devstack.WithPushDelay(devstack.DefaultPushDelay), devstack.WithLogger(s.Logger("nacos")))
	must(t, s.nacos.Publish("DEFAULT_GROUP", traffic.Document, "old"))
	s.CreateNamespace(namespace)
	s.MustRun("", "helm", "create", s.serviceChart())
	return s
}

// startShop starts the services as plain Deployments.
func startShop(t *testing.T, m manifests) *shop {
	t.Helper()
	s := newShop(t)
	s.apply(m)
	urlOf := func(pod corev1.Pod) string { return "http://" + pod.Status.PodIP + ":8080" + traffic.Path }
	var pods []corev1.Pod
	for _, service := range m.Services {
		pods = append(pods, s.awaitPods(namespace, client.MatchingLabels{"app": service.Name}, max(service.Replicas, 1))...)
	}
	// Nacos pushes the instances to each pod separately, so one successful request does not prove that all pods have them.
	for _, pod := range pods {
		if pod.Labels["app"] == traffic.GRPCService || strings.HasPrefix(pod.Spec.Containers[0].Image, shopImage+"java") {
			continue
		}
		s.Await("pod "+pod.Name+" reaches the services that it calls", func() error {
			if answer := traffic.Call(t.Context(), httpClient, urlOf(pod)); answer.Error != "" {
				return fmt.Errorf("got the error %q", answer.Error)
			}
			return nil
		})
	}
	s.load = traffic.Start(urlOf(s.pods(namespace, client.MatchingLabels{"app": "gateway"})[0]))
	t.Cleanup(func() { s.checkRequests(s.load.Stop()) })
	return s
}

// startAdoptedShop also installs the chart, and lets the controller adopt the services.
func startAdoptedShop(t *testing.T, plan string) (*shop, manifests) {
	t.Helper()
	m := initialManifests()
	s := startShop(t, m)
	s.installChart("--set", "panel.enabled=false,metrics.enabled=false")
	s.adopt(m, plan)
	return s, m
}

func (s *shop) adopt(m manifests, plan string) {
	s.t.Helper()
	s.announce("adoption")
	s.kubectlApply(channelObject(channelName, "order, payment, stock", plan))
	s.timeline = startTimeline(s)
	s.awaitIdle(m, "")
}

// disturb calls f, which crashes services or replaces their code without a release. Requests may fail or
// mix code until f returns.
func (s *shop) disturb(f func()) {
	start := time.Now().Add(-time.Second) // includes the requests in flight
	defer func() { s.disturbances = append(s.disturbances, [2]time.Time{start, time.Now()}) }()
	f()
}

// awaitCondition waits until a condition of the Channel is true, and its message contains all texts.
func (s *shop) awaitCondition(kind string, texts ...string) {
	s.t.Helper()
	s.awaitChannel(channelName, fmt.Sprintf("the condition %s is true and contains %q", kind, texts), func(ch *v1alpha1.Channel) bool {
		c := meta.FindStatusCondition(ch.Status.Conditions, kind)
		return c != nil && c.Status == metav1.ConditionTrue && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(c.Message, text) })
	})
}

// announce logs the next part of a test.
func (s *shop) announce(what string) {
	s.t.Helper()
	s.t.Logf("%4.0fs ── %s", time.Since(s.startTime).Seconds(), what)
}

func (s *shop) kubectl(args ...string) string {
	s.t.Helper()
	return s.MustRun("", "kubectl", append([]string{"-n", namespace}, args...)...)
}

func (s *shop) kubectlApply(text string) string {
	s.t.Helper()
	return s.MustRun(text, "kubectl", "-n", namespace, "apply", "-f", "-")
}

// apply applies the manifests and further objects, as a GitOps tool does. On a busy machine, kubectl
// may need longer between two objects than the controller collects changes. So that time is one hour
// while kubectl runs.
func (s *shop) apply(m manifests, further ...string) {
	s.t.Helper()
	s.appliedCode[m.expectedCodeOnPath()] = true
	if s.timeline != nil {
		s.setCollectTime("1h")
		defer s.setCollectTime(collectTime)
	}
	s.kubectlApply(s.render(m) + strings.Join(further, ""))
}

func (s *shop) setCollectTime(duration string) {
	s.t.Helper()
	ch := &v1alpha1.Channel{Namespace: namespace, Name: channelName}
	must(s.t, s.Client.Patch(s.t.Context(), ch, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"collect":%q}}`, duration))))
}

// bluegreen runs the command and returns its output.
func (s *shop) bluegreen(args ...string) string {
	s.t.Helper()
	return s.MustRun("", imageProgramsDir("bluegreen")+"/bluegreen", append(args, "--nacos", nacosAddress)...)
}

// act gives the release an input by annotation, and waits until the controller has taken it.
func (s *shop) act(action string) {
	s.t.Helper()
	s.kubectl("annotate", "channel", channelName, v1alpha1.AnnotationAction+"="+action)
	s.awaitChannel(channelName, "the annotation is removed", func(ch *v1alpha1.Channel) bool { return ch.Annotations[v1alpha1.AnnotationAction] == "" })
}

func (s *shop) pods(namespace string, labels client.MatchingLabels) []corev1.Pod {
	s.t.Helper()
	var list corev1.PodList
	must(s.t, s.Cache.List(s.t.Context(), &list, client.InNamespace(namespace), labels))
	return list.Items
}

// isServing reports whether a pod is ready and not being deleted.
func isServing(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// awaitPods waits until the labels select exactly the given number of pods, and all are serving.
func (s *shop) awaitPods(namespace string, labels client.MatchingLabels, want int) (pods []corev1.Pod) {
	s.t.Helper()
	s.Await(fmt.Sprintf("%d pods have the labels %v", want, labels), func() error {
		pods = s.pods(namespace, labels)
		for _, pod := range pods {
			if !isServing(&pod) {
				return fmt.Errorf("%s is not serving: %v", pod.Name, pod.Status.ContainerStatuses)
			}
		}
		if len(pods) != want {
			return fmt.Errorf("got %d pods", len(pods))
		}
		return nil
	})
	return pods
}

func colorLabels(service, color string) client.MatchingLabels {
	return client.MatchingLabels{"app": service, v1alpha1.LabelChannel: channelName, v1alpha1.LabelColor: color}
}

// awaitIdleReplicas waits until a service has its replicas between releases, and no other pods.
func (s *shop) awaitIdleReplicas(service string, total int) {
	s.t.Helper()
	blue, green := (total+1)/2, max(total/2, 1)
	s.awaitPods(namespace, colorLabels(service, "blue"), blue)
	s.awaitPods(namespace, colorLabels(service, "green"), green)
	s.awaitPods(namespace, client.MatchingLabels{"app": service}, blue+green)
}

// awaitChannel waits until a Channel meets the condition and has a current status. It reads from the
// API server, so it never sees a state from before the test's last change.
func (s *shop) awaitChannel(name, what string, condition func(*v1alpha1.Channel) bool) (ch *v1alpha1.Channel) {
	s.t.Helper()
	s.Await(what, func() error {
		ch = &v1alpha1.Channel{}
		if err := s.Client.Get(s.t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, ch); err != nil {
			return err
		}
		if ch.Status.ObservedGeneration != ch.Generation || !condition(ch) {
			return fmt.Errorf("got the status %+v", ch.Status)
		}
		return nil
	})
	return ch
}

// awaitState waits until the release has the phase, state and share. An empty value matches any.
func (s *shop) awaitState(phase, state, share string) v1alpha1.ChannelStatus {
	s.t.Helper()
	matches := func(got, want string) bool { return want == "" || got == want }
	return s.awaitChannel(channelName, fmt.Sprintf("the phase is %q, the state %q and the share %q", phase, state, share), func(ch *v1alpha1.Channel) bool {
		return matches(ch.Status.Phase, phase) && matches(ch.Status.State, state) && matches(ch.Status.Share, share)
	}).Status
}

// awaitIdle waits until the last release has the state, and both halves serve the manifests with the
// replicas that these ask for.
func (s *shop) awaitIdle(m manifests, state string) v1alpha1.ChannelStatus {
	s.t.Helper()
	ch := s.awaitChannel(channelName, fmt.Sprintf("the channel is idle and ready, with the state %q", state), func(ch *v1alpha1.Channel) bool {
		return ch.Status.Phase == "Idle" && ch.Status.State == state && meta.IsStatusConditionPresentAndEqual(ch.Status.Conditions, v1alpha1.ConditionReady, metav1.ConditionTrue)
	})
	for _, service := range m.Services[1:] {
		if service.Replicas > 0 {
			s.awaitIdleReplicas(service.Name, service.Replicas)
		}
	}
	s.awaitServed(m)
	return ch.Status
}

// sampleSize is the number of requests from which a test tells which code is served. The chance that
// they all miss a colour with a share of 25 % is below 1 in 10 billion.
const sampleSize = 80

// awaitServed checks that the next requests get the code of each of the manifests, and no other.
func (s *shop) awaitServed(all ...manifests) (requests []traffic.Request) {
	s.t.Helper()
	start := time.Now()
	s.Await("enough requests are answered", func() error {
		if requests = s.load.Since(start); len(requests) < sampleSize {
			return fmt.Errorf("got %d requests", len(requests))
		}
		return nil
	})
	got, want := map[string]bool{}, map[string]bool{}
	for _, r := range requests {
		got[describeCodeOnPath(r.Hops)] = true
	}
	for _, m := range all {
		want[m.expectedCodeOnPath()] = true
	}
	if !maps.Equal(got, want) {
		s.t.Fatalf("the requests got the code %q, want %q", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
	}
	return requests
}

// checkRequests fails the test if a request has failed without faulty code, has mixed the code of two
// manifests, or has used both colours during a release.
func (s *shop) checkRequests(requests []traffic.Request) {
	const maxReported = 10
	var wrong, faulty, duringRelease int
	for _, r := range requests {
		isActive := len(r.Hops) > 0 && !slices.ContainsFunc(r.Hops, func(h traffic.Hop) bool { return !h.IsActive })
		if isActive {
			duringRelease++
		}
		var problem string
		switch code := describeCodeOnPath(r.Hops); {
		case slices.ContainsFunc(s.disturbances, func(d [2]time.Time) bool { return r.Start.After(d[0]) && r.Start.Before(d[1]) }):
		case r.Error == traffic.BrokenHop && r.Start.After(s.entryCrashesFrom) && r.Start.Before(s.entryCrashesUntil):
			faulty++
		case r.Error != "" && !strings.HasSuffix(r.Error, "-failing is faulty"):
			problem = "has failed"
		case !s.appliedCode[code]:
			problem = "has mixed old and new code"
		case isActive && slices.ContainsFunc(r.Hops, func(h traffic.Hop) bool { return h.Service != "gateway" && h.Color != r.Hops[1].Color }):
			problem = "has used both colours"
		case r.Error != "":
			faulty++
		}
		if problem == "" {
			continue
		}
		if wrong++; wrong <= maxReported {
			s.t.Errorf("the request at %.1fs (%s) %s: %+v", r.Start.Sub(s.startTime).Seconds(), r.Start.Format(time.StampMilli), problem, r.Answer)
		}
	}
	s.t.Logf("%d requests, %d of them during a release; %d failed in faulty code, %d other problems", len(requests), duringRelease, faulty, wrong)
}
