package verdict

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/decide"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/reference"
)

// neighborVerdict is the result of [Trial.judgeNeighbors].
type neighborVerdict struct {
	findings, notes []Finding
	senders         map[string][]string // by neighbour, see [sendersOf]
	counts          counts.Table
}

func (v *neighborVerdict) isWorse() bool { return len(v.findings) > 0 && v.findings[0].State == Worse }

// judgeNeighbors passes the work that neighbours have done for each colour through the stages of the verdict. own is the
// fleet of the channel, and tests the result of its comparison.
func (t *Trial) judgeNeighbors(own *aggregate.Fleet, tests *compare.Result) (v neighborVerdict) {
	if v.counts = counts.ReadNeighbors(t.Channel.Name, t.Reports, t.Neighbors); len(v.counts.Processes) == 0 {
		return v
	}
	fleet := own.ReadNeighbors(v.counts, t.neighborHistories)
	references := reference.NewChooser(fleet, t.shares).Without(t.Overload.From, t.Overload.Until).AfterSharedHarm(t.HadSharedHarm)
	result := compare.RunForNeighbors(compare.Input{Fleet: fleet, References: references, Settings: t.Settings}, own, tests)
	signals := slices.DeleteFunc(t.explainSignals(fleet, &result), func(s compare.Signal) bool {
		return s.Level == compare.Weak || passesFaultOn(own, tests, &s)
	})
	if len(signals) == 0 {
		return v
	}
	reach := reporting.ReadReach(slices.Concat(t.Reports, t.Neighbors))
	v.senders = map[string][]string{}
	for i, s := range signals {
		signals[i].Origin, v.senders[s.Service] = compare.Neighbor, sendersOf(own, reach, s.Service)
	}
	signals = slices.DeleteFunc(signals, func(s compare.Signal) bool { return len(v.senders[s.Service]) == 0 })
	d := decide.Decide(fleet, signals, false)
	v.findings, v.notes = newFindings(d.Findings, stateOfDecision[d.State], own.New), newFindings(d.Notes, Different, own.New)
	for _, list := range [][]Finding{v.findings, v.notes} {
		for i := range list {
			list[i].NeighborOf = listNames(v.senders[list[i].Service]).String()
		}
	}
	// A neighbour may only pass on the failures of one behind it.
	slices.SortStableFunc(v.findings, func(a, b Finding) int { return len(reach.From(a.Service)) - len(reach.From(b.Service)) })
	return v
}

// passesFaultOn reports whether a neighbour calls a service of the channel that has the same symptom. The comparison of
// that service knows whether a host, a bystander or the code is the cause.
func passesFaultOn(own *aggregate.Fleet, tests *compare.Result, s *compare.Signal) bool {
	return slices.ContainsFunc(tests.Signals, func(cause compare.Signal) bool {
		return cause.Service != s.Service && own.Calls(s.Service, cause.Service) && cause.Subject() == s.Subject()
	})
}

// sendersOf returns the changed services whose work reaches a neighbour, or else the unchanged ones that may pass a change on.
func sendersOf(own *aggregate.Fleet, reach reporting.Reach, neighbor string) []string {
	var changed, connected []string
	for _, s := range own.Services {
		if s.IsChanged {
			changed = append(changed, s.Name)
		} else if s.IsInChannel && !s.IsBystander {
			connected = append(connected, s.Name)
		}
	}
	if senders := reach.SendersAmong(changed, neighbor); len(senders) > 0 {
		return senders
	}
	return reach.SendersAmong(connected, neighbor)
}

// addNeighbors adds the verdict on the neighbours. The findings of the channel come first, unless they are less severe.
func (h *Health) addNeighbors(v neighborVerdict) {
	own := slices.Concat(h.Findings, h.Notes)
	h.Notes = append(h.Notes, slices.DeleteFunc(v.notes, func(f Finding) bool { return hasFindingNamed(own, f.Name) })...)
	if len(v.findings) == 0 {
		return
	}
	switch state := v.findings[0].State; {
	case len(h.Findings) == 0, severity(state) > severity(h.State):
		h.State, h.Findings, h.countsOfCause = state, v.findings, &v.counts
		h.IsStepCleared, h.FailsPlainly = false, false
		if senders := v.senders[v.findings[0].Service]; len(senders) == 1 {
			h.Services[senders[0]] = state
		}
	case state == h.State:
		h.Findings = append(h.Findings, slices.DeleteFunc(v.findings, func(f Finding) bool { return hasFindingNamed(h.Findings, f.Name) })...)
	}
}

func hasFindingNamed(all []Finding, name string) bool {
	return slices.ContainsFunc(all, func(f Finding) bool { return f.Name == name })
}

// CountsOfCause returns the table in which the first finding stands out. own is that of the channel.
func (h *Health) CountsOfCause(own counts.Table) counts.Table {
	if h == nil || h.countsOfCause == nil {
		return own
	}
	return *h.countsOfCause
}
