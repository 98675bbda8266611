package run

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// healthWatcher checks the gates in [plan.Step.During] while the runner works on one state of a release.
type healthWatcher struct {
	runner *Runner
	record *Record
	gates  []*plan.Gate // without the overridden ones

	mu          sync.Mutex
	lastAnswers map[*plan.Gate]gate.Answer // the last ones
	verdictText string                     // the last text about the new code
}

func (r *Runner) newHealthWatcher(rec *Record) *healthWatcher {
	w := &healthWatcher{runner: r, record: rec, lastAnswers: map[*plan.Gate]gate.Answer{}}
	if status := rec.State.Status; status == Aborting || status == Aborted {
		return w
	}
	for _, i := range rec.Step().During {
		if g := &rec.plan.Gates[i]; !rec.isOverridden(g.Name) {
			w.gates = append(w.gates, g)
		}
	}
	return w
}

// withHealthChecks returns a function that calls f and checks the gates until f returns. If a gate fails, it
// cancels f and returns a *GateError.
func (w *healthWatcher) withHealthChecks(f func(context.Context, *Record) error) func(context.Context, *Record) error {
	return func(ctx context.Context, rec *Record) error {
		ctx, cancel := context.WithCancelCause(ctx)
		var watches sync.WaitGroup
		for _, g := range w.gates {
			watches.Go(func() { cancel(w.watchGate(ctx, g)) })
		}
		err := f(ctx, rec)
		cancel(nil)
		watches.Wait()
		if failed, ok := errors.AsType[*GateError](context.Cause(ctx)); ok {
			return failed
		}
		return err
	}
}

// watchGate checks a gate until it has failed too often or ctx ends. Missing data stops nothing.
func (w *healthWatcher) watchGate(ctx context.Context, g *plan.Gate) error {
	need := gate.NotWorse
	if w.record.State.Status == Holding && w.record.Step().MaxHold > 0 {
		need = gate.Cleared
	}
	return w.pollGate(ctx, g, need, func(gate.Answer) (bool, error) { return false, nil })
}

// pollGate checks a gate until isDone accepts an answer, the gate has failed too often, or ctx ends.
func (w *healthWatcher) pollGate(ctx context.Context, g *plan.Gate, need gate.Need, isDone func(gate.Answer) (bool, error)) error {
	s := w.runner.newGateSubject(w.record, nil, nil)
	s.Need = need
	for failures := 0; ; {
		answer, err := w.runner.checkGate(ctx, g, s)
		if err != nil {
			return err
		}
		w.recordAnswer(g, s, answer)
		if answer.Verdict != gate.Fails {
			failures = 0
			if done, err := isDone(answer); done {
				return err
			}
		} else if failures++; failures > g.Bear {
			return &GateError{Gate: g.Name, Failures: failures, Answer: answer}
		}
		if err := sleep(ctx, durationOrDefault(g.Every, plan.DefaultHealthEvery)); err != nil {
			return err
		}
	}
}

// recordAnswer keeps an answer. It tells the observer only of a new verdict or state, which is the first word:
// the figures in the text change with every check.
func (w *healthWatcher) recordAnswer(g *plan.Gate, s gate.Subject, answer gate.Answer) {
	state := func(a gate.Answer) string {
		word, _, _ := strings.Cut(a.Text, " ")
		return a.Verdict.String() + word
	}
	w.mu.Lock()
	last, isKnown := w.lastAnswers[g]
	if w.lastAnswers[g] = answer; answer.Verdict != gate.NoAnswer {
		w.verdictText = answer.Text
	}
	w.mu.Unlock()
	if !isKnown || state(last) != state(answer) {
		w.runner.reportGateResult(GateResult{g.Name, s.Step, answer})
	}
}

func (w *healthWatcher) lastVerdict() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.verdictText
}

