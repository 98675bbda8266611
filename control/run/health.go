package run

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/retest"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// healthWatcher checks the gates in [plan.Step.During] while the runner works on one state of a release.
type healthWatcher struct {
	runner *Runner
	record *Record
	gates  []*plan.Gate // without the overridden ones

	resumedAt time.Time // the end of the last fallback; the hold begins again then

	mu          sync.Mutex
	lastAnswers map[*plan.Gate]gate.Answer // the last ones
	verdict     gate.Answer                // the last answer about the new code
	asked       []string                   // see [Change.Asked]
	isClosing   bool                       // the drain of the old code has begun
}

func (r *Runner) newHealthWatcher(rec *Record) *healthWatcher {
	w := &healthWatcher{runner: r, record: rec, lastAnswers: map[*plan.Gate]gate.Answer{}}
	if status := rec.State.Status; status == Aborting || status == Aborted {
		r.retests, r.fallbacks = retestSchedule{}, 0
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
// cancels f and returns a *GateError. For a retest or a fallback, it cancels f and calls it again afterwards.
func (w *healthWatcher) withHealthChecks(f func(context.Context, *Record) error) func(context.Context, *Record) error {
	return func(ctx context.Context, rec *Record) (err error) {
		for next, fallsBack := w.findUnfinishedRetest(ctx), w.hasUnfinishedFallback(ctx); ; {
			if fallsBack {
				err = w.runFallback(ctx)
			} else if next > 0 {
				err = w.runRetest(ctx, int(next))
			}
			if err != nil {
				return err
			}
			err = w.watchDuring(ctx, func(ctx context.Context) error { return f(ctx, rec) }, func(a gate.Answer) error {
				if w.needsFallback(ctx, a.Health) {
					return errFallBack
				}
				return w.respondTo(a.Health, rec.State.Status == Holding)
			})
			if fallsBack = errors.Is(err, errFallBack); !fallsBack && !errors.As(err, &next) {
				return err
			}
		}
	}
}

// watchDuring calls f and checks the gates until f returns. If a gate fails, or interrupt returns an error
// for an answer, it cancels f and returns that error.
func (w *healthWatcher) watchDuring(ctx context.Context, f func(context.Context) error, interrupt func(gate.Answer) error) error {
	inner, cancel := context.WithCancelCause(ctx)
	var watches sync.WaitGroup
	for _, g := range w.gates {
		watches.Go(func() { cancel(w.watchGate(inner, g, interrupt)) })
	}
	err := f(inner)
	cancel(nil)
	watches.Wait()
	if cause := context.Cause(inner); ctx.Err() == nil && !errors.Is(cause, context.Canceled) {
		return cause
	}
	return err
}

// watchGate checks a gate until it has failed too often, interrupt returns an error, or ctx ends.
// Missing data stops nothing.
func (w *healthWatcher) watchGate(ctx context.Context, g *plan.Gate, interrupt func(gate.Answer) error) error {
	need := gate.NotWorse
	if w.record.State.Status == Holding && w.record.Step().MaxHold > 0 {
		need = gate.Cleared
	}
	return w.pollGate(ctx, g, need, func(a gate.Answer) (bool, error) {
		err := interrupt(a)
		return err != nil, err
	})
}

// pollGate checks a gate until isDone accepts an answer, the gate has failed too often, or ctx ends.
func (w *healthWatcher) pollGate(ctx context.Context, g *plan.Gate, need gate.Need, isDone func(gate.Answer) (bool, error)) error {
	s := w.runner.newGateSubject(w.record, nil, nil)
	s.Need, s.Accepted = need, w.record.acceptedFindings()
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

// recordAnswer keeps an answer. It tells the observer only of a new verdict, state or suspicion: the
// figures in the text change with every check.
func (w *healthWatcher) recordAnswer(g *plan.Gate, s gate.Subject, answer gate.Answer) {
	w.mu.Lock()
	last, isKnown := w.lastAnswers[g]
	if w.lastAnswers[g] = answer; answer.Verdict != gate.NoAnswer {
		w.verdict = answer
	}
	w.mu.Unlock()
	if !isKnown || last.Verdict != answer.Verdict || healthState(last) != healthState(answer) || hasFindings(last) != hasFindings(answer) {
		w.runner.reportGateResult(GateResult{g.Name, s.Step, answer})
	}
}

func healthState(a gate.Answer) gate.State {
	if a.Health == nil {
		return ""
	}
	return a.Health.State
}

func hasFindings(a gate.Answer) bool { return a.Health != nil && len(a.Health.Findings) > 0 }

// addVerdict returns a change with the last verdict.
func (w *healthWatcher) addVerdict(c Change) Change {
	w.mu.Lock()
	defer w.mu.Unlock()
	if c.Health, c.HealthState = w.verdict.Text, healthState(w.verdict); c.Input == inputAsk {
		c.Asked = strings.Join(w.asked, "\n")
	}
	return c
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
	hold, since := step.Hold, w.record.Since
	if w.resumedAt.After(since) {
		since = w.resumedAt
	}
	if step.MaxHold > 0 && slices.ContainsFunc(w.gates, isPending) {
		hold = max(hold, min(step.MaxHold, time.Since(since)+w.runner.pollInterval))
	}
	return since.Add(hold)
}

// withVerdicts returns a function that calls f only when nothing looks worse, if the step gives the new
// code more work or drains the old code. After that drain it waits for another verdict, which rests on the
// reports that the step has caused, and so includes the last seconds.
func (w *healthWatcher) withVerdicts(f func(context.Context, *Record) error) func(context.Context, *Record) error {
	step, need := w.record.Step(), gate.NotWorse
	if step.IsLastToAbort() {
		need = gate.Final
	} else if step.Kind != plan.Share && step.Kind != plan.Promote || w.record.previousStep().Kind == plan.Open {
		return f
	}
	return func(ctx context.Context, rec *Record) error {
		if err := w.awaitVerdicts(ctx, need); err != nil {
			return err
		}
		w.mu.Lock()
		w.isClosing = need == gate.Final
		w.mu.Unlock()
		if err := f(ctx, rec); err != nil || need != gate.Final {
			return err
		}
		return w.awaitVerdicts(ctx, need)
	}
}

func (r *Record) previousStep() plan.Step { return r.Machine().Steps(r.State)[max(0, r.State.At-1)] }

// awaitVerdicts blocks until nothing looks worse in reports that cover the previous step. If a suspicion
// outlasts the gate's patience, it asks an operator. Without reports, the step fails after backendOutageTimeout.
func (w *healthWatcher) awaitVerdicts(ctx context.Context, need gate.Need) error {
	var holdEnd time.Time
	if log := w.record.Log; len(log) > 0 && log[len(log)-1].Input == Elapsed {
		holdEnd = w.record.Since
	}
	cover := w.runner.retests.MustCover(holdEnd, w.record.previousStep().Hold)
	for _, g := range w.gates {
		began, lastAnswer := time.Now(), time.Now()
		err := w.pollGate(ctx, g, need, func(a gate.Answer) (bool, error) {
			if a.Verdict == gate.NoAnswer {
				return time.Since(lastAnswer) >= backendOutageTimeout, &GateError{Gate: g.Name, Answer: a, Harmless: true}
			}
			lastAnswer = time.Now()
			isOverdue := time.Since(began) >= durationOrDefault(g.Patience, retest.MaxSuspicion)
			switch err := w.respondTo(a.Health, true); {
			case err != nil:
				return true, err
			case a.Health == nil:
				return a.Verdict == gate.Passes || isOverdue, nil
			case hasFindings(a) && isOverdue:
				return true, w.askOperator("the new code still looks worse, without proof", a.Health)
			}
			return !hasFindings(a) && !a.Health.ReportedUntil.Before(cover), nil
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
	t.New, t.Settings, t.Accepted = r.First(), r.plan.Health(), r.acceptedFindings()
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
