// Package gates evaluates the gates of a plan for a runner, and applies their policies.
package gates

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// GateResult is one answer of a gate, for display.
type GateResult struct {
	Gate   string
	Step   string
	Answer verdict.Answer
}

// String returns the answer as one line of text.
func (s GateResult) String() string {
	return fmt.Sprintf("%s gate %s: %s: %s", s.Step, s.Gate, s.Answer.Verdict, s.Answer.Text)
}

// GateError reports a gate that has failed more often than the plan allows, or that had no data or
// did not respond for too long.
type GateError struct {
	Gate     string
	Failures int // in a row
	Answer   verdict.Answer
	// Harmless means that the release can stay where it is until an operator decides. The step has
	// not begun. In addition, no requests go to new code, or the gate checks only headroom.
	Harmless bool
}

// Error names the gate and includes its last answer.
func (e *GateError) Error() string { return e.Message().String() }

var (
	textNoData      = message.Declare("gate.no-data-too-long", "gate %s: no data for too long: %s")
	textNoAnswer    = message.Declare("gate.no-answer-too-long", "gate %s: no answer for too long: %s")
	textFailed      = message.Declare("gate.failed", "gate %s has failed: %s")
	textFailedOften = message.Declare("gate.failed-often", "gate %s has failed %d times in a row: %s")
)

// Message returns the text of the error in the form that the panel translates.
func (e *GateError) Message() message.Message {
	switch answer := e.Answer.Text; {
	case e.Answer.Verdict == verdict.NoData:
		return textNoData.New(e.Gate, answer)
	case e.Answer.Verdict != verdict.Fails:
		return textNoAnswer.New(e.Gate, answer)
	case e.Failures == 1:
		return textFailed.New(e.Gate, answer)
	default:
		return textFailedOften.New(e.Gate, e.Failures, answer)
	}
}

// Gates evaluates the gates of one run. One goroutine may call [Gates.CheckHealth] while another one waits for gates.
type Gates struct {
	// MissingCommand describes a command of a gate that the runner must not execute, or returns "". The step then waits
	// for that gate without a limit. It may be nil.
	MissingCommand func(ctx context.Context, rec *record.Record, g *plan.Gate, waited time.Duration) string

	// Evaluate returns the answer of a gate without [plan.Health]. It returns early when ctx ends. Only tests replace it.
	Evaluate func(ctx context.Context, g *plan.Gate, s verdict.Subject) verdict.Answer

	client  recordstore.Client
	monitor verdict.Monitor

	mu       sync.Mutex
	observer func(GateResult)
}

// New returns the gates of a run. Calls of observer are never concurrent.
func New(c recordstore.Client, observer func(GateResult)) *Gates {
	evaluator := &verdict.Evaluator{Reports: c.Store.CompleteReports, Document: c.Rules}
	return &Gates{Evaluate: evaluator.Check, client: c, observer: observer}
}

// CheckHealth evaluates a gate with [plan.Health] on reports that the caller has read. It returns early when ctx ends.
func (g *Gates) CheckHealth(ctx context.Context, health *plan.Gate, s verdict.Subject, r verdict.Reading) verdict.Answer {
	ctx, cancel := withTimeoutOf(ctx, health)
	defer cancel()
	return g.monitor.Check(ctx, health.Health, s, r, g.client.Store.Load)
}

func withTimeoutOf(ctx context.Context, g *plan.Gate) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, clock.OrDefault(g.Timeout, plan.DefaultGateTimeout))
}

// Report tells the observer of an answer in the present step.
func (g *Gates) Report(rec *record.Record, name string, a verdict.Answer) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.observer(GateResult{name, rec.Step().String(), a})
}

// Subject returns what the gates of the present step check.
func Subject(rec *record.Record) verdict.Subject {
	step := rec.Step()
	s := verdict.Subject{Channel: rec.Channel, Release: rec.Release(), Stage: rec.Stage, Color: rec.First(), Step: step.String()}
	if step.Kind == plan.Open {
		s.Color = step.Color
	}
	s.OpenedAt = lastOpening(rec.Log, s.Color)
	return s
}

