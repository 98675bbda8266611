package fleet

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// KindUnlisted is the kind of blocker for a colour of a service that has no report, although callers still reach it.
const KindUnlisted BlockerKind = "unlisted"

var (
	msgUnlisted       = message.Declare("blocker.unlisted", "in the registry: Nacos has lost these processes, and callers still reach them")
	msgLostAndFailing = message.Declare("blocker.lost-and-failing", "has no process in Nacos, and nearly all calls to its processes fail; only colour %s serves this service")
)

// Reach says what callers do with a colour of a service that Nacos has lost. A higher value prevails over a lower one.
type Reach int

// The values of [Reach].
const (
	Unretained Reach = iota // no caller keeps its instances
	Reached                 // callers still call it
	Avoided                 // a caller avoids it because its calls fail; the other callers may make no calls to it
)

// Reaches has the [Reach] of each lost colour, by [ServiceColorKey].
type Reaches map[string]Reach

// Add adds the lost colours in the report of a caller.
func (all Reaches) Add(caller *sdk.Report) {
	for _, key := range readColors(caller, presence.Section) {
		all[key] = max(all[key], Reached)
	}
	for _, key := range readColors(caller, presence.FailingSection) {
		all[key] = Avoided
	}
}

func readColors(caller *sdk.Report, section string) []string {
	sections, _ := sdk.ReadSections[[]string](caller, section) // a damaged section proves nothing
	return slices.Concat(sections...)
}

// reaches returns the lost colours in the reports of all processes.
func (r *Roster) reaches() Reaches {
	all := Reaches{}
	for _, m := range r.members {
		if m.isReporting {
			all.Add(&m.Report)
		}
	}
	return all
}

// UnlistedServiceBlockers returns the services that serve on the colour without any process that reports. They are not
// down, so users may return to them. But they follow no new rules, so a release cannot continue.
func (r *Roster) UnlistedServiceBlockers(ch *sdk.Channel, color sdk.Color) (blockers []Blocker) {
	reaches := r.reaches()
	if len(reaches) == 0 || !ch.IsActive() || !IsColorServing(ch, color) {
		return nil
	}
	running := r.runningProcesses(ch)
	for _, service := range ch.Services {
		id := sdk.Identity{Service: service, Color: color}
		hasReport := StateOf(service, color, running[service], Doubts{}).Presence == Running
		if reaches[ServiceColorKey(id)] == Reached && !hasReport && !ch.IsWaived(service, color) {
			blockers = append(blockers, NewBlocker(id, KindUnlisted, msgUnlisted.New()))
		}
	}
	return blockers
}

// IsAbsence reports whether a kind of blocker says that Nacos or the callers miss a colour of a service.
func IsAbsence(kind BlockerKind) bool {
	return kind == KindDown || kind == KindUnlisted || kind == KindBypassed
}
