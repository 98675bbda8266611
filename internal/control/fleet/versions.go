package fleet

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Versions returns the version of each service that is not down on the colour. See [ServiceState].
func (r *Roster) Versions(ch *sdk.Channel, color sdk.Color) map[string]string {
	versions := map[string]string{}
	for service, processes := range r.runningProcesses(ch) {
		if state := StateOf(service, color, processes, Doubts{}); state.Presence != Down {
			versions[service] = state.Version
		}
	}
	return versions
}

// WrongVersionBlockers returns the processes of a colour that is in whose version is not the one that the
// channel names.
func (r *Roster) WrongVersionBlockers(ch *sdk.Channel, color sdk.Color) (blockers []Blocker) {
	if !IsColorServing(ch, color) {
		return nil
	}
	running := r.runningProcesses(ch)
	for _, service := range ch.Services {
		for _, p := range running[service] {
			if p.Color == color && !p.HasExpectedVersion(ch) && !ch.IsWaived(service, color) {
				detail := msgUnexpectedVersion.New(p.Version, message.Color(color), ch.Versions.Of(color)[service])
				blockers = append(blockers, NewBlocker(p.Identity, KindOutdated, detail))
			}
		}
	}
	return blockers
}

// HasExpectedVersion reports whether a process of the service and colour has the version that the
// channel names.
func (r *Roster) HasExpectedVersion(ch *sdk.Channel, service string, color sdk.Color) bool {
	for _, p := range r.runningProcesses(ch)[service] {
		if p.Color == color && p.HasExpectedVersion(ch) {
			return true
		}
	}
	return false
}

// runningProcesses returns the processes of the channel that report and are not shutting down, by service.
func (r *Roster) runningProcesses(ch *sdk.Channel) map[string][]Process {
	running := map[string][]Process{}
	for _, m := range r.Processes() {
		if p := m.Process(); ch.Has(p.Service) && !m.Report.Leaving {
			running[p.Service] = append(running[p.Service], p)
		}
	}
	return running
}
