// Package decide is the last stage of the verdict. One table gives each explained signal its state, and nothing changes
// that state afterwards. The rest of the package selects what an operator reads: each fault once, with the cause first.
package decide

import (
	"github.com/bluegreen-go/bluegreen/control/gate/internal/aggregate"
	"github.com/bluegreen-go/bluegreen/control/gate/internal/compare"
	"github.com/bluegreen-go/bluegreen/control/gate/internal/explain"
	"github.com/bluegreen-go/bluegreen/control/internal/retest"
)

// Finding is a signal with its state.
type Finding struct {
	explain.Explained
	State      State
	IsPassedOn bool // the service calls another one with the same fault

	retestPercent int
}

// Decision is the result of [Decide].
type Decision struct {
	// State is the most severe state of the findings, if there are any.
	State State
	// Findings has those with that state, their causes and their effects, with the cause first.
	Findings []Finding
	Notes    []Finding
	// RetestPercent, if it is above 0, is the share that the old code needs.
	RetestPercent int
}

// Decide returns the decision on all signals. hasRunner says whether the old code can get a share again.
func Decide(fleet *aggregate.Fleet, signals []explain.Explained, hasRunner bool) Decision {
	d := Decision{State: Undecided}
	var all, candidates, brakes []Finding
	for _, s := range signals {
		f := applyTable(s, hasRunner)
		if f.retestPercent > 0 && d.RetestPercent != retest.ForFailures {
			d.RetestPercent = f.retestPercent
		}
		all, d.State = append(all, f), max(d.State, f.State)
	}
	for _, f := range mergeDuplicates(all) {
		switch {
		case f.Measure == compare.Brake:
			brakes = append(brakes, f)
		case f.State == Ignored && f.Consent != explain.Undeclared:
		case f.State != Note:
			candidates = append(candidates, f)
		case fleet.Channel.Has(f.Service):
			d.Notes = append(d.Notes, f)
		}
	}
	d.Findings = blame{fleet, d.State}.orderByCause(candidates)
	isFaultKnown := len(d.Findings) > 0 // a brake is only its effect then
	for _, f := range brakes {
		if isFaultKnown || f.State == Note {
			d.Notes = append(d.Notes, f)
		} else {
			d.Findings = append(d.Findings, f)
		}
	}
	return d
}
