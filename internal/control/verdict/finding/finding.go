// Package finding is the interface between measuring and deciding. Package measure turns the reports of a release
// into a [List], and package response reads that list instead of the counts.
package finding

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Finding is one statement about the work of a release. The zero value means that there is no such finding. A field is
// zero if the [Kind] does not have it.
type Finding struct {
	Kind    Kind
	Symptom Symptom
	Service string    // "" for whole requests
	Work    string    // such as "requests" or "messages"
	Color   sdk.Color // neutral: both colours

	// Offered is the amount of work since Since, and Done is the part of it that has ended well and in time.
	Offered, Done int64
	Since         time.Time
	// Rate is the work a second that the service gets on both colours.
	Rate float64
	// Evidence says how certain the finding is, on the scale of package stats.
	Evidence float64

	Name      string          // under which an operator can accept the finding
	Text      message.Message // the figures
	Processes message.Message // those that may be the cause
}

// Kind is the question that a finding answers.
type Kind int

// The kinds of findings.
const (
	none Kind = iota

	// Is it worse than before the release?

	Harm        // the worst harm on a colour; it is certain if no burst explains it
	LeadingHarm // the Harm by which the phase is judged
	Episode     // there was lasting harm, and no recovery has followed
	Unrecovered // in an episode, the work has shown neither harm nor a recovery
	Excess      // the sum of the last watch has too many failures

	// Is one colour worse than the other in the same seconds?

	WorseAtShare // since the last publish
	WorseLately  // in the last minute
	FailsMore    // like WorseAtShare, for the failures of whole requests alone
	StallsAlone  // work waits on the colour, while the other one does such work

	// What does the verdict say about the colour on trial?

	Worse            // than the other colour, with proof
	FailsPlainly     // a tenth or more of the requests, without proof yet
	WorseThanEarlier // than the old code was, which has no requests now
	Different        // the change may be intended, or the code may not be its cause
	Suspect          // one for each name that looks worse

	// How do users fare? These findings also exist if all is well.

	ServedAtShare // the requests of a colour since the last publish
	ServedLately  // the requests of both colours in the last seconds

	// What else explains harm, or comes before it?

	LostRuns    // closed gates refuse the runs of a job
	GrowingWait // messages wait longer and longer on the colour
	NoOldCode   // the harmed service runs only on the first colour, which answers the requests of both

	// Does a bystander have trouble? The kinds that compare with the time before the release leave it out.

	BystanderHarm  // lasting harm
	BystanderNote  // a difference that stops nothing
	BystanderAlone // only the colour has the trouble; it has a symptom unless the verdict has found it
	BystanderDoubt // more requests of the last watch may show BystanderAlone
	OnlyBystanders // each Suspect comes from a bystander
)

// Symptom is the way in which work goes wrong.
type Symptom int

// The symptoms.
const (
	Failures Symptom = iota + 1
	Slowness
	Undone // the work leaves no result, as in a stalled queue; the amounts are estimates
)

// Exists reports whether f is a finding, and not the zero value.
func (f Finding) Exists() bool { return f.Kind != none }

// IsCertain reports whether neither chance nor a burst explains the finding.
func (f Finding) IsCertain() bool { return f.Evidence >= stats.Certain }

// Unserved returns the work that was not done well, out of the offered work.
func (f Finding) Unserved() stats.Counts {
	return stats.Counts{Bad: f.Offered - f.Done, Total: f.Offered}
}

// List has the findings of one moment. It has at most one for each kind and colour, except for [Suspect] and
// the trouble of bystanders.
type List []Finding

// First returns the first finding of a kind, or the zero Finding.
func (l List) First(kind Kind) Finding {
	for _, f := range l {
		if f.Kind == kind {
			return f
		}
	}
	return Finding{}
}

// On returns the finding of a kind on a colour, or the zero Finding.
func (l List) On(kind Kind, color sdk.Color) Finding {
	for _, f := range l {
		if f.Kind == kind && f.Color == color {
			return f
		}
	}
	return Finding{}
}

// Has reports whether there is a finding of one of the kinds.
func (l List) Has(kinds ...Kind) bool {
	return slices.ContainsFunc(l, func(f Finding) bool { return slices.Contains(kinds, f.Kind) })
}

// Names returns the names of the findings that an operator can accept.
func (l List) Names() (names []string) {
	for _, f := range l {
		if f.Kind == Suspect {
			names = append(names, f.Name)
		}
	}
	return names
}

// Coverage says what the absence of a finding of the verdict is worth. It is zero while the colours are not compared.
type Coverage struct {
	IsCompared     bool
	IsPending      bool      // the gate has not passed, although it may have no finding
	IsStepCleared  bool      // the step has had enough requests
	AwaitsRequests bool      // of quiet or untried services; the plan limits that wait
	ReportedUntil  time.Time // by all processes
}

// Load describes the amount of work.
type Load struct {
	// The requests a second of the busiest service: now, before the ramp and in the baseline. 0 means unknown.
	Traffic, RampTraffic, UsualTraffic float64
	// Growth is the traffic of the last 10 s as a multiple of the usual one. SustainedGrowth has lasted for 20 s.
	Growth, SustainedGrowth float64
	// RushAt is the last time at which grown traffic could explain the present [Episode].
	RushAt time.Time
	// SecondPart is the part of all work that the second colour has had at the present share.
	SecondPart float64

	HasBaseline       bool
	HasBackgroundWork bool // busy queues or gated jobs, whose harm shows late
}
