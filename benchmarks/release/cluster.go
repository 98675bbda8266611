package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/registry/pick"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// services lists the services of the channel in the order of their calls.
var services = []string{"order", "payment", "stock"}

const newVersion = "v2"

var discardLogger = slog.New(slog.DiscardHandler)

// cluster contains all processes.
type cluster struct {
	*server

	mu            sync.Mutex
	processByPort map[uint64]*process
	processes     []*process
	lastPort      uint64

	loadGoroutines            sync.WaitGroup
	stopLoad                  chan struct{}
	isSticky                  atomic.Bool // a release is active, and all processes know it
	requestCount              atomic.Int64
	crossedCount, failedCount atomic.Int64
	lastCallOnNewCode         atomic.Pointer[time.Time] // end of the last call on the new code
	logEvent                  func(format string, args ...any)
}

// process simulates one process of a service, with separate clients.
type process struct {
	cluster     *cluster
	id          sdk.Identity
	nextService *pick.Service // nil if it calls no service
	client      *sdk.Client
	tracer      *tracing.Tracer
	naming      naming_client.INamingClient

	hasNewConfig atomic.Bool
}

// startCluster starts n processes. The caller closes the result, also after an error.
func startCluster(ctx context.Context, s *server, n int) (*cluster, error) {
	f := &cluster{server: s, processByPort: map[uint64]*process{}, stopLoad: make(chan struct{})}
	var ids []sdk.Identity
	for i := range n {
		if i%3 == 2 {
			ids = append(ids, sdk.Identity{Service: "gateway"})
			continue
		}
		k := i/3*2 + i%3
		ids = append(ids, sdk.Identity{Service: services[k/2%len(services)], Color: sdk.Colors[k%2], Version: "v1"})
	}
	return f, f.startProcesses(ctx, ids)
}

// maxConcurrentStarts is the maximum number of processes that start at the same time.
const maxConcurrentStarts = 8

