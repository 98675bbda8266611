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

// link contains the parts of the SDK in a process.
type link struct {
	app       *bluegreen.App
	client    *sdk.Client
	tracer    *tracing.Tracer
	installed *rpc.Installed // nil if the process makes no calls
	writes    int64          // writes that were already reported to the parent
	crossings int64          // crossings that were already reported to the parent
}

// follow starts the SDK in a process.
func follow(spec childSpec) (*link, error) {
	dir := spec.ownDir()
	app, err := bluegreen.Start(spec.Service, bluegreen.WithStopLimit(stopLimit), bluegreen.WithoutAdapters(),
		bluegreen.WithNacos(nacosConfig(spec.Nacos, spec.RulesGroup, spec.Dir)),
		bluegreen.WithClient(sdk.WithLastGoodFile(filepath.Join(dir, "last-good.yaml")), sdk.WithPollInterval(pollInterval)))
	if err != nil {
		return nil, err
	}
	return &link{app: app, client: app.Client(), tracer: app.Tracer()}, nil
}

// install starts the SDK in a service and attaches dubbo-go. A normal service only imports package
// rpc. The demo needs shorter intervals than the defaults, and counts the writes to the registry.
func install(spec childSpec) (*link, error) {
	l, err := follow(spec)
	if err != nil {
		return nil, err
	}
	dir := spec.ownDir()
	nacosRegistry := rpc.Registry{Address: spec.Nacos, Username: nacosUser, Password: nacosPassword, CacheDir: filepath.Join(dir, "cache"), LogDir: filepath.Join(dir, "log")}
	l.installed, err = rpc.Install(l.tracer, []rpc.Registry{nacosRegistry},
		rpc.WithShutdown(graceful_shutdown.WithConsumerUpdateWaitTime(time.Second)),
		rpc.WithRegistryOptions(registry.WithFullWeight(fullWeight), registry.WithReconcileInterval(reconcileInterval)))
	if err != nil {
		_ = l.stop()
		return nil, err
	}
	return l, nil
}

// ownDir returns the directory for the caches and logs of a process.
func (s childSpec) ownDir() string {
	return filepath.Join(s.Dir, s.Service+"-"+strconv.Itoa(s.Port))
}

// atEnd runs f in the last phase of the shutdown of the process.
func (l *link) atEnd(name string, f func(context.Context) error) {
	l.client.OnShutdown(sdk.StopClients, name, f)
}

// stop deregisters the process, finishes its active calls, and stops the SDK.
func (l *link) stop() error {
	return l.app.Stop()
}

// more adds the changed counters of the SDK in this process to an event.
func (l *link) more(e *event) {
	crossings, sum := map[string]int64{}, int64(0)
	for _, c := range l.tracer.Counters().Snapshot().Crossings {
		crossings[string(c.Reason)] += c.Count
		sum += c.Count
	}
	if sum != l.crossings {
		l.crossings, e.Crossings = sum, crossings
	}
	if l.installed == nil {
		return
	}
	now := time.Now().UnixMicro()
	for _, n := range l.installed.Naming() {
		for total := n.Status().Writes; l.writes < total; l.writes++ {
			e.Writes = append(e.Writes, now)
		}
	}
}
