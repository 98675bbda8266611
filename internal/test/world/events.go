package world

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// eventKind is something that can happen during a release.
type eventKind struct {
	weight    int                 // in random stories
	isOrderly bool                // it is no reason for a release to need a person
	happen    func(*world, Event) // returns when the event is over
}

func eventKinds() map[string]eventKind {
	return map[string]eventKind{
		"bad":      {weight: 8, happen: func(w *world, e Event) { w.badCode.CompareAndSwap(nil, parseBadCode(e.Target)) }},
		"database": {weight: 1, happen: func(w *world, e Event) { w.addPercent(&w.outside.databaseErrors, e) }},

		// Story.drawOutside draws these.
		"rush":    {happen: func(w *world, e Event) { w.addPercent(&w.outside.rush, e) }},
		"exports": {happen: (*world).sendExports},

		// Story.drawOrdeal draws these.
		"old":      {happen: func(w *world, e Event) { w.decay.oldKind.Store(&e.Target) }},
		"stale":    {happen: (*world).spoilProcesses},
		"age":      {happen: (*world).ageProcesses},
		"blackout": {happen: (*world).blackOut},

		"kill":      {weight: 4, happen: onHost((*world).killProcess)},
		"lose":      {weight: 1, happen: onHost((*world).loseHost)},
		"cut":       {weight: 3, happen: onHost((*world).cutProcess)},
		"lag":       {weight: 2, happen: onHost((*world).delayLists)},
		"clock":     {weight: 1, happen: onHost(func(_ *world, h *host, offset time.Duration) { h.clockOffset.Store(int64(offset)) })},
		"stop":      {weight: 3, isOrderly: true, happen: onHost((*world).stopProcess)},
		"scale-in":  {weight: 3, isOrderly: true, happen: onHost((*world).scaleIn)},
		"scale-out": {weight: 2, isOrderly: true, happen: onHost(func(w *world, h *host, _ time.Duration) { w.addHost(h.group) })},

		"outage":    {weight: 4, happen: func(w *world, e Event) { w.nacos.goDown(e.For) }},
		"flap":      {weight: 1, happen: onHost((*world).flap)},
		"slow":      {weight: 2, happen: func(w *world, e Event) { w.raiseFor(&w.nacos.slowdowns, e.For) }},
		"read-only": {weight: 2, happen: func(w *world, e Event) { w.raiseFor(&w.nacos.writeFaults, e.For) }},
		"empty":     {weight: 1, happen: (*world).loseDocuments},

		// Story.drawLostColor draws this.
		"cut-color": {happen: (*world).cutColor},

		// Story.drawZone draws this.
		"zone": {happen: (*world).failZone},

		// Story.drawRefusals draws these.
		"throttle":   {happen: (*world).throttle},
		"slow-login": {happen: func(w *world, e Event) { w.raiseFor(&w.nacos.admission.slowLogins, e.For) }},

		// Story.drawUndoneWork draws this.
		"burst": {isOrderly: true, happen: (*world).sendBurst},

		// Story.drawGuarded draws this.
		"kill-guard": {happen: (*world).killGuard},

		// DrawTrain draws these.
		"hotfix": {happen: changeLine(fixVersion)},
		"leave":  {happen: changeLine("")},
		"join":   {happen: changeLine(newVersion)},
		"back":   {isOrderly: true, happen: changeLine(oldVersion)},
		"patch":  {isOrderly: true, happen: (*world).patch},
		"move":   {isOrderly: true, happen: (*world).move},
		"undo":   {happen: (*world).undo},
		"spoil":  {happen: func(w *world, e Event) { w.spoiled.Store(e.Target) }},

		// Only a neighbourhood has these.
		"team-release": {isOrderly: true, happen: (*world).releaseNeighbor},
		"team-bug":     {happen: func(w *world, e Event) { w.otherTeam.buggy.Store(e.Target) }},

		"block-output": {isOrderly: true, happen: func(w *world, e Event) { w.disturbOutput(&w.outputFaults.blocks, e) }},
		"break-output": {isOrderly: true, happen: func(w *world, e Event) { w.disturbOutput(&w.outputFaults.breaks, e) }},

		"fail-deploy": {weight: 2, happen: func(w *world, _ Event) { w.deployer.mustFail.Store(true) }},
		"kill-runner": {weight: 3, happen: (*world).killRunners},
		"cut-runner":  {weight: 1, happen: (*world).cutRunners},
		"run":         {weight: 2, isOrderly: true, happen: func(w *world, _ Event) { w.startCommand("run", channelName) }},

		// DrawNight draws these.
		"cancel":   {isOrderly: true, happen: (*world).cancelJob},
		"shutdown": {isOrderly: true, happen: (*world).shutDown},
		"rerun":    {isOrderly: true, happen: func(w *world, _ Event) { w.pipeline.enqueue("") }},
		"commit":   {isOrderly: true, happen: func(w *world, _ Event) { w.pipeline.enqueue(fixVersion) }},

		"rollback": {weight: 4, happen: func(w *world, _ Event) { w.rollBack() }},
		"replace":  {weight: 2, happen: (*world).replaceRelease},
		"pause":    {weight: 1, isOrderly: true, happen: typeCommands("pause", "resume")},
		"promote":  {weight: 1, happen: typeCommands("promote")},
		"abort":    {weight: 2, happen: typeCommands("abort")},
		"retry":    {weight: 1, happen: typeCommands("abort", "retry")},
		"give-up":  {weight: 1, happen: typeCommands("abort", "give-up")},
		"zero":     {weight: 1, happen: (*world).zeroAndLift},
		"get":      {weight: 1, isOrderly: true, happen: typeCommands("get", "status", "report")},
	}
}

