// Package checks turns a snapshot into an input for the release. It does no I/O and reads no clock.
//
// A check is a function with the signature of [check] and a line in the list all. The runner calls the checks with
// each snapshot. At the first input it cancels its operation, and stores the input with its reason.
package checks

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/measure"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
)

// all lists the checks in their order.
var all = []check{
	releaseChanged,
	configEdited,
	health,
	questionUnanswered,
	reportsUnreadable,
	processesFaulty,
}

// check returns the input that a snapshot calls for, or the zero Result. It changes nothing but the memory.
type check func(s *Snapshot, m *Memory) Result

// Result is the decision of a check.
type Result struct {
	Input record.Input
	Why   message.Message
	Event response.Event // zero unless the response has decided
	// EndsWait ends the wait before or after a step.
	EndsWait bool
	// Harm has a reason that people must be told, while the release continues.
	Harm response.Event
}

// Snapshot is all that the runner has read in one tick.
type Snapshot struct {
	Record *record.Record
	Moment response.Moment
	Now    time.Time
	// IsChanged means that the stored release is no longer Record. Nothing else was read then.
	IsChanged bool
	// Originals has the content of the configuration documents that were read in this tick.
	Originals map[appconfig.Name]string
	// Fleet is nil in a tick that has not read the reports.
	Fleet *Fleet
}

// Fleet has the rules, the reports, and what follows from them.
type Fleet struct {
	verdict.Reading // Rules is nil if they cannot be read

	PublishedAt time.Time // of the rules, by the clock of this process
	// UnreadableFor is how long reports have been unreadable in the present task, without waits for the backend.
	UnreadableFor time.Duration
	// AwaitsReports means that the wait before or after a step lacks processes that may be reconnecting.
	AwaitsReports bool
	// Faults lists services that are down and processes with a wrong version, in a tick that has updated the roster.
	Faults []fleet.Blocker
	// Verdict and Coverage are the fields of [measure.Observation].
	Verdict  finding.List
	Coverage finding.Coverage
	// Others is zero while users are well.
	Others response.Others
}

// Memory is what the checks keep between two snapshots.
type Memory struct {
	// Response is the state of the record, with newer measurements. The next change stores it.
	Response monitor.State
	// HasPublishFailed means that the runner could not publish the share that the response has added.
	HasPublishFailed bool

	began time.Time // of the release
}

// For returns the memory with which the work on a record begins.
func (m Memory) For(rec *record.Record) Memory {
	next := Memory{Response: rec.Watch(), began: rec.Began}
	if m.began.Equal(rec.Began) {
		next.Response = next.Response.WithMeasurementsOf(m.Response)
	}
	return next
}

// Decide calls the checks in their order, up to the first input. It ignores an input that the release does not
// accept in its present state.
func Decide(s *Snapshot, m *Memory) (sum Result) {
	for _, check := range all {
		r := check(s, m)
		sum.EndsWait = sum.EndsWait || r.EndsWait
		sum.Harm = cmp.Or(sum.Harm, r.Harm)
		if r.Input == record.Reload || r.Input != "" && s.Record.CheckInput(r.Input, nil) == nil {
			return Result{Input: r.Input, Why: r.Why, Event: r.Event, Harm: sum.Harm}
		}
	}
	return sum
}

// releaseChanged ends the work when an operator or another runner has changed the release.
func releaseChanged(s *Snapshot, _ *Memory) Result {
	if s.IsChanged {
		return Result{Input: record.Reload}
	}
	return Result{}
}

// configEdited treats the edit of an original like a failed gate. So the edit reaches all traffic, if an abort is possible.
func configEdited(s *Snapshot, _ *Memory) Result {
	for _, c := range s.Record.Facts.Config.Changed() {
		if content, isRead := s.Originals[c.Name]; isRead && record.IsConfigEdit(c, content) {
			return Result{Input: record.GateBad, Why: s.Record.DescribeEdit(c.Name)}
		}
	}
	return Result{}
}

