package world

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// process is one start of a service. Go cannot kill goroutines, so a dead process loses its network and
// then stops unseen.
type process struct {
	*bluegreen.App // nil in the guarded service

	world     *world
	host      *host
	version   string
	boot      string
	startedAt time.Time
	link      *link

	ctx        context.Context // ends with the process
	exit       context.CancelFunc
	terminated context.Context // ends with SIGTERM, too
	terminate  context.CancelFunc

	port    port
	callers map[string]caller       // by service
	onCall  []func(context.Context) // workloads add what each call does
	load    loadMeter

	follower *mq.Follower // of order in a neighbourhood

	dependencies dependencies // in an [Application]

	config                  atomic.Pointer[string] // the version in its configuration document
	isListening, hasCrashed atomic.Bool
	hasServed, isStale      atomic.Bool
}

func (w *world) newProcess(h *host, version string) *process {
	p := &process{world: w, host: h, version: version, boot: fmt.Sprintf("b%011x", w.fleet.boots.Add(1)), startedAt: time.Now(), link: w.nacos.newLink(h.ip)}
	p.ctx, p.exit = context.WithCancel(w.ctx)
	p.terminated, p.terminate = context.WithCancel(p.ctx)
	context.AfterFunc(p.ctx, p.link.kill)
	context.AfterFunc(p.ctx, p.disconnect)
	return p
}

func (p *process) String() string { return p.host.name + "/" + p.code() }

// code returns the version that determines the behaviour of the process. If its program and its
// configuration do not belong together, the result has both.
func (p *process) code() string {
	switch config := p.config.Load(); {
	case config == nil || *config == p.version:
		return p.version
	case p.world.Deploy == deployNothing:
		return *config
	default:
		return p.version + "+" + *config
	}
}

func (p *process) run() {
	defer p.exit()
	p.world.logf("%v starts as %s", p, p.boot)
	if err := p.main(); p.ctx.Err() == nil {
		p.world.logf("%v has stopped: %v", p, err)
	}
}

// main is the program of all services.
func (p *process) main() (err error) {
	if p.isExternal() {
		return p.mainWithoutSDK()
	}
	h := p.host
	log := slog.New(slog.NewTextHandler(output{h.name, p.link}, &slog.HandlerOptions{Level: slog.LevelWarn}))
	p.App, err = bluegreen.Start(h.service,
		bluegreen.WithIdentity(sdk.Identity{Service: h.service, Color: h.color, Version: p.world.label(h.service, p.version), Host: h.name, PID: 1, Boot: p.boot, Start: time.Now().Add(p.world.reportClockError(h))}),
		bluegreen.WithNacos(nacos.Config{Address: p.link.address(), CacheDir: p.world.dir, Logger: log}),
		bluegreen.WithClient(sdk.WithLogger(log), sdk.WithLastGoodFile(filepath.Join(p.world.dir, h.name, "rules.yaml"))))
	if err != nil {
		p.world.judge.checkSetup(err)
		return err
	}
	defer func() { _ = p.Stop() }() // after a failed start
	p.Client().Process().Outcomes.ClockError.Store(int64(p.world.reportClockError(h)))
	for _, work := range p.world.workloads {
		if err := work.start(p); err != nil {
			return err
		}
	}
	if p.world.Application != nil {
		return p.serveApplication()
	}
	if err := p.connect(); err != nil {
		return err
	}
	if p.world.Protocol == protocolGRPC && h.service != p.world.entryService() {
		return p.serveGRPC()
	}
	return p.serveHTTP(p.newHTTPServer())
}

// Serve replaces the method of the app, which waits for the signals of the real machine.
func (p *process) Serve(serve func() error) error {
	p.isListening.Store(true)
	p.world.tasks.Go(func() {
		if err := serve(); !p.hasEnded() {
			p.world.judge.checkSetup(err)
		}
	})
	<-p.terminated.Done()
	return p.Stop()
}

// isServing reports whether the process accepts calls. Here and below, p may be nil.
func (p *process) isServing() bool { return p != nil && p.isListening.Load() && !p.hasEnded() }

// hasEnded is true before the sockets of a crashed process close.
func (p *process) hasEnded() bool { return p.ctx.Err() != nil || p.hasCrashed.Load() }

// stop sends SIGTERM, and blocks until the process has ended.
func (p *process) stop() {
	if p != nil {
		p.terminate()
		<-p.ctx.Done()
	}
}

// crash ends the process at once.
func (p *process) crash() {
	if p == nil || p.ctx.Err() != nil {
		return
	}
	p.world.logf("%v dies", p)
	p.hasCrashed.Store(true)
	p.host.disturb()
	p.link.kill()
	p.disconnect()
	p.exit()
}
