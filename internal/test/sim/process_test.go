package sim

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/registry/route"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// process is a simulated process. All its decisions are made by the real code.
type process struct {
	sim                  *simulation
	id                   sdk.Identity
	hasOutdatedRulesFile bool // has an old last-good file
	withoutSDK           bool // without the SDK: may forward decisions, and selects instances by weight

	client        *sdk.Client
	tracer        *tracing.Tracer
	nacos         *naming
	naming        *registry.Naming // decorates nacos
	neutralClient *sdk.Client      // mutant: decides as if this process had no colour
	calls         route.Starter
	subs          map[string]*subscription

	isDisconnected atomic.Bool // disconnected from configuration and registry
	refusesCalls   atomic.Bool // refuses new calls
	isKilled       atomic.Bool // killed: none of its actions has an effect
	hasRules       atomic.Bool // has read the rules at least once
	inFlight       atomic.Int64

	mu               sync.Mutex
	randByPurpose    map[string]*rand.Rand  // by purpose, so that the numbers for one purpose do not depend on the others
	unavailableUntil map[*process]time.Time // instances that have recently refused a connection

	stopConsumers chan struct{}
	isStopping    atomic.Bool
}

// spec selects a process to start.
type spec struct {
	service      string
	color        sdk.Color
	index        int // number of the process within its service and colour
	withoutSDK   bool
	version      string // "": v1
	lastGoodFile string // path of a last-good file
}

func (s spec) name() string {
	if s.color == sdk.Neutral {
		return fmt.Sprintf("%s-%d", s.service, s.index)
	}
	return fmt.Sprintf("%s-%s-%d", s.service, s.color, s.index)
}

