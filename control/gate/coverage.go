package gate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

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

// listOperations returns the operations that either colour has done, and the other consumer groups and jobs of
// the new code. Each is [Equal] or [Untried].
func (j *healthAnalysis) listOperations() (all []Operation) {
	for _, service := range j.Channel.Services {
		s := j.totals[service]
		if s == nil || len(s.newCode.heap) == 0 || len(s.oldCode.heap) == 0 && j.isOnBothColors(service) {
			continue
		}
		idle := maps.Clone(s.newCode.work)
		for key, o := range s.operations {
			delete(idle, key.withoutTopic())
			is, was := countFailures(&o.newCode).all(), countFailures(&o.oldCode).all()
			isRemoved := s.newCode.lacks(key) && s.oldCode.work[key.withoutTopic()]
			if is.total == 0 && (isRemoved || key.name == "" && (was.total == 0 || s.hasNamedCalls())) {
				continue
			}
			op := Operation{
				Service: service, Name: key.name, Of: unitNameByKind[key.kind], State: Equal,
				Requests: sdk.Both(was.total).With(j.New, is.total), Failed: sdk.Both(was.bad).With(j.New, is.bad),
			}
			if is.total == 0 || is.bad == is.total && was.badRate() < mostRate {
				op.State, op.IsSilent = Untried, j.expectedRequests(o) >= busyRequests && !s.isIncomplete
			}
			all = append(all, op)
		}
		for key := range idle {
			all = append(all, Operation{Service: service, Name: key.name, Of: unitNameByKind[key.kind], State: Untried})
		}
	}
	return all
}

func (s *serviceTotals) hasNamedCalls() bool {
	for key := range s.operations {
		if key.kind == outcome.Call && key.name != "" {
			return true
		}
	}
	return false
}

// applyFindingsToOperations gives the operations the states of their findings, and puts those first.
func (h *Health) applyFindingsToOperations() {
	for _, f := range slices.Concat(h.Notes, h.Findings) {
		for i := range h.Operations {
			o := &h.Operations[i]
			isPart := f.Operation == "" && o.Of == unitNameByKind[outcome.Call] && o.State != Untried &&
				!slices.ContainsFunc(h.Findings, func(named Finding) bool { return named.Name == f.Name && named.Operation != "" })
			if o.Service == f.Service && f.Of != unitProcesses && (o.Name == f.Operation || isPart) {
				o.State, o.IsSilent = f.State, false
			}
		}
	}
	slices.SortFunc(h.Operations, func(a, b Operation) int {
		return cmp.Or(cmp.Compare(severity(b.State), severity(a.State)), compareBools(b.IsSilent, a.IsSilent), compareBools(a.State == Equal, b.State == Equal),
			cmp.Compare(a.Service, b.Service), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Of, b.Of))
	})
}

// findRequired returns a finding for each operation that the plan requires and the new code has not done.
func (j *healthAnalysis) findRequired(operations []Operation) (found []Finding) {
	if j.Settings == nil || !j.isFinal {
		return nil
	}
	for _, name := range j.Settings.Require {
		if !slices.ContainsFunc(operations, func(o Operation) bool {
			return o.Requests.Of(j.New) > o.Failed.Of(j.New) && strings.HasPrefix(o.String()+" ", name+" ")
		}) {
			service, operation, _ := strings.Cut(name, " ")
			found = append(found, Finding{Service: service, Operation: operation, New: j.New, Measure: measureUntried, State: Different, Name: name + " " + measureUntried})
		}
	}
	return found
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

// formatCoverage says what a verdict without findings covers.
func (h *Health) formatCoverage() (parts []string) {
	untried := h.UntriedNames()
	if n := len(h.Operations); n > 0 {
		parts = append(parts, fmt.Sprintf("%d of %s", n-len(untried), plural(int64(n), "operation")))
	}
	if len(untried) > 0 {
		parts = append(parts, "not tried: "+formatNames(untried))
	}
	if len(h.WithoutResults) > 0 {
		parts = append(parts, "no evidence on the results of "+formatNames(h.WithoutResults)+" (older SDK)")
	}
	return parts
}
