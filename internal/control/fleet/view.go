package fleet

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// ReconnectTime is how long processes may need to report again after they have lost the backend.
const ReconnectTime = 45 * time.Second

// Liveness says whether a process runs.
type Liveness int

// The kinds of liveness.
const (
	Present      Liveness = iota
	Reconnecting          // it has no report, but may have lost only its connection
	Lost                  // it has had its time to reconnect
)

// ProcessState is the state of one expected process.
type ProcessState struct {
	Liveness Liveness
	Until    time.Time // the earliest time at which a reconnecting process is lost
}

// View is the state of the processes and services of a release at one time. It is immutable. No other code
// decides whether a process is reconnecting or lost.
type View struct {
	Now time.Time
	// OutageEnd is [ReconnectTime] after the last request that the backend has not answered.
	OutageEnd time.Time

	isSilent bool // no process reports, so the reports prove nothing
	missing  []Member
	running  map[string][]Process
	reaches  Reaches
}

// View returns the view of a channel's fleet.
func (r *Roster) View(ch *sdk.Channel, outageEnd, now time.Time) View {
	present, missing := r.PresentAndMissing()
	v := View{Now: now, OutageEnd: outageEnd, isSilent: len(present) == 0, running: r.runningProcesses(ch), reaches: r.reaches()}
	for _, m := range WithoutWaived(ch, missing) {
		v.missing = append(v.missing, *m)
	}
	return v
}

// IsOutage reports whether the backend is down, or has returned so recently that any process may be reconnecting.
func (v View) IsOutage() bool { return v.Now.Before(v.OutageEnd) }

// ReconnectDeadline returns the end of a wait for processes that has begun at a time. Each outage extends it.
func (v View) ReconnectDeadline(since time.Time) time.Time {
	if until := since.Add(ReconnectTime); until.After(v.OutageEnd) {
		return until
	}
	return v.OutageEnd
}

// MayReconnect reports whether such a wait goes on.
func (v View) MayReconnect(since time.Time) bool { return v.Now.Before(v.ReconnectDeadline(since)) }

// Process returns the state of a process. absentSince is zero while it reports.
func (v View) Process(absentSince time.Time) ProcessState {
	if absentSince.IsZero() {
		return ProcessState{Liveness: Present}
	}
	if v.isSilent {
		absentSince = v.Now
	}
	if v.MayReconnect(absentSince) {
		return ProcessState{Reconnecting, v.ReconnectDeadline(absentSince)}
	}
	return ProcessState{Liveness: Lost}
}

// Reconnecting returns the missing processes that may report again in a moment, without waived ones.
func (v View) Reconnecting() (blockers []Blocker) {
	for _, m := range v.missing {
		if v.Process(m.AbsentSince).Liveness == Reconnecting {
			blockers = append(blockers, NewBlocker(m.Report.Identity, KindMissing))
		}
	}
	return blockers
}

// Service returns the state of a colour of a service. It is not down while one of its processes is reconnecting, or
// while a caller reaches one.
func (v View) Service(service string, color sdk.Color) ServiceState {
	isReconnecting := slices.ContainsFunc(v.Reconnecting(), func(b Blocker) bool { return b.Service == service && b.Color == color })
	isReached := v.reaches[ServiceColorKey(sdk.Identity{Service: service, Color: color})] == Reached
	return StateOf(service, color, v.running[service], Doubts{IsReconnecting: isReconnecting, IsReached: isReached})
}
