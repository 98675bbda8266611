package run

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Checker evaluates gates. The default is a [gate.Evaluator].
type Checker interface {
	// Check returns the gate's answer. It returns early when ctx ends.
	Check(ctx context.Context, g *plan.Gate, s gate.Subject) gate.Answer
}

// serialChecker calls a [Checker] that need not be safe for concurrent use.
type serialChecker struct {
	delegate  Checker
	semaphore chan struct{}
}

// Check implements [Checker].
func (c *serialChecker) Check(ctx context.Context, g *plan.Gate, s gate.Subject) gate.Answer {
	select {
	case c.semaphore <- struct{}{}:
		defer func() { <-c.semaphore }()
		return c.delegate.Check(ctx, g, s)
	case <-ctx.Done():
		return gate.Answer{Verdict: gate.NoAnswer, Text: "another gate is still being checked"}
	}
}

// GateResult is one answer of a gate, for display.
type GateResult struct {
	Gate   string
	Step   string
	Answer gate.Answer
}

// String returns the answer as one line of text.
func (s GateResult) String() string {
	return fmt.Sprintf("%s gate %s: %s: %s", s.Step, s.Gate, s.Answer.Verdict, s.Answer.Text)
}

// WithChecker replaces the [Checker] that evaluates gates. One run never calls it concurrently.
func WithChecker(c Checker) Option { return optionFunc(func(r *Runner) { r.checker = c }) }

// WithGateObserver sets a function that is called when the answer of a gate differs from its
// previous answer in the same step. Calls are never concurrent.
func WithGateObserver(f func(GateResult)) Option {
	return optionFunc(func(r *Runner) { r.gateObserver = f })
}

// GateError reports a gate that has failed more often than the plan allows, or that had no data or
// did not respond for too long.
type GateError struct {
	Gate     string
	Failures int // in a row
	Answer   gate.Answer
	// Harmless means that the release can stay where it is until an operator decides. The step has
	// not begun. In addition, no requests go to new code, or the gate checks only headroom.
	Harmless bool

	isHeadroomGate bool
}

// Error names the gate and includes its last answer.
func (e *GateError) Error() string {
	if e.Answer.Verdict != gate.Fails {
		return fmt.Sprintf("gate %s: %s for too long: %s", e.Gate, e.Answer.Verdict, e.Answer.Text)
	}
	if e.Failures == 1 {
		return fmt.Sprintf("gate %s has failed: %s", e.Gate, e.Answer.Text)
	}
	return fmt.Sprintf("gate %s has failed %d times in a row: %s", e.Gate, e.Failures, e.Answer.Text)
}

// trafficReportDelay is the time after a publish until the processes have reported their traffic under the new
// rules. They measure for 5 s and report within the jitter, which is 5 s by default.
const trafficReportDelay = 12 * time.Second

// checkGatesBeforeStep evaluates the gates that must pass before the record's step begins. If one fails while the
// first colour runs the old code or has share 0, it is enough not to begin the step. For a headroom
// gate that is always enough, because an abort could overload the other colour.
func (r *Runner) checkGatesBeforeStep(ctx context.Context, rec *Record, doc *sdk.Channel) error {
	step := rec.Step()
	if len(step.Before) == 0 {
		return nil
	}
	takes := trafficIncrease(&step, doc)
	headroom := func(i int) bool { return isHeadroomGate(&rec.plan.Gates[i]) }
	if takes == nil {
		step.Before = slices.DeleteFunc(slices.Clone(step.Before), headroom)
	} else if slices.ContainsFunc(step.Before, headroom) {
		// The clock of the process that has published may differ from this one.
		if err := sleep(ctx, min(trafficReportDelay, time.Until(doc.Publish.At.Add(trafficReportDelay)))); err != nil {
			return err
		}
	}
	err := r.awaitGates(ctx, rec, step.Before, r.newGateSubject(rec, doc, takes), func() time.Time { return time.Time{} })
	if g, ok := err.(*GateError); ok { //nolint:errorlint // awaitGates returns it as it is
		g.Harmless = step.Phase == plan.Draining || doc.Share.Of(rec.plan.First) == 0 || g.isHeadroomGate
		return g
	}
	return err
}

// isHeadroomGate reports whether the gate checks the load that a step adds to a colour.
func isHeadroomGate(g *plan.Gate) bool {
	_, is := g.Condition().(*plan.Headroom)
	return is
}

// trafficIncrease describes the additional traffic that the step sends to a colour. It returns nil if no
// colour gets more.
func trafficIncrease(step *plan.Step, doc *sdk.Channel) *gate.Takeover {
	next := step.Share
	if step.Kind == plan.Close {
		next = sdk.PerColor[int]{}.With(step.Color.Other(), 1)
	}
	for _, c := range sdk.Colors {
		if gate.Part(next, c) > gate.Part(doc.Share, c) {
			return &gate.Takeover{Channel: doc.Name, Services: excludeStrings(doc.Services, doc.LackOf(c).Services), Color: c, Share: gate.Part(next, c)}
		}
	}
	return nil
}

// gateProgress is the state of a gate that is evaluated repeatedly.
type gateProgress struct {
	gate                *plan.Gate
	nextCheck           time.Time
	noDataStartTime     time.Time // start of the period without data or response; zero if there is none
	consecutiveFailures int
	hasPassed           bool
	lastAnswer          gate.Answer
}

