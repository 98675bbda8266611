package coverage

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/registry/recordname"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// process is the evidence in one report. Interfaces have no version and group here, because a reference may match several.
type process struct {
	*sdk.Report
	census     census.Census
	inventory  inventory.Inventory
	hosts      []string
	references []string
	interfaces []string
	records    []string // the names in the registry, and the services that HTTP clients derive from them
}

func readProcesses(reports []sdk.Report) (all []*process) {
	for i := range reports {
		r := &reports[i]
		p := &process{Report: r, census: fleet.CensusOf(r), inventory: difference.ReadInventory(r), hosts: fleet.HostsOf(r), records: []string{r.Identity.Service}}
		for _, name := range slices.Concat(p.inventory.References, p.census.Facts[census.DNSCallees]) {
			p.references = append(p.references, withoutVersion(name))
		}
		for name := range p.inventory.Interfaces {
			p.interfaces = append(p.interfaces, withoutVersion(name))
		}
		sections, _ := sdk.ReadSections[inventory.Records](r, inventory.RecordsSection) // an invalid section counts as missing
		for _, s := range sections {
			for _, names := range s.Groups {
				for _, name := range names {
					p.records = append(p.records, name, recordname.Service(name))
				}
			}
		}
		all = append(all, p)
	}
	return all
}

func withoutVersion(name string) string {
	name, _, _ = strings.Cut(name, ":")
	return name
}

// isReleased reports whether a release of the service would replace the process.
func (p *process) isReleased() bool {
	return p.Identity.Color != sdk.Neutral && p.Identity.Lane == "" && !p.Leaving
}

func (p *process) hasPart(name string) bool { return slices.Contains(p.Caps, name) }

func (p *process) isGuard() bool { return p.Identity.Version == sdk.Guarded }

// collect returns the sorted names that the processes have together.
func collect(processes []*process, namesOf func(*process) []string) (names []string) {
	for _, p := range processes {
		names = append(names, namesOf(p)...)
	}
	return sortedSet(names)
}

func (a *analysis) facts(fact census.Fact) []string {
	return collect(a.own, func(p *process) []string { return p.census.Facts[fact] })
}

func overlaps(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}