// start starts a process.
func (w *simulation) start(s spec) *process {
	w.mu.Lock()
	w.bootCount++
	p := &process{
		sim: w, withoutSDK: s.withoutSDK, hasOutdatedRulesFile: s.lastGoodFile != "", subs: map[string]*subscription{}, unavailableUntil: map[*process]time.Time{}, stopConsumers: make(chan struct{}),
		randByPurpose: map[string]*rand.Rand{},
		id: sdk.Identity{
			Service: s.service, Color: s.color, Version: cmp.Or(s.version, "v1"), Host: "h-" + s.name(), PID: w.bootCount,
			Boot: fmt.Sprintf("%s.%d", s.name(), w.bootCount), Start: time.Now(),
		},
	}
	w.mu.Unlock()
	p.nacos = newNaming(p)
	if !s.withoutSDK {
		p.installSDK(s)
	}
	for _, service := range services {
		if service != w.cfg.uncalledService {
			p.subs[service] = p.subscribe(service)
		}
	}
	if s.service != "gateway" && s.service != "caller" {
		time.AfterFunc(p.delay("boot", 10), p.register)
	}
	if p.client != nil {
		p.client.AddPart("rpc", sdk.PartFunc(p.blindSpots))
		if w.cfg.runsConsumers && inChannel(s.service) {
			w.background.Go(p.runConsumersAndJobs)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.processes = append(w.processes, p) // only now may it get requests
	return p
}

// installSDK adds the SDK to the process.
func (p *process) installSDK(s spec) {
	cfg := p.sim.cfg
	startTimeout := 30 * time.Second
	if cfg.disabled.freshRulesAtStart && s.lastGoodFile != "" {
		startTimeout = time.Nanosecond
	}
	opts := []sdk.Option{
		sdk.WithLogger(slog.New(slog.DiscardHandler)), sdk.WithLastGoodFile(s.lastGoodFile), sdk.WithPollInterval(60 * tick),
		sdk.WithStartTimeout(startTimeout), sdk.WithJitter(p.jitter),
	}
	var err error
	if p.client, err = sdk.NewClient(p.id, source{p}, append(opts, sdk.WithReporter(reporter{p}))...); err != nil {
		p.sim.fatal(err)
	}
	p.tracer = tracing.New(p.client)
	if cfg.disabled.ownColorPriority {
		id := p.id
		id.Color = sdk.Neutral
		if p.neutralClient, err = sdk.NewClient(id, source{p}, append(opts, sdk.WithLastGoodFile(""))...); err != nil {
			p.sim.fatal(err)
		}
		p.tracer = tracing.New(p.neutralClient)
	}
	p.client.OnShutdown(sdk.StopRPC, "rpc", p.stopGracefully)
	full := 10000
	if cfg.disabled.fineGrainedWeights {
		full = 100
	}
	p.naming = registry.Decorate(p.nacos, p.client, registry.WithFullWeight(full), registry.WithJitter(p.jitter))
	p.client.Subscribe(func(r *sdk.Rules) {
		if r.Origin() != sdk.NotLoaded {
			p.hasRules.Store(true)
		}
	})
}

func (p *process) register() {
	param := vo.RegisterInstanceParam{
		ServiceName: p.id.Service, Ip: p.id.Host, Port: 1, Weight: 1, Enable: true, Healthy: true, Ephemeral: true,
		Metadata: map[string]string{keyBoot: p.id.Boot},
	}
	if p.withoutSDK {
		param.Metadata[registry.KeyService] = p.id.Service
		_, _ = p.nacos.RegisterInstance(param) // it fails only for a process that has been killed
		return
	}
	if ok, err := p.naming.RegisterInstance(param); !ok || err != nil {
		p.sim.fatal(fmt.Errorf("register %s: %t, %w", p.id.Boot, ok, err))
	}
}

// blindSpots implements sdk.Part as the routers of package rpc do.
func (p *process) blindSpots(ch *sdk.Channel) []sdk.Blocker {
	if p.sim.cfg.disabled.viewCheck {
		return nil
	}
	var lists []*route.List[instance]
	for _, s := range services {
		if sub := p.subs[s]; sub != nil {
			lists = append(lists, &sub.list)
		}
	}
	never := func(int, string, time.Time) bool { return false }
	blind, _ := route.Blind(ch, p.id.Caller(), lists, make([]bool, len(lists)), never)
	return blind
}

// stopGracefully simulates the graceful stop: the process waits until callers have noticed, and then refuses
// calls.
func (p *process) stopGracefully(context.Context) error {
	if p.sim.isEnding.Load() || p.isKilled.Load() {
		return nil
	}
	time.Sleep(120 * tick)
	for p.inFlight.Load() > 0 {
		time.Sleep(tick)
	}
	p.refusesCalls.Store(true)
	return nil
}

// stop shuts a process down cleanly. A second call returns immediately.
func (p *process) stop() {
	if p.isStopping.Swap(true) {
		return
	}
	close(p.stopConsumers)
	if p.client != nil {
		if err := p.client.Shutdown(context.Background()); err != nil && !p.isDisconnected.Load() {
			p.sim.fatal(fmt.Errorf("stop %s: %w", p.id.Boot, err))
		}
	}
	if p.neutralClient != nil {
		_ = p.neutralClient.Shutdown(context.Background())
	}
	p.refusesCalls.Store(true)
	for service := range p.subs {
		_ = p.nacos.Conn.Unsubscribe(service, "", "")
	}
	p.sim.removeProcess(p)
}

// kill kills a process in the middle of its work. The servers notice this later.
func (p *process) kill() {
	p.isKilled.Store(true)
	p.refusesCalls.Store(true)
	p.sim.logf("%s is killed", p.id.Boot)
	p.isDisconnected.Store(true)
	p.sim.background.Go(p.stop)
	time.AfterFunc(30*tick, func() {
		p.nacos.drop()
		p.sim.config.removeReport(p.id.Boot)
	})
}

// disconnect disconnects a process from the servers. The process continues to run.
func (p *process) disconnect() {
	p.isDisconnected.Store(true)
	p.sim.logf("%s is cut off", p.id.Boot)
	time.AfterFunc(30*tick, func() {
		p.nacos.drop()
		p.sim.config.removeReport(p.id.Boot)
	})
}

// randForPurpose returns the random generator for one purpose. The caller holds the lock.
func (p *process) randForPurpose(purpose string) *rand.Rand {
	r := p.randByPurpose[purpose]
	if r == nil {
		h := fnv.New64a()
		_, _ = h.Write([]byte(p.id.Boot + "/" + purpose))
		r = rand.New(rand.NewPCG(p.sim.cfg.seed, h.Sum64()))
		p.randByPurpose[purpose] = r
	}
	return r
}

// random returns a number in [0, n).
func (p *process) random(purpose string, n int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.randForPurpose(purpose).IntN(n)
}

// delay returns a random duration of up to n ticks.
func (p *process) delay(purpose string, n int) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Duration(p.randForPurpose(purpose).Int64N(int64(n)*int64(tick) + 1))
}

func (p *process) jitter(time.Duration) time.Duration {
	return p.delay("jitter", p.sim.cfg.limits.jitter)
}

func (p *process) hasBootPrefix(pattern string) bool { return strings.HasPrefix(p.id.Boot, pattern) }

func (p *process) rulesDelay() time.Duration {
	for pattern, d := range p.sim.cfg.rulesDelay {
		if p.hasBootPrefix(pattern) {
			return d
		}
	}
	return p.delay("rules", p.sim.cfg.limits.rulesDelay)
}

func (p *process) viewDelay(service string) time.Duration {
	for pattern, d := range p.sim.cfg.viewDelay {
		if who, of, _ := strings.Cut(pattern, ">"); p.hasBootPrefix(who) && of == service {
			return d
		}
	}
	return p.delay("view "+service, p.sim.cfg.limits.viewDelay)
}

func (p *process) checkDelay() time.Duration {
	if p.sim.cfg.checkDelay > 0 {
		return p.sim.cfg.checkDelay
	}
	return p.delay("look", 3)
}
