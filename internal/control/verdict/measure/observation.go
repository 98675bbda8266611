package measure

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Observation is all that a runner has read at one time.
type Observation struct {
	response.Situation

	Counts  baseline.Counts
	Reports []sdk.Report // only for the identities of processes
	// Verdict has the findings of the gates that compare the colours. They lack the colour, which is the one on trial.
	Verdict  finding.List
	Coverage finding.Coverage
}

// verdictFindings returns the findings of the verdict with their colour.
func (o *Observation) verdictFindings() finding.List {
	found := slices.Clone(o.Verdict)
	for i := range found {
		f := &found[i]
		if f.Color = o.ColorOnTrial(); f.Kind == finding.Worse {
			f.Processes = nameProcesses(o.Reports, f.Service, f.Color)
		}
	}
	return found
}
