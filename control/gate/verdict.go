package gate

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// State says how the new code compares with the old.
type State string

// The states.
const (
	// NoEvidence means that there were no requests to compare, or that processes do not count them.
	NoEvidence State = "no-evidence"
	// Undecided means that the requests so far allow no verdict.
	Undecided State = "undecided"
	// Healthy means that enough requests have shown that the new code is not much worse.
	Healthy State = "healthy"
	// Worse means that the new code is worse than the tolerance allows.
	Worse State = "worse"
	// Different means that an operator must decide: the change may be intended, or the code may not be
	// its cause.
	Different State = "different"
)

// Health is the verdict of [Judge].
type Health struct {
	State State     `json:"state"`
	New   sdk.Color `json:"new"` // the colour with the new code
	// Findings lists what is worse or different, with the cause first. If State is Undecided, it lists what looks
	// worse so far.
	Findings []Finding `json:"findings,omitempty"`
	// Notes lists the differences that stop nothing, such as a slow host or an accepted finding.
	Notes []Finding `json:"notes,omitempty"`
	// RetestPercent, if it is above 0, is the share that the old code needs to test a suspicion that
	// rests on its past.
	RetestPercent int `json:"retestPercent,omitempty"`
	// FailsPlainly means that a tenth or more of a service's requests seem to fail, although there is no proof yet.
	FailsPlainly bool `json:"failsPlainly,omitempty"`
	// ReportedUntil is the time up to which all processes have reported their requests.
	ReportedUntil time.Time `json:"-"`
	// Requests is the number of requests of the new code in the busiest service.
	Requests int64 `json:"requests"`
	// Services has the state of each service of the channel.
	Services map[string]State `json:"services"`
	// Operations has the state of each operation, with the differences first.
	Operations []Operation `json:"operations,omitempty"`
	// WithoutResults lists the services with a process whose SDK counts only failures and durations.
	WithoutResults []string `json:"withoutResults,omitempty"`
	// Uncounted lists the services with a colour that has no report, or a process that does not count.
	Uncounted []string `json:"uncounted,omitempty"`
	// Unproven lists the other services with too few requests for a verdict of their own.
	Unproven []string `json:"unproven,omitempty"`
	// ByKey means that a key chooses the users of each colour, so the two sides may differ by
	// themselves.
	ByKey bool `json:"byKey,omitempty"`
	// IsStepCleared means that the requests since the last change of the rules would suffice for
	// [Healthy].
	IsStepCleared bool `json:"stepCleared,omitempty"`
}

// negligibleTrafficFraction is the part of the busiest service's requests below which the verdict does not wait for
// the requests of a service, a consumer group or a job.
const negligibleTrafficFraction = 0.1

// buildVerdict returns the verdict after the tests have run.
func (j *healthAnalysis) buildVerdict() *Health {
	h := &Health{New: j.New, Services: map[string]State{}, ByKey: j.Channel.Key != "", ReportedUntil: j.counts.reportedUntil}
	h.Operations = j.listOperations()
	j.collectFindings(h)
	if j.addBrakeFindings(h); len(h.Findings) > 0 {
		h.State = h.Findings[0].State
	}
	if h.State != Worse && j.Channel.StageOf(j.New) == sdk.Out {
		return nil // the next code of this colour has not served yet
	}
	h.applyFindingsToOperations()
	h.FailsPlainly = j.failsPlainly(h)
	members := slices.DeleteFunc(slices.Clone(j.services), func(s *serviceAnalysis) bool { return !s.isInChannel || !j.isOnBothColors(s.name) })
	for _, s := range members {
		h.Requests = max(h.Requests, s.testedRequestCount())
	}
	for _, name := range j.Channel.Services {
		state := j.serviceState(name, h.Findings)
		if !j.isOnBothColors(name) {
			if state != Worse && state != Different {
				state = NoEvidence // there is nothing to compare it with, and this does not weaken the verdict
			}
		} else if n := j.counts.processCounts[name]; j.counts.servicesWithoutCounts[name] || n.Blue == 0 || n.Green == 0 {
			h.Uncounted = append(h.Uncounted, name)
			if state != Worse && state != Different {
				state = NoEvidence
			}
		} else if state == NoEvidence || state == Undecided {
			h.Unproven = append(h.Unproven, name)
		}
		if j.counts.servicesWithoutTotals[name] {
			h.WithoutResults = append(h.WithoutResults, name)
		}
		if state == Healthy && slices.ContainsFunc(h.Operations, func(o Operation) bool { return o.IsSilent && o.Service == name }) {
			state = Undecided
		}
		h.Services[name] = state
	}
	isClearedSince := func(slot outcome.Slot) bool {
		return !slices.ContainsFunc(members, func(s *serviceAnalysis) bool { return !s.passesAfterSlot(slot, h.Requests) })
	}
	switch {
	case len(h.Findings) > 0:
	case h.Requests == 0 || len(h.Uncounted) > 0:
		h.State = NoEvidence
	case !isClearedSince(0):
		h.State = Undecided
	default:
		h.State, h.IsStepCleared = Healthy, isClearedSince(outcome.SlotOf(j.Channel.Publish.At))
		if slices.ContainsFunc(h.Operations, func(o Operation) bool { return o.IsSilent }) {
			h.State = Undecided
		}
	}
	return h
}

