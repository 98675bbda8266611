package reconciler

import (
	"errors"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/release"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	idleScale = cluster.ScaleOf(nil, nil)
	rampScale = cluster.Scale{Capacity: release.Capacity{Blue: release.Whole / 4, Green: release.Whole}}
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
		ObjectMeta: metav1.ObjectMeta{Name: "node-blue"},
		Status:     corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}},
	}))
	if got, want := f.view().Inventory().Alive[serviceName], []string{"blue"}; !slices.Equal(got, want) {
		t.Errorf("got the live hosts %q, want %q", got, want)
	}
}
