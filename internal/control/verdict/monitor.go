package verdict

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// crashMemory is how long a crash counts. It counts longer while its service has no process of the colour.
const crashMemory = 30 * time.Minute

// Crashes describes the processes of one service that have ended by themselves in the last 30 minutes.
type Crashes struct {
	Count sdk.PerColor[int]
	// IsDown means that the colour has had no process for a while, after a crash.
	IsDown sdk.PerColor[bool]
}

// Monitor calls [Judge] repeatedly for one channel and remembers the processes, because a process
// that has crashed leaves no report. It also keeps their counts, because a report has only the newest
// ones. It knows only the processes that it has seen. The zero Monitor
// is ready to use. Its methods may be called concurrently.
type Monitor struct {
	mu                           sync.Mutex
	release                      string
	revision                     int64     // of the channel at the last call
	lastObservedAt               time.Time // of the last call
	processes                    map[string]*watchedProcess
	histories, neighborHistories aggregate.Histories
	shares                       shareRecord
}

// watchedProcess is a process that a monitor has seen.
type watchedProcess struct {
	id               sdk.Identity
	firstSeen        time.Time
	lastSeen         time.Time
	missingDuration  time.Duration   // while the other colour had reports
	isPresent        bool            // in the last reports
	hasAnnouncedExit bool            // it has announced its end
	mayBeRedeployed  bool            // it is missing, and its colour may have been out
	isRestart        bool            // it has replaced another process
	replacement      *watchedProcess // the process that has replaced it
}

// Judge adds the crashes to a trial and returns the verdict of [Judge]. unreadable is the error from
// reading the reports. load returns a document of the rules' store; the monitor reads there which
// processes have shut down in order, and which shares it has missed. A missing process does not count while reports or these
// documents cannot be read, or if load is nil.
func (m *Monitor) Judge(ctx context.Context, t Trial, unreadable error, load func(ctx context.Context, dataID string) (string, error)) *Health {
	t.Reports, unreadable = reporting.ScopeOf(t.Channel).Select(t.Reports, unreadable)
	canLoad := unreadable == nil && load != nil
	var missing []string
	m.mu.Lock()
	if m.processes == nil || m.release != t.Channel.Release.ID || !t.Channel.IsActive() {
		m.processes, m.histories, m.release = map[string]*watchedProcess{}, aggregate.Histories{}, t.Channel.Release.ID
		m.shares, m.neighborHistories = shareRecord{}, aggregate.Histories{}
	}
	m.shares.observe(t.Channel)
	hasMissedShares := m.shares.hasGap
	if t.histories, t.neighborHistories = m.histories, m.neighborHistories; canLoad {
		m.updateProcesses(t.Channel, t.Reports, t.Now)
		missing = m.unexplainedExits()
	}
	m.mu.Unlock()

	orderly, err := sdk.SaidGoodbye(ctx, load, missing) // a slow Nacos must not block other calls
	if canLoad && hasMissedShares {
		m.readMissedShares(ctx, t.Channel, load)
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	for _, boot := range orderly {
		if p := m.processes[boot]; p != nil {
			p.hasAnnouncedExit = true
		}
	}
	isUnchecked := func(boot string) bool { return !slices.Contains(missing, boot) } // another call has missed it since
	if canLoad && err == nil && !slices.ContainsFunc(m.unexplainedExits(), isUnchecked) {
		t.Crashes = m.countCrashes()
	}
	t.shares = m.shares.timeline
	return Judge(t)
}

// unexplainedExits returns the boot IDs of the missing processes that have not announced their end.
func (m *Monitor) unexplainedExits() (boots []string) {
	for boot, p := range m.processes {
		if !p.isPresent && !p.hasAnnouncedExit {
			boots = append(boots, boot)
		}
	}
	return boots
}

// hasReconnectingProcess reports whether a process of the colour is missing, and may only be reconnecting.
func (m *Monitor) hasReconnectingProcess(color sdk.Color) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range m.processes {
		if p.id.Color == color && p.mayReconnect() {
			return true
		}
	}
	return false
}

// isLost reports whether a process has had its time to reconnect. A monitor has no log of outages, so only the time
// counts in which the other colour had reports.
func (p *watchedProcess) isLost() bool {
	view := fleet.View{Now: p.lastSeen.Add(p.missingDuration)}
	return view.Process(p.lastSeen).Liveness == fleet.Lost
}

// mayReconnect reports whether a missing process has not yet ended for certain.
func (p *watchedProcess) mayReconnect() bool {
	if p.isPresent || p.hasAnnouncedExit {
		return false
	}
	return p.replacement == nil && !p.isLost()
}

// serviceColor is a service and a colour.
type serviceColor struct {
	service string
	color   sdk.Color
}

func newServiceColor(id sdk.Identity) serviceColor { return serviceColor{id.Service, id.Color} }

