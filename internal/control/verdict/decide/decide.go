// Package decide is the last stage of the verdict. One table gives each explained signal its state, and nothing changes
// that state afterwards. The rest of the package selects what an operator reads: each fault once, with the cause first.
package decide

import (
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
)

// Decision is the result of [Decide].
type Decision struct {
	// State is the most severe state of the findings, if there are any.
	State compare.State
	// Findings has those with that state, their causes and their effects, with the cause first.
	Findings []compare.Signal
	Notes    []compare.Signal
	// Retest is the symptom for which the old code needs requests again; 0: none.
	Retest finding.Symptom
}

// Decide sets the state of each signal, and returns the decision on all. hasRunner says whether the old code can get a share again.
func Decide(fleet *aggregate.Fleet, all []compare.Signal, hasRunner bool) Decision {
	d := Decision{State: compare.Undecided}
	var candidates, brakes []compare.Signal
	for i := range all {
		state, retest := applyTable(&all[i], hasRunner)
		if retest != 0 && d.Retest != finding.Failures {
			d.Retest = retest
		}
		all[i].State, d.State = state, max(d.State, state)
	}
	for _, f := range mergeDuplicates(all) {
		switch {
		case f.Measure == compare.Brake:
			brakes = append(brakes, f)
		case f.State == compare.Ignored && f.Consent != compare.Undeclared:
		case f.State != compare.Note:
			candidates = append(candidates, f)
		case fleet.Channel.Has(f.Service), f.Origin == compare.Neighbor:
			d.Notes = append(d.Notes, f)
		}
	}
	d.Findings = blame{fleet, d.State}.orderByCause(candidates)
	isFaultKnown := len(d.Findings) > 0 // a brake is only its effect then
	for _, f := range brakes {
		if isFaultKnown || f.State == compare.Note {
			d.Notes = append(d.Notes, f)
		} else {
			d.Findings = append(d.Findings, f)
		}
	}
	return d
}
