package pods

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestDescribeSaysWhyAPodIsMissingAndWhetherItMayRun(t *testing.T) {
	now := time.Unix(1000, 0)
	waiting := func(reason string, last *corev1.ContainerStateTerminated) corev1.PodStatus {
		return corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{
			Name: "app", State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}},
			LastTerminationState: corev1.ContainerState{Terminated: last},
		}}}
	}
	unscheduled := func(d time.Duration) corev1.PodStatus {
		return corev1.PodStatus{Conditions: []corev1.PodCondition{{
			Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: "Unschedulable", LastTransitionTime: metav1.NewTime(now.Add(-d)),
		}}}
	}
	crashing := waiting(reasonCrashLoop, &corev1.ContainerStateTerminated{ExitCode: 1})
	running := corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{Name: "app", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}}}
	exited := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1, Reason: "Error", Message: "cannot reach postgres://shop:hunter2@db"}}
	for _, c := range []struct {
		status                         corev1.PodStatus
		isUnreachable, isStuck, mayRun bool
		problem                        string
	}{
		{waiting("ImagePullBackOff", nil), false, true, true, "container app: ImagePullBackOff"},
		{crashing, false, true, false, "container app: CrashLoopBackOff"},
		{crashing, true, false, true, "node n1 is unreachable, so the pod may still be running"},
		{unscheduled(time.Second), false, false, true, "Unschedulable"},
		{unscheduled(time.Hour), false, true, true, "Unschedulable"},
		{corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{Name: "app", State: exited}}}, false, false, false, "container app has exited: Error: cannot reach postgres://db"},
		{running, false, false, true, "running, but not ready"},
	} {
		pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "n1", Containers: []corev1.Container{{Name: "app"}}}, Status: c.status}
		if got := Describe(pod, "order", c.isUnreachable, now); got.Problem.String() != c.problem || got.IsStuck != c.isStuck || got.MayRun != c.mayRun {
			t.Errorf("got %+v, want %q, stuck = %v, may run = %v", got, c.problem, c.isStuck, c.mayRun)
		}
	}
}

func TestPodHasFailedAlsoWhileKubernetesTriesAgain(t *testing.T) {
	waiting := func(reason string) corev1.ContainerState {
		return corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}}
	}
	running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	for name, c := range map[string]struct {
		status corev1.ContainerStatus
		want   bool
	}{
		"first pull":   {corev1.ContainerStatus{State: waiting("ContainerCreating")}, false},
		"first start":  {corev1.ContainerStatus{State: running}, false},
		"failed pull":  {corev1.ContainerStatus{State: waiting("ErrImagePull")}, true},
		"second start": {corev1.ContainerStatus{State: running, RestartCount: 1}, true},
	} {
		pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{}}}, Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{c.status}}}
		if got := Describe(pod, "order", false, time.Unix(1000, 0)).HasFailed; got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestDescribeSkipsAnInjectedSidecarAndFindsAFlappingProgram(t *testing.T) {
	start := metav1.NewTime(time.Unix(1000, 0))
	pod := &corev1.Pod{
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "proxy"}, {Name: "app", Env: []corev1.EnvVar{{Name: sdk.EnvVersion, Value: "v1"}}}}},
		Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{
			Name: "app", RestartCount: 2, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: start}},
			LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{StartedAt: start, FinishedAt: start}},
		}}},
	}
	for uptime, isBroken := range map[time.Duration]bool{time.Second: true, time.Hour: false} {
		if got := Describe(pod, "order", false, start.Add(uptime)); got.Version != "v1" || got.IsBroken != isBroken {
			t.Errorf("after %v: got %+v, want version v1 and broken = %v", uptime, got, isBroken)
		}
	}
}
