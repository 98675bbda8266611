package record

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
)

// Result is the verdict on one service, with the calls, messages and runs of the new colour.
type Result struct {
	Verdict verdict.State `yaml:"verdict"`
	Calls   int64         `yaml:"calls,omitempty"`
	Failed  int64         `yaml:"failed,omitempty"`
	// IsCause means that the first finding of the verdict is about this service.
	IsCause bool `yaml:"cause,omitempty"`
	// IsPassedOn means that the service only calls another one with the fault.
	IsPassedOn bool `yaml:"passedOn,omitempty"`
	// IsOnlyTested means that testers have tried the service, and no user has.
	IsOnlyTested bool `yaml:"onlyTested,omitempty"`
	// Untried and Failing have the operations of a changed service that are [verdict.Untried] and [verdict.Failing].
	Untried Operations `yaml:"untried,omitempty"`
	Failing Operations `yaml:"failing,omitempty"`
}

// Operations lists operations of one service.
type Operations struct {
	Names []string `yaml:"names,omitempty"`
	More  int      `yaml:"more,omitempty"` // the number of further ones, for whose names the record has no room
}

// maxOperationBytes limits the names of all operations in a record.
const maxOperationBytes = 8 << 10

// results returns the result of each service: that of a verdict on the new code, or else the stored one. h may be nil.
func (r *Record) results(h *verdict.Health) map[string]Result {
	if h == nil || h.New != r.First() || r.State.isGoingBack() {
		return r.Facts.Results
	}
	return resultsOf(h)
}

// ResultsForDisplay returns the result of each service. It prefers those of [Record.RecordResultsAtStop], and then those
// of a verdict on the new code. h may be nil.
func (r *Record) ResultsForDisplay(h *verdict.Health) map[string]Result {
	if r.Facts.ResultsAtStop != nil && r.State.isGoingBack() {
		return r.Facts.ResultsAtStop
	}
	return r.results(h)
}

// RecordResultsAtStop keeps the results of the last verdict before an operator has turned the release back. That input
// stores no verdict, so the record has only the one from the beginning of the step. No decision uses these results.
// revision is that of the release when the runner judged; h may be nil.
func (r *Record) RecordResultsAtStop(h *verdict.Health, revision int64) {
	next := slices.IndexFunc(r.Log, func(c Change) bool { return c.Revision > revision })
	switch {
	case !r.State.isGoingBack():
		r.Facts.ResultsAtStop = nil
	case h != nil && h.New == r.First() && next >= 0 && !r.HasOwnRollback() && (r.Log[next].Input == Abort || r.Log[next].Input == Rollback):
		r.Facts.ResultsAtStop = limitOperations(resultsOf(h))
	}
}

func resultsOf(h *verdict.Health) map[string]Result {
	results := map[string]Result{}
	_, callers := h.Others()
	for service, state := range h.Services {
		if h.IsUntried(service) {
			state = verdict.Untried
		}
		isCause := len(h.Findings) > 0 && (h.Findings[0].Service == service || h.Findings[0].NeighborOf == service)
		results[service] = Result{Verdict: state, IsCause: isCause, IsPassedOn: slices.Contains(callers, service)}
	}
	for _, o := range h.Operations {
		if sum, isMember := results[o.Service]; isMember {
			sum.add(h, o)
			results[o.Service] = sum
		}
	}
	return results
}

func (r *Result) add(h *verdict.Health, o verdict.Operation) {
	r.Calls += o.Requests.Of(h.New)
	r.Failed += o.Failed.Of(h.New)
	r.IsOnlyTested = r.Calls == 0 && (r.IsOnlyTested || o.State == verdict.Equal || o.State == verdict.Failing)
	switch {
	case slices.Contains(h.Unchanged, o.Service), o.Name == "":
	case o.State == verdict.Untried:
		r.Untried.Names = append(r.Untried.Names, o.Name)
	case o.State == verdict.Failing:
		r.Failing.Names = append(r.Failing.Names, o.Name)
	}
}

// Findings is what a runner has seen in one state of a release.
type Findings struct {
	Health     *verdict.Health // its last verdict; may be nil
	Counts     counts.Table    // of the last reports
	Suspicions []Suspicion
}

// RecordFindings keeps the findings of a state that ends with an input, for the time after the comparison. A deployment
// of the first colour outdates the results.
func (r *Record) RecordFindings(in Input, f Findings) {
	if r.Step().Phase == plan.Returning { // its verdict is about the old code
		return
	}
	r.Facts.Results = limitOperations(r.results(f.Health))
	if r.Step().Phase == plan.Deploying {
		r.Facts.Results = nil
	}
	r.recordSuspicions(f.Suspicions)
	if in == GateBad || in == Ask {
		r.recordCause(f.Counts, f.Health)
	}
}

// limitOperations returns a copy whose names fit into a record. It shortens the longest lists first.
func limitOperations(results map[string]Result) map[string]Result {
	results = maps.Clone(results)
	for most, size := maxOperationBytes, maxOperationBytes+1; size > maxOperationBytes; most = most * 3 / 4 {
		size = 0
		for service, r := range results {
			size += r.Untried.cut(most) + r.Failing.cut(most)
			results[service] = r
		}
	}
	return results
}

// cut keeps the names that fit into so many bytes, and returns their size.
func (o *Operations) cut(most int) (size int) {
	for i, name := range o.Names {
		if size+len(name) > most {
			o.Names, o.More = o.Names[:i], o.More+len(o.Names)-i
			break
		}
		size += len(name)
	}
	return size
}
