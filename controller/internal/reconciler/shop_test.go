package reconciler

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// shopPlan has no gate that needs requests, and short waits.
const shopPlan = `{
	"drain": {"steps": [25]}, "ramp": {"steps": [50], "hold": "0s"}, "verify": {"hold": "0s"}, "jitter": "100ms",
	"waits": {"clientTimeout": "1s", "quiet": "1s"}, "gates": [{"name": "health", "health": {"off": true}}]
}`

// shop is a fixture that runs whole releases in fake time. Each Deployment that is not paused has one pod, and each
// ready pod has a process with the SDK.
type shop struct {
	*fixture
	pods        map[string]*shopPod // by Deployment
	missing     string              // an image that cannot be pulled
	startedPods map[string]int      // by template
}

type shopPod struct {
	object  *corev1.Pod
	process *sdk.Client // nil: the image is missing
}

// newShop returns a Channel that has adopted order and further services, all with the tag v1.
func newShop(t *testing.T, services ...string) *shop {
	s := &shop{fixture: newFixture(t), pods: map[string]*shopPod{}, startedPods: map[string]int{}}
	t.Cleanup(func() {
		for _, pod := range s.pods {
			s.stopProcess(pod)
		}
	})
	must(t, s.client.Delete(t.Context(), &appsv1.Deployment{ObjectMeta: named(serviceName)}))
	s.editObject(func(ch *v1alpha1.Channel) {
		ch.Spec = v1alpha1.ChannelSpec{Collect: &metav1.Duration{Duration: time.Second}, Plan: &runtime.RawExtension{Raw: []byte(shopPlan)}}
	})
	for _, name := range append(services, serviceName) {
		s.add(name, false)
	}
	s.awaitIdle()
	return s
}

// add creates a Deployment, and lists it in the Channel. The controller adopts it, unless it is paused.
func (s *shop) add(name string, isPaused bool) {
	labels := map[string]string{"app": name}
	must(s.t, s.client.Create(s.t.Context(), &appsv1.Deployment{ObjectMeta: named(name), Spec: appsv1.DeploymentSpec{
		Paused: isPaused, Replicas: new(int32(1)), Selector: &metav1.LabelSelector{MatchLabels: labels},
		Template: corev1.PodTemplateSpec{
			ObjectMeta: metav1.ObjectMeta{Labels: labels},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: name, Image: name + ":v1"}}},
		},
	}}))
	s.editObject(func(ch *v1alpha1.Channel) { ch.Spec.Deployments = append(ch.Spec.Deployments, name) })
}

// unlist gives a Deployment its own pods again.
func (s *shop) unlist(name string) {
	s.editObject(func(ch *v1alpha1.Channel) {
		ch.Spec.Deployments = slices.DeleteFunc(ch.Spec.Deployments, func(listed string) bool { return listed == name })
	})
}

func (s *shop) remove(name string) {
	s.unlist(name)
	must(s.t, s.client.Delete(s.t.Context(), &appsv1.Deployment{ObjectMeta: named(name)}))
}

func (s *shop) push(name, tag string) {
	d := s.view().Deployments[name].DeepCopy()
	d.Spec.Template.Spec.Containers[0].Image = name + ":" + tag
	must(s.t, s.client.Update(s.t.Context(), d))
}

func (s *shop) act(action string) {
	s.editObject(func(ch *v1alpha1.Channel) { ch.Annotations = map[string]string{v1alpha1.AnnotationAction: action} })
	s.await("the action is taken", func(v1alpha1.ChannelStatus) bool { return len(s.object().Annotations) == 0 })
}

func (s *shop) restartController() { s.reconciler.forget(client.ObjectKeyFromObject(s.object())) }

// runPods does the work of Kubernetes.
func (s *shop) runPods() {
	deployments := s.view().Deployments
	for name, pod := range s.pods {
		d, have := deployments[name], pod.object.Spec.Containers[0]
		if d == nil || d.Spec.Paused || d.Spec.Template.Spec.Containers[0].Image != have.Image || pod.process == nil && have.Image != s.missing {
			s.stopProcess(pod)
			must(s.t, s.client.Delete(s.t.Context(), pod.object))
			delete(s.pods, name)
		}
	}
	for name, d := range deployments {
		if !d.Spec.Paused && s.pods[name] == nil {
			s.pods[name] = s.startPod(d.Deployment)
		}
	}
}

func (s *shop) startPod(d *appsv1.Deployment) *shopPod {
	service, container := d.Spec.Template.Labels["app"], d.Spec.Template.Spec.Containers[0]
	s.startedPods[service]++
	pod := &shopPod{object: &corev1.Pod{ObjectMeta: named(fmt.Sprint(d.Name, "-", s.startedPods[service])), Spec: d.Spec.Template.Spec}}
	pod.object.Labels = map[string]string{appsv1.DefaultDeploymentUniqueLabelKey: "hash"}
	pod.object.OwnerReferences = []metav1.OwnerReference{{Kind: "ReplicaSet", Name: d.Name + "-hash", Controller: new(true)}}
	state := corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff"}}
	if container.Image != s.missing {
		state = corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
		pod.object.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: metav1.Now()}}
		color, _ := sdk.ParseColor(d.Labels[v1alpha1.LabelColor]) // the pod of a template has none
		id := sdk.Identity{Service: service, Color: color, Version: pods.VersionOf(&container), Host: pod.object.Name}
		var err error
		pod.process, err = sdk.NewClient(id, s.nacos, sdk.WithReporter(s.nacos.Reporter()), sdk.WithLastGoodFile(""), sdk.WithLogger(s.reconciler.Session.Logger))
		must(s.t, err)
	}
	pod.object.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: container.Name, State: state}}
	must(s.t, s.client.Create(s.t.Context(), pod.object))
	return pod
}

func (s *shop) stopProcess(pod *shopPod) {
	if pod.process != nil {
		must(s.t, pod.process.Shutdown(context.Background()))
	}
}

// await reconciles until the status meets the condition.
func (s *shop) await(what string, holds func(v1alpha1.ChannelStatus) bool) v1alpha1.ChannelStatus {
	s.t.Helper()
	for began := time.Now(); ; {
		s.runPods()
		time.Sleep(2 * time.Second)
		synctest.Wait()
		status := s.reconcile()
		if holds(status) {
			return status
		}
		if time.Since(began) > 5*time.Minute {
			s.t.Fatalf("%s: that does not happen; got the pods %q and the status %+v", what, s.describePods(), status)
		}
	}
}

// awaitIdle waits until the controller has nothing left to do.
func (s *shop) awaitIdle() v1alpha1.ChannelStatus {
	s.t.Helper()
	idlePasses := 0
	return s.await("the channel is idle", func(status v1alpha1.ChannelStatus) bool {
		if idlePasses++; status.Phase != phaseIdle {
			idlePasses = 0
		}
		return idlePasses == 2 // the first one may show the objects from before its changes
	})
}

// describePods returns the images of the ready pods, such as "order:v1 order:v1 own/stock:v2". The pod of a template
// has the prefix "own/".
func (s *shop) describePods() string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(s.pods)) {
		if pod := s.pods[name]; pod.process != nil {
			prefix := map[sdk.Color]string{sdk.Neutral: "own/"}[pod.process.Identity().Color]
			all = append(all, prefix+pod.object.Spec.Containers[0].Image)
		}
	}
	return cmp.Or(strings.Join(all, " "), "none")
}

func (s *shop) checkPods(want string) {
	s.t.Helper()
	if got := s.describePods(); got != want {
		s.t.Errorf("got the pods %q, want %q", got, want)
	}
}