// isOnBothColors reports whether the release neither adds nor removes a service of the channel.
func (j *healthAnalysis) isOnBothColors(service string) bool {
	return j.Channel.HasOn(service, sdk.Blue) && j.Channel.HasOn(service, sdk.Green)
}

// serviceState returns the state of one service.
func (j *healthAnalysis) serviceState(name string, findings []Finding) State {
	i := slices.IndexFunc(j.services, func(s *serviceAnalysis) bool { return s.name == name })
	hasFinding := slices.ContainsFunc(findings, func(f Finding) bool { return f.Service == name })
	switch {
	case hasFinding:
		return findings[0].State
	case i < 0 || j.services[i].testedRequestCount() == 0:
		return NoEvidence
	case j.services[i].passesAfterSlot(0, j.services[i].testedRequestCount()):
		return Healthy
	}
	return Undecided
}

// testedRequestCount returns the number of the new code's requests that a comparison of failures has tested.
func (c *comparison) testedRequestCount() (n int64) {
	if c.coversAllOperations && c.newSlowThreshold == 0 {
		for _, s := range c.samples {
			n += s.newCode.total
		}
	}
	return n
}

// testedRequestCount returns the number of the new code's requests in the service's busiest comparison.
func (s *serviceAnalysis) testedRequestCount() (n int64) {
	for i := range s.comparisons {
		n = max(n, s.comparisons[i].testedRequestCount())
	}
	return n
}

// passesAfterSlot reports whether the requests after a slot have cleared the service. It ignores
// subjects with a minor share of busiest requests.
func (s *serviceAnalysis) passesAfterSlot(slot outcome.Slot, busiest int64) bool {
	isMajor := false
	for i := range s.comparisons {
		c := &s.comparisons[i]
		if c.newSlowThreshold == 0 { // the comparisons of a subject's latency follow that of its failures
			isMajor = c.testedRequestCount() > 0 && float64(c.testedRequestCount()) >= negligibleTrafficFraction*float64(busiest)
		}
		if isMajor && !c.passesAfterSlot(slot) {
			return false
		}
	}
	return true
}

// maxListedNames limits the services that one list in a text names.
const maxListedNames = 5

// String returns the verdict as one line of text, beginning with the state.
func (h *Health) String() string {
	var parts []string
	switch {
	case h.State == Worse:
		parts = append(parts, "worse: "+h.Findings[0].String())
	case h.State == Different:
		parts = append(parts, "different: "+h.Findings[0].String())
	case len(h.Findings) > 0:
		parts = append(parts, "undecided, but the new code looks worse: "+h.Findings[0].String())
	case h.State == Healthy:
		parts = append(parts, fmt.Sprintf("healthy after %s on %s", plural(h.Requests, "request"), h.New))
	case h.State == Undecided:
		parts = append(parts, fmt.Sprintf("undecided after %s on %s", plural(h.Requests, "request"), h.New))
	case len(h.Uncounted) > 0:
		parts = append(parts, fmt.Sprintf("no evidence: processes of %s report no counts; they are missing or have an older SDK", formatNames(h.Uncounted)))
	default:
		parts = append(parts, fmt.Sprintf("no evidence: there are no requests on %s and %s to compare", h.New, h.New.Other()))
	}
	if others, callers := h.Others(); len(others)+len(callers) > 0 {
		if len(others) > 0 {
			parts = append(parts, "also "+formatNames(others))
		}
		if len(callers) > 0 {
			parts = append(parts, "failures propagated by the callers "+formatNames(callers))
		}
	}
	if len(h.Findings) == 0 && h.State != NoEvidence {
		parts = append(parts, h.formatCoverage()...)
	}
	if h.State == Healthy && len(h.Unproven) > 0 {
		parts = append(parts, "too few requests for a verdict on "+formatNames(h.Unproven))
	}
	if len(h.Findings) == 0 && len(h.Notes) > 0 {
		parts = append(parts, "note: "+h.Notes[0].String())
	}
	if h.ByKey && h.State != NoEvidence {
		parts = append(parts, "users are assigned by key, so the colours may get different kinds of requests")
	}
	return strings.Join(parts, "; ")
}

// Others returns the services of the findings after the first: those that are worse by themselves, and
// the callers that pass a fault on.
func (h *Health) Others() (others, callers []string) {
	for _, f := range h.Findings {
		switch {
		case f.Service == h.Findings[0].Service || slices.Contains(others, f.Service) || slices.Contains(callers, f.Service):
		case f.IsPassedOn:
			callers = append(callers, f.Service)
		default:
			others = append(others, f.Service)
		}
	}
	return others, callers
}

// Details returns up to ten findings and notes that [Health.String] has no figures for, without those that
// callers pass on.
func (h *Health) Details() []Finding {
	const most = 10
	all := slices.Concat(h.Findings, h.Notes)
	all = slices.DeleteFunc(all[min(1, len(all)):], func(f Finding) bool { return f.IsPassedOn })
	return all[:min(len(all), most)]
}

func formatNames(all []string) string {
	if len(all) > maxListedNames {
		return fmt.Sprintf("%s and %d more", strings.Join(all[:maxListedNames], ", "), len(all)-maxListedNames)
	}
	return strings.Join(all, ", ")
}

func plural(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return formatThousands(n) + " " + noun + "s"
}

// formatThousands writes a count with commas between groups of three digits.
func formatThousands(n int64) string {
	if n < 1000 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%s,%03d", formatThousands(n/1000), n%1000)
}
