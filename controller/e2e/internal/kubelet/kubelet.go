//go:build linux

// Package kubelet stands in for the kubelet of a cluster that has no container runtime. It registers
// five nodes and runs their pods as local processes.
//
// A pod has its own host name, root file system and address 10.244.x.y, but it shares the network
// with all other pods. Its program must therefore listen on the address in POD_IP. The package supports
// variables, volumes, the service account token, readiness probes, restarts and the grace period.
// It runs only the last container, ignores users, limits and liveness probes, and does not update
// the volumes of a running container.
package kubelet

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	nodeCount     = 5
	leaseInterval = 10 * time.Second
)

// Image stands in for a container image.
type Image struct {
	Programs    string // a folder, which appears as /usr/local/bin
	Entrypoint  []string
	Env         []string // NAME=VALUE
	HostFolders []string // further folders of the host, which appear at their own paths
}

// Config configures a [Kubelet]. All fields are required.
type Config struct {
	Client    client.Client
	Informers cache.Informers
	Images    map[string]Image // by reference; a pod with another image stays in ImagePullBackOff
	Env       []string         // variables of all containers, as NAME=VALUE
	Dir       string           // gets a folder for each pod, with its log and volumes
	Log       *slog.Logger
}

// Kubelet runs the pods of all nodes. Its methods may be called concurrently.
type Kubelet struct {
	Config
	registry   *registry
	cancel     context.CancelFunc
	goroutines sync.WaitGroup

	mu       sync.Mutex
	workers  map[types.UID]*worker
	runtimes map[string]*containerRuntime // by node
}

// Start registers the nodes and runs their pods until [Kubelet.Stop]. The program must call
// [RunContainerIfAsked] when it starts.
func Start(ctx context.Context, cfg Config) (*Kubelet, error) {
	k := &Kubelet{Config: cfg, registry: &registry{images: cfg.Images}, workers: map[types.UID]*worker{}, runtimes: map[string]*containerRuntime{}}
	var leases []*coordinationv1.Lease
	for i := range nodeCount {
		lease, err := k.registerNode(ctx, fmt.Sprint("node-", i+1), fmt.Sprint("zone-", i%2+1))
		if err != nil {
			return nil, fmt.Errorf("failed to register a node: %w", err)
		}
		leases = append(leases, lease)
	}
	pods, err := cfg.Informers.GetInformer(ctx, &corev1.Pod{})
	if err != nil {
		return nil, fmt.Errorf("failed to watch pods: %w", err)
	}
	ctx, k.cancel = context.WithCancel(ctx)
	_, err = pods.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
		AddFunc:    func(pod any) { k.syncPod(ctx, pod.(*corev1.Pod)) },
		UpdateFunc: func(_, pod any) { k.syncPod(ctx, pod.(*corev1.Pod)) },
		DeleteFunc: k.stopRemovedPod,
	})
	if err != nil {
		k.cancel()
		return nil, fmt.Errorf("failed to watch pods: %w", err)
	}
	for _, lease := range leases {
		k.goroutines.Go(func() { k.renewLease(ctx, lease) })
	}
	return k, nil
}

// Stop kills all containers and waits until they have ended.
func (k *Kubelet) Stop() {
	k.mu.Lock()
	k.cancel()
	k.mu.Unlock()
	k.goroutines.Wait()
}

// Kill sends SIGKILL to the container of a pod, which then restarts as after a crash. It reports
// whether the container was running.
func (k *Kubelet) Kill(pod *corev1.Pod) bool {
	k.mu.Lock()
	w := k.workers[pod.UID]
	k.mu.Unlock()
	return w != nil && w.kill()
}

func (k *Kubelet) registerNode(ctx context.Context, nodeName, zone string) (*coordinationv1.Lease, error) {
	capacity := corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse("64"), corev1.ResourceMemory: resource.MustParse("256Gi"), corev1.ResourcePods: resource.MustParse("250"),
	}
	node := &corev1.Node{
		Name: nodeName, Labels: map[string]string{corev1.LabelHostname: nodeName, corev1.LabelTopologyZone: zone},
		Status: corev1.NodeStatus{Capacity: capacity, Allocatable: capacity, Conditions: []corev1.NodeCondition{{
			Type: corev1.NodeReady, Status: corev1.ConditionTrue, Reason: "KubeletReady", LastHeartbeatTime: metav1.Now(), LastTransitionTime: metav1.Now(),
		}}},
	}
	if err := k.Client.Create(ctx, node); err != nil {
		return nil, err
	}
	if err := k.SetRuntime(ctx, nodeName, Containerd, AMD64); err != nil {
		return nil, err
	}
	lease := &coordinationv1.Lease{
		Name: nodeName, Namespace: corev1.NamespaceNodeLease,
		Spec: coordinationv1.LeaseSpec{HolderIdentity: new(nodeName), RenewTime: new(metav1.NowMicro())},
	}
	return lease, k.Client.Create(ctx, lease)
}

func (k *Kubelet) renewLease(ctx context.Context, lease *coordinationv1.Lease) {
	for sleep(ctx, leaseInterval) {
		patch := client.MergeFrom(lease.DeepCopy())
		lease.Spec.RenewTime = new(metav1.NowMicro())
		if err := k.Client.Patch(ctx, lease, patch); err != nil {
			k.Log.Warn("cannot renew the node's lease", "error", err)
		}
	}
}

// syncPod starts a worker for a newly scheduled pod, and tells the worker when its pod is deleted.
func (k *Kubelet) syncPod(ctx context.Context, pod *corev1.Pod) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.runtimes[pod.Spec.NodeName] == nil || ctx.Err() != nil {
		return
	}
	w := k.workers[pod.UID]
	if w == nil {
		n := len(k.workers)
		w = newWorker(ctx, k.Config, k.runtimes[pod.Spec.NodeName], pod, fmt.Sprintf("10.244.%d.%d", n/250, n%250+1))
		k.workers[pod.UID] = w
		k.goroutines.Go(func() { w.run(ctx) })
	}
	if grace := pod.DeletionGracePeriodSeconds; grace != nil {
		w.terminate(time.Duration(*grace) * time.Second)
	}
}

// stopRemovedPod stops the container of a pod that was deleted without a grace period.
func (k *Kubelet) stopRemovedPod(object any) {
	if last, ok := object.(toolscache.DeletedFinalStateUnknown); ok {
		object = last.Obj
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if w := k.workers[object.(*corev1.Pod).UID]; w != nil {
		w.terminate(0)
	}
}

// sleep waits for the duration. It returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
