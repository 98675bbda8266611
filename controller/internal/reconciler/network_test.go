package reconciler

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/registry/kubedns"
	"github.com/bluegreen-go/bluegreen/internal/request/hop"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// newNetworkFixture returns an idle channel with the Services api and metrics. Its pods report the section.
func newNetworkFixture(t *testing.T, section, content string) *fixture {
	f := newFixture(t)
	f.createChannel()
	for _, color := range sdk.Colors {
		f.deploy(color, "v1", cluster.ScaleOf(nil, nil))
		f.nacos.PutAgent(sdk.Report{
			Identity: sdk.Identity{Service: serviceName, Color: color, Host: color.String(), Boot: color.String()},
			Sections: map[string][]json.RawMessage{section: {json.RawMessage(content)}},
		})
	}
	f.createService("api", 8080)
	f.createService("metrics", 9090)
	f.reconcile()
	return f
}

func (f *fixture) createService(name string, port int32) {
	must(f.t, f.client.Create(f.t.Context(), &corev1.Service{ObjectMeta: named(name), Spec: corev1.ServiceSpec{
		Selector: map[string]string{"app": serviceName}, Ports: []corev1.ServicePort{{Port: 80, TargetPort: intstr.FromInt32(port)}},
	}}))
}

func (f *fixture) service(name string) *corev1.Service {
	f.t.Helper()
	service := &corev1.Service{ObjectMeta: named(name)}
	must(f.t, f.client.Get(f.t.Context(), client.ObjectKeyFromObject(service), service))
	return service
}

func (f *fixture) checkSelectedColor(service, want string) {
	f.t.Helper()
	if got := f.service(service).Spec.Selector; got[v1alpha1.LabelColor] != want || got["app"] != serviceName {
		f.t.Errorf("Service %s: got the selector %v, want the colour %q", service, got, want)
	}
}

// publishStep publishes a step of a release by hand, and reconciles.
func (f *fixture) publishStep(state sdk.State, blueShare int, blue, green sdk.Stage) v1alpha1.ChannelStatus {
	f.t.Helper()
	doc, err := store.New(f.nacos).Document(f.t.Context(), channelName)
	must(f.t, err)
	ch := doc.Clone()
	ch.Revision++
	ch.State, ch.Share, ch.Stage = state, sdk.PerColor[int]{Blue: blueShare, Green: 100 - blueShare}, sdk.PerColor[sdk.Stage]{Blue: blue, Green: green}
	text, err := ch.Document()
	must(f.t, err)
	f.nacos.Put(sdk.ChannelDataID(channelName), text)
	return f.reconcile()
}

func TestEntryServiceFollowsTheRelease(t *testing.T) {
	f := newNetworkFixture(t, hop.EntrySection, `{"port":8080}`)
	for _, step := range []struct {
		state       sdk.State
		blueShare   int
		blue, green sdk.Stage
		want        string
	}{
		{sdk.Active, 50, sdk.Full, sdk.Full, ""},
		{sdk.Active, 0, sdk.Out, sdk.Full, "green"},
		{sdk.Active, 100, sdk.Full, sdk.Registered, "green"},
		{sdk.Active, 100, sdk.Full, sdk.Out, "blue"},
		{sdk.Active, 100, sdk.Full, sdk.Registered, "blue"},
		{sdk.Idle, 50, sdk.Full, sdk.Full, ""},
	} {
		f.publishStep(step.state, step.blueShare, step.blue, step.green)
		f.checkSelectedColor("api", step.want)
		f.checkSelectedColor("api-blue", "blue")
		f.checkSelectedColor("metrics", "")

		applied := f.service("api")
		delete(applied.Spec.Selector, v1alpha1.LabelColor)
		must(t, f.client.Update(t.Context(), applied))
		must(t, cluster.RestoreSelector(t.Context(), f.client, client.ObjectKeyFromObject(applied)))
		f.checkSelectedColor("api", step.want)
	}
}

func TestEntryWithoutPodsGetsTheOtherColorWhenThatOpens(t *testing.T) {
	f := newNetworkFixture(t, hop.EntrySection, `{"port":8080}`)
	must(t, f.client.Delete(t.Context(), &corev1.Pod{ObjectMeta: named("green")}))
	f.publishStep(sdk.Active, 0, sdk.Out, sdk.Full)
	f.checkSelectedColor("api", "green")
	f.publishStep(sdk.Active, 0, sdk.Registered, sdk.Full)
	f.checkSelectedColor("api", "")
}