// updateProcesses updates the processes. It forgets those of a colour that is out, or may have been out since
// the last call: a deployment may end processes in any way.
func (m *Monitor) updateProcesses(ch *sdk.Channel, reports []sdk.Report, now time.Time) {
	present := map[serviceColor]bool{}
	for _, p := range m.processes {
		p.isPresent = false
	}
	for _, member := range fleet.ListProcesses(reports) {
		id := member.Report.Identity
		if id.Color == sdk.Neutral || !ch.Has(id.Service) || !member.Role.RunsCode() {
			continue
		}
		// A crash of an external instance looks like an orderly stop, so only repeated restarts count.
		endsInOrder := member.Report.Leaving || member.Role == fleet.RoleInstance
		if m.processes[id.Boot] == nil {
			m.processes[id.Boot] = &watchedProcess{id: id, firstSeen: now}
		}
		p := m.processes[id.Boot]
		p.isPresent, p.lastSeen, p.missingDuration, p.hasAnnouncedExit, p.replacement = true, now, 0, endsInOrder, nil
		present[newServiceColor(id)] = true
	}
	mayHaveBeenOut := ch.Revision-m.revision > 1 // it takes one publish to leave and one to return
	maps.DeleteFunc(m.processes, func(_ string, p *watchedProcess) bool {
		p.mayBeRedeployed = !p.isPresent && (p.mayBeRedeployed || mayHaveBeenOut)
		// A deployment leaves new processes, and its colour is not full before a monitor has seen them.
		isDead := !present[newServiceColor(p.id)] && ch.StageOf(p.id.Color) == sdk.Full
		return ch.StageOf(p.id.Color) == sdk.Out || p.mayBeRedeployed && !isDead
	})
	reaches := fleet.Reaches{}
	for i := range reports {
		reaches.Add(&reports[i])
	}
	for _, p := range m.processes {
		switch {
		case p.isPresent || p.replacement != nil:
		case reaches[fleet.ServiceColorKey(p.id)] == fleet.Reached: // it may have lost only Nacos
			p.missingDuration = 0
			m.findReplacement(p)
		case present[serviceColor{p.id.Service, p.id.Color.Other()}], len(present) > 0 && !ch.HasOn(p.id.Service, p.id.Color.Other()):
			const longestStep = 15 * time.Second // a longer gap between two calls was an outage
			p.missingDuration += min(now.Sub(m.lastObservedAt), longestStep)
			m.findReplacement(p)
		default:
			p.missingDuration = 0
		}
	}
	m.lastObservedAt, m.revision = now, ch.Revision
}

// findReplacement looks for a process that has started on the host of a missing one since that was first seen.
func (m *Monitor) findReplacement(p *watchedProcess) {
	for _, boot := range slices.Sorted(maps.Keys(m.processes)) {
		switch next := m.processes[boot]; {
		case newServiceColor(next.id) != newServiceColor(p.id):
		case next.id.Host != p.id.Host:
		case next.isRestart:
		case !next.firstSeen.After(p.firstSeen):
		case !next.id.Start.After(p.id.Start):
		case !(fleet.View{Now: p.lastSeen}).MayReconnect(next.firstSeen): // both have run side by side
		default:
			p.replacement, next.isRestart = next, true
			return
		}
	}
}

// hasCrashed reports whether a process has ended without notice, and was replaced or has stayed
// missing. A process that ends in order counts from its second restart on: a failing liveness probe
// restarts it again and again, an operator once. A restart with another version is a deployment.
func (p *watchedProcess) hasCrashed() bool {
	if p.replacement != nil {
		isRepeated := p.isRestart && p.lastSeen.Sub(p.firstSeen) < crashMemory && p.id.Version == p.replacement.id.Version
		return !p.hasAnnouncedExit || isRepeated
	}
	return !p.hasAnnouncedExit && p.isLost()
}

func (m *Monitor) countCrashes() map[string]Crashes {
	all, isUp := map[string]Crashes{}, map[serviceColor]bool{}
	for _, p := range m.processes {
		if p.isPresent || p.mayReconnect() {
			isUp[newServiceColor(p.id)] = true
		}
	}
	for _, p := range m.processes {
		isRecent := m.lastObservedAt.Sub(p.lastSeen) < crashMemory
		isStillDown := p.replacement == nil && !isUp[newServiceColor(p.id)]
		if c := all[p.id.Service]; p.hasCrashed() && (isRecent || isStillDown) {
			c.Count = c.Count.With(p.id.Color, c.Count.Of(p.id.Color)+1)
			all[p.id.Service] = c
		}
	}
	for service, c := range all {
		for _, color := range sdk.Colors {
			c.IsDown = c.IsDown.With(color, c.Count.Of(color) > 0 && !isUp[serviceColor{service, color}])
		}
		all[service] = c
	}
	return all
}
