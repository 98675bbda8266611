// Package preflight has the list of all checks of the set-up, and the table of what their findings cause. A check is a
// function of a [Snapshot], without I/O, clock or locks. lint, plan and each step of a release read a snapshot, and
// call [Run].
//
//   - list.go has one row for each check. snapshot.go has the facts that checks may use.
//   - documents.go, processes.go, registry.go, claims.go, addresses.go, messages.go, code.go, lanes.go and plan.go have the functions.
//
// The wait until all processes have converged is no check. Package fleet has its blockers.
package preflight

import (
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Moment is a column of the table: an occasion on which the checks run.
type Moment int

// The moments, in the order of a release.
const (
	Lint     Moment = iota
	Plan            // the preview of a plan
	Begin           // before the first publish
	Drain           // before a colour is drained
	Deployed        // after the call of a deployment, while its processes start
	Open            // before a deployed colour enters the registry
	Share           // before a share rises
	Finish          // before the channel becomes idle
	// Back is the end of an abort or a rollback. On the way back, its cell also replaces those from Begin to Share.
	Back

	momentCount
)

// Effect is a cell of the table: what a finding causes.
type Effect int

// The effects. In the preview of a plan, Wait and Refuse say what apply would do.
const (
	None   Effect = iota // the check does not run
	Warn                 // a warning, a notice of lint, or a risk of the plan
	Wait                 // the step waits until the finding has gone, or until its time limit
	Refuse               // the step ends with an error; for lint, a problem
	// FailAtEnd lets the way back complete, and then keeps it from reporting success.
	FailAtEnd
)

// Effects has the cells of one row.
type Effects [momentCount]Effect

// Waiver is a set of circumstances that turn a refusal or a wait into a warning.
type Waiver int

// The waivers.
const (
	Forced               Waiver = 1 << iota // --force
	AllowsNeutral                           // --allow-neutral
	AllowsMixedVersions                     // --mixed-versions
	ByHand                                  // the release has no plan
	ActivatesAnotherTime                    // the plan replaces a release in an active channel, or waits for its time window
	Urgent                                  // the release deploys a service that is down, or only returns services to their previous versions
)

// Cause classifies a refusal. The exit code of a command depends on it.
type Cause int

// The causes of refusals.
const (
	WrongSetup   Cause = iota
	OtherRelease       // the finding goes when another release ends
	InvalidPlan
)

// Check is one row of the list.
type Check struct {
	// Code identifies the check in all output. It never changes.
	Code string
	// Find is nil if the command lint has the function.
	Find    func(*Snapshot) []Finding
	Effects Effects
	// WhyNot says why the check does not run at the other moments.
	WhyNot   string
	WaivedBy Waiver
	Cause    Cause
	// Fault and Remedy describe all findings of the check, for the manual.
	Fault, Remedy string
}

// Finding is one fault of the set-up.
type Finding struct {
	Subject      string // a document, a channel, a service or a process
	Field        string // of the plan, if the finding concerns one
	Text, Remedy message.Message
	// Blockers is the finding in the form that a wait lists. A check with the effect [Wait] must set it.
	Blockers []fleet.Blocker
	// ToBar lists the processes that must get no work if the finding refuses a step. See [sdk.Channel.Barred].
	ToBar []sdk.Identity

	// IsWaived means that the table has a stronger effect than Effect. A check sets it to get only a warning.
	IsWaived bool

	// [Run] sets the other fields from the row.
	Code   string
	Effect Effect
	Cause  Cause
}

// String returns the text, the remedy and the code on one line.
func (f Finding) String() string { return f.Message().String() }

// Message returns the text of [Finding.String] in the form that the panel translates.
func (f Finding) Message() message.Message {
	return textWithCode.New(message.Join(f.Text, f.Remedy), f.Code)
}

// Run returns the findings of all checks that apply at a moment, in the order of the list.
func Run(s *Snapshot, at Moment) (all Findings) {
	waivers := s.waiversAt(at)
	for i := range List {
		check := &List[i]
		effect := check.Effects[at]
		if effect != None && s.IsWayBack && Begin <= at && at <= Share {
			effect = check.Effects[Back]
		}
		if effect == None || check.Find == nil {
			continue
		}
		for _, f := range check.Find(s) {
			f.Code, f.Effect, f.Cause = check.Code, effect, check.Cause
			if f.IsWaived = (effect == Wait || effect == Refuse) && (f.IsWaived || check.WaivedBy&waivers != 0); f.IsWaived {
				f.Effect = Warn
			}
			all = append(all, f)
		}
	}
	return all
}

// Findings is a result of [Run].
type Findings []Finding

// With returns the findings that have one of the effects.
func (all Findings) With(effects ...Effect) Findings {
	return slices.DeleteFunc(slices.Clone(all), func(f Finding) bool { return !slices.Contains(effects, f.Effect) })
}

// Blockers returns the blockers of the findings that make a step wait, sorted.
func (all Findings) Blockers() (blockers []fleet.Blocker) {
	for _, f := range all.With(Wait) {
		blockers = append(blockers, f.Blockers...)
	}
	return fleet.SortBlockers(blockers)
}

// AreCausedBy reports whether each finding has the cause.
func (all Findings) AreCausedBy(cause Cause) bool {
	return !slices.ContainsFunc(all, func(f Finding) bool { return f.Cause != cause })
}

// String returns the findings on one line.
func (all Findings) String() string { return all.Message().String() }

// Message returns the text of [Findings.String] in the form that the panel translates.
func (all Findings) Message() message.Message {
	lines := make([]message.Message, len(all))
	for i, f := range all {
		lines[i] = f.Message()
	}
	return message.Join(lines...)
}

// textf returns a message that the panel does not show, and so needs no translation.
func textf(format string, args ...any) message.Message {
	return message.Text(fmt.Sprintf(format, args...))
}
