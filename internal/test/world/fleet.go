package world

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// recoveryTime is how long callers may take to learn of a process that is back, with one lost push.
const recoveryTime = 15 * time.Second

// group is the processes of one service and colour.
type group struct {
	service string
	color   sdk.Color
}

func (g group) String() string { return g.service + "-" + g.color.String() }

// host runs one process at a time, under a supervisor.
type host struct {
	group
	name, ip string

	installed     atomic.Value            // the version of its next process
	process       atomic.Pointer[process] // the last one
	nextBoot      atomic.Pointer[string]  // the boot ID of its next process; nil: a new one
	isRemoved     atomic.Bool
	wasCut        atomic.Bool // from Nacos; its next process may begin with outdated rules
	startBlockers atomic.Int64
	zoneFaults    atomic.Int64 // events during which it has neither Nacos nor its database
	clockOffset   atomic.Int64 // applies to jobs at once, and to the reports of the next process
	// recoveryLeft is positive from an event until a process has worked for recoveryTime. A deployment is no event.
	recoveryLeft atomic.Int64
	// onlyCutSince is the start of a cut from Nacos in a release, if no other event has disturbed the host.
	onlyCutSince atomic.Pointer[time.Time]
}

func (h *host) address() string   { return h.ip + ":80" }
func (h *host) isDisturbed() bool { return h.recoveryLeft.Load() > 0 }
func (h *host) now() time.Time    { return time.Now().Add(time.Duration(h.clockOffset.Load())) }

func (h *host) disturb() {
	h.onlyCutSince.Store(nil)
	h.recoveryLeft.Store(int64(recoveryTime))
}

// answersCallersFrom reports whether the process has lost only Nacos, and was listed for callers that started at a time.
func (h *host) answersCallersFrom(start time.Time) bool {
	p, since := h.process.Load(), h.onlyCutSince.Load()
	return since != nil && p.isServing() && p.terminated.Err() == nil && p.startedAt.Before(*since) && start.Before(*since)
}

// fleet has all machines.
type fleet struct {
	boots atomic.Int64

	mu        sync.Mutex
	hosts     []*host
	templates map[group]string // the version on a new host
	ended     []string         // boot IDs
}

func (w *world) startFleet() {
	w.fleet.templates = map[group]string{}
	for _, service := range slices.Concat(w.servicesOf(w.programOf(oldVersion)), w.neighbors()) {
		for i := range 2 * w.Processes {
			w.addHost(group{service, sdk.Colors[i%2]})
		}
	}
	if w.Entry == entryOutside {
		for range w.Gateways {
			w.addHost(group{gateway, sdk.Neutral})
		}
	}
	w.tasks.Go(w.trackRecovery)
}

func (w *world) addHost(g group) *host {
	f := &w.fleet
	f.mu.Lock()
	defer f.mu.Unlock()
	siblings := slices.DeleteFunc(slices.Clone(f.hosts), func(h *host) bool { return h.group != g })
	h := &host{group: g, name: fmt.Sprint(g, "-", len(siblings)), ip: fmt.Sprint("127.1.0.", len(f.hosts)+1)}
	h.installed.Store(cmp.Or(f.templates[g], oldVersion))
	h.disturb()
	f.hosts = append(f.hosts, h)
	w.tasks.Go(func() { w.supervise(h) })
	return h
}

func (w *world) supervise(h *host) {
	for pause.For(w.ctx, w.random.between(500*ms, 3*time.Second)) && !h.isRemoved.Load() {
		version := h.installed.Load().(string)
		if w.elapsed() > 0 && w.Shop != nil && !pause.For(w.ctx, w.Shop.startTime(h.service)) {
			return
		}
		if w.canStart(h, version) {
			p := w.newProcess(h, version)
			if boot := h.nextBoot.Swap(nil); boot != nil {
				p.boot = *boot
			}
			h.process.Store(p)
			w.tasks.Go(p.run)
			<-p.ctx.Done()
			withLock(&w.fleet.mu, func() { w.fleet.ended = append(w.fleet.ended, p.boot) })
		}
	}
}

func (w *world) trackRecovery() {
	for pause.For(w.ctx, time.Second) {
		for _, h := range w.fleet.find("") {
			if !h.isDisturbed() {
				continue
			}
			if p := h.process.Load(); p.isServing() && p.link.isUp.Load() {
				h.recoveryLeft.Add(-int64(time.Second))
			} else {
				h.recoveryLeft.Store(int64(recoveryTime))
			}
		}
	}
}

// all returns all hosts, also those that are removed.
func (f *fleet) all() []*host {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.hosts)
}

// find returns the hosts whose names begin with the prefix.
func (f *fleet) find(prefix string) []*host {
	return slices.DeleteFunc(f.all(), func(h *host) bool { return h.isRemoved.Load() || !strings.HasPrefix(h.name, prefix) })
}

func (f *fleet) removeUnlessLast(h *host) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	isSibling := func(other *host) bool { return other != h && other.group == h.group && !other.isRemoved.Load() }
	return slices.ContainsFunc(f.hosts, isSibling) && !h.isRemoved.Swap(true)
}

// isDown reports whether events have taken all processes of a group.
// A process cannot stand in for another one until it has registered again after an outage.
func (f *fleet) isDown(g group) bool {
	hosts := f.find(g.String())
	needsStandIn := slices.ContainsFunc(hosts, (*host).isDisturbed)
	return len(hosts) > 0 && !slices.ContainsFunc(hosts, func(h *host) bool {
		p := h.process.Load()
		isUnlisted := needsStandIn && p != nil && p.link.isReturning.Load()
		return !h.isDisturbed() && !isUnlisted
	})
}

// isOutOfReach is like [fleet.isDown] for the calls of a request. Its callers must still reach a process that has
// lost only Nacos, unless one of them has started since.
func (f *fleet) isOutOfReach(g group, r *request) bool {
	answers := func(h *host) bool { return h.answersCallersFrom(r.youngestCallerStart()) }
	return f.isDown(g) && !slices.ContainsFunc(f.find(g.String()), answers)
}

// hasUnequalColors reports whether events have left a service with fewer working processes on one colour.
func (f *fleet) hasUnequalColors() bool {
	working := func(g group) int { return len(slices.DeleteFunc(f.find(g.String()), (*host).isDisturbed)) }
	return slices.ContainsFunc(allServices, func(service string) bool {
		blue, green := group{service, sdk.Blue}, group{service, sdk.Green}
		return working(blue) != working(green) || len(f.find(blue.String())) != len(f.find(green.String()))
	})
}

// listenerAt returns the process that accepts connections at an address, or nil.
func (f *fleet) listenerAt(ip string) *process {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, h := range f.hosts {
		if p := h.process.Load(); h.ip == ip && p.isServing() {
			return p
		}
	}
	return nil
}
