package main

import (
	"context"
	"path/filepath"
	"strconv"
	"time"

	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// fullWeight is the weight of a colour that has the whole share. A colour with share 0 has weight
// 1, so a larger fullWeight reduces the number of calls that callers without the SDK send to it.
const fullWeight = 10000

// Intervals at which a process detects a lost push, of the rules or of its own record. This can
// happen on an overloaded laptop, and the demo would then wait for the defaults of half a minute.
const (
	pollInterval      = 5 * time.Second
	reconcileInterval = 10 * time.Second
)

// sdkRuntime contains the parts of the SDK in a process.
type sdkRuntime struct {
	app               *bluegreen.App
	client            *sdk.Client
	tracer            *tracing.Tracer
	rpcAdapter        *rpc.Installed // nil if the process makes no calls
	reportedWrites    int64          // writes that were already reported to the parent
	reportedCrossings int64          // crossings that were already reported to the parent
}

// startSDK starts the SDK in a process.
func startSDK(spec childSpec) (*sdkRuntime, error) {
	dir := spec.processDir()
	app, err := bluegreen.Start(spec.Service, bluegreen.WithStopLimit(stopTimeout), bluegreen.WithoutAdapters(),
		bluegreen.WithNacos(nacosConfig(spec.Nacos, spec.RulesGroup, spec.Dir)),
		bluegreen.WithClient(sdk.WithLastGoodFile(filepath.Join(dir, "last-good.yaml")), sdk.WithPollInterval(pollInterval)))
	if err != nil {
		return nil, err
	}
	return &sdkRuntime{app: app, client: app.Client(), tracer: app.Tracer()}, nil
}

// startSDKWithDubbo starts the SDK in a service and attaches dubbo-go. A normal service only imports package
// rpc. The demo needs shorter intervals than the defaults, and counts the writes to the registry.
func startSDKWithDubbo(spec childSpec) (*sdkRuntime, error) {
	l, err := startSDK(spec)
	if err != nil {
		return nil, err
	}
	dir := spec.processDir()
	nacosRegistry := rpc.Registry{Address: spec.Nacos, Username: nacosUser, Password: nacosPassword, CacheDir: filepath.Join(dir, "cache"), LogDir: filepath.Join(dir, "log")}
	l.rpcAdapter, err = rpc.Install(l.tracer, []rpc.Registry{nacosRegistry},
		rpc.WithShutdown(graceful_shutdown.WithConsumerUpdateWaitTime(time.Second)),
		rpc.WithRegistryOptions(registry.WithFullWeight(fullWeight), registry.WithReconcileInterval(reconcileInterval)))
	if err != nil {
		_ = l.stop()
		return nil, err
	}
	return l, nil
}

// processDir returns the directory for the caches and logs of a process.
func (s childSpec) processDir() string {
	return filepath.Join(s.Dir, s.Service+"-"+strconv.Itoa(s.Port))
}

// onShutdown runs f in the last phase of the shutdown of the process.
func (l *sdkRuntime) onShutdown(name string, f func(context.Context) error) {
	l.client.OnShutdown(sdk.StopClients, name, f)
}

// stop deregisters the process, finishes its active calls, and stops the SDK.
func (l *sdkRuntime) stop() error {
	return l.app.Stop()
}

// addCounters adds the changed counters of the SDK in this process to an event.
func (l *sdkRuntime) addCounters(e *event) {
	crossings, sum := map[string]int64{}, int64(0)
	for _, c := range l.tracer.Counters().Snapshot().Crossings {
		crossings[string(c.Reason)] += c.Count
		sum += c.Count
	}
	if sum != l.reportedCrossings {
		l.reportedCrossings, e.Crossings = sum, crossings
	}
	if l.rpcAdapter == nil {
		return
	}
	now := time.Now().UnixMicro()
	for _, n := range l.rpcAdapter.Naming() {
		for total := n.Status().Writes; l.reportedWrites < total; l.reportedWrites++ {
			e.Writes = append(e.Writes, now)
		}
	}
}
