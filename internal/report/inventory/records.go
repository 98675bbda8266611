package inventory

import "slices"

// RecordsSection is the name of the section with [Records]. A process has a part of this name from
// its first registration on.
const RecordsSection = "provider"

// maxRecordNameBytes limits the names of one group, so that a dubbo provider with many interfaces
// keeps a small report.
const maxRecordNameBytes = 512

// maxAddresses limits the addresses in a report.
const maxAddresses = 4

// Records says where one naming client of a process has registered it.
type Records struct {
	// Namespace is the ID of the namespace, or "" if the process does not know it.
	Namespace string `json:"namespace,omitempty"`
	// Groups has the names of the records by group. A group without names has too many to report, so
	// a reader searches it.
	Groups map[string][]string `json:"groups,omitempty"`
	// Addresses has the first few addresses of the records, as ip:port.
	Addresses []string `json:"addresses,omitempty"`
	// Edited is one instance for which the registry keeps showing other values than the process registers.
	Edited Instance `json:"edited,omitzero"`
}

// Instance is an address in a record.
type Instance struct {
	Record  string `json:"record"`
	Address string `json:"address"`
}

// NewRecords returns the section for the names of records by group. It takes over the map and the slice.
func NewRecords(namespace string, groups map[string][]string, addresses []string) Records {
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
	slices.Sort(addresses)
	addresses = slices.Compact(addresses)
	return Records{Namespace: namespace, Groups: groups, Addresses: addresses[:min(len(addresses), maxAddresses)]}
}
