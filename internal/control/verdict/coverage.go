package verdict

import (
	"cmp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The states that only an [Operation] has.
const (
	// Equal means that the new code has done the operation, and that no difference has shown.
	Equal State = "equal"
	// Untried means that the new code has not done the operation yet, neither for a user nor for a tester.
	Untried State = "untried"
	// Failing means that the operation has only failed on the new code, and that this is no finding yet.
	Failing State = "failing"
)

// Operation is the verdict on one method, route, topic of a consumer group, or job.
type Operation struct {
	Service string `json:"service"`
	Name    string `json:"name,omitempty"` // "": the requests without a route
	Of      string `json:"of"`             // calls, messages or runs
	// State is [Equal], [Untried], [Failing], or that of its finding.
	State    State               `json:"state"`
	Requests sdk.PerColor[int64] `json:"requests"`
	Failed   sdk.PerColor[int64] `json:"failed"`
	// IsSilent means that it has not succeeded although it is busy on the old code.
	IsSilent bool `json:"silent,omitempty"`
}

// String returns the service and the name.
func (o Operation) String() string { return strings.TrimSpace(o.Service + " " + o.Name) }

// addOperations lists the operations with the states of their findings, and puts those first.
func (h *Health) addOperations(coverage []compare.Coverage) {
	findings := slices.Concat(h.Notes, h.Findings)
	for _, c := range coverage {
		o := Operation{Service: c.Service, Name: c.Operation, Of: c.Unit, State: stateOfCoverage(c), IsSilent: c.IsSilent}
		o.Failed, o.Requests = countsByColor(c.Figures, h.New)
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

func stateOfCoverage(c compare.Coverage) State {
	switch {
	case !c.IsUntried:
		return Equal
	case c.New.Bad > 0, c.Test == compare.TestFailed:
		return Failing
	case c.Test == compare.TestPassed:
		return Equal
	}
	return Untried
}

// isInDoubt reports whether the operation keeps its service from being [Healthy]. The failures of testers do not.
func (h *Health) isInDoubt(o Operation) bool {
	return o.IsSilent || o.State == Failing && o.Failed.Of(h.New) > 0
}

// isAbout reports whether a finding concerns an operation. A finding of a whole service concerns all calls that the
// new code has tried, unless another one names the operation with that fault.
func (h *Health) isAbout(f *Finding, o *Operation) bool {
	switch {
	case f.Service != o.Service || f.Of == compare.Processes || f.isUntriedService():
		return false
	case f.Operation == o.Name:
		return true
	case f.Operation != "",
		o.Of != compare.UnitByKind[outcome.Call],
		o.Requests.Of(h.New) == 0:
		return false
	}
	return !slices.ContainsFunc(h.Findings, func(named Finding) bool { return named.Name == f.Name && named.Operation != "" })
}

// urgency orders operations: equal, untried, silent or failing, and then by their findings.
func (o Operation) urgency() int {
	switch {
	case o.State == Equal:
		return 0
	case o.IsSilent, o.State == Failing:
		return 2
	case o.State == Untried:
		return 1
	}
	return 3 + severity(o.State)
}

// needsTrial reports whether an operation belongs to the coverage: its service is changed, or it is in doubt.
func (h *Health) needsTrial(o Operation) bool {
	return !slices.Contains(h.Unchanged, o.Service) || h.isInDoubt(o)
}

// Coverage returns how many known operations the changed services have, and how many of them the new code has done.
func (h *Health) Coverage() (done, all int) {
	for _, o := range h.Operations {
		if !h.needsTrial(o) {
			continue
		}
		if all++; o.State != Untried && o.State != Failing {
			done++
		}
	}
	return done, all
}

// IsUntried reports whether the new code of a service has had no request from a user or a tester. It returns false if
// that is unknown.
func (h *Health) IsUntried(service string) bool {
	hasOperation := false
	for _, o := range h.Operations {
		if o.Service == service && o.State != Untried {
			return false
		}
		hasOperation = hasOperation || o.Service == service
	}
	return hasOperation && h.Services[service] == NoEvidence
}

// UntriedNames returns the operations that are [Untried], with the silent ones first. Of the unchanged services, it
// has only the silent operations.
func (h *Health) UntriedNames() []string { return h.namesInState(Untried) }

// FailingNames returns the operations that are [Failing].
func (h *Health) FailingNames() []string { return h.namesInState(Failing) }

func (h *Health) namesInState(state State) (names []string) {
	for _, o := range h.Operations {
		if o.State == state && h.needsTrial(o) {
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

// describeCoverage says what a verdict without findings covers. Some parts may be zero.
func (h *Health) describeCoverage() (parts []message.Message) {
	if done, all := h.Coverage(); all > 0 {
		parts = append(parts, countOf(int64(all), textOneOperation, textOperations, done))
	}
	return append(parts,
		aboutNames(textOnlyFailures, h.FailingNames()), aboutNames(textBrokenInBoth, h.BrokenNames()), aboutNames(textNotTried, h.UntriedNames()),
		aboutNames(textNoRoutes, h.WithoutRoutes))
}
