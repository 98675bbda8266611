// Package pods interprets the status of a pod: whether its process may run, and why the pod is not
// ready. The package does no I/O and reads no clock.
//
// It also reads the digest of an image from a ready pod. Package cluster stores the digest with the revision, and adds
// it to the Deployment and its ReplicaSet without a restart. It drops a digest with which pods cannot start.
package pods

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/revision"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Pod is the state of one pod.
type Pod struct {
	Name string
	// Host is the host name that its process reports.
	Host string
	// IP is the address by which a guard reports a process without the SDK; "" until the pod has one.
	IP      string
	Version string
	// IsTerminating means that the pod is being deleted or has ended.
	IsTerminating bool
	// IsStarted means that the container of the service is running, according to the last status.
	IsStarted bool
	// MayRun is false only if Kubernetes knows that the process of the service has ended.
	MayRun  bool
	IsReady bool
	// ReadyFor is the time since the pod became ready.
	ReadyFor time.Duration
	// Problem says why the pod is not ready.
	Problem message.Message
	// IsStuck means that the pod will probably not become ready without a change.
	IsStuck bool
	// IsBroken means that the program cannot start or does not stay up. The pod may be ready for a moment.
	IsBroken bool
	// HasFailed means that the pod is not ready, and that a start of a container has failed. Unlike IsStuck, it stays
	// true while Kubernetes tries again.
	HasFailed bool
	// IsCordoned means that the node of the pod takes no new pods, as during a drain.
	IsCordoned bool
}

// schedulingGracePeriod is the time that a cluster autoscaler gets to add a node.
const schedulingGracePeriod = 3 * time.Minute

// startGracePeriod is how long a running container may be not ready before it counts as broken.
const startGracePeriod = 3 * time.Minute

// A container is flapping if it has restarted flappingRestarts times, and neither its last nor its present
// run has lasted for stableUptime.
const (
	flappingRestarts = 2
	stableUptime     = time.Minute
)

const reasonCrashLoop = "CrashLoopBackOff"

// stuckReasons lists the reasons of a waiting container that do not end by themselves.
var stuckReasons = []string{reasonCrashLoop, "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "CreateContainerConfigError", "CreateContainerError"}

// Describe returns the state of a pod of the Deployment with the name.
func Describe(p *corev1.Pod, deployment string, isNodeUnreachable bool, now time.Time) Pod {
	main := mainContainer(p, deployment)
	hasEnded := p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
	out := Pod{Name: p.Name, IP: p.Status.PodIP, IsTerminating: p.DeletionTimestamp != nil || hasEnded, MayRun: !hasEnded}
	if out.Host = cmp.Or(p.Spec.Hostname, p.Name); p.Spec.HostNetwork {
		out.Host = p.Spec.NodeName
	}
	out.Version = VersionOf(main)
	for _, c := range p.Status.ContainerStatuses {
		if c.Name == main.Name {
			out.IsStarted, out.IsBroken = c.State.Running != nil, isFlapping(c, now)
			hasExited := c.State.Terminated != nil || c.State.Waiting != nil && c.LastTerminationState.Terminated != nil
			out.MayRun = out.MayRun && !hasExited
		}
	}
	if isNodeUnreachable { // the status is outdated
		out.MayRun, out.Problem = true, textNodeUnreachable.New(p.Spec.NodeName)
		return out
	}
	if ready := findPodCondition(p, corev1.PodReady); ready.Status == corev1.ConditionTrue && !out.IsTerminating {
		out.IsReady, out.ReadyFor = true, now.Sub(ready.LastTransitionTime.Time)
		return out
	}
	out.setNotReadyProblem(p, now)
	return out
}

// mainContainer returns the container of the service. In the pod of a colour, a container without a
// version is a sidecar that a webhook has injected.
func mainContainer(p *corev1.Pod, deployment string) *corev1.Container {
	own := slices.DeleteFunc(slices.Clone(p.Spec.Containers), func(c corev1.Container) bool { return VersionOf(&c) == "" })
	if len(own) == 0 {
		own = p.Spec.Containers
	}
	return revision.MainContainer(deployment, p.Annotations, &corev1.PodSpec{Containers: own})
}

// VersionOf returns the version in the variables of a container, or "".
func VersionOf(c *corev1.Container) string {
	if i := slices.IndexFunc(c.Env, func(v corev1.EnvVar) bool { return v.Name == sdk.EnvVersion }); i >= 0 {
		return c.Env[i].Value
	}
	return ""
}

func isFlapping(c corev1.ContainerStatus, now time.Time) bool {
	last, present := c.LastTerminationState.Terminated, c.State.Running
	return c.RestartCount >= flappingRestarts && last != nil && present != nil &&
		last.FinishedAt.Sub(last.StartedAt.Time) < stableUptime && now.Sub(present.StartedAt.Time) < stableUptime
}

// setNotReadyProblem sets why the pod is not ready.
func (out *Pod) setNotReadyProblem(p *corev1.Pod, now time.Time) {
	if c := findPodCondition(p, corev1.PodScheduled); c.Status == corev1.ConditionFalse {
		out.Problem, out.IsStuck = message.Text(joinReasonAndMessage(c.Reason, c.Message)), now.Sub(c.LastTransitionTime.Time) > schedulingGracePeriod
		return
	}
	out.Problem = textStarting.New()
	if out.IsStarted {
		out.Problem = textNotReady.New()
	}
	for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
		out.HasFailed = out.HasFailed || c.RestartCount > 0 || c.State.Waiting != nil && c.State.Waiting.Reason == "ErrImagePull"
		if w := c.State.Waiting; w != nil && w.Reason != "PodInitializing" && !out.IsStuck {
			out.Problem = textContainer.New(c.Name, joinReasonAndMessage(cmp.Or(w.Reason, "waiting"), w.Message))
			out.IsStuck = slices.Contains(stuckReasons, w.Reason)
		} else if t := c.State.Terminated; t != nil && t.ExitCode != 0 && !out.IsStuck {
			out.Problem = textExited.New(c.Name, joinReasonAndMessage(t.Reason, t.Message))
			out.IsStuck = c.RestartCount > 0
		}
	}
	since := findPodCondition(p, corev1.PodReady).LastTransitionTime
	out.IsBroken = out.IsBroken || out.IsStuck || out.IsStarted && !since.IsZero() && now.Sub(since.Time) > startGracePeriod
}

// joinReasonAndMessage removes secrets, because the message of a container may be the end of its log.
func joinReasonAndMessage(reason, text string) string {
	return strings.TrimSuffix(reason+": "+secret.Hide(text), ": ")
}

func findPodCondition(p *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	for _, c := range p.Status.Conditions {
		if c.Type == kind {
			return c
		}
	}
	return corev1.PodCondition{}
}

// IsUnreachable reports whether the node has stopped sending its status.
func IsUnreachable(n *corev1.Node) bool {
	return slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionUnknown
	})
}
