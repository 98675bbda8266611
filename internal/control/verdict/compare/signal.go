package compare

import (
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// Level says how well the requests support a signal.
type Level int

// The levels, in ascending order.
const (
	// Weak is too little for a suspicion. The signal may still be the cause of a stronger one in a caller.
	Weak Level = iota
	// Suspect means that the new code looks worse.
	Suspect
	// Plain is a suspicion that a tenth of the requests fail, or more.
	Plain
	// Likely would be proof, but it rests on the old code's past, on a warm-up, or on a change of the share.
	Likely
	// Proven means that chance is ruled out.
	Proven
)

// Harm says what a signal means for users if it is true. The values are bits, so that a rule can name several.
type Harm int

// The kinds of harm.
const (
	// Breakage means that requests fail, hang or are extremely slow, or that processes crash.
	Breakage Harm = 1 << iota
	// Slowness means that requests are slower than the load explains.
	Slowness
	// Shift means that all requests are slower, at a load that is too small to rule out a cold process.
	Shift
	// Change may be intended, or rests on too few events to blame the code.
	Change
	// Growth of a resource has harmed no request yet.
	Growth
	// Masked means that the old code still makes up for the fault.
	Masked
	// Unrelated says nothing about the colour, such as a few crashes of a bystander, or cancelled calls to unchanged code.
	Unrelated
)

// The values of [Signal.Measure]. The type Finding of package verdict describes them.
const (
	Answer     = "answer"
	Outcome    = "outcome"
	Calls      = "calls"
	Sends      = "sends"
	Reports    = "reports"
	Unfinished = "unfinished"
	NewWork    = "new"
	Unused     = "unused"
	Untried    = "untried"
	Duration   = "duration"
	Brake      = "brake"
	Unattended = "unattended"
	Referred   = "referred"
	Left       = outcome.Leaving
	Canceled   = outcome.CanceledMeasure
	Heap       = "heap"
	Goroutines = "goroutines"
)

// IsLeaving reports whether a signal counts clients that have left, or callers that have cancelled.
func (s *Signal) IsLeaving() bool { return s.Measure == Left || s.Measure == Canceled }

// Processes is the unit of signals that count no requests.
const Processes = "processes"

// UnitByKind has the other values of [Figures.Unit].
var UnitByKind = map[outcome.Kind]string{
	outcome.Call: "calls", outcome.Entry: "requests", outcome.Message: "messages", outcome.Job: "runs",
	outcome.Attempt: "attempts", outcome.Log: "logs",
}

// Figures are the numbers that an operator sees.
type Figures struct {
	Service, Operation, Unit string
	New, Old                 stats.Counts
	Limit                    time.Duration // above 0: a request is bad if it takes this long
}

func figuresOf(k counts.Key, is, was stats.Counts) Figures {
	return Figures{Service: k.Service, Operation: k.Operation, Unit: UnitByKind[k.Kind.Among()], New: is, Old: was}
}

// Signal is one difference between the colours, through all stages of the verdict. This stage says neither what has
// caused it, nor what follows from it.
type Signal struct {
	Figures
	Judgement
	Measure, Result string // "": failures, crashes, or requests above the limit
	Name            string // identifies the signal while its figures change
	Level           Level
	Harm            Harm
	Strength        float64 // the evidence; it only orders signals
	IsAgainstPast   bool
	FollowsShare    bool // a share gives the old code such work again

	// The counts behind the signal, in which the next stage looks for hosts and users. At most one is set.
	Series    *Series
	Totals    *TotalsSource
	Durations *DurationSource
}

// newSignal returns a suspicion with the usual name.
func newSignal(f Figures, harm Harm, measure, result string) Signal {
	s := Signal{Figures: f, Harm: harm, Measure: measure, Result: result, Level: Suspect, Strength: stats.Suspicious}
	s.Name = s.Service + " " + s.Subject()
	return s
}

// newObservation returns a change that needs no statistics.
func newObservation(f Figures, measure, name string) Signal {
	return Signal{Figures: f, Harm: Change, Measure: measure, Name: name, Level: Proven}
}

const subjectFailures = "failures"

// Subject returns what differs, such as "failures", "404" or "calls payment".
func (s *Signal) Subject() string {
	if s.Limit > 0 || s.Measure == Duration {
		return "slowness"
	}
	switch s.Measure {
	case "", NewWork:
		return subjectFailures
	case Answer, Outcome:
		return s.Result
	case Canceled:
		return outcome.Cancellation // the service's own count of these calls has the same name
	}
	return strings.TrimSpace(s.Measure + " " + s.Result)
}