// health asks the response what follows from the verdict and the newest requests.
func health(s *Snapshot, m *Memory) Result {
	rec := s.Record
	f := s.Fleet
	g := rec.HealthGate()
	if g == nil || f == nil || f.Rules == nil {
		return Result{}
	}
	cause, _ := rec.ReasonAgainstRollback()
	o := measure.Observation{
		Reports: f.Reports, Verdict: f.Verdict, Coverage: f.Coverage,
		Plan: rec.WatchedPlan(), Step: rec.Step(), Phase: response.Unwatched, Moment: s.Moment, Since: rec.Since, Patience: g.Patience,
		IsOverridden: rec.IsOverridden(g.Name) && !f.Coverage.IsCompared, HasPublishFailed: m.HasPublishFailed,
		Share: f.Rules.Share, PublishedAt: f.PublishedAt, IsByHand: f.Rules.Release.ByHand,
		CanRestore: rec.CanRestore(), IsDeploying: rec.IsDeploying(s.Now), HasOldCodeFailed: cause == response.OldCode,
	}
	if f.Rules.IsActive() {
		o.Phase = rec.WatchPhase()
		if rec.IsSuspended() && f.Rules.Share.Of(rec.First()) == 0 { // no experiment may give the new code requests again
			o.Phase = min(o.Phase, response.FirstDeployment)
		}
		o.Counts = baseline.Sum(f.Rules, f.Counts, s.Now)
		o.IsUnreadable = f.Unreadable != nil
		o.AwaitsReports = f.AwaitsReports
		o.Others = f.Others
	}
	if f.Rules.IsActive() && f.Unreadable == nil {
		m.Response.Relations = m.Response.Relations.Update(f.Rules, rec.UnchangedServices(f.Rules), f.Reports)
	}
	var a response.Action
	m.Response, a = monitor.Respond(m.Response, o, s.Now)
	result := Result{Input: inputs[a.Kind], Why: a.Event.Message(), Event: a.Event}
	switch a.Kind {
	case response.Stay:
		return Result{}
	case response.Proceed:
		return Result{EndsWait: true}
	case response.Tell:
		return Result{Harm: a.Event}
	case response.Question, response.FailGate:
		result.Why = rec.WithConfigNames(result.Why)
	}
	return result
}

// inputs has the input for each action that changes the release.
var inputs = map[response.ActionKind]record.Input{
	response.Store:          record.Shift,
	response.Question:       record.Ask,
	response.FailGate:       record.GateBad,
	response.DeployWitness:  record.Witness,
	response.DismissWitness: record.Dismiss,
}

// reportsUnreadable fails a wait before or after a step if the reports stay unreadable.
func reportsUnreadable(s *Snapshot, _ *Memory) Result {
	if s.Fleet == nil || s.Fleet.UnreadableFor < clock.OutageTimeout || !s.Moment.AwaitsResponse() {
		return Result{}
	}
	failure := gates.GateError{Gate: s.Record.HealthGate().Name, Answer: verdict.Answer{Verdict: verdict.NoAnswer, Text: message.OfError(s.Fleet.Unreadable)}}
	return Result{Input: record.Fail, Why: failure.Message()}
}

var textFaultyProcesses = message.Declare("reason.faulty-processes", "the release cannot continue with these processes: %s")

// processesFaulty fails a hold. In the other states the release waits already, or its step checks the processes.
func processesFaulty(s *Snapshot, _ *Memory) Result {
	const maxListedFaults = 3
	rec := s.Record
	if s.Fleet == nil || rec.State.Status != record.Holding {
		return Result{}
	}
	faults := slices.DeleteFunc(slices.Clone(s.Fleet.Faults), func(f fleet.Blocker) bool {
		isJudged := f.Color == rec.First() && len(rec.Step().During) > 0      // the gate health aborts new code that crashes
		mayBeRestarting := rec.IsLeftToItsTeam(f.Service) && !rec.HasConfig() // the next step waits for it
		return !record.StopsServing(f) || f.Kind == fleet.KindDown && (isJudged || mayBeRestarting)
	})
	if len(faults) == 0 {
		return Result{}
	}
	return Result{Input: record.Fail, Why: textFaultyProcesses.New(message.Join(fleet.DescribeEach(faults, maxListedFaults)...))}
}
