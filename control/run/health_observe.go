package run

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/internal/baseline"
	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/response"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// comparingGate is a gate with [plan.Health] while it compares the colours.
type comparingGate struct {
	plan.Gate

	nextCheck time.Time
	failures  int // in a row
	answer    *gate.Answer
}

// seenRules is a revision of the rules, and the time of its publish.
type seenRules struct {
	revision    int64
	publishedAt time.Time
}

// update records the present rules. The clock of their publisher may be ahead.
func (s *seenRules) update(ch *sdk.Channel, now time.Time) {
	if ch.Revision != s.revision {
		*s = seenRules{ch.Revision, now.Add(min(0, ch.Publish.At.Sub(now)))}
	}
}

// interval returns the time between two observations. It is longer while they only count the requests.
func (w *healthWatcher) interval(moment response.Moment) time.Duration {
	const countingInterval = 15 * time.Second // each report covers more
	hasReference := len(w.gates) > 0 || len(w.state.Baseline) > 0 && w.record.watchPhase() != response.Unwatched
	if !hasReference && !moment.AwaitsResponse() && w.state.Hold.Purpose == "" {
		return countingInterval
	}
	interval := plan.DefaultHealthEvery
	for _, g := range w.gates {
		interval = min(interval, durationOrDefault(g.Every, interval))
	}
	return interval
}

// observe reads the rules and the reports, and checks the gates. It returns the reason for missing data, and no
// observation without the rules.
func (w *healthWatcher) observe(ctx context.Context, moment response.Moment) (o *response.Observation, unreadable error) {
	rec, g := w.record, w.record.healthGate()
	ch, err := w.runner.loadChannel(ctx, rec.Channel)
	if err != nil {
		return nil, err
	}
	w.rules.update(ch, time.Now())
	verdict, unreadable := w.compareColors(ctx, moment)
	o = &response.Observation{
		Plan: rec.plan, Step: rec.Step(), Phase: rec.watchPhase(), Moment: moment, Since: rec.Since, Patience: g.Patience,
		IsOverridden: rec.isOverridden(g.Name) && verdict == nil, HasHoldFailed: w.hasHoldFailed, Verdict: verdict,
		Share: ch.Share, PublishedAt: w.rules.publishedAt, IsByHand: ch.Release.ByHand,
	}
	switch {
	case !ch.IsActive():
		o.Phase = response.Unwatched
	case verdict != nil && verdict.Failure != "": // a second read must not delay the way back
		o.IsUnreadable = true
	default:
		ctx, cancel := context.WithTimeout(ctx, durationOrDefault(g.Timeout, plan.DefaultGateTimeout))
		defer cancel()
		reports, err := w.readReports(ctx, ch, o)
		unreadable = cmp.Or(unreadable, err)
		o.Counts, o.IsUnreadable = baseline.Read(ch, reports, time.Now()), unreadable != nil
	}
	return o, unreadable
}

// readReports returns the reports, and sets [response.Observation.AwaitsReports]. That lasts one observation longer
// than processes are missing, because the gates have read the reports earlier.
func (w *healthWatcher) readReports(ctx context.Context, ch *sdk.Channel, o *response.Observation) ([]sdk.Report, error) {
	if !o.Moment.AwaitsResponse() || !w.state.Pace(o.Plan).AddsHolds() {
		return w.runner.store.ChannelReports(ctx, ch)
	}
	if reports, err := w.runner.store.CompleteReports(ctx, ch.Name); err == nil {
		o.AwaitsReports, w.reconnectWait = w.reconnectWait > 0, 0
		return reports, nil
	}
	reports, err := w.runner.store.ChannelReports(ctx, ch)
	if err == nil {
		w.reconnectWait += w.interval(o.Moment)
	}
	o.AwaitsReports = w.reconnectWait <= documents.ReconnectTime // a crash loop must not hold the step for ever
	return reports, err
}