// lastOpening returns when a colour was last opened after a drain, or else when the log begins.
func lastOpening(log []record.Change, color sdk.Color) (at time.Time) {
	open := record.StepEvent(plan.Step{Kind: plan.Open}).Kind
	for i := range log {
		if e := &log[i].Event; i == 0 || e.Kind == open && e.Color == color {
			at = log[i].At
		}
	}
	return at
}

// TrafficReportDelay is the time after a publish until the processes have reported their traffic under the new
// rules. They measure for 5 s and report within the jitter, which is 5 s by default.
const TrafficReportDelay = 12 * time.Second

// AwaitBefore blocks until the gates before the present step have passed, or one has failed. If it fails while the
// first colour runs the old code or has share 0, it is enough not to begin the step. For a headroom
// gate that is always enough, because an abort could overload the other colour.
func (g *Gates) AwaitBefore(ctx context.Context, rec *record.Record, ch *sdk.Channel) (failed *GateError, err error) {
	step := rec.Step()
	s := Subject(rec)
	s.Services = rec.ServicesOfColor(ch, s.Color)
	s.Unchanged = rec.UnchangedServices(ch)
	s.Takeover = trafficIncrease(&step, ch)
	isHeadroom := func(i int) bool { return rec.ParsedPlan().Gates[i].Headroom != nil }
	if s.Takeover == nil {
		step.Before = slices.DeleteFunc(slices.Clone(step.Before), isHeadroom)
	} else if slices.ContainsFunc(step.Before, isHeadroom) {
		// The clock of the process that has published may differ from this one.
		if err := clock.Sleep(ctx, min(TrafficReportDelay, time.Until(ch.Publish.At.Add(TrafficReportDelay)))); err != nil {
			return nil, err
		}
	}
	a, err := g.await(ctx, rec, step.Before, s, func() time.Time { return time.Time{} })
	if a == nil {
		return nil, err
	}
	return a.failure(step.Phase == plan.Draining || ch.Share.Of(rec.First()) == 0 || a.gate.Headroom != nil), nil
}

// AwaitHold blocks until the gates of the present hold have passed and the time of until has come, or a gate has failed.
func (g *Gates) AwaitHold(ctx context.Context, rec *record.Record, until func() time.Time) (failed *GateError, err error) {
	a, err := g.await(ctx, rec, rec.Step().Gates, Subject(rec), until)
	if a == nil {
		return nil, err
	}
	return a.failure(false), nil
}

// trafficIncrease describes the additional traffic that the step sends to a colour. It returns nil if no
// colour gets more.
func trafficIncrease(step *plan.Step, doc *sdk.Channel) *verdict.Takeover {
	next := step.Share
	if step.Kind == plan.Close {
		next = sdk.PerColor[int]{}.With(step.Color.Other(), 1)
	}
	for _, c := range sdk.Colors {
		if verdict.Part(next, c) > verdict.Part(doc.Share, c) {
			return &verdict.Takeover{Channel: doc.Name, Services: record.Without(doc.Services, doc.LackOf(c).Services), Color: c, Share: verdict.Part(next, c)}
		}
	}
	return nil
}

// progress is the state of a gate that is evaluated repeatedly.
type progress struct {
	gate                *plan.Gate
	began               time.Time
	nextCheck           time.Time
	noDataStartTime     time.Time // start of the period without data or response; zero if there is none
	consecutiveFailures int
	hasPassed           bool
	hasFailed           bool // the release must not continue
	lastAnswer          verdict.Answer
}

func (a *progress) failure(isHarmless bool) *GateError {
	return &GateError{Gate: a.gate.Name, Failures: a.consecutiveFailures, Answer: a.lastAnswer, Harmless: isHarmless}
}

