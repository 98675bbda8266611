package reconciler

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	idleScale = cluster.ScaleOf(nil, nil)
	rampScale = cluster.Scale{Capacity: decision.Capacity{Blue: decision.Whole / 4, Green: decision.Whole}}
)

func newIdleFixture(t *testing.T) *fixture {
	f := newFixture(t)
	f.deploy(sdk.Green, "v1", idleScale)
	f.deploy(sdk.Blue, "v1", idleScale)
	f.createChannel()
	f.putReports(1)
	return f
}

func TestColorsKeepCodeAndCapacityWhileTheReleaseIsUnknown(t *testing.T) {
	for name, c := range map[string]struct {
		setUpNacos  func(*fixture)
		wantBlocker string
	}{
		"unavailable":                  {func(f *fixture) { f.nacos.SetError(errors.New("connection refused")) }, "connection refused"},
		"empty":                        {func(*fixture) {}, "none of the ready pods reports"},
		"empty, processes have rules":  {func(f *fixture) { f.putReports(7) }, "the document is gone"},
		"empty, processes restarted":   {func(f *fixture) { f.putReports(0) }, "the channel is missing"},
		"old backup, no reports yet":   {(*fixture).createChannel, "none of the ready pods reports"},
		"old backup, reports are back": {func(f *fixture) { f.createChannel(); f.putReports(7) }, "processes follow revision 7"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.deploy(sdk.Green, "v1", rampScale)
			f.deploy(sdk.Blue, "v2", rampScale)
			c.setUpNacos(f)

			status := f.reconcile()
			if status.Phase != phaseUnknown || len(status.Blockers) == 0 || !strings.Contains(status.Blockers[0], c.wantBlocker) {
				t.Errorf("got the phase %s and the blockers %q, want %s and %q", status.Phase, status.Blockers, phaseUnknown, c.wantBlocker)
			}
			f.checkColors("1×order:v2 4×order:v1")
			f.setReplicas(8)
			f.reconcile()
			f.checkColors("2×order:v2 8×order:v1")
			f.checkStoredRevisions(2)
		})
	}
}

func TestColorsShrinkWhenProcessesConfirmTheEndOfARelease(t *testing.T) {
	f := newIdleFixture(t)
	f.deploy(sdk.Green, "v1", rampScale)
	f.deploy(sdk.Blue, "v1", rampScale)
	if status := f.reconcile(); status.Phase != phaseIdle {
		t.Errorf("got the status %+v, want an idle channel", status)
	}
	f.checkColors("2×order:v1 2×order:v1")
}

func TestIdleColorsKeepAnOddTotalWhileNacosIsUnavailable(t *testing.T) {
	f := newIdleFixture(t)
	f.nacos.SetError(errors.New("connection refused"))
	f.setReplicas(5)
	f.reconcile()
	f.checkColors("3×order:v1 2×order:v1")
}

func TestOldRevisionsStayWhileNacosHasNoRecordOfARelease(t *testing.T) {
	f := newIdleFixture(t)
	f.deploy(sdk.Green, "v2", idleScale)
	f.deploy(sdk.Blue, "v2", idleScale)
	f.reconcile()
	f.checkStoredRevisions(2)
}

func TestDeletedColorIsCreatedAgainWithTheReleasedCode(t *testing.T) {
	f := newIdleFixture(t)
	must(t, f.client.Delete(t.Context(), &appsv1.Deployment{ObjectMeta: named("order-blue")}))
	f.editTemplate(func(s *appsv1.DeploymentSpec) { s.Template.Spec.Containers[0].Image = "order:not-released" })
	f.reconcile()
	f.checkColors("2×order:v1 2×order:v1")
}

func TestExitedPodIsDeadUnlessItsNodeIsUnreachable(t *testing.T) {
	f := newIdleFixture(t)
	for _, color := range sdk.Colors {
		pod := &corev1.Pod{ObjectMeta: named(color.String())}
		must(t, f.client.Get(t.Context(), client.ObjectKeyFromObject(pod), pod))
		pod.Status.Phase = corev1.PodFailed
		must(t, f.client.Status().Update(t.Context(), pod))
	}
	must(t, f.client.Create(t.Context(), &corev1.Node{
		Name:   "node-blue",
		Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}},
	}))
	if got, want := f.view().Inventory().Alive[serviceName], []string{"blue"}; !slices.Equal(got, want) {
		t.Errorf("got the live hosts %q, want %q", got, want)
	}
}