// compareColors checks the gates that are due, and returns the sum of their answers. It returns nil without gates.
func (w *healthWatcher) compareColors(ctx context.Context, moment response.Moment) (v *response.Verdict, unreadable error) {
	if len(w.gates) == 0 {
		return nil, nil
	}
	v = &response.Verdict{ReportedUntil: time.Now(), IsStepCleared: true}
	for _, g := range w.gates {
		if err := w.checkIfDue(ctx, g, moment); err != nil {
			return v, err
		}
		a := *g.answer
		if a.Verdict == gate.NoAnswer {
			unreadable, v.ReportedUntil = errors.New(a.Text), time.Time{}
		}
		if g.failures > g.Bear {
			v.Failure, w.verdict = (&GateError{Gate: g.Name, Failures: g.failures, Answer: a}).Error(), a
			return v, nil
		}
		if v.IsPending = v.IsPending || a.Verdict != gate.Passes; a.Health != nil {
			addHealth(v, a.Health)
		}
	}
	w.hasEvidence.Store(!v.IsPending)
	return v, unreadable
}

func addHealth(v *response.Verdict, h *gate.Health) {
	v.IsDifferent = v.IsDifferent || h.State == gate.Different
	v.FailsPlainly = v.FailsPlainly || h.FailsPlainly
	v.IsStepCleared = v.IsStepCleared && h.IsStepCleared
	v.RetestPercent = cmp.Or(v.RetestPercent, h.RetestPercent)
	if h.ReportedUntil.Before(v.ReportedUntil) {
		v.ReportedUntil = h.ReportedUntil
	}
	for _, f := range h.Findings {
		if !slices.Contains(v.Names, f.Name) {
			v.Names, v.Cause = append(v.Names, f.Name), cmp.Or(v.Cause, f.String())
		}
	}
}

// checkIfDue checks a gate. It tells the observer only of a new verdict, state or suspicion: the figures in the text
// change with every check.
func (w *healthWatcher) checkIfDue(ctx context.Context, g *comparingGate, moment response.Moment) error {
	if time.Now().Before(g.nextCheck) {
		return nil
	}
	s := w.runner.newGateSubject(w.record, nil, nil)
	if s.Need, s.Accepted = w.need(moment), w.state.Accepted; w.record.triesSecondColor() {
		s.Color = s.Color.Other()
	}
	a, err := w.runner.checkGate(ctx, &g.Gate, s)
	if err != nil {
		return err
	}
	if last := g.answer; last == nil || last.Verdict != a.Verdict || healthState(*last) != healthState(a) || hasFindings(*last) != hasFindings(a) {
		w.runner.reportGateResult(GateResult{g.Name, s.Step, a})
	}
	if g.failures++; a.Verdict != gate.Fails {
		g.failures = 0
	}
	if a.Verdict != gate.NoAnswer {
		w.verdict = a
	}
	g.answer, g.nextCheck = &a, time.Now().Add(durationOrDefault(g.Every, plan.DefaultHealthEvery))
	return nil
}

// need returns the evidence that the gates need to pass.
func (w *healthWatcher) need(moment response.Moment) gate.Need {
	switch step := w.record.Step(); {
	case w.state.Hold.Purpose != "":
	case moment == response.Holding && step.MaxHold > 0:
		return gate.Cleared
	case step.IsLastToAbort() && moment == response.After:
		return gate.Final
	case step.IsLastToAbort() && moment == response.Before && w.hasHeldFullLoad():
		return gate.Final
	}
	return gate.NotWorse
}

// hasHeldFullLoad reports whether the added hold before the last drain is over, so that untried work has had its time.
func (w *healthWatcher) hasHeldFullLoad() bool {
	return time.Since(w.rules.publishedAt) >= w.state.Pace(w.record.plan).Before(w.record.Step())
}

func healthState(a gate.Answer) gate.State {
	if a.Health == nil {
		return ""
	}
	return a.Health.State
}

func hasFindings(a gate.Answer) bool { return a.Health != nil && len(a.Health.Findings) > 0 }