// await evaluates the gates with the given indices until all have passed, but at least to the time
// that until returns. It returns a gate that fails too often.
func (g *Gates) await(ctx context.Context, rec *record.Record, indices []int, s verdict.Subject, until func() time.Time) (*progress, error) {
	var all []*progress
	for _, i := range indices {
		if which := &rec.ParsedPlan().Gates[i]; !rec.IsOverridden(which.Name) {
			all = append(all, &progress{gate: which, began: time.Now(), lastAnswer: verdict.Answer{Verdict: -1}})
		}
	}
	for {
		for _, a := range all {
			if err := g.checkIfDue(ctx, rec, a, s); err != nil {
				return nil, err
			}
			if a.hasFailed {
				return a, nil
			}
		}
		wait := time.Until(until())
		isPending := slices.ContainsFunc(all, func(a *progress) bool { return !a.hasPassed })
		if wait <= 0 && !isPending {
			return nil, nil
		}
		for _, a := range all {
			if again := time.Until(a.nextCheck); wait <= 0 || again < wait {
				wait = max(again, time.Millisecond)
			}
		}
		if err := clock.Sleep(ctx, wait); err != nil {
			return nil, err
		}
	}
}

// checkIfDue evaluates a gate if its next check is due.
func (g *Gates) checkIfDue(ctx context.Context, rec *record.Record, a *progress, s verdict.Subject) error {
	if time.Now().Before(a.nextCheck) {
		return nil
	}
	if g.waitsForCommand(ctx, rec, a) {
		return nil
	}
	limited, cancel := withTimeoutOf(ctx, a.gate)
	answer := g.Evaluate(limited, a.gate, s)
	cancel()
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if answer.Verdict != a.lastAnswer.Verdict || answer.Text != a.lastAnswer.Text {
		g.Report(rec, a.gate.Name, answer)
	}
	if answer.IsIncomplete != a.lastAnswer.IsIncomplete {
		a.noDataStartTime = time.Time{} // the two kinds of wait have limits of their own
	}
	if answer.IsIncomplete && !a.noDataStartTime.IsZero() {
		began := time.Now()
		_, _ = g.client.Rules(ctx, s.Channel) // blocks during an outage of the backend, which does not count
		a.noDataStartTime = a.noDataStartTime.Add(time.Since(began))
	}
	a.lastAnswer = answer
	a.nextCheck = time.Now().Add(clock.OrDefault(a.gate.Every, plan.DefaultGateEvery))
	a.applyPolicies(answer)
	return nil
}

// commandPollInterval is the time between two checks whether the runner was given the commands of a gate.
const commandPollInterval = 3 * time.Second

// waitsForCommand reports whether the runner lacks a command of the gate. No policy applies to such a gate.
func (g *Gates) waitsForCommand(ctx context.Context, rec *record.Record, a *progress) bool {
	if g.MissingCommand == nil {
		return false
	}
	text := g.MissingCommand(ctx, rec, a.gate, time.Since(a.began))
	if text == "" {
		return false
	}
	if text != a.lastAnswer.Text.String() {
		a.lastAnswer = verdict.Answer{Verdict: verdict.NoAnswer, Text: message.Text(text)}
		g.Report(rec, a.gate.Name, a.lastAnswer)
	}
	a.hasPassed, a.nextCheck = false, time.Now().Add(commandPollInterval)
	return true
}

// applyPolicies decides whether the gate has passed or failed with an answer.
func (a *progress) applyPolicies(answer verdict.Answer) {
	a.hasPassed = answer.Verdict == verdict.Passes
	policy := a.gate.NoData
	switch answer.Verdict {
	case verdict.Passes:
		a.noDataStartTime = time.Time{}
		a.consecutiveFailures = 0
		return
	case verdict.Fails:
		a.noDataStartTime = time.Time{}
		a.consecutiveFailures++
		a.hasFailed = a.consecutiveFailures > a.gate.Bear
		return
	case verdict.NoAnswer:
		policy = a.gate.NoAnswer
	}
	if a.noDataStartTime.IsZero() {
		a.noDataStartTime = time.Now()
	}
	patience := clock.OrDefault(a.gate.Patience, plan.DefaultGatePatience)
	if answer.IsIncomplete {
		patience = max(patience, clock.OutageTimeout) // the view ends the wait for each process; this limit ends a crash loop
	}
	if left := time.Until(a.noDataStartTime.Add(patience)); left > 0 {
		a.nextCheck = time.Now().Add(min(left, time.Until(a.nextCheck)))
		return
	}
	a.hasPassed = policy == plan.Pass
	a.hasFailed = !a.hasPassed
}
