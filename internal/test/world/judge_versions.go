package world

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The promises about versions.
const (
	exact   = "a service has not the version that people asked for"
	sparing = "a working process was restarted with its version"
)

// wishes records which code people have asked for in a train. It knows the plans and the machines, and reads only
// from the record which plan has begun.
type wishes struct {
	mu    sync.Mutex
	plans []map[string]string // the code of each listed service, in the order in which the plans were written
	// listed is the plan of the last release. atStart has the code from before that release and those that it has
	// replaced, and atRollback the code that served when it began.
	listed, atStart, atRollback map[string]string
	patched                     map[string]bool
	isDrifted                   bool // a service of the last release has changed or moved after it
	// requested has the code of each call of the deployment system since the colour was last open.
	requested map[group][]string
}

func (v *wishes) addPlan(lines map[string]string) {
	withLock(&v.mu, func() { v.plans = append(v.plans, lines) })
}

func (v *wishes) lastPlan() map[string]string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return maps.Clone(v.plans[len(v.plans)-1])
}

// wanted returns the code of a service after the last release. It needs the lock.
func (v *wishes) wanted(service string) string { return cmp.Or(v.listed[service], v.atStart[service]) }

func (v *wishes) onMove(service string) {
	withLock(&v.mu, func() { v.isDrifted = v.isDrifted || !v.patched[service] && v.wanted(service) != v.atRollback[service] })
}

func (v *wishes) onPatch(service string) {
	v.onMove(service)
	withLock(&v.mu, func() { v.patched[service] = true })
}

func (v *wishes) hasDrifted() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.isDrifted
}

func (v *wishes) isPatched(service string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.patched[service]
}

// installedOn returns the code that the deployment system has for a group.
func (f *fleet) installedOn(g group) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return cmp.Or(f.templates[g], oldVersion)
}

// trackWishes follows the release of a train. A deployment counts as requested from the start of its step: the next
// runner cannot know whether an interrupted one has sent its call.
func (j *judge) trackWishes(rec *record.Record, c record.Change) {
	if len(rec.Log) == 1 {
		j.onBegin(rec)
	}
	beginsDeployment := c.Input == record.Done && c.Status == record.Running && c.Event.Kind == "close"
	if !beginsDeployment {
		return
	}
	v := &j.world.wishes
	v.mu.Lock()
	defer v.mu.Unlock()
	for service, before := range v.atRollback {
		if g := (group{service, c.Event.Color}); v.wanted(service) != before {
			v.requested[g] = append(v.requested[g], v.wanted(service))
		}
	}
}

// onBegin records the plan of a release that has begun.
func (j *judge) onBegin(rec *record.Record) {
	w, serving := j.world, sdk.Green
	if rec.Replaces != nil {
		serving = rec.Replaces.First.Other()
	}
	running := map[string]string{}
	for _, service := range slices.Concat(w.services(), w.neighbors()) {
		running[service] = w.fleet.installedOn(group{service, serving})
	}
	v := &w.wishes
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, lines := range v.plans {
		if maps.Equal(rec.ParsedPlan().Deploy.Versions, w.labels(lines)) {
			v.listed = lines
		}
	}
	if v.atRollback, v.isDrifted = running, false; rec.Replaces == nil {
		v.atStart = running
	}
}

// checkRestarts judges a call of the deployment system. It may name a service that has its code only to cancel an
// earlier call, or if a process does not work.
func (j *judge) checkRestarts(d *record.Deployment) {
	const timeToReport = 5 * time.Second
	w := j.world
	for _, service := range d.Services {
		g, code := group{service, d.Color}, w.codeOf(service, d.Versions[service])
		needsRestart := func(h *host) bool {
			p := h.process.Load()
			if h.group != g {
				return false
			}
			isWorking := p.isServing() && !h.isDisturbed() && w.badCode.Load().kindOn(h, code) == ""
			return !isWorking || p.version != code || time.Since(p.startedAt) < timeToReport
		}
		var earlier []string
		withLock(&w.wishes.mu, func() {
			earlier = w.wishes.requested[g]
			w.wishes.requested[g] = append(earlier, code)
		})
		cancelsACall := slices.ContainsFunc(earlier, func(other string) bool { return other != code })
		isInBatch := len(d.Processes) == 0 || slices.ContainsFunc(d.Processes, func(p store.Restarting) bool { return p.Service == service })
		if isInBatch && !cancelsACall && !slices.ContainsFunc(w.fleet.all(), needsRestart) {
			j.breaks(sparing, "%v has %s already", g, code)
		}
	}
}

// onOpen forgets the calls for a colour whose deployment is complete.
func (v *wishes) onOpen(color sdk.Color) {
	withLock(&v.mu, func() { maps.DeleteFunc(v.requested, func(g group, _ []string) bool { return g.color == color }) })
}

// finalCode returns the code that people have asked for, when the last release has ended with a status.
func (v *wishes) finalCode(service string, status record.Status) string {
	v.mu.Lock()
	defer v.mu.Unlock()
	switch {
	case v.patched[service]:
		return patchVersion
	case status == record.Completed:
		return v.wanted(service)
	}
	return v.atRollback[service]
}

// checkFinalVersions checks each host of a train, also those outside the channel.
func (j *judge) checkFinalVersions(state record.State) {
	w := j.world
	for _, h := range w.fleet.find("") {
		if h.color == sdk.Neutral {
			continue
		}
		want, p := w.wishes.finalCode(h.service, state.Status), h.process.Load()
		isUp := p.isServing() && p.version == want || w.badCode.Load().kindOn(h, want) != ""
		if h.installed.Load() != want || !isUp {
			j.breaks(exact, "%v has %s installed after %s; want it to serve %s", p, h.installed.Load(), state.StatusText(), want)
		}
	}
	last := w.wishes.lastPlan()
	for service, code := range last {
		isAbandoned := state.Status != record.Completed || w.wishes.isPatched(service) || j.night.isLastPlanCancelled
		if !isAbandoned && w.wishes.finalCode(service, state.Status) != code {
			j.breaks(exact, "the last plan was not applied: %s", w.versionsField(last))
		}
	}
}

// combinationOf returns what all processes of a request must have in common; "" if the process suits any request. In
// a train, that is the colour of the services whose colours have different code.
func (w *world) combinationOf(p *process) string {
	h := p.host
	switch {
	case w.office != nil, w.hasNeighborhood(): // a request may meet the old code of one channel and the new code of another
		return ""
	case w.Train == 0:
		return p.code()
	case w.wishes.isPatched(h.service), p.version == w.fleet.installedOn(group{h.service, h.color.Other()}):
		return ""
	}
	return h.color.String()
}

// isOutside reports whether a process does not follow the channel: it is a neighbour that has not learned that it has
// joined, or its service has moved.
func (w *world) isOutside(p *process) bool {
	if w.hasNeighborhood() {
		return w.Neighbors != neighborsInside && p.host.service != changedService
	}
	if w.Train == 0 {
		return false
	}
	known := p.Client().Rules().Channel(channelName)
	isJoining := p.host.service == looseService && w.record.Load().State.At <= 1 // the replacement drains it in its second step
	return isJoining || known != nil && !known.Has(p.host.service)
}
