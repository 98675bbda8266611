package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/gate/internal/compare"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The states that only an [Operation] has.
const (
	// Equal means that the new code has done the operation, and that no difference has shown.
	Equal State = "equal"
	// Untried means that the new code has not done the operation yet, or only with failures that are too few
	// for a finding.
	Untried State = "untried"
)

// Operation is the verdict on one method, route, topic of a consumer group, or job.
type Operation struct {
	Service string `json:"service"`
	Name    string `json:"name,omitempty"` // "": the requests without a route
	Of      string `json:"of"`             // calls, messages or runs
	// State is [Equal], [Untried], or that of its finding.
	State    State               `json:"state"`
	Requests sdk.PerColor[int64] `json:"requests"`
	Failed   sdk.PerColor[int64] `json:"failed"`
	// IsSilent means that it is untried although it is busy on the old code.
	IsSilent bool `json:"silent,omitempty"`
}

// String returns the service and the name.
func (o Operation) String() string { return strings.TrimSpace(o.Service + " " + o.Name) }

// addOperations lists the operations with the states of their findings, and puts those first.
func (h *Health) addOperations(coverage []compare.Coverage) {
	findings := slices.Concat(h.Notes, h.Findings)
	for _, c := range coverage {
		o := Operation{Service: c.Service, Name: c.Operation, Of: c.Unit, State: Equal, IsSilent: c.IsSilent}
		o.Failed, o.Requests = countsByColor(c.Figures, h.New)
		if c.IsUntried {
			o.State = Untried
		}
		for i := range findings {
			if h.isAbout(&findings[i], &o) {
				o.State, o.IsSilent = findings[i].State, false
			}
		}
		h.Operations = append(h.Operations, o)
	}
	slices.SortFunc(h.Operations, func(a, b Operation) int {
		return cmp.Or(cmp.Compare(b.urgency(), a.urgency()), cmp.Compare(a.Service, b.Service), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Of, b.Of))
	})
}

// isAbout reports whether a finding concerns an operation. A finding of a whole service concerns all calls that the
// new code has tried, unless another one names the operation with that fault.
func (h *Health) isAbout(f *Finding, o *Operation) bool {
	switch {
	case f.Service != o.Service || f.Of == compare.Processes:
		return false
	case f.Operation == o.Name:
		return true
	case f.Operation != "",
		o.Of != compare.UnitByKind[outcome.Call],
		o.State == Untried:
		return false
	}
	return !slices.ContainsFunc(h.Findings, func(named Finding) bool { return named.Name == f.Name && named.Operation != "" })
}

// urgency orders operations: equal, untried, silent, and then by their findings.
func (o Operation) urgency() int {
	switch {
	case o.State == Equal:
		return 0
	case o.IsSilent:
		return 2
	case o.State == Untried:
		return 1
	}
	return 3 + severity(o.State)
}

// UntriedNames returns the operations that are [Untried], with the silent ones first.
func (h *Health) UntriedNames() (names []string) {
	for _, o := range h.Operations {
		if o.State == Untried {
			names = append(names, o.String())
		}
	}
	return names
}

// BrokenNames returns the operations that are [Equal] because they fail nearly always in both versions.
func (h *Health) BrokenNames() (names []string) {
	for _, o := range h.Operations {
		if o.State == Equal && failsOnBothColors(o.Failed, o.Requests) {
			names = append(names, o.String())
		}
	}
	return names
}

// formatCoverage says what a verdict without findings covers.
func (h *Health) formatCoverage() (parts []string) {
	untried := h.UntriedNames()
	if n := len(h.Operations); n > 0 {
		parts = append(parts, fmt.Sprintf("%d of %s", n-len(untried), plural(int64(n), "operation")))
	}
	if broken := h.BrokenNames(); len(broken) > 0 {
		parts = append(parts, brokenInBoth+formatNames(broken))
	}
	if len(untried) > 0 {
		parts = append(parts, "not tried: "+formatNames(untried))
	}
	if len(h.WithoutResults) > 0 {
		parts = append(parts, "no evidence on the results of "+formatNames(h.WithoutResults)+" (older SDK)")
	}
	return parts
}
