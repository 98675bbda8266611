package cluster

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/internal/test/messagetest"
)

func TestShortagesAreTranslatedExceptTheWordsOfKubernetes(t *testing.T) {
	describe := func(state corev1.ContainerState) pods.Pod {
		p := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "c"}}}}
		p.Name, p.Status.ContainerStatuses = "b", []corev1.ContainerStatus{{Name: "c", State: state}}
		return pods.Describe(p, "a", false, time.Time{})
	}
	for want, pod := range map[string]pods.Pod{
		"Deployment a 的 2 个 Pod 中有 1 个就绪": {IsReady: true},
		"就绪：Pod b：正在启动":                   describe(corev1.ContainerState{}),
		"Pod b：已运行，但未就绪":                  describe(corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}),
		"容器 c：Err: no such host":          describe(corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "Err", Message: "no such host"}}),
		"容器 c 已退出：Error":                  describe(corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Reason: "Error", ExitCode: 1}}),
	} {
		d := Deployment{Deployment: &appsv1.Deployment{}, Pods: []pods.Pod{pod}}
		d.Name = "a"
		messagetest.WantChinese(t, d.Shortage(2, "", 0).Text, want)
	}
}
