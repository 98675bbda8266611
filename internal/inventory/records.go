package inventory

import "slices"

// RecordsSection is the name of the section with [Records]. A process has a part of this name from
// its first registration on.
const RecordsSection = "provider"

// maxRecordNameBytes limits the names of one group, so that a dubbo provider with many interfaces
// keeps a small report.
const maxRecordNameBytes = 512

// Records says where one naming client of a process has registered it.
type Records struct {
	// Namespace is the ID of the namespace, or "" if the process does not know it.
	Namespace string `json:"namespace,omitempty"`
	// Groups has the names of the records by group. A group without names has too many to report, so
	// a reader searches it.
	Groups map[string][]string `json:"groups,omitempty"`
}

// NewRecords returns the section for the names of records by group. It takes over the map.
func NewRecords(namespace string, groups map[string][]string) Records {
	for group, names := range groups {
		slices.Sort(names)
		size := 0
		for _, name := range names {
			size += len(name)
		}
		if size > maxRecordNameBytes {
			groups[group] = nil
		}
	}
	return Records{Namespace: namespace, Groups: groups}
}
