package reconciler

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

func (f *fixture) push(tag string) {
	f.editTemplate(func(s *appsv1.DeploymentSpec) { s.Template.Spec.Containers[0].Image = "order:" + tag })
}

// checkService checks the state of order in the Channel's status, and the condition of its template.
func (f *fixture) checkService(state v1alpha1.ServiceState, status corev1.ConditionStatus, text string) {
	f.t.Helper()
	rows, conditions := f.object().Status.Services, f.view().Deployments[serviceName].Status.Conditions
	row := rows[slices.IndexFunc(rows, func(s v1alpha1.ServiceStatus) bool { return s.Name == serviceName })]
	if c := conditions[0]; row.State != state || c.Status != status || !strings.Contains(c.Message, text) || row.Message != c.Message {
		f.t.Errorf("got %+v and the condition %+v, want %s, %s and %q", row, c, state, status, text)
	}
}

func TestTemplateShowsTheStateOfItsService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := beginRelease(t)
		f.checkService(v1alpha1.ServiceInRelease, corev1.ConditionUnknown, "has 0% of the requests")
		f.act("abort")
		f.checkService(v1alpha1.ServiceRejected, corev1.ConditionFalse, "no service is known to be the cause")

		f.push("v3")
		if got := f.reconcile(); meta.IsStatusConditionTrue(got.Conditions, v1alpha1.ConditionStalled) {
			t.Errorf("got the conditions %+v for a new template, want none about the rejected one", got.Conditions)
		}
		f.checkService(v1alpha1.ServiceWaiting, corev1.ConditionUnknown, "waits for further changes")
		f.push("v1")
		f.reconcileFor(2 * defaultCollect)
		f.checkService(v1alpha1.ServiceCurrent, corev1.ConditionTrue, "both colours run this template")
	})
}

func TestEachNewStateOfATemplateIsOneEvent(t *testing.T) {
	f, recorder := newIdleFixture(t), events.NewFakeRecorder(100)
	f.reconciler.Events = recorder
	for _, tag := range []string{"v1", "v1", "v2", "v2"} {
		f.push(tag)
		f.reconcile()
	}
	close(recorder.Events)
	var got []string
	for event := range recorder.Events {
		if reason := strings.Fields(event)[1]; reason == reasonReleased || reason == reasonWaiting {
			got = append(got, reason)
		}
	}
	if want := []string{reasonReleased, reasonWaiting}; !slices.Equal(got, want) {
		t.Errorf("got the events %q, want %q", got, want)
	}
}

func TestInvalidTemplateOfAnotherTeamStopsNoRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newIdleFixture(t)
		f.editObject(func(ch *v1alpha1.Channel) { ch.Spec.Deployments = []string{serviceName, "missing"} })
		f.push("v2")
		got := f.reconcileFor(2 * defaultCollect).Conditions
		f.checkService(v1alpha1.ServiceInRelease, corev1.ConditionUnknown, "is draining")
		if !meta.IsStatusConditionFalse(got, v1alpha1.ConditionValid) || !meta.IsStatusConditionTrue(got, v1alpha1.ConditionAccepted) {
			t.Errorf("got the conditions %+v, want an accepted Channel that is not valid", got)
		}
	})
}

func TestInvalidTemplateKeepsItsRunningVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newIdleFixture(t)
		f.editTemplate(func(s *appsv1.DeploymentSpec) {
			s.Template.Spec.Containers[0].EnvFrom = []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{Name: "key"}}}
		})
		if got := f.reconcileFor(2 * defaultCollect); got.Release != "" {
			t.Errorf("got the status %+v, want no release", got)
		}
		f.checkService(v1alpha1.ServiceInvalid, corev1.ConditionFalse, "keeps running")
		f.checkColors("2×order:v1 2×order:v1")
	})
}

func TestInterruptionRejectsNothingAfterARestartOfTheController(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := beginRelease(t)
		f.push("v3")
		first := f.reconcile().Release // it does not wait for further changes
		f.reconciler.forget(client.ObjectKeyFromObject(f.object()))
		f.push("v2")
		if got := f.reconcileFor(time.Minute); got.Release == first || len(got.Rejected) > 0 {
			t.Errorf("got the status %+v, want another release than %s, and no rejection", got, first)
		}
		f.checkService(v1alpha1.ServiceInRelease, corev1.ConditionUnknown, "version v2-")
	})
}

func TestVerdictKeepsTheGenerationOfItsRelease(t *testing.T) {
	s := &v1alpha1.ChannelStatus{Verdict: "order fails", Conditions: []metav1.Condition{{Type: v1alpha1.ConditionHealthy, Status: metav1.ConditionFalse, Reason: "Worse", ObservedGeneration: 3}}}
	(&findings{}).fill(s, 4)
	if got := meta.FindStatusCondition(s.Conditions, v1alpha1.ConditionHealthy); got.ObservedGeneration != 3 {
		t.Errorf("got %+v, want the generation 3", got)
	}
}

func TestFrequentPushesDelayAReleaseForALimitedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c collector
		for began := time.Now(); ; {
			s := decision.Situation{Templates: decision.Code{serviceName: time.Now().String()}}
			c.isCollected(s, time.Minute)
			time.Sleep(40 * time.Second)
			if got, want := c.isCollected(s, time.Minute), time.Since(began) >= maxCollectRounds*time.Minute; got != want {
				t.Fatalf("after %v: got collected = %v, want %v", time.Since(began), got, want)
			} else if got {
				return
			}
		}
	})
}
