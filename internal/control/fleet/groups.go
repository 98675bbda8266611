package fleet

import (
	"cmp"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// UnattendedGroup is a consumer group without members whose backlog grows.
type UnattendedGroup struct {
	inventory.Backlog
	Service, BaseGroup string
}

// GroupStates returns what a process has observed in its consumer groups. An invalid section counts as missing.
func GroupStates(r *sdk.Report) []inventory.GroupState {
	states, _ := sdk.ReadSections[inventory.GroupState](r, inventory.GroupStateSection)
	return states
}

// UnattendedGroups returns the newest observation of each such group, sorted by name.
func UnattendedGroups(reports []sdk.Report) (all []UnattendedGroup) {
	for i := range reports {
		for _, s := range GroupStates(&reports[i]) {
			for _, b := range s.Unattended {
				all = append(all, UnattendedGroup{b, reports[i].Identity.Service, s.Group})
			}
		}
	}
	slices.SortFunc(all, func(a, b UnattendedGroup) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(b.Revision, a.Revision), cmp.Compare(b.Messages, a.Messages))
	})
	return slices.CompactFunc(all, func(a, b UnattendedGroup) bool { return a.Group == b.Group })
}

// MixedGroup is a migrated consumer group that has members without the SDK.
type MixedGroup struct {
	Group             string   // the base group
	Services          []string // that consume it with the SDK, sorted
	MembersWithoutSDK int
}

// FindMixedGroups returns such groups, sorted by name. It ignores the processes of lanes, and those that are stopping.
func FindMixedGroups(reports []sdk.Report) (all []MixedGroup) {
	byName := map[string]MixedGroup{}
	for i := range reports {
		r := &reports[i]
		for _, s := range GroupStates(r) {
			if s.MembersWithoutSDK > 0 && r.Identity.Lane == "" && !r.Leaving {
				g := byName[s.Group]
				byName[s.Group] = MixedGroup{s.Group, append(g.Services, r.Identity.Service), max(g.MembersWithoutSDK, s.MembersWithoutSDK)}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		g := byName[name]
		slices.Sort(g.Services)
		g.Services = slices.Compact(g.Services)
		all = append(all, g)
	}
	return all
}