func TestOnlyAReleaseOrAnEditRewritesThePodsOfAColor(t *testing.T) {
	f := newFixture(t)
	spread := []corev1.TopologySpreadConstraint{{LabelSelector: &metav1.LabelSelector{}}}
	f.editTemplate(func(s *appsv1.DeploymentSpec) { s.Template.Spec.TopologySpreadConstraints = spread })
	f.deploy(sdk.Green, "v1", idleScale)
	f.deploy(sdk.Blue, "v1", idleScale)
	blue, green := f.view().Deployments["order-blue"].DeepCopy(), f.view().Deployments["order-green"].DeepCopy()
	blue.Spec.Template.Spec.Affinity, blue.Spec.Template.Spec.TopologySpreadConstraints = nil, spread // as the released controller wrote it
	green.Spec.Template.Spec.Containers[0].Image = "order:edited"
	must(t, errors.Join(f.client.Update(t.Context(), blue), f.client.Update(t.Context(), green)))
	f.reconciler.Env = []corev1.EnvVar{{Name: "BLUE_GREEN_NACOS_NAMESPACE", Value: "empty"}}

	if status := f.reconcile(); status.Phase != phaseUnknown || !meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionOutdated) {
		t.Errorf("got the status %+v, want an unknown phase and outdated pods", status)
	}
	if got := f.view().Deployments["order-blue"].Spec.Template; !equality.Semantic.DeepEqual(got, blue.Spec.Template) {
		t.Errorf("got the pod template %+v, want %+v", got, blue.Spec.Template)
	}
	f.checkColors("2×order:v1 2×order:v1")
}

func TestImportedVariablesReplaceTheSettingsOfTheController(t *testing.T) {
	f := newFixture(t)
	f.scope.Env = []corev1.EnvVar{{Name: "BLUE_GREEN_NACOS_ADDR", Value: "a"}, {Name: "BLUE_GREEN_NACOS_GROUP", Value: "b"}}
	must(t, f.client.Create(t.Context(), &corev1.ConfigMap{ObjectMeta: named("common"), Data: map[string]string{"NACOS_ADDR": "own"}}))
	f.editTemplate(func(s *appsv1.DeploymentSpec) {
		s.Template.Spec.Containers[0].EnvFrom = []corev1.EnvFromSource{{Prefix: "BLUE_GREEN_", ConfigMapRef: &corev1.ConfigMapEnvSource{Name: "common"}}}
	})
	f.deploy(sdk.Blue, "v1", idleScale)
	if got := f.view().Deployments["order-blue"].Spec.Template.Spec.Containers[0].Env; slices.Contains(got, f.scope.Env[0]) || !slices.Contains(got, f.scope.Env[1]) {
		t.Errorf("got the variables %v, want the group without the address", got)
	}
}

func TestDeployNowChangesBothColorsWithoutNacos(t *testing.T) {
	f := newFixture(t)
	f.deploy(sdk.Green, "v1", rampScale)
	f.deploy(sdk.Blue, "v2", rampScale)
	f.nacos.SetError(errors.New("connection refused"))
	f.editTemplate(func(s *appsv1.DeploymentSpec) { s.Template.Spec.Containers[0].Image = "order:fix" })
	f.editObject(func(ch *v1alpha1.Channel) {
		ch.Annotations = map[string]string{v1alpha1.AnnotationAction: v1alpha1.ActionDeployNow}
	})
	for range 3 {
		if got := f.reconcile().Phase; got != phaseReplacing {
			t.Errorf("got the phase %s, want %s", got, phaseReplacing)
		}
		f.checkColors("1×order:fix 4×order:fix")
	}
	if got := f.object().Annotations; len(got) > 0 {
		t.Errorf("got the annotations %v, want none", got)
	}
}

func TestDeletionEndsWithoutNacosAndWithoutPods(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newIdleFixture(t)
		f.reconcile()
		f.nacos.SetError(errors.New("connection refused"))
		object := f.object()
		must(t, f.client.Delete(t.Context(), object))
		f.reconcile()
		f.checkColors("2×order:v1 2×order:v1")
		time.Sleep(removalLimit + time.Second)
		f.reconcile()
		f.reconcile()
		if err := f.client.Get(t.Context(), client.ObjectKeyFromObject(object), object); !apierrors.IsNotFound(err) || f.view().Deployments[serviceName].Spec.Paused {
			t.Errorf("got the status %+v and the error %v, want no Channel and a resumed template", object.Status, err)
		}
	})
}

func TestNewSyncIDHidesTheResultOfEarlierManifests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newIdleFixture(t)
		f.editObject(func(ch *v1alpha1.Channel) {
			ch.Spec.SyncID, ch.Spec.Deployments = "2", []string{serviceName, "missing"}
		})
		for _, isStalled := range []bool{false, true} {
			got := f.reconcile().Conditions
			if meta.IsStatusConditionTrue(got, v1alpha1.ConditionStalled) != isStalled || meta.IsStatusConditionTrue(got, v1alpha1.ConditionReconciling) == isStalled {
				t.Errorf("got the conditions %+v, want stalled = %v, and otherwise reconciling", got, isStalled)
			}
			time.Sleep(defaultCollect)
		}
	})
}

func TestAdoptionEndsAfterAnInterruptionBetweenTheColors(t *testing.T) {
	f := newIdleFixture(t)
	f.setReplicas(2)
	r, err := f.scope.Load(t.Context(), serviceName, f.view().Code().Green[serviceName])
	must(t, err)
	must(t, f.scope.Apply(t.Context(), f.view(), cluster.Target{Color: sdk.Green, Revision: r, Scale: idleScale, IsAdopting: true}))
	if status := f.reconcile(); f.view().Services[serviceName].IsAdopting() {
		t.Errorf("got a colour that is still being adopted, with the blockers %q", status.Blockers)
	}
}
