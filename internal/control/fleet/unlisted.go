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

// AddReachedColors adds the colours of services that a caller reaches although Nacos has lost them. The keys are those of
// [ServiceColorKey]. A colour that any caller avoids gets the value false: the other callers may make no calls to it.
func AddReachedColors(isReached map[string]bool, caller *sdk.Report) {
	for _, key := range readColors(caller, presence.Section) {
		if _, isKnown := isReached[key]; !isKnown {
			isReached[key] = true
		}
	}
	for _, key := range readColors(caller, presence.FailingSection) {
		isReached[key] = false
	}
}

func readColors(caller *sdk.Report, section string) []string {
	sections, _ := sdk.ReadSections[[]string](caller, section) // a damaged section proves nothing
	return slices.Concat(sections...)
}

// reachedColors returns the result of [AddReachedColors] for all processes that report.
func (r *Roster) reachedColors() map[string]bool {
	isReached := map[string]bool{}
	for _, m := range r.members {
		if m.isReporting {
			AddReachedColors(isReached, &m.Report)
		}
	}
	return isReached
}

// UnlistedServiceBlockers returns the services that serve on the colour without any process that reports. They are not
// down, so users may return to them. But they follow no new rules, so a release cannot continue.
func (r *Roster) UnlistedServiceBlockers(ch *sdk.Channel, color sdk.Color) (blockers []Blocker) {
	isReached := r.reachedColors()
	if len(isReached) == 0 || !ch.IsActive() || !IsColorServing(ch, color) {
		return nil
	}
	running := r.runningProcesses(ch)
	for _, service := range ch.Services {
		id := sdk.Identity{Service: service, Color: color}
		hasReport := StateOf(service, color, running[service], Doubts{}).Presence == Running
		if isReached[ServiceColorKey(id)] && !hasReport && !ch.IsWaived(service, color) {
			blockers = append(blockers, NewBlocker(id, KindUnlisted, msgUnlisted.New()))
		}
	}
	return blockers
}

// IsAbsence reports whether a kind of blocker says that Nacos or the callers miss a colour of a service.
func IsAbsence(kind BlockerKind) bool {
	return kind == KindDown || kind == KindUnlisted || kind == KindBypassed
}