func TestDeletionDuringReleaseReturnsTheServices(t *testing.T) {
	f := newNetworkFixture(t, hop.EntrySection, `{"port":8080}`)
	f.publishStep(sdk.Active, 0, sdk.Out, sdk.Full)
	f.setReplicas(0)
	must(t, f.client.Delete(t.Context(), f.object()))
	f.reconcile()
	f.checkSelectedColor("api", "")
	var all corev1.ServiceList
	if must(t, f.client.List(t.Context(), &all)); len(all.Items) != 2 {
		t.Errorf("got %d Services, want the 2 of the user", len(all.Items))
	}
}

func TestServicesWhoseCallersCannotFollowAreNamed(t *testing.T) {
	f := newNetworkFixture(t, kubedns.UnroutedSection, `{"name":"api","caller":"10.244.0.9"}`)
	doc, err := store.New(f.nacos).Document(t.Context(), channelName)
	if got, want := fmt.Sprint(doc.DNS), "[{api shop order  [80]} {metrics shop order  [80]}]"; err != nil || got != want {
		t.Errorf("got the names %s and the error %v, want %s", got, err, want)
	}
	if got := f.reconcile(); !meta.IsStatusConditionFalse(got.Conditions, v1alpha1.ConditionUnrouted) {
		t.Errorf("got the conditions %+v before the release", got.Conditions)
	}
	exposed := f.service("api")
	exposed.Spec.Type = corev1.ServiceTypeLoadBalancer
	must(t, f.client.Update(t.Context(), exposed))
	f.createService("late", 8080)
	f.createService("late-blue", 8080)
	got := meta.FindStatusCondition(f.publishStep(sdk.Active, 0, sdk.Out, sdk.Full).Conditions, v1alpha1.ConditionUnrouted).Message
	for _, want := range []string{
		"Service api: clients reach it through its type LoadBalancer",
		"Service late: its colour needs the name late-blue", "Service late-blue: it was created or changed during the release",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q in it", got, want)
		}
	}
}

func TestServiceSendsPlainCallersToTheColorWithTheShare(t *testing.T) {
	f := newNetworkFixture(t, kubedns.UnroutedSection, `{"name":"api","caller":"10.244.0.9"}`)
	got := meta.FindStatusCondition(f.publishStep(sdk.Active, 0, sdk.Registered, sdk.Full).Conditions, v1alpha1.ConditionUnrouted)
	if got.Reason != "CallersFollowServices" || !strings.Contains(got.Message, "Service api has a caller without the SDK at 10.244.0.9") {
		t.Errorf("got the condition %+v, want one that names the caller", got)
	}
	f.checkSelectedColor("api", "green")
	f.checkSelectedColor("metrics", "")
	f.publishStep(sdk.Active, 100, sdk.Full, sdk.Registered)
	f.checkSelectedColor("api", "blue")

	untracked := f.service("api")
	untracked.Annotations[v1alpha1.AnnotationTrack] = "false"
	must(t, f.client.Update(t.Context(), untracked))
	if got := f.reconcile().Conditions; !meta.IsStatusConditionTrue(got, v1alpha1.ConditionUnrouted) {
		t.Errorf("got the conditions %+v, want Unrouted", got)
	}
	f.checkSelectedColor("api", "")
}

func TestHeadlessServiceWithAPlainCallerIsNamed(t *testing.T) {
	f := newNetworkFixture(t, kubedns.UnroutedSection, `{"name":"api","caller":"10.244.0.9"}`)
	headless := f.service("api")
	headless.Spec.ClusterIP = corev1.ClusterIPNone
	must(t, f.client.Update(t.Context(), headless))
	got := meta.FindStatusCondition(f.publishStep(sdk.Active, 0, sdk.Registered, sdk.Full).Conditions, v1alpha1.ConditionUnrouted)
	if got.Reason != "CallersIgnoreColours" || !strings.Contains(got.Message, "Service api: it is headless") {
		t.Errorf("got the condition %+v, want one that names the headless Service", got)
	}
	f.checkSelectedColor("api", "green")
}
