package reconciler

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

func (f *fixture) reportImage(pod, imageID string, startedAt time.Time) {
	f.editPodStatus(pod, func(s *corev1.PodStatus) {
		running := &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(startedAt)}
		s.ContainerStatuses = []corev1.ContainerStatus{{Name: serviceName, ImageID: imageID, State: corev1.ContainerState{Running: running}}}
	})
}

func TestRunningVersionIsPinnedWithoutARollingUpdate(t *testing.T) {
	f := newIdleFixture(t)
	rs := &appsv1.ReplicaSet{ObjectMeta: named("order-blue-hash"), Spec: appsv1.ReplicaSetSpec{Template: f.view().Deployments["order-blue"].Spec.Template}}
	rs.OwnerReferences = []metav1.OwnerReference{{Kind: "Deployment", Name: "order-blue", Controller: new(true)}}
	must(t, f.client.Create(t.Context(), rs))
	replacesPods := func() bool {
		d := f.view().Deployments["order-blue"]
		return !d.Spec.Paused && !equality.Semantic.DeepEqual(d.Spec.Template, d.ReplicaSets[0].Spec.Template)
	}
	f.reportImage("blue", "order@sha256:old", time.Time{})
	f.setReplicas(8)
	for _, want := range []string{"2×order:v1@sha256:old", "4×order:v1@sha256:old", "4×order:v1@sha256:old"} {
		f.reconcile()
		if f.checkColors(want + " " + want); replacesPods() {
			t.Fatal("got a rolling update, want the same pods")
		}
	}
	if f.view().Deployments["order-blue"].Spec.Paused {
		t.Error("the colour is still paused")
	}

	f.reportImage("blue", "order@sha256:moved", time.Now().Add(time.Hour))
	f.reconcile()
	if f.checkColors("4×order:v1@sha256:old 4×order:v1@sha256:old"); !replacesPods() {
		t.Error("got the same pods, want a rolling update after a restart with another image")
	}
}

func TestLoadedImageKeepsItsTagAndIsNamed(t *testing.T) {
	f := newIdleFixture(t)
	f.setReplicas(2)
	f.reportImage("blue", "sha256:local", time.Time{})
	if got := f.reconcile().Conditions; !meta.IsStatusConditionTrue(got, v1alpha1.ConditionUnpinned) || !meta.IsStatusConditionTrue(got, v1alpha1.ConditionReady) {
		t.Errorf("got the conditions %+v, want Unpinned and Ready", got)
	}
	f.checkColors("1×order:v1 1×order:v1")
}
