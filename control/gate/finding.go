package gate

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Finding is one way in which the new code of a service is worse than the old.
type Finding struct {
	Service string `json:"service"`
	// Operation is the method, consumer group or job that stands out; "" if none does.
	Operation string `json:"operation,omitempty"`
	// Of says what was counted: calls, requests (whole ones, at their entry), messages, runs, attempts
	// (calls as their callers saw them), logs (requests, with the logged errors as Bad) or processes
	// (those that still report, with the crashes as Bad).
	Of  string    `json:"of"`
	New sdk.Color `json:"new"`
	// Bad is the part of All that has failed. If Limit is above 0, it is the part that took Limit or
	// longer, and All has only the requests that were timed.
	Bad   sdk.PerColor[int64] `json:"bad"`
	All   sdk.PerColor[int64] `json:"all"`
	Limit time.Duration       `json:"limit,omitempty"`
	// IsPassedOn means that the service calls another one with the same fault.
	IsPassedOn bool `json:"passedOn,omitempty"`

	evidenceStrength float64 // of the evidence
	isProven         bool
}

// unitNameByKind has the values of [Finding.Of].
var unitNameByKind = map[outcome.Kind]string{
	outcome.Call: "calls", outcome.Entry: "requests", outcome.Message: "messages", outcome.Job: "runs",
	outcome.Attempt: "attempts", outcome.Log: "logs",
}

const unitProcesses = "processes"

// String returns the finding with the figures of both colours.
func (f Finding) String() string {
	old := f.New.Other()
	bad, all, oldBad, oldAll := formatThousands(f.Bad.Of(f.New)), formatThousands(f.All.Of(f.New)), formatThousands(f.Bad.Of(old)), formatThousands(f.All.Of(old))
	where := strings.TrimSpace(f.Service + " " + f.Operation)
	what := f.Of + " failed"
	switch {
	case f.Of == unitProcesses:
		return fmt.Sprintf("%s: number of crashes: %s on %s, %s on %s; running processes: %s and %s", where, bad, f.New, oldBad, old, all, oldAll)
	case f.Of == unitNameByKind[outcome.Log]:
		what = "requests logged an error"
	case f.Of == unitNameByKind[outcome.Attempt]:
		what = "incoming calls failed"
	case f.Limit > 0:
		what = fmt.Sprintf("timed %s took %s or longer", f.Of, truncateToThreeDigits(f.Limit))
	}
	return fmt.Sprintf("%s: %s of %s %s on %s, %s of %s on %s", where, bad, all, what, f.New, oldBad, oldAll, old)
}

// truncateToThreeDigits cuts a duration to three digits.
func truncateToThreeDigits(d time.Duration) time.Duration {
	unit := time.Duration(1)
	for d/unit >= 1000 {
		unit *= 10
	}
	return d.Truncate(unit)
}