// awaitGates evaluates the gates with the given indices until all have passed, but at least to the time
// that until returns. It returns a *GateError if a gate fails too often.
func (r *Runner) awaitGates(ctx context.Context, rec *Record, indices []int, s gate.Subject, until func() time.Time) error {
	var all []*gateProgress
	for _, i := range indices {
		if g := &rec.plan.Gates[i]; !rec.isOverridden(g.Name) {
			all = append(all, &gateProgress{gate: g, lastAnswer: gate.Answer{Verdict: -1}})
		}
	}
	for {
		for _, a := range all {
			if err := r.checkGateIfDue(ctx, a, s); err != nil {
				return err
			}
		}
		left := time.Until(until())
		pending := slices.ContainsFunc(all, func(a *gateProgress) bool { return !a.hasPassed })
		if left <= 0 && !pending {
			return nil
		}
		wait := left
		for _, a := range all {
			if again := time.Until(a.nextCheck); wait <= 0 || again < wait {
				wait = max(again, time.Millisecond)
			}
		}
		if err := sleep(ctx, wait); err != nil {
			return err
		}
	}
}

// checkGateIfDue evaluates a gate if its next check is due.
func (r *Runner) checkGateIfDue(ctx context.Context, a *gateProgress, s gate.Subject) error {
	if time.Now().Before(a.nextCheck) {
		return nil
	}
	answer, err := r.checkGate(ctx, a.gate, s)
	if err != nil {
		return err
	}
	if answer.Verdict != a.lastAnswer.Verdict || answer.Text != a.lastAnswer.Text {
		r.reportGateResult(GateResult{a.gate.Name, s.Step, answer})
	}
	if answer.IsIncomplete != a.lastAnswer.IsIncomplete {
		a.noDataStartTime = time.Time{} // the two kinds of wait have limits of their own
	}
	if answer.IsIncomplete && !a.noDataStartTime.IsZero() {
		began := time.Now()
		_, _ = r.loadChannel(ctx, s.Channel) // blocks during an outage of the backend, which does not count
		a.noDataStartTime = a.noDataStartTime.Add(time.Since(began))
	}
	a.lastAnswer = answer
	a.nextCheck = time.Now().Add(durationOrDefault(a.gate.Every, plan.DefaultGateEvery))
	return a.applyPolicies(answer)
}

// checkGate evaluates a gate once. It returns an error if ctx has ended.
func (r *Runner) checkGate(ctx context.Context, g *plan.Gate, s gate.Subject) (gate.Answer, error) {
	inner, cancel := context.WithTimeout(ctx, durationOrDefault(g.Timeout, plan.DefaultGateTimeout))
	defer cancel()
	answer := r.checker.Check(inner, g, s)
	return answer, context.Cause(ctx)
}

// reportGateResult calls the observer of gates.
func (r *Runner) reportGateResult(s GateResult) {
	r.gateObserverLock.Lock()
	defer r.gateObserverLock.Unlock()
	r.gateObserver(s)
}

// applyPolicies applies the gate's policies to an answer. It returns a *GateError if the release must not
// continue.
func (a *gateProgress) applyPolicies(answer gate.Answer) error {
	policy := a.gate.NoData
	switch answer.Verdict {
	case gate.Passes:
		a.consecutiveFailures, a.hasPassed, a.noDataStartTime = 0, true, time.Time{}
		return nil
	case gate.Fails:
		a.hasPassed, a.noDataStartTime = false, time.Time{}
		if a.consecutiveFailures++; a.consecutiveFailures > a.gate.Bear {
			return &GateError{Gate: a.gate.Name, Failures: a.consecutiveFailures, Answer: answer, isHeadroomGate: isHeadroomGate(a.gate)}
		}
		return nil
	case gate.NoAnswer:
		policy = a.gate.NoAnswer
	}
	if a.noDataStartTime.IsZero() {
		a.noDataStartTime = time.Now()
	}
	a.hasPassed = false
	patience := durationOrDefault(a.gate.Patience, plan.DefaultGatePatience)
	if answer.IsIncomplete {
		patience = max(patience, backendOutageTimeout+documents.ReconnectTime)
	}
	left := time.Until(a.noDataStartTime.Add(patience))
	switch {
	case left > 0:
		a.nextCheck = time.Now().Add(min(left, time.Until(a.nextCheck)))
	case policy == plan.Pass:
		a.hasPassed = true
	default:
		return &GateError{Gate: a.gate.Name, Failures: a.consecutiveFailures, Answer: answer, isHeadroomGate: isHeadroomGate(a.gate)}
	}
	return nil
}

// newGateSubject returns what the gates of the step check. doc and takes may be nil.
func (r *Runner) newGateSubject(rec *Record, doc *sdk.Channel, takes *gate.Takeover) gate.Subject {
	step := rec.Step()
	s := gate.Subject{
		Channel: rec.Channel, Release: rec.plan.Release, Stage: rec.Stage, Color: rec.plan.First, Step: step.String(), Takeover: takes,
	}
	if step.Kind == plan.Open {
		s.Color = step.Color
	}
	if doc != nil {
		s.Services = rec.servicesOfColor(doc, s.Color)
	}
	return s
}

func durationOrDefault(d, otherwise time.Duration) time.Duration {
	if d <= 0 {
		return otherwise
	}
	return d
}
