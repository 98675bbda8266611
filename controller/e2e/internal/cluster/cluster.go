//go:build linux

// Package cluster starts a Kubernetes cluster for one test: the real etcd, API server, controller
// manager and scheduler from PATH, and the nodes of package kubelet. It uses fixed ports, so the
// process must have its own network namespace, and only one cluster may run at a time.
//
// Services get no requests before [Cluster.StartNetwork].
package cluster

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/kubelet"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// Programs lists the programs that must be in PATH.
var Programs = []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl", "helm", "ip"}

const (
	// awaitTimeout is far above the time that a busy machine needs for one step of a test.
	awaitTimeout = 6 * time.Minute
	pollInterval = 100 * time.Millisecond
)

// Cluster is a running cluster. Only the goroutine of the test may call its methods.
type Cluster struct {
	Client  client.Client // has all rights
	Cache   cache.Cache   // follows the API server with a short delay
	Kubelet *kubelet.Kubelet
	Dir     string // contains all logs; it is kept if the test fails

	t       *testing.T
	crashes chan error // gets an error for each program of the control plane that ends
}

// Start starts a cluster that runs until the end of the test. Its nodes can run the given images.
func Start(t *testing.T, images map[string]kubelet.Image) *Cluster {
	t.Helper()
	c := &Cluster{t: t, crashes: make(chan error, len(Programs))}
	var err error
	c.Dir, err = os.MkdirTemp("", "bluegreen-"+t.Name()+"-")
	c.must(err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the logs of all pods and components are in %s", c.Dir)
		} else {
			c.must(os.RemoveAll(c.Dir))
		}
	})
	c.startControlPlane()
	// The context of the test ends too early: other cleanups still use the cluster.
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var watching sync.WaitGroup
	t.Cleanup(func() { cancel(); watching.Wait() })
	c.connect()
	watching.Go(func() {
		if err := c.Cache.Start(ctx); err != nil {
			t.Errorf("failed to watch the cluster: %v", err)
		}
	})
	c.Await("the namespace of the node's lease exists", func() error {
		return c.Client.Get(ctx, client.ObjectKey{Name: corev1.NamespaceNodeLease}, &corev1.Namespace{})
	})
	c.Kubelet, err = kubelet.Start(ctx, kubelet.Config{
		Client: c.Client, Informers: c.Cache, Images: images, Dir: filepath.Join(c.Dir, "pods"), Log: c.Logger("kubelet"),
		Env: []string{"KUBERNETES_SERVICE_HOST=" + apiHost, "KUBERNETES_SERVICE_PORT=" + apiPort},
	})
	c.must(err)
	t.Cleanup(c.Kubelet.Stop)
	t.Cleanup(c.saveObjects)
	return c
}

func (c *Cluster) connect() {
	config, err := clientcmd.BuildConfigFromFlags("", c.path("kubeconfig"))
	c.must(err)
	config.QPS = -1 // no limit
	scheme := runtime.NewScheme()
	c.must(clientscheme.AddToScheme(scheme))
	c.must(v1alpha1.AddToScheme(scheme))
	c.Client, err = client.New(config, client.Options{Scheme: scheme})
	c.must(err)
	c.Cache, err = cache.New(config, cache.Options{Scheme: scheme})
	c.must(err)
}

// saveObjects writes the objects and events of the cluster next to the logs of a failed test.
func (c *Cluster) saveObjects() {
	if !c.t.Failed() {
		return
	}
	for file, args := range map[string]string{
		"objects.yaml":  "get services,deployments,replicasets,pods,controllerrevisions,configmaps,pdb,hpa -A -o yaml",
		"channels.yaml": "get channels -A -o yaml",
		"events.log":    "get events -A --sort-by=.metadata.creationTimestamp",
	} {
		out, _ := c.Run("", "kubectl", strings.Fields(args)...) // the output explains an error
		c.must(os.WriteFile(c.path(file), []byte(out), 0o600))
	}
}

// CreateNamespace creates a namespace that enforces the Pod Security Standard "restricted".
func (c *Cluster) CreateNamespace(name string) {
	c.t.Helper()
	labels := map[string]string{"pod-security.kubernetes.io/enforce": "restricted"}
	c.must(c.Client.Create(c.t.Context(), &corev1.Namespace{Name: name, Labels: labels}))
	// Until then, the creation of pods fails and is repeated with a growing backoff.
	c.Await("the namespace has its service account", func() error {
		return c.Client.Get(c.t.Context(), client.ObjectKey{Namespace: name, Name: "default"}, &corev1.ServiceAccount{})
	})
}

// Run runs a program, such as kubectl or helm, as an administrator of the cluster. It returns
// standard output and standard error together.
func (c *Cluster) Run(stdin, program string, args ...string) (string, error) {
	cmd := exec.Command(program, args...) //nolint:gosec // a program that the test has chosen
	cmd.Env = c.environment()
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("command %s %s failed: %w: %s", program, strings.Join(args, " "), err, bytes.TrimSpace(out))
	}
	return string(out), err
}

func (c *Cluster) environment() []string {
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + c.path("home"), "KUBECONFIG=" + c.path("kubeconfig")}
}

// MustRun is like [Cluster.Run], but fails the test if the program fails.
func (c *Cluster) MustRun(stdin, program string, args ...string) string {
	c.t.Helper()
	out, err := c.Run(stdin, program, args...)
	c.must(err)
	return out
}

// Await blocks until check returns nil. It fails the test if that takes too long, or if a program of
// the control plane ends.
func (c *Cluster) Await(what string, check func() error) {
	c.t.Helper()
	deadline := time.After(awaitTimeout)
	for err := check(); err != nil; err = check() {
		select {
		case crash := <-c.crashes:
			c.t.Fatalf("while waiting until %s: %v", what, crash)
		case <-deadline:
			c.t.Fatalf("timed out after %v waiting until: %s: %v", awaitTimeout, what, err)
		case <-time.After(pollInterval):
		}
	}
}

// Logger returns a logger that writes to a file next to the other logs.
func (c *Cluster) Logger(name string) *slog.Logger {
	return slog.New(slog.NewTextHandler(c.createLog(name), nil))
}

func (c *Cluster) createLog(name string) *os.File {
	file, err := os.Create(c.path(name + ".log"))
	c.must(err)
	c.t.Cleanup(func() { c.must(file.Close()) })
	return file
}

func (c *Cluster) path(name string) string { return filepath.Join(c.Dir, name) }

func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}