// holdEndTime returns the time at which the hold of the step ends, as far as it is known now. An automatic
// hold lasts until all gates have enough evidence.
func (w *healthWatcher) holdEndTime() time.Time {
	step := w.record.Step()
	w.mu.Lock()
	defer w.mu.Unlock()
	isPending := func(g *plan.Gate) bool {
		a, isKnown := w.lastAnswers[g]
		return !isKnown || a.Verdict != gate.Passes
	}
	hold := step.Hold
	if step.MaxHold > 0 && slices.ContainsFunc(w.gates, isPending) {
		hold = max(hold, min(step.MaxHold, time.Since(w.record.Since)+w.runner.pollInterval))
	}
	return w.record.Since.Add(hold)
}

// withFinalVerdicts returns a function that calls f between two final verdicts, if the step is the last one
// that can be aborted. The first verdict keeps the old code in service while the new code looks worse.
// The second one rests on the reports that the step has caused, and so includes the last seconds.
func (w *healthWatcher) withFinalVerdicts(f func(context.Context, *Record) error) func(context.Context, *Record) error {
	if !w.record.Step().IsLastToAbort() {
		return f
	}
	return func(ctx context.Context, rec *Record) error {
		if err := w.awaitFinalVerdicts(ctx); err != nil {
			return err
		}
		if err := f(ctx, rec); err != nil {
			return err
		}
		return w.awaitFinalVerdicts(ctx)
	}
}

// awaitFinalVerdicts blocks until each gate has a fresh verdict. If the new code looks worse without proof, it
// waits for the gate's patience and then continues. Without reports, the step fails after backendOutageTimeout.
func (w *healthWatcher) awaitFinalVerdicts(ctx context.Context) error {
	for _, g := range w.gates {
		began, lastAnswer := time.Now(), time.Now()
		err := w.pollGate(ctx, g, gate.Final, func(a gate.Answer) (bool, error) {
			if a.Verdict == gate.NoAnswer {
				return time.Since(lastAnswer) >= backendOutageTimeout, &GateError{Gate: g.Name, Answer: a, Harmless: true}
			}
			lastAnswer = time.Now()
			return a.Verdict == gate.Passes || time.Since(began) >= durationOrDefault(g.Patience, plan.DefaultGatePatience), nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Trial returns the input of [gate.Judge] for a channel and its last release. The record may be nil. It
// returns false while a release with a plan is in a step without a comparison.
func (r *Record) Trial(ch *sdk.Channel, reports []sdk.Report, now time.Time) (gate.Trial, bool) {
	t := gate.Trial{Channel: ch, Reports: reports, Now: now}
	if r == nil || r.State.Over() {
		return t, true
	}
	t.New, t.Settings = r.First(), r.plan.Health()
	step := r.Step()
	return t, step.Phase == plan.Ramping && step.Kind != plan.Open || step.Phase == plan.Verifying
}

// LastVerdict returns the last text of the gate health in the log, or "" if the code that is deployed
// now has none.
func (r *Record) LastVerdict() string { return lastVerdict(r.Log) }

func lastVerdict(log []Change) string {
	for i, c := range slices.Backward(log) {
		switch {
		case c.Health != "":
			return c.Health
		case c.Input == Retry && i > 0 && log[i-1].Status == Aborted:
			return ""
		}
	}
	return ""
}

// LastChance is the warning for [Record.IsLastChanceToAbort].
const LastChance = "last chance to abort: the old code will be replaced without another confirmation"

// IsLastChanceToAbort reports whether the release can still be aborted, and no later step waits for an
// operator before the old code is replaced.
func (r *Record) IsLastChanceToAbort() bool {
	if r.State.Back || r.State.Over() || r.State.Status == Aborting || r.State.Status == Aborted {
		return false
	}
	steps := r.Machine().Steps(r.State)[r.State.At:]
	last := slices.IndexFunc(steps, plan.Step.IsLastToAbort)
	isNear := steps[0].Manual || steps[0].Phase == plan.Verifying
	return last >= 0 && isNear && !slices.ContainsFunc(steps[1:last+1], func(s plan.Step) bool { return s.Manual })
}
