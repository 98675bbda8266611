package fleet

import (
	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Versions returns the version of each service that has a process of the colour. The version is ""
// if its processes differ, report none, or represent only external instances.
func (r *Roster) Versions(ch *sdk.Channel, color sdk.Color) map[string]string {
	versions, isSet := map[string]string{}, map[string]bool{}
	for _, id := range r.runningProcesses(ch, color) {
		switch {
		case id.Version == sdk.Guarded:
			if !isSet[id.Service] {
				versions[id.Service] = ""
			}
		case !isSet[id.Service]:
			versions[id.Service], isSet[id.Service] = id.Version, true
		case versions[id.Service] != id.Version:
			versions[id.Service] = ""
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
	for _, id := range r.runningProcesses(ch, color) {
		if !ch.IsExpectedVersion(id.Service, color, id.Version) && !ch.IsWaived(id.Service, color) {
			detail := msgUnexpectedVersion.New(id.Version, message.Color(color), ch.Versions.Of(color)[id.Service])
			blockers = append(blockers, NewBlocker(id, KindOutdated, detail))
		}
	}
	return blockers
}

// HasExpectedVersion reports whether a process of the service and colour has the version that the
// channel names.
func (r *Roster) HasExpectedVersion(ch *sdk.Channel, service string, color sdk.Color) bool {
	for _, id := range r.runningProcesses(ch, color) {
		if id.Service == service && ch.IsExpectedVersion(service, color, id.Version) {
			return true
		}
	}
	return false
}

// runningProcesses returns the processes of a colour of the channel that report and are not shutting down.
func (r *Roster) runningProcesses(ch *sdk.Channel, color sdk.Color) (ids []sdk.Identity) {
	present, _ := r.PresentAndMissing()
	isOwn := MatchColor(ch, color)
	for _, m := range present {
		if isOwn(m.Report.Identity) && !m.Report.Leaving {
			ids = append(ids, m.Report.Identity)
		}
	}
	return ids
}
