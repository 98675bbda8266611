package verdict

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/decide"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/retest"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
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
	// Retest is the symptom of a suspicion that rests on the past of the old code; 0 if there is none. The old code then
	// needs requests again. RetestPercent is the usual share for that, for display.
	Retest        finding.Symptom `json:"-"`
	RetestPercent int             `json:"retestPercent,omitempty"`
	// FailsPlainly means that a tenth or more of a service's requests seem to fail, although there is no proof yet.
	FailsPlainly bool `json:"failsPlainly,omitempty"`
	// ReportedUntil is the time up to which all processes have reported their requests.
	ReportedUntil time.Time `json:"-"`
	// Requests is the number of requests of the new code in the busiest service.
	Requests int64 `json:"requests"`
	// Services has the state of each service of the channel.
	Services map[string]State `json:"services"`
	// Unchanged lists the services without new code or configuration, including those that the release removes.
	Unchanged []string `json:"unchanged,omitempty"`
	// Operations has the state of each operation, with the differences first.
	Operations []Operation `json:"operations,omitempty"`
	// WithoutRoutes lists the services whose new code serves HTTP and reports no routes, so a rare route can fail unnoticed.
	WithoutRoutes []string `json:"withoutRoutes,omitempty"`
	// Uncounted lists the services with a colour that has no report, or a process that does not count.
	Uncounted []string `json:"uncounted,omitempty"`
	// External lists the services without the SDK. Their calls are unknown, so a finding with IsPassedOn may
	// also be a fault of their own.
	External []string `json:"external,omitempty"`
	// Unproven lists the other changed services that were tried, with too few requests for a verdict of their own.
	Unproven []string `json:"unproven,omitempty"`
	// ByKey means that a key chooses the users of each colour, so the two sides may differ by
	// themselves.
	ByKey bool `json:"byKey,omitempty"`
	// IsStepCleared means that the busy changed services have had enough requests, and that those since the last change
	// of the rules look no worse.
	IsStepCleared bool `json:"stepCleared,omitempty"`
	// Awaited lists the quiet and untried services that need more requests before the old code goes, or else the
	// jobs whose first run is due. Only a runner knows them.
	Awaited []string `json:"-"`

	countsOfCause *counts.Table // nil: those of the channel
}

var stateOfDecision = map[compare.State]State{compare.Undecided: Undecided, compare.Different: Different, compare.Worse: Worse}

// severity orders the states of findings. All other states are below them.
func severity(s State) int { return slices.Index([]State{Undecided, Different, Worse}, s) }

// newHealth returns the public form of a decision, and says how much evidence it has.
func newHealth(fleet *aggregate.Fleet, tests *compare.Result, explained []compare.Signal, d decide.Decision) *Health {
	h := &Health{
		New: fleet.New, Services: map[string]State{}, ByKey: fleet.Channel.Key != "", ReportedUntil: fleet.ReportedUntil,
		Retest: d.Retest, RetestPercent: retest.PercentFor(d.Retest),
		Findings: newFindings(d.Findings, stateOfDecision[d.State], fleet.New), Notes: newFindings(d.Notes, Different, fleet.New),
	}
	h.addOperations(tests.Coverage)
	h.addServicesWithoutRoutes(fleet.Channel.Services, fleet.Reports)
	for _, name := range fleet.Channel.Services {
		s := fleet.Service(name)
		if !s.IsChanged || !fleet.Channel.HasOn(name, h.New) {
			h.Unchanged = append(h.Unchanged, name)
		}
		if h.addService(s, tests); s.IsOnBothColors {
			h.Requests = max(h.Requests, tests.TestedRequests(name))
		}
	}
	h.Awaited = tests.Awaited
	switch {
	case len(h.Findings) > 0:
		h.State = h.Findings[0].State
		suspectsCode := h.State == Undecided && d.Findings[0].Cause != compare.Local
		h.FailsPlainly = suspectsCode && compare.FailsPlainly(explained, outcome.SlotOf(fleet.Now))
	case h.Requests == 0 || len(h.Uncounted) > 0:
		h.State = NoEvidence
	case !tests.PaceSetters.AreCleared():
		h.State = Undecided
	default:
		h.State, h.IsStepCleared = Healthy, tests.PaceSetters.AreConfirmedAfter(outcome.SlotOf(fleet.Channel.Publish.At))
		if healthy, changed := h.CountHealthy(); healthy == 0 && changed > 0 || slices.ContainsFunc(h.Operations, h.isInDoubt) {
			h.State = Undecided
		}
	}
	return h
}

