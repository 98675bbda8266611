package fleet

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/environments"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// MixedService is a service whose processes register in disjoint groups.
type MixedService struct {
	environments.Split
	// Processes is the list to which the indexes of Split refer.
	Processes []sdk.Identity
}

// FindMixedServices returns the services that run in several environments, by name.
func FindMixedServices(reports []sdk.Report) map[string]MixedService {
	processes, identities := map[string][]environments.Process{}, map[string][]sdk.Identity{}
	for i := range reports {
		r, service := &reports[i], reports[i].Identity.Service
		if r.Leaving {
			continue
		}
		records, _ := sdk.ReadSections[inventory.Records](r, inventory.RecordsSection) // unreadable counts as absent
		shared, _ := sdk.ReadSections[[]string](r, environments.Section)
		processes[service] = append(processes[service], environments.Process{Records: records, Shared: slices.Concat(shared...)})
		identities[service] = append(identities[service], r.Identity)
	}
	mixed := map[string]MixedService{}
	for service, all := range processes {
		if split := environments.Find(all); split != nil {
			mixed[service] = MixedService{split, identities[service]}
		}
	}
	return mixed
}

// HasInEachEnvironment reports whether each environment has a process that matches.
func (m MixedService) HasInEachEnvironment(match func(sdk.Identity) bool) bool {
	return !slices.ContainsFunc(m.Split, func(e environments.Environment) bool {
		return !slices.ContainsFunc(e.Processes, func(i int) bool { return match(m.Processes[i]) })
	})
}

// SharesHost reports whether several environments run on the host of a process.
func (m MixedService) SharesHost(id sdk.Identity) bool {
	count := 0
	for _, e := range m.Split {
		if slices.ContainsFunc(e.Processes, func(i int) bool { return m.Processes[i].Host == id.Host }) {
			count++
		}
	}
	return count > 1
}
