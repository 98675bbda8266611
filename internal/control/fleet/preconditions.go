package fleet

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// KindUncoloured is the kind of blocker for an instance of the channel without a colour.
const KindUncoloured BlockerKind = "uncoloured"

// UncoloredInstanceBlockers returns the processes of the channel that report no colour, and the instances without
// a colour that callers see, each one once.
func (r *Roster) UncoloredInstanceBlockers(ch *sdk.Channel) (blockers []Blocker) {
	seen := map[sdk.Sighting]bool{}
	present, _ := r.PresentAndMissing()
	for _, m := range present {
		id := m.Report.Identity
		if id.Color == sdk.Neutral && id.Lane == "" && ch.Has(id.Service) {
			blockers = append(blockers, NewBlocker(id, KindUncoloured))
		}
		for _, x := range m.Report.Uncoloured {
			if ch.Has(x.Service) && !seen[x] {
				seen[x] = true
				blockers = append(blockers, NewBlocker(sdk.Identity{Service: x.Service}, KindUncoloured, msgSeenByCaller.New(x.Address, id.Service, id.PID)))
			}
		}
	}
	return blockers
}

// SharedInterfaces describes the interfaces that a service of this channel and a service of another
// active channel both provide. The result is sorted.
func (r *Roster) SharedInterfaces(ix *sdk.Index, ch *sdk.Channel) (found []string) {
	present, _ := r.PresentAndMissing()
	for _, m := range present {
		for _, group := range m.Report.Shared {
			if other := otherOwningChannel(ix, ch, strings.Split(group, ",")); other != "" {
				found = append(found, fmt.Sprintf("%s (channel %s; reported by process %s:%d)", strings.ReplaceAll(group, ",", " and "), other, m.Report.Identity.Service, m.Report.Identity.PID))
			}
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// otherOwningChannel returns the name of another channel that has claimed one of the services. It returns
// "" if none of the services belongs to ch.
func otherOwningChannel(ix *sdk.Index, ch *sdk.Channel, services []string) (other string) {
	mine := false
	for _, s := range services {
		if ch.Has(s) {
			mine = true
		} else if owner := ix.Owners[s]; owner != "" && owner != ch.Name {
			other = owner
		}
	}
	if !mine {
		return ""
	}
	return other
}

// MixedVersions describes the services of the channel that run in more than one version.
func (r *Roster) MixedVersions(ch *sdk.Channel) (mixed []string) {
	present := r.Processes()
	for _, service := range ch.Services {
		versions := map[string]bool{}
		for _, m := range present {
			if id := m.Report.Identity; id.Service == service && id.Color != sdk.Neutral && !m.Process().IsVersionHidden() {
				versions[id.Version] = true
			}
		}
		if len(versions) > 1 {
			mixed = append(mixed, service+" ("+strings.Join(slices.Sorted(maps.Keys(versions)), ", ")+")")
		}
	}
	return mixed
}

// DescribeAbsentServices returns lines of text about the services of the channel from which no
// process reports. A line suggests the most similar name that a process reports. All services
// without a similar name share one line.
func DescribeAbsentServices(ch *sdk.Channel, reports []sdk.Report) (lines []string) {
	others, absent := CompareServices(ch, reports)
	var plain []string
	for _, s := range absent {
		if meant := value.Meant(s, others...); !meant.IsZero() {
			lines = append(lines, fmt.Sprintf("no process reports as service %s%s", s, meant))
		} else {
			plain = append(plain, s)
		}
	}
	if len(plain) > 0 {
		lines = append(lines, "no process reports as service "+value.Or(plain...))
	}
	return lines
}

// AbsentColors returns the service and the colour for each service of the channel that has processes
// of the other colour only.
func AbsentColors(ch *sdk.Channel, reports []sdk.Report) (absent []sdk.Identity) {
	seen := map[string]bool{}
	for i := range reports {
		seen[ServiceColorKey(reports[i].Identity)] = true
	}
	for _, service := range ch.Services {
		for _, c := range sdk.Colors {
			if id := (sdk.Identity{Service: service, Color: c}); !seen[ServiceColorKey(id)] && seen[ServiceColorKey(sdk.Identity{Service: service, Color: c.Other()})] {
				absent = append(absent, id)
			}
		}
	}
	return absent
}
