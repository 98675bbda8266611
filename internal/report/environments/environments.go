// Package environments finds a service whose processes share their rules, although they register in disjoint groups
// or namespaces. Teams separate test and live in that way. Processes and control use the same comparison.
package environments

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
)

const (
	// Env is the environment variable that lists the groups which are one environment on purpose. It is no item of
	// BLUE_GREEN_INTENDED, because a rollback may start an SDK that refuses unknown items there.
	Env = "BLUE_GREEN_SHARED_GROUPS"
	// Section is the name of the section of a report with the items of [Env].
	Section = "shared groups"
)

// Process is what one process of a service reports.
type Process struct {
	Records []inventory.Records
	Shared  []string // the items of [Env]
}

// Environment is a set of groups, and the processes that register in them.
type Environment struct {
	// Groups is sorted. A name has the form NAMESPACE/GROUP if the processes differ in their namespaces.
	Groups []string
	// Processes has the indexes of the processes.
	Processes []int
}

// Split is the environments of one service, sorted by their groups.
type Split []Environment

// Find returns the environments of the processes of one service, or nil if there is only one. Groups belong to the same
// environment if a process registers in them, or declares them.
func Find(processes []Process) (all Split) {
	usesNamespaces := differInNamespaces(processes)
	var declared [][]string
	for i, p := range processes {
		if groups := p.groups(usesNamespaces); len(groups) > 0 {
			all = all.join(groups, Environment{groups, []int{i}})
		}
		declared = append(declared, p.Shared)
	}
	for _, groups := range declared {
		all = all.join(groups, Environment{})
	}
	if len(all) < 2 {
		return nil
	}
	slices.SortFunc(all, func(a, b Environment) int { return slices.Compare(a.Groups, b.Groups) })
	return all
}

// join merges e and all environments that have one of the groups.
func (s Split) join(groups []string, e Environment) (joined Split) {
	for _, other := range s {
		if slices.ContainsFunc(groups, func(group string) bool { return slices.Contains(other.Groups, group) }) {
			e = Environment{slices.Concat(other.Groups, e.Groups), append(other.Processes, e.Processes...)}
		} else {
			joined = append(joined, other)
		}
	}
	if len(e.Processes) == 0 {
		return joined
	}
	e.Groups = slices.Compact(slices.Sorted(slices.Values(e.Groups)))
	return append(joined, e)
}

// differInNamespaces reports whether all processes know their namespaces, and those are not all the same.
func differInNamespaces(processes []Process) bool {
	isUsed := map[string]bool{}
	for _, p := range processes {
		for _, r := range p.Records {
			isUsed[r.Namespace] = true
		}
	}
	return len(isUsed) > 1 && !isUsed[""]
}

func (p Process) groups(withNamespace bool) (names []string) {
	for _, r := range p.Records {
		for _, group := range slices.Sorted(maps.Keys(r.Groups)) {
			if withNamespace {
				group = r.Namespace + "/" + group
			}
			names = append(names, group)
		}
	}
	return names
}

// Groups returns the groups of all environments.
func (s Split) Groups() (all []string) {
	for _, e := range s {
		all = append(all, e.Groups...)
	}
	return all
}

// String lists the environments, as in "LIVE (4), TEST (2)" with the numbers of their processes.
func (s Split) String() string {
	texts := make([]string, len(s))
	for i, e := range s {
		texts[i] = fmt.Sprintf("%s (%d)", strings.Join(e.Groups, "+"), len(e.Processes))
	}
	return strings.Join(texts, ", ")
}

// Declaration returns the setting that makes the groups one environment.
func (s Split) Declaration() string { return Env + "=" + strings.Join(s.Groups(), ",") }