// maxListedNames limits the services that one list in a text names.
const maxListedNames = 5

// String returns the verdict as one line of text. It begins with the state, unless both versions are broken.
func (h *Health) String() string { return h.Message().String() }

// Message returns the text of the verdict in the form that the panel translates.
func (h *Health) Message() message.Message {
	parts := append([]message.Message{h.describeState()}, h.describeOthers()...)
	if len(h.Findings) == 0 && h.State != NoEvidence {
		parts = append(parts, h.describeCoverage()...)
	}
	if h.State == Healthy {
		parts = append(parts, aboutNames(textUnproven, h.Unproven))
	}
	if len(h.Findings) == 0 && len(h.Notes) > 0 {
		parts = append(parts, textNote.New(h.Notes[0].Message()))
	}
	if h.ByKey && h.State != NoEvidence {
		parts = append(parts, textByKey.New())
	}
	return message.Join(slices.DeleteFunc(parts, message.Message.IsZero)...)
}

func (h *Health) describeState() message.Message {
	switch {
	case h.State == Worse:
		return textWorse.New(h.Findings[0].Message())
	case len(h.Findings) > 0 && h.Findings[0].IsBrokenInBoth():
		return h.Findings[0].Message()
	case h.State == Different:
		return textDifferent.New(h.Findings[0].Message())
	case len(h.Findings) > 0 && h.Findings[0].IsOfBystander:
		return textBystanderLooksWorse.New(h.Findings[0].Message())
	case len(h.Findings) > 0:
		return textLooksWorse.New(h.Findings[0].Message())
	case h.State == Healthy:
		return textHealthy.New(countOf(h.Requests, textOneRequest, textRequests), message.Color(h.New), h.describeScope())
	case h.State == Undecided:
		return textUndecided.New(countOf(h.Requests, textOneRequest, textRequests), message.Color(h.New))
	case len(h.Uncounted) > 0:
		return textUncounted.New(listNames(h.Uncounted))
	}
	return textNoRequests.New(message.Color(h.New), message.Color(h.New.Other()))
}

// describeOthers returns the parts of the text that name the services of the findings after the first.
func (h *Health) describeOthers() []message.Message {
	others, callers := h.Others()
	return []message.Message{aboutNames(textAlso, others), aboutNames(textPropagated, callers), aboutNames(textPossiblyPropagated, h.PossibleCallers())}
}

// Others returns the services of the findings after the first: those that are worse by themselves, and
// the callers that pass a fault on. It leaves out the result of [Health.PossibleCallers].
func (h *Health) Others() (others, callers []string) {
	others, callers = h.splitOthers()
	return others, slices.DeleteFunc(callers, func(s string) bool { return slices.Contains(h.External, s) })
}

// PossibleCallers returns the services without the SDK that may only pass the fault of another service on.
func (h *Health) PossibleCallers() []string {
	_, callers := h.splitOthers()
	return slices.DeleteFunc(callers, func(s string) bool { return !slices.Contains(h.External, s) })
}

func (h *Health) splitOthers() (others, callers []string) {
	for _, f := range h.Findings {
		switch {
		case f.Service == h.Findings[0].Service:
		case slices.Contains(others, f.Service) || slices.Contains(callers, f.Service):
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

func listNames(all []string) message.Message {
	if len(all) > maxListedNames {
		return textMoreNames.New(strings.Join(all[:maxListedNames], ", "), len(all)-maxListedNames)
	}
	return message.Text(strings.Join(all, ", "))
}

// aboutNames returns a text about some names; zero if there are none.
func aboutNames(text message.Format, names []string) message.Message {
	if len(names) == 0 {
		return message.Message{}
	}
	return text.New(listNames(names))
}

// countOf returns the text for a count. The count follows the other arguments, unless it is 1.
func countOf(n int64, one, several message.Format, args ...any) message.Message {
	if n == 1 {
		return one.New(args...)
	}
	return several.New(append(args, formatThousands(n))...)
}

// formatThousands writes a count with commas between groups of three digits.
func formatThousands(n int64) string {
	if n < 1000 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%s,%03d", formatThousands(n/1000), n%1000)
}