func (w *world) happen(e Event) {
	w.logf("EVENT %v", e)
	kind := eventKinds()[e.Kind]
	if !kind.isOrderly {
		w.judge.hasSeenFault.Store(true)
	}
	if !slices.Contains(pipelineKinds, e.Kind) { // these change how users fare only through the runner
		withLock(&w.judge.mu, func() { w.judge.moves.events = append(w.judge.moves.events, len(w.judge.moves.intervals)) })
	}
	kind.happen(w, e)
}

// onHost applies an event to the last host that its target matches.
func onHost(f func(*world, *host, time.Duration)) func(*world, Event) {
	return func(w *world, e Event) {
		if hosts := w.fleet.find(e.Target); len(hosts) > 0 {
			f(w, hosts[len(hosts)-1], e.For)
		}
	}
}

// typeCommands runs commands on the channel, with the duration of the event between them.
func typeCommands(names ...string) func(*world, Event) {
	return func(w *world, e Event) {
		w.operator.interventions.Add(1)
		defer w.operator.interventions.Add(-1)
		for i, name := range names {
			if i == 0 || pause.For(w.ctx, e.For) {
				w.command(name, channelName)
			}
		}
	}
}

func (w *world) raiseFor(counter *atomic.Int64, d time.Duration) {
	counter.Add(1)
	pause.For(w.ctx, d)
	counter.Add(-1)
}

func (w *world) killProcess(h *host, d time.Duration) {
	h.disturb()
	h.process.Load().crash()
	w.raiseFor(&h.startBlockers, d)
}

func (w *world) stopProcess(h *host, d time.Duration) {
	if h.disturb(); w.fleet.isDown(h.group) {
		w.judge.hasSeenFault.Store(true) // a colour without a process must stop the release
	}
	h.startBlockers.Add(1)
	defer h.startBlockers.Add(-1)
	h.process.Load().stop()
	pause.For(w.ctx, d)
}

func (w *world) cutProcess(h *host, d time.Duration) {
	if p := h.process.Load(); p != nil {
		isOnlyCut := !h.isDisturbed() && !p.isExternal() && w.isListedInRelease(p)
		if h.disturb(); isOnlyCut {
			h.onlyCutSince.Store(new(time.Now()))
		}
		h.wasCut.Store(true)
		p.link.cut(d)
	}
}

// isListedInRelease reports whether a release has given the colour of a process work, so that all callers know it.
func (w *world) isListedInRelease(p *process) bool {
	rules := w.rules.Load()
	return rules.IsActive() && rules.Has(p.host.service) && rules.StageOf(p.host.color) > sdk.Registered && p.link.isUp.Load() && !p.link.isReturning.Load()
}

// cutColor parts all processes of one service and colour from Nacos.
func (w *world) cutColor(e Event) {
	var cuts sync.WaitGroup
	for _, h := range w.fleet.find(e.Target) {
		cuts.Go(func() { w.cutProcess(h, e.For) })
	}
	cuts.Wait()
}

// flap restarts Nacos, which then fails again for d before the process of the host has reconnected.
func (w *world) flap(h *host, d time.Duration) {
	const uptime = maxReconnectDelay + 2*time.Second
	if p := h.process.Load(); p != nil {
		h.wasCut.Store(true)
		w.tasks.Go(func() { p.link.cut(2*time.Second + uptime) })
	}
	w.nacos.goDown(2 * time.Second)
	pause.For(w.ctx, uptime)
	w.nacos.goDown(d)
}

func (w *world) delayLists(h *host, d time.Duration) {
	if p := h.process.Load(); p != nil {
		w.raiseFor(&p.link.lags, d)
	}
}

// loseHost switches a host off. Another one takes its place.
func (w *world) loseHost(h *host, _ time.Duration) {
	w.addHost(h.group)
	h.isRemoved.Store(true)
	w.killProcess(h, 0)
}

func (w *world) scaleIn(h *host, _ time.Duration) {
	if w.fleet.removeUnlessLast(h) {
		w.stopProcess(h, 0)
	}
}