func (f *cluster) startProcesses(ctx context.Context, ids []sdk.Identity) error {
	errs, slots := make([]error, len(ids)), make(chan struct{}, maxConcurrentStarts)
	var wg sync.WaitGroup
	for i, id := range ids {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			errs[i] = f.startProcess(ctx, id)
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (f *cluster) startProcess(_ context.Context, id sdk.Identity) error {
	f.mu.Lock()
	f.lastPort++
	port := f.lastPort
	f.mu.Unlock()
	dir := filepath.Join(f.dir, fmt.Sprint(port))
	n, err := f.openClient(dir)
	if err != nil {
		return err
	}
	p := &process{cluster: f, id: id}
	if p.client, err = sdk.NewClient(id, f.rules, sdk.WithReporter(n.Reporter()), sdk.WithLastGoodFile(""), sdk.WithLogger(discardLogger)); err != nil {
		return err
	}
	p.client.OnShutdown(sdk.StopClients, "rules", n.Close)
	p.tracer = tracing.New(p.client)
	cfg := constant.ClientConfig{TimeoutMs: 5000, NotLoadCacheAtStart: true, UpdateCacheWhenEmpty: true, CacheDir: dir, LogDir: dir, LogLevel: "error"}
	servers := []constant.ServerConfig{f.config}
	if p.naming, err = clients.NewNamingClient(vo.NacosClientParam{ClientConfig: &cfg, ServerConfigs: servers}); err != nil {
		return err
	}
	f.mu.Lock()
	f.processByPort[port] = p
	f.processes = append(f.processes, p)
	f.mu.Unlock()
	if f.configs != nil && id.Color != sdk.Neutral {
		if err := p.followConfig(); err != nil {
			return err
		}
	}
	decorated := registry.Decorate(p.naming, p.client)
	if id.Service != "gateway" {
		instance := vo.RegisterInstanceParam{ServiceName: id.Service, GroupName: f.group, Ip: "127.0.0.1", Port: port}
		if decorated, err = registry.Follow(p.client, p.naming, []vo.RegisterInstanceParam{instance}, registry.WithServers(servers, cfg)); err != nil {
			return err
		}
	}
	if next := p.nextServiceName(); next != "" {
		p.nextService, err = pick.Open(p.tracer, decorated, f.group, next)
	}
	return err
}

// nextServiceName returns the service that the process calls, or "".
func (p *process) nextServiceName() string {
	if p.id.Service == "gateway" {
		return services[0]
	}
	for i, s := range services[:len(services)-1] {
		if p.id.Service == s {
			return services[i+1]
		}
	}
	return ""
}

// awaitConverged waits until all processes have sent reports and converged.
func (f *cluster) awaitConverged(ctx context.Context, s *store.Store) error {
	for {
		reports, err := s.Agents(ctx)
		if err == nil && len(reports) == len(f.processes) {
			_, err = s.WaitConverged(ctx, channelName, 0)
			return err
		}
		select {
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// startLoad sends requests from each gateway until close.
func (f *cluster) startLoad(ctx context.Context) {
	for _, p := range f.processes {
		if p.id.Service != "gateway" {
			continue
		}
		f.loadGoroutines.Go(func() {
			for {
				select {
				case <-f.stopLoad:
					return
				case <-time.After(50 * time.Millisecond):
				}
				f.sendRequest(ctx, p)
			}
		})
	}
}

func (f *cluster) sendRequest(ctx context.Context, from *process) {
	ctx, trail := from.tracer.Start(ctx, nil)
	if trail.Open(from.client.Activity()) {
		defer trail.Close()
	}
	f.requestCount.Add(1)
	sticky := f.isSticky.Load()
	var seen []sdk.Color
	if err := from.callNextService(ctx, &seen); err != nil {
		f.failedCount.Add(1)
	}
	text := tracing.FromContext(ctx).Text()
	if !sticky || !f.isSticky.Load() {
		return // the request need not stay on one colour
	}
	for _, c := range seen {
		if c != seen[0] {
			f.crossedCount.Add(1)
			f.logEvent("a request reached both colours: path %v, header %q", seen, text)
			return
		}
	}
}

func (p *process) callNextService(ctx context.Context, seen *[]sdk.Color) error {
	if p.nextService == nil {
		return nil
	}
	ctx, call := p.nextService.Begin(ctx)
	defer call.End()
	i, err := call.Pick()
	if err != nil {
		return err
	}
	p.cluster.mu.Lock()
	to := p.cluster.processByPort[i.Port]
	p.cluster.mu.Unlock()
	if to == nil {
		return fmt.Errorf("no process listens on port %d", i.Port)
	}
	text := tracing.FromContext(ctx).Text()
	*seen = append(*seen, to.id.Color)
	ctx, trail := to.tracer.ReceiveDirect(context.Background(), text)
	if trail.Open(to.client.Activity()) {
		defer trail.Close()
	}
	if to.id.Version == newVersion || to.hasNewConfig.Load() {
		defer func() { p.cluster.lastCallOnNewCode.Store(new(time.Now())) }()
	}
	time.Sleep(2 * time.Millisecond)
	return to.callNextService(ctx, seen)
}

// Deploy implements [steps.Deployer]. It replaces the processes of a colour.
func (f *cluster) Deploy(ctx context.Context, d record.Deployment) error {
	f.mu.Lock()
	var old, rest []*process
	for _, p := range f.processes {
		if p.id.Color == d.Color {
			old = append(old, p)
		} else {
			rest = append(rest, p)
		}
	}
	f.processes = rest
	f.mu.Unlock()
	ids, errs := make([]sdk.Identity, len(old)), make([]error, len(old))
	var wg sync.WaitGroup
	for i, p := range old {
		ids[i] = sdk.Identity{Service: p.id.Service, Color: p.id.Color, Version: cmp.Or(d.Versions[p.id.Service], newVersion)}
		wg.Go(func() { errs[i] = p.close() })
	}
	wg.Wait()
	return errors.Join(errors.Join(errs...), f.startProcesses(ctx, ids))
}

func (p *process) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	err := p.client.Shutdown(ctx)
	p.naming.CloseClient()
	return err
}

func (f *cluster) close() error {
	close(f.stopLoad)
	f.loadGoroutines.Wait()
	var wg sync.WaitGroup
	errs := make([]error, len(f.processes))
	for i, p := range f.processes {
		wg.Go(func() { errs[i] = p.close() })
	}
	wg.Wait()
	return errors.Join(errs...)
}

// checkRequests returns an error if a request has crossed or failed.
func (f *cluster) checkRequests(out io.Writer) error {
	fmt.Fprintf(out, "%d requests, %d reached both colours, %d failed\n", f.requestCount.Load(), f.crossedCount.Load(), f.failedCount.Load())
	if f.crossedCount.Load()+f.failedCount.Load() > 0 {
		return errors.New("some requests failed or reached both colours during the release")
	}
	return nil
}
