package store

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
)

// storedCertificate is the document of a certificate. If Pages is set, they contain the document.
type storedCertificate struct {
	*Certificate

	// Versions up to 0.10.0 have stored the external instances here, and not in Roster and Processes.
	Instances      []Evidence     `json:"instances,omitempty"`
	InstanceCounts map[string]int `json:"instanceCounts,omitempty"` // by service

	Pages *documents.Pages `json:"pages,omitempty"`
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
