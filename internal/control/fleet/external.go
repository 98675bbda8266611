package fleet

import (
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Role says what an entry in a list of processes stands for.
type Role string

// The roles. The last three are those of a program that reports on behalf of others, and has the version [sdk.Guarded].
const (
	RoleSDK       Role = ""          // a process that reports itself
	RoleInstance  Role = "external"  // an external instance that a guard lists; its PID is its port
	RoleProxy     Role = "proxy"     // stands for instances that it does not list, as older guards and job elasticjob do
	RoleSearching Role = "searching" // a guard that sees no instance, and has no proof that there is none
	RoleVacant    Role = "vacant"    // a guard with proof that its colour has no instance
)

// RunsCode reports whether the entry is a process of the service, which a deployment restarts.
func (r Role) RunsCode() bool { return r == RoleSDK || r == RoleInstance }

// Process is the identity and the role of an entry in a list of processes.
type Process struct {
	sdk.Identity

	Role Role
}

// IsVersionHidden reports whether the code has a version that no report shows. Checks of versions skip such an
// entry. A process with the SDK and without a version is checked: its version is "".
func (p Process) IsVersionHidden() bool {
	return !p.Role.RunsCode() || p.Role == RoleInstance && p.Version == ""
}

// HasExpectedVersion reports whether the process may have the version that the channel names.
func (p Process) HasExpectedVersion(ch *sdk.Channel) bool {
	return p.IsVersionHidden() || ch.IsExpectedVersion(p.Service, p.Color, p.Version)
}

// Process returns the identity and the role of a member of [Roster.Processes] or [ListProcesses].
func (m *Member) Process() Process { return Process{m.Report.Identity, m.Role} }

// Processes returns the members that report now, with the instances of each guard in place of the guard. An
// instance has the report of its guard with an identity of its own. A guard without instances stays in the list.
// Use it for questions about code, and [Roster.PresentAndMissing] for questions about rules and work.
func (r *Roster) Processes() []*Member {
	present, _ := r.PresentAndMissing()
	return replaceGuards(present)
}

// ListProcesses is like [Roster.Processes], for reports without a roster.
func ListProcesses(reports []sdk.Report) []*Member {
	members := make([]*Member, len(reports))
	for i := range reports {
		members[i] = &Member{Report: reports[i]}
	}
	return replaceGuards(members)
}

func replaceGuards(members []*Member) (all []*Member) {
	type place struct{ serviceColor, address string }
	isListed := map[place]bool{} // two guards may list the same instance
	for _, m := range members {
		if m.Report.Identity.Version != sdk.Guarded {
			all = append(all, m)
			continue
		}
		instances, role := readInstances(&m.Report)
		if len(instances) == 0 {
			guard := *m
			guard.Role = role
			all = append(all, &guard)
		}
		for _, i := range instances {
			if at := (place{ServiceColorKey(m.Report.Identity), i.Address}); !isListed[at] {
				isListed[at] = true
				all = append(all, m.newInstance(i))
			}
		}
	}
	return all
}

// readInstances returns the instances in the report of a guard, and the guard's role if there are none.
func readInstances(rep *sdk.Report) (instances []instancelist.Instance, role Role) {
	pages, err := sdk.ReadSections[instancelist.Page](rep, instancelist.Section)
	if err != nil || len(pages) == 0 {
		return nil, RoleProxy
	}
	if rep.Leaving { // it no longer watches its instances
		return nil, RoleSearching
	}
	if slices.ContainsFunc(pages, func(p instancelist.Page) bool { return p.IsVacant }) {
		return nil, RoleVacant
	}
	for _, p := range pages {
		instances = append(instances, p.Instances...)
	}
	return instances, RoleSearching
}

// newInstance returns the member for an instance of the guard m.
func (m *Member) newInstance(i instancelist.Instance) *Member {
	instance := *m
	instance.Role, instance.Report.Address = RoleInstance, i.Address
	id := &instance.Report.Identity
	host, port, _ := net.SplitHostPort(i.Address) // both serve only for display
	id.PID, _ = strconv.Atoi(port)
	id.Host, id.Boot, id.Version, id.Start = host, i.Boot, i.Version, time.UnixMilli(i.Start)
	if id.Version == sdk.Guarded {
		id.Version = ""
	}
	return &instance
}

// CountProcesses returns the number of processes by service and colour, see [ServiceColorKey].
func CountProcesses(processes []*Member) map[string]int {
	count, proxies, hasList := map[string]int{}, map[string]int{}, map[string]bool{}
	for _, m := range processes {
		key := ServiceColorKey(m.Report.Identity)
		if m.Role.RunsCode() {
			count[key]++
		}
		switch m.Role {
		case RoleProxy:
			proxies[key]++
		case RoleInstance, RoleSearching, RoleVacant:
			hasList[key] = true
		}
	}
	for key, n := range proxies {
		if !hasList[key] { // otherwise the proxy stands for listed instances
			count[key] += n
		}
	}
	return count
}
