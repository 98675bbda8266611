// Package instancelist defines the sections in which a guard reports its external instances.
// Package internal/registry/guard writes them, and control reads them.
//
// One section of a report is too small for a large service, so the list has several pages.
package instancelist

import (
	"encoding/json"
	"hash/crc32"
)

// Section is the name of the pages in a report.
const Section = "guard"

// MaxPages is the number of pages. They have room for about 500 instances.
const MaxPages = 16

// maxPageBytes is the SDK's limit for one section.
const maxPageBytes = 4 << 10

// Instance is one run of a program without the SDK.
type Instance struct {
	Address string `json:"a"`           // ip:port
	Version string `json:"v,omitempty"` // "": its records have none
	Boot    string `json:"b"`           // changes with each restart
	Start   int64  `json:"t"`           // Unix milliseconds, by the clock of the guard
}

// Page is one section. A guard always reports the first page, and the others if they have instances.
type Page struct {
	Instances []Instance `json:"i,omitempty"`
	// IsVacant means that the guard has proof that the colour has no instance. An empty list alone proves nothing.
	IsVacant bool `json:"vacant,omitempty"`
	// ForeignRules lists the routing rules of Dubbo that the guard needs, but that a user has written.
	ForeignRules []string `json:"foreignRules,omitempty"`
	// OldDubbo is the version of Dubbo of an instance that ignores the routing rule of the guard.
	OldDubbo string `json:"oldDubbo,omitempty"`
}

// Paginate distributes the instances of a list over the pages; the first page also has its other fields, and an
// unused page is nil. It returns false if they do not fit.
// The address alone selects the page, so a report that is built during a change loses no other instance.
func Paginate(list Page) (pages [MaxPages]*Page, fits bool) {
	pages[0] = &Page{IsVacant: list.IsVacant, ForeignRules: list.ForeignRules, OldDubbo: list.OldDubbo}
	for _, i := range list.Instances {
		n := crc32.ChecksumIEEE([]byte(i.Address)) % MaxPages
		if pages[n] == nil {
			pages[n] = &Page{}
		}
		pages[n].Instances = append(pages[n].Instances, i)
	}
	for _, p := range pages {
		if text, err := json.Marshal(p); err != nil || len(text) > maxPageBytes {
			return [MaxPages]*Page{}, false
		}
	}
	return pages, true
}
