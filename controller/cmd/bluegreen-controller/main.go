// Command bluegreen-controller releases the Deployments that Channel objects name. The page
// docs/kubernetes.md describes it, and the chart in deploy/helm installs it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/manager/signals"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/bluegreen-go/bluegreen/controller/internal/pods"
	"github.com/bluegreen-go/bluegreen/controller/internal/reconciler"
	"github.com/bluegreen-go/bluegreen/controller/internal/session"
	"github.com/bluegreen-go/bluegreen/controller/internal/tenant"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/system/outqueue"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func main() {
	stderr := outqueue.New(os.Stderr) // a blocked log must not stop the gates
	outqueue.SurviveBrokenPipe()
	log := slog.New(slog.NewTextHandler(stderr, nil))
	ctrllog.SetLogger(logr.FromSlogHandler(log.Handler()))
	klog.SetSlogLogger(log)
	s := addFlags(flag.CommandLine)
	flag.Parse()
	ctx := signals.SetupSignalHandler()
	err := run(ctx, s, log)
	if err != nil {
		fmt.Fprintln(stderr, "bluegreen-controller:", err)
	}
	ctx, cancel := outqueue.FlushContext(ctx)
	stderr.Flush(ctx)
	cancel()
	if err != nil {
		os.Exit(1)
	}
}

// closeTimeout limits the end of the connection to Nacos.
const closeTimeout = 3 * time.Second

func run(ctx context.Context, s *settings, log *slog.Logger) (err error) {
	if flag.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", flag.Arg(0))
	}
	if err := s.policy.Validate(); err != nil {
		return err
	}
	cfg, err := nacos.ConfigFromEnv(nacos.Config{Logger: log})
	if err != nil {
		return err
	}
	backend, err := nacos.Open(cfg)
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
		defer cancel()
		err = errors.Join(err, backend.Close(ctx))
	}()
	m, err := newManager(s)
	if err != nil {
		return err
	}
	caches, err := tenant.New(ctx, m, s.policy.Namespaces())
	if err != nil {
		return err
	}
	r := &reconciler.Reconciler{
		Client: caches.Client, Events: m.GetEventRecorder("bluegreen-controller"), Env: s.podEnvironment(cfg),
		Session: session.Config{
			Backend: backend, StoreOptions: []store.Option{
				store.WithRegistry(s.newRegistry(cfg, backend).InstancesByService),
				store.WithDubboRules(s.newRegistry(cfg, backend).UseDubboRules),
			},
			Policy: &s.policy, PanelURL: s.panelURL, Logger: log,
		},
	}
	if err := errors.Join(r.Register(m, caches.Deployments), r.GuardSelectors(m, caches.Services),
		m.AddHealthzCheck("ping", healthz.Ping), m.AddReadyzCheck("caches", caches.CheckReady)); err != nil {
		return err
	}
	return m.Start(ctx)
}

func newManager(s *settings) (manager.Manager, error) {
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)); err != nil {
		return nil, err
	}
	rest, err := config.GetConfig()
	if err != nil {
		return nil, err
	}
	namespaces := map[string]cache.Config{}
	for _, name := range s.policy.Namespaces() {
		namespaces[name] = cache.Config{}
	}
	return manager.New(rest, manager.Options{
		Scheme: scheme,
		Cache: cache.Options{
			DefaultNamespaces: namespaces, DefaultTransform: cache.TransformStripManagedFields(),
			ByObject: map[client.Object]cache.ByObject{&corev1.Node{}: {Transform: trimNode}},
		},
		Metrics:                metrics.Options{BindAddress: s.metricsAddress},
		HealthProbeBindAddress: s.probeAddress,
		LeaderElection:         s.usesLeaderElection, LeaderElectionID: "bluegreen-controller", LeaderElectionReleaseOnCancel: true,
	})
}

func trimNode(o any) (any, error) {
	if n, isNode := o.(*corev1.Node); isNode {
		return pods.TrimNode(n), nil
	}
	return o, nil
}
