package store

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// storedCertificate is the document of a certificate. If Pages is set, they contain the document.
//
// External instances have fields of their own. Earlier versions do not see these instances in the reports, and
// would wait for them for ever if Roster and Processes had them.
type storedCertificate struct {
	*Certificate

	Instances      []Evidence       `json:"instances,omitempty"`
	InstanceCounts map[string]int   `json:"instanceCounts,omitempty"` // by service
	Pages          *documents.Pages `json:"pages,omitempty"`
}

// toStored returns the document of a certificate.
func toStored(c *Certificate) storedCertificate {
	stored := storedCertificate{Certificate: new(*c), InstanceCounts: map[string]int{}}
	stored.Roster = slices.DeleteFunc(slices.Clone(c.Roster), func(e Evidence) bool { return e.IsExternal })
	stored.Processes = maps.Clone(c.Processes)
	withSDK := countCertifiedProcesses(stored.Certificate)
	for _, e := range c.Roster {
		if e.IsExternal {
			stored.Instances = append(stored.Instances, e)
		}
		// The count may include instances of an earlier certificate, so the guard tells which service has some.
		if n := c.Processes[e.Service] - withSDK[e.Service]; e.Own && e.Version == sdk.Guarded && n > 0 {
			stored.InstanceCounts[e.Service], stored.Processes[e.Service] = n, withSDK[e.Service]
		}
	}
	maps.DeleteFunc(stored.Processes, func(_ string, n int) bool { return n == 0 })
	return stored
}

// certificate returns the certificate in a document.
func (s storedCertificate) certificate() *Certificate {
	c := *s.Certificate
	c.Roster = append(slices.Clip(c.Roster), s.Instances...)
	if len(s.InstanceCounts) > 0 {
		c.Processes = maps.Clone(s.InstanceCounts)
		for service, n := range s.Processes {
			c.Processes[service] += n
		}
	}
	return &c
}