// collectFindings returns what is worse, with the cause first. If nothing is proven, it returns what is
// suspicious.
func (j *healthAnalysis) collectFindings() (found []Finding, isWorse bool) {
	var candidates []Finding
	reaches := map[string]map[string]bool{}
	for _, s := range j.services {
		reaches[s.name] = s.transitiveCallees
		for _, isSlow := range []bool{false, true} {
			if f, ok := s.strongestFinding(j.New, isSlow); ok {
				candidates = append(candidates, f)
			}
		}
	}
	candidates = append(candidates, j.crashFindings()...)
	isWorse = slices.ContainsFunc(candidates, func(f Finding) bool { return f.isProven })
	counts := func(f Finding) bool {
		return f.isProven || !isWorse && f.evidenceStrength >= suspiciousEvidenceThreshold
	}
	// causes reports whether a may be the cause of b. A cause needs less evidence than its effect: the
	// callers have seen the same failures, and one of them reaches the threshold first by chance.
	causes := func(a, b Finding) bool {
		return reaches[b.Service][a.Service] && !reaches[a.Service][b.Service] && ((a.Limit > 0) == (b.Limit > 0) || counts(a)) &&
			(counts(a) || a.evidenceStrength >= b.evidenceStrength/3)
	}
	for _, f := range candidates {
		if counts(f) || slices.ContainsFunc(candidates, func(effect Finding) bool { return counts(effect) && causes(f, effect) }) {
			found = append(found, f)
		}
	}
	for i, f := range found {
		found[i].IsPassedOn = slices.ContainsFunc(found, func(cause Finding) bool {
			return causes(cause, f) || !j.Channel.Has(f.Service) && j.Channel.Has(cause.Service)
		})
	}
	slices.SortStableFunc(found, func(a, b Finding) int {
		return cmp.Or(compareBools(a.IsPassedOn, b.IsPassedOn), compareBools(a.Limit > 0, b.Limit > 0),
			cmp.Compare(len(reaches[a.Service]), len(reaches[b.Service])), cmp.Compare(b.evidenceStrength, a.evidenceStrength))
	})
	return found, isWorse
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// strongestFinding returns what best describes the failures of a service, or its slow requests.
func (s *serviceAnalysis) strongestFinding(newCode sdk.Color, isSlow bool) (f Finding, ok bool) {
	var noticed []*comparison
	for i := range s.comparisons {
		c := &s.comparisons[i]
		if (c.newSlowThreshold > 0) == isSlow && (c.evidence.isWorse || c.evidence.peakStrength >= noticeableEvidenceThreshold) {
			noticed = append(noticed, c)
			f.evidenceStrength, f.isProven = max(f.evidenceStrength, c.evidence.peakStrength), f.isProven || c.evidence.isWorse
		}
	}
	if len(noticed) == 0 {
		return f, false
	}
	// Of those with evidence close to the strongest, the service's own counts say most.
	noticed = slices.DeleteFunc(noticed, func(c *comparison) bool { return c.evidence.peakStrength < f.evidenceStrength/2 })
	isIndirect := func(c *comparison) bool { return c.kind == outcome.Attempt || c.kind == outcome.Log }
	best := slices.MinFunc(noticed, func(a, b *comparison) int {
		return cmp.Or(compareBools(isIndirect(a), isIndirect(b)), cmp.Compare(b.evidence.peakStrength, a.evidence.peakStrength))
	})
	best = s.mostSpecificComparison(best)
	is, was := best.countsAfterSlot(best.samples[best.evidence.peakStartIndex].startSlot)
	f.Service, f.Operation, f.Of, f.New, f.Limit = s.name, best.name, unitNameByKind[best.kind], newCode, best.newSlowThreshold
	f.Bad, f.All = f.Bad.With(newCode, is.bad).With(newCode.Other(), was.bad), f.All.With(newCode, is.total).With(newCode.Other(), was.total)
	return f, true
}

// mostSpecificComparison returns the comparison of the one method that is worse, if only one is. If several are, it
// returns that of all methods.
func (s *serviceAnalysis) mostSpecificComparison(best *comparison) *comparison {
	var whole, one *comparison
	several := false
	for i := range s.comparisons {
		c := &s.comparisons[i]
		if c.kind != best.kind || (c.newSlowThreshold > 0) != (best.newSlowThreshold > 0) || c.evidence.peakStrength < max(noticeableEvidenceThreshold, best.evidence.peakStrength/3) {
			continue
		}
		strongest := &one
		if c.coversAllOperations {
			strongest = &whole
		} else if one != nil && one.name != c.name {
			several = true
		}
		if *strongest == nil || c.evidence.peakStrength > (*strongest).evidence.peakStrength {
			*strongest = c
		}
	}
	if several {
		return cmp.Or(whole, best)
	}
	return cmp.Or(one, best)
}

// crashFindings returns the services whose new code has crashed more often than the tolerance allows,
// or has no process left.
func (j *healthAnalysis) crashFindings() (found []Finding) {
	for _, service := range j.Channel.Services {
		c, running := j.Crashes[service], j.counts.processCounts[service]
		is, was := c.Count.Of(j.New), c.Count.Of(j.New.Other())
		if is == 0 {
			continue
		}
		f := Finding{
			Service: service, Of: unitProcesses, New: j.New, Bad: sdk.PerColor[int64]{Blue: int64(c.Count.Blue), Green: int64(c.Count.Green)},
			All: sdk.PerColor[int64]{Blue: int64(running.Blue), Green: int64(running.Green)},
		}
		if is > *j.Settings.ToleranceOf(service).Crashes+2*was || c.IsDown.Of(j.New) && was == 0 {
			f.isProven, f.evidenceStrength = true, math.MaxFloat64
			found = append(found, f)
		}
	}
	return found
}
