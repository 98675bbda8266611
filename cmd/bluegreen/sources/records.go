package sources

import (
	"cmp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/registry/recordname"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// place is a group in a namespace of the registry.
type place struct{ namespace, group string }

// recordQuery says what to read in one place.
type recordQuery struct {
	services    map[string]bool // whose instances are wanted
	names       map[string]bool // of records
	needsSearch bool            // the names are incomplete, so the reader lists all records
}

// recordQueries has the query for each place.
type recordQueries map[place]*recordQuery

// add asks for records of a service. Without names, it asks for a search.
func (all recordQueries) add(at place, service string, names ...string) {
	q := all[at]
	if q == nil {
		q = &recordQuery{services: map[string]bool{}, names: map[string]bool{}}
		all[at] = q
	}
	q.services[service] = true
	q.needsSearch = q.needsSearch || len(names) == 0
	for _, name := range names {
		q.names[name] = true
	}
}

// planQueries returns the records that the processes of the services report. It adds a search in home
// for each service that has no process, or one that reports no record.
func planQueries(home place, reports []sdk.Report, services []string) recordQueries {
	queries, hasProcess := recordQueries{}, map[string]bool{}
	for i := range reports {
		if service := reports[i].Identity.Service; slices.Contains(services, service) {
			hasProcess[service] = true
			queries.addProcess(home, &reports[i])
		}
	}
	for _, service := range services {
		if !hasProcess[service] {
			queries.add(home, service)
		}
	}
	return queries
}

func (all recordQueries) addProcess(home place, report *sdk.Report) {
	service, hasRecords := report.Identity.Service, false
	sections, _ := sdk.ReadSections[inventory.Records](report, inventory.RecordsSection) // unreadable counts as absent
	for _, records := range sections {
		for group, names := range records.Groups {
			all.add(place{cmp.Or(records.Namespace, home.namespace), group}, service, names...)
			hasRecords = true
		}
	}
	if hasRecords {
		return
	}
	all.add(home, service)
	// A gRPC server lists the name of its record among its interfaces.
	inventories, _ := sdk.ReadSections[inventory.Inventory](report, inventory.Section)
	for _, in := range inventories {
		for name := range in.Interfaces {
			all.add(home, service, name)
		}
	}
}

// mayBelongTo reports whether a record has a name that frameworks give to one of the wanted services.
func mayBelongTo(record string, isWanted func(service string) bool) bool {
	return isWanted(record) || strings.HasPrefix(record, "providers:") || isWanted(recordname.Service(record))
}

// providers returns the services of which a process has registered itself, sorted.
func providers(reports []sdk.Report) (services []string) {
	for i := range reports {
		if slices.Contains(reports[i].Caps, inventory.RecordsSection) {
			services = append(services, reports[i].Identity.Service)
		}
	}
	slices.Sort(services)
	return slices.Compact(services)
}
