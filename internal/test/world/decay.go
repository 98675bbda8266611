package world

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"sync/atomic"
	"time"
)

// oldKinds lists the ways in which the old code is bad when it returns, such as after a migration of the data.
var oldKinds = []string{"fails", "slow", "nostart"}

// decayKinds lists the events of [decay].
var decayKinds = []string{"old", "stale", "age", "blackout"}

func (s *Story) hasDecay() bool { return slices.ContainsFunc(decayKinds, s.hasEvent) }

// decayRate is the part of its work that a process fails after it has gone bad.
const decayRate = 0.6

// decay is the state of the events that spoil processes, although the new code is good. A move of the runner can add
// to their harm.
type decay struct {
	oldKind   atomic.Pointer[string]
	maxAge    atomic.Int64 // of a process of the new code that works; 0: no limit
	blackouts atomic.Int64
}

// spoilProcesses lets the running processes of some hosts fail until they restart, as with stale connections.
func (w *world) spoilProcesses(e Event) {
	for _, h := range w.fleet.find(e.Target) {
		if p := h.process.Load(); p != nil {
			p.isStale.Store(true)
		}
	}
}

// blackOut takes away a database that all calls need, and without which no process starts.
func (w *world) blackOut(e Event) {
	w.outside.databaseErrors.Add(100)
	defer w.outside.databaseErrors.Add(-100)
	w.raiseFor(&w.decay.blackouts, e.For)
}

// oldKindOn returns how a version is bad on a host because it is old code that has returned, or "".
func (w *world) oldKindOn(h *host, version string) string {
	if kind := w.decay.oldKind.Load(); kind != nil && version == oldVersion && w.hasReached("restore-"+h.color.String()) {
		return *kind
	}
	return ""
}

// canStart reports whether a version would start on a host now.
func (w *world) canStart(h *host, version string) bool {
	isBlocked := h.startBlockers.Load() > 0 || w.decay.blackouts.Load() > 0 || w.office.isDown(h.service, version)
	return !isBlocked && w.badCode.Load().startsOn(h, version) && w.oldKindOn(h, version) != "nostart"
}

// decayedEffect returns the effect of these events on a piece of work; zero if they have none.
func (p *process) decayedEffect(c Call) Effect {
	maxAge := time.Duration(p.world.decay.maxAge.Load())
	hasDecayed := p.isStale.Load() || c.IsNew && maxAge > 0 && c.Uptime > maxAge
	switch kind := p.world.oldKindOn(p.host, p.code()); {
	case kind == "fails", hasDecayed && c.Random < decayRate:
		return Effect{Status: http.StatusInternalServerError, IsHarmful: true}
	case p.host.zoneFaults.Load() > 0:
		return Effect{Status: http.StatusInternalServerError}
	case kind == "slow":
		return Effect{Delay: time.Second, IsHarmful: true}
	}
	return Effect{}
}

// ageProcesses lets each process of the new code go bad at the age that the oldest one has now.
func (w *world) ageProcesses(Event) {
	for _, h := range w.fleet.find("") {
		if p := h.process.Load(); p != nil && p.code() == newVersion {
			w.decay.maxAge.Store(max(w.decay.maxAge.Load(), int64(time.Since(p.startedAt))))
		}
	}
}

// ordeals has stories in which one rule of the runner decides how users fare: one for each phase, and then those in
// which a move can do harm.
var ordeals = []string{
	"rate=40 capacity=27",
	"services=3 deploy=slow database:100/1m@deploy-blue",
	"bad:order-fails@share-blue",
	"bad:order-fails@drain-green",
	"services=3 deploy=slow database:100/1m@deploy-green",
	"bad:order-green-fails@deploy-green",
	"bad:order-fails@last-watch",
	"old:fails@start database:30/4m@deploy-green",
	"old:slow@start database:30/4m@deploy-green",
	"old:nostart@start database:30/3m@deploy-green",
	"blackout/100s@last-watch",
	"stale:order-blue@deploy-green",
	"age@deploy-green",
}

// OrdealInterval is the number of seeds from one ordeal to the next, so that any 120 seeds in a row have all of them.
const OrdealInterval = 9

// drawOrdeal replaces the events and the size of some stories by those of an ordeal.
func (s *Story) drawOrdeal(seed uint64, r *rand.Rand) {
	if seed%OrdealInterval != 0 {
		return
	}
	ordeal, _ := Parse("services=1 processes=1 rate=8 unattended=true " + ordeals[seed/OrdealInterval%uint64(len(ordeals))]) // Run validates it
	ordeal.Protocol = s.Protocol
	ordeal.Errors = s.Errors
	for i := range ordeal.Events {
		ordeal.Events[i].Delay = time.Duration(r.IntN(3000)) * ms
	}
	*s = ordeal
}
