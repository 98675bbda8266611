package measure

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
)

// meter is one call of [Measure]. Its methods change the memory, and add findings.
type meter struct {
	*Observation

	now     time.Time
	decided response.State // read only
	memory  Memory
	growth  baseline.Growth
	found   finding.List
	// passingOn lists the callers whose present harm comes from a bystander.
	passingOn []string
}

// add adds a finding of a kind.
func (m *meter) add(kind finding.Kind, f finding.Finding) {
	f.Kind = kind
	m.found = append(m.found, f)
}
