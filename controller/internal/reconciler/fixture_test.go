package reconciler

import (
	"fmt"
	"log/slog"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/policy"
	"github.com/bluegreen-go/bluegreen/controller/internal/session"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	namespace   = "shop"
	channelName = "checkout"
	serviceName = "order"
)

// fixture is a Channel with one Deployment, in a Kubernetes and a Nacos that exist only in memory.
// Nacos is empty at first.
type fixture struct {
	t          *testing.T
	client     client.Client
	nacos      *store.Memory
	scope      *cluster.Scope
	reconciler *Reconciler
}

func newFixture(t *testing.T) *fixture {
	scheme := runtime.NewScheme()
	must(t, clientgoscheme.AddToScheme(scheme))
	must(t, v1alpha1.AddToScheme(scheme))
	labels := map[string]string{"app": serviceName}
	template := &appsv1.Deployment{ObjectMeta: named(serviceName), Spec: appsv1.DeploymentSpec{
		Paused: true, Replicas: new(int32(4)), Selector: &metav1.LabelSelector{MatchLabels: labels},
		Template: corev1.PodTemplateSpec{
			ObjectMeta: metav1.ObjectMeta{Labels: labels},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: serviceName, Image: "order:v1"}}},
		},
	}}
	object := &v1alpha1.Channel{ObjectMeta: named(channelName), Spec: v1alpha1.ChannelSpec{Deployments: []string{serviceName}}}
	object.UID = "uid"
	f := &fixture{t: t, nacos: store.NewMemory()}
	f.client = fake.NewClientBuilder().WithScheme(scheme).WithObjects(template, object).WithStatusSubresource(object).Build()
	f.scope = &cluster.Scope{Client: f.client, Namespace: namespace, Channel: channelName}
	f.reconciler = &Reconciler{Client: f.client, Events: &events.FakeRecorder{}, Session: session.Config{
		Backend: f.nacos, Policy: &policy.Policy{Channels: []string{namespace + "/" + channelName}}, Logger: slog.New(slog.DiscardHandler),
	}}
	t.Cleanup(f.reconciler.Close)
	return f
}

func named(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: namespace, Name: name} }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (f *fixture) view() *cluster.View {
	f.t.Helper()
	v, err := f.scope.Read(f.t.Context())
	must(f.t, err)
	return v
}

func (f *fixture) object() *v1alpha1.Channel {
	f.t.Helper()
	object := &v1alpha1.Channel{ObjectMeta: named(channelName)}
	must(f.t, f.client.Get(f.t.Context(), client.ObjectKeyFromObject(object), object))
	return object
}

func (f *fixture) editObject(edit func(*v1alpha1.Channel)) {
	f.t.Helper()
	object := f.object()
	edit(object)
	must(f.t, f.client.Update(f.t.Context(), object))
}

func (f *fixture) editTemplate(edit func(*appsv1.DeploymentSpec)) {
	f.t.Helper()
	d := f.view().Deployments[serviceName].DeepCopy()
	edit(&d.Spec)
	must(f.t, f.client.Update(f.t.Context(), d))
}

func (f *fixture) editPodStatus(name string, edit func(*corev1.PodStatus)) {
	f.t.Helper()
	pod := &corev1.Pod{ObjectMeta: named(name)}
	must(f.t, f.client.Get(f.t.Context(), client.ObjectKeyFromObject(pod), pod))
	edit(&pod.Status)
	must(f.t, f.client.Status().Update(f.t.Context(), pod))
}

func (f *fixture) setReplicas(n int32) {
	f.editTemplate(func(s *appsv1.DeploymentSpec) { s.Replicas = &n })
}

// deploy sets the image of the template, and gives the colour that code and one ready pod. The pod has
// the name of the colour.
func (f *fixture) deploy(color sdk.Color, tag string, scale cluster.Scale) {
	f.t.Helper()
	ctx := f.t.Context()
	f.editTemplate(func(s *appsv1.DeploymentSpec) { s.Template.Spec.Containers[0].Image = "order:" + tag })
	snapshot, err := f.scope.Snapshot(ctx, f.object(), f.view().Deployments[serviceName])
	must(f.t, err)
	must(f.t, f.scope.Save(ctx, &snapshot))
	must(f.t, f.scope.Apply(ctx, f.view(), cluster.Target{Color: color, Revision: &snapshot.Revision, Scale: scale}))

	d := f.view().Services[serviceName].Colors.Of(color)
	pod := &corev1.Pod{ObjectMeta: named(color.String()), Spec: d.Spec.Template.Spec}
	pod.Labels = map[string]string{appsv1.DefaultDeploymentUniqueLabelKey: "hash"}
	pod.OwnerReferences = []metav1.OwnerReference{{Kind: "ReplicaSet", Name: d.Name + "-hash", Controller: new(true)}}
	pod.Spec.NodeName = "node-" + color.String()
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	must(f.t, client.IgnoreAlreadyExists(f.client.Create(ctx, pod)))
}

// putReports lets the pod of each colour report that it follows the revision; 0: no rules.
func (f *fixture) putReports(revision int64) {
	for _, color := range sdk.Colors {
		r := sdk.Report{Identity: sdk.Identity{Service: serviceName, Color: color, Host: color.String(), Boot: color.String()}}
		if revision > 0 {
			r.Channels = []sdk.ChannelReport{{Channel: channelName, Revision: revision}}
		}
		f.nacos.PutAgent(r)
	}
}

// createChannel stores an idle channel with revision 1 in Nacos.
func (f *fixture) createChannel() {
	f.t.Helper()
	_, err := store.New(f.nacos).Create(f.t.Context(), channelName, []string{serviceName})
	must(f.t, err)
}

func (f *fixture) reconcile() v1alpha1.ChannelStatus {
	f.t.Helper()
	key := client.ObjectKey{Namespace: namespace, Name: channelName}
	_, err := f.reconciler.Reconcile(f.t.Context(), reconcile.Request{NamespacedName: key})
	must(f.t, err)
	var object v1alpha1.Channel
	must(f.t, client.IgnoreNotFound(f.client.Get(f.t.Context(), key, &object)))
	return object.Status
}

// checkColors compares the replicas and images of the colours, such as "1×order:v2 4×order:v1".
func (f *fixture) checkColors(want string) {
	f.t.Helper()
	describe := func(d *cluster.Deployment) string {
		if d == nil {
			return "none"
		}
		return fmt.Sprintf("%d×%s", d.Replicas(), d.Spec.Template.Spec.Containers[0].Image)
	}
	colors := f.view().Services[serviceName].Colors
	if got := describe(colors.Blue) + " " + describe(colors.Green); got != want {
		f.t.Errorf("got the colours %s, want %s", got, want)
	}
}

func (f *fixture) checkStoredRevisions(want int) {
	f.t.Helper()
	var list appsv1.ControllerRevisionList
	must(f.t, f.client.List(f.t.Context(), &list))
	if got := len(list.Items); got != want {
		f.t.Errorf("got %d stored revisions, want %d", got, want)
	}
}
