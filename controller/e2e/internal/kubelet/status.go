//go:build linux

package kubelet

import (
	"context"
	"encoding/json"
	"reflect"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// reportState writes the pod's status if the state of its container has changed.
func (w *worker) reportState(ctx context.Context, state corev1.ContainerState, isReady bool) {
	if isReady == w.status.Ready && reflect.DeepEqual(state, w.status.State) {
		return
	}
	status := &w.pod.Status
	if isReady != w.status.Ready || status.Conditions == nil {
		status.Conditions = podConditions(isReady)
	}
	w.status.State, w.status.Ready, w.status.Started = state, isReady, new(state.Running != nil)
	status.Phase, status.ContainerStatuses = w.phase(), []corev1.ContainerStatus{w.status}
	stateText, _ := json.Marshal(state) // cannot fail
	w.Log.Info("status", "phase", status.Phase, "ready", isReady, "state", stateText)
	w.retryRequest(ctx, "write the pod status", func() error {
		patch, err := json.Marshal(map[string]any{"status": status})
		if err != nil {
			return err
		}
		return w.Client.Status().Patch(ctx, w.pod.DeepCopy(), client.RawPatch(types.StrategicMergePatchType, patch))
	})
}

func (w *worker) phase() corev1.PodPhase {
	ended := w.status.State.Terminated
	switch {
	case w.status.State.Waiting != nil && w.status.LastTerminationState.Terminated == nil:
		return corev1.PodPending
	case ended == nil || w.podCtx.Err() == nil:
		return corev1.PodRunning
	case ended.ExitCode == 0:
		return corev1.PodSucceeded
	}
	return corev1.PodFailed
}

func podConditions(isReady bool) []corev1.PodCondition {
	ready, now := corev1.ConditionFalse, metav1.Now()
	if isReady {
		ready = corev1.ConditionTrue
	}
	return []corev1.PodCondition{
		{Type: corev1.PodInitialized, Status: corev1.ConditionTrue, LastTransitionTime: now},
		{Type: corev1.ContainersReady, Status: ready, LastTransitionTime: now},
		{Type: corev1.PodReady, Status: ready, LastTransitionTime: now},
	}
}

// retryRequest repeats a request about the pod until it succeeds, the pod is gone or ctx ends.
func (w *worker) retryRequest(ctx context.Context, what string, request func() error) {
	for {
		err := request()
		if err == nil || apierrors.IsNotFound(err) || ctx.Err() != nil {
			return
		}
		w.Log.Warn("cannot "+what, "error", err)
		sleep(ctx, retryInterval)
	}
}
