package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// account is one computation of a timeline.
type account struct {
	Input

	rec    *record.Record
	plan   *plan.Plan
	watch  monitor.State // with the present traffic and tally
	rules  *sdk.Channel  // nil: unknown
	table  counts.Table
	counts baseline.Counts
	hasGap bool // the tally lacks a time without a runner
}

func newAccount(rec *record.Record, in Input) *account {
	a := &account{Input: in, rec: rec, plan: rec.ParsedPlan(), watch: rec.Watch(), table: counts.Read(rec.Channel, in.Reports)}
	a.Now = cmp.Or(in.Now, rec.Since)
	if in.Status != nil && !rec.State.Over() {
		a.rules = in.Status.Channel
		a.counts = baseline.Sum(a.rules, a.table, a.Now)
	}
	if !rec.State.Over() {
		a.watch.Tally = a.watch.Tally.Newer(in.Tally)
	}
	a.hasGap = in.IsUnattended && a.watch.Tally.MissesRequestsBefore(a.counts)
	if a.watch.Tally.Until > 0 { // otherwise no runner has counted, and the reports have only the end of the release
		a.watch.Tally = a.watch.Tally.Add(a.counts)
	}
	a.watch.Traffic = cmp.Or(a.watch.Traffic, a.counts.Traffic(), a.counts.ReportedTraffic())
	for _, rate := range in.Traffic {
		a.watch.Traffic = max(a.watch.Traffic, rate)
	}
	if phase := rec.Step().Phase; phase == plan.Draining || phase == plan.Deploying {
		a.watch.RampTraffic = a.watch.Traffic
	}
	return a
}

// Preview returns the steps and the time of a release that has not begun. In an active channel, the release
// would replace another one.
func Preview(p *plan.Plan, in Input) *Timeline {
	rec := record.Begun(p, "", "")
	if in.Status != nil && in.Status.Channel != nil && in.Status.Channel.IsActive() {
		rec.Replaces = &record.Replaced{Release: in.Status.Channel.Release.ID, First: rec.First()}
		in.Status = nil // its share and its counts are those of the other release
	}
	a := newAccount(rec, in)
	t := &Timeline{Steps: a.comingSteps(a.rec.State), StepCount: len(p.Steps()), Services: a.services(nil, Users{})}
	a.addTimeLeft(t)
	return t
}

// Of returns the timeline of a release.
func Of(rec *record.Record, in Input) *Timeline {
	a := newAccount(rec, in)
	// Advice and verdicts depend only on the harm that the release may have caused.
	users, bystanders := a.users()
	t := &Timeline{
		State: describeState(rec.State), Reason: rec.Reason(), Events: history(rec), LastChance: lastChance(rec),
		Users: a.withCost(withBystanders(users, bystanders)), Cost: a.withLimitsOfCount(a.watch.Tally.Message(a.watch.Baseline)),
	}
	if rec.HasOwnRollback() {
		t.Reason = cmp.Or(t.Reason, record.ReasonToGoBack(rec.Log))
	}
	if users.State == Worse && a.rules != nil {
		t.Harm = users.Text
	}
	t.Steps, t.StepCount = a.numberedSteps()
	if a.rules != nil {
		t.Share = a.rules.Share
		t.Traffic = describeTraffic(rec, in.Status)
	}
	t.Next = nextAction(rec, users, in.IsUnattended)
	t.fixCommand = fixCommand(rec)
	for _, command := range record.Offered(record.Possible(rec, in.Status)) {
		if string(command) != t.Next.Command {
			t.Others = append(t.Others, string(command))
		}
	}
	if present, ok := t.Present(); ok && t.Next.Command == "" {
		t.Until, t.UntilLeft = a.until(present, users)
		t.UntilLeft, t.Blocked = t.UntilLeft.Round(time.Second), in.Blocked
		if !a.awaitsFirstCounts() && !a.isEndOpen(users) {
			a.addTimeLeft(t)
		}
	}
	a.addVerdict(t, users)
	t.CauseText = cmp.Or(rec.CauseText(), t.Suspicion.TextNextTo(t.Verdict))
	t.Services = a.services(t.Health, users)
	return t
}

// isEndOpen reports whether the release waits for something that no forecast knows, such as the end of harm.
func (a *account) isEndOpen(users Users) bool {
	isWatched := a.rec.WatchPhase() != response.Unwatched
	return a.rec.State.DeploysWitness() || a.watch.Mode().SuspendsStep() || isWatched && users.State == Worse
}

func describeState(s record.State) message.Message {
	status := message.Text(string(s.Status))
	if text, isKnown := stateTexts[s.Status]; isKnown {
		status = text.New()
	}
	switch {
	case s.IsAbandoned:
		return stateAbandoned.New()
	case s.Over(), !s.IsRollback():
		return status
	case s.Status == record.Running, s.Status == record.Aborting:
		return stateRollingBack.New()
	}
	return stateInRollback.New(status)
}

// describeTraffic describes the share and the code of each colour.
func describeTraffic(rec *record.Record, st *store.Status) message.Message {
	ch := st.Channel
	describe := func(color sdk.Color) message.Message {
		isCertified := slices.ContainsFunc(st.Certificates, func(c *store.Certificate) bool { return c.Color == color && c.Drained })
		if len(st.Processes) == 0 { // only the rules were read. A deployment follows a certificate.
			isCertified = isCertified || slices.Contains([]plan.Kind{plan.DeployTo, plan.Person}, rec.Step().Kind) && rec.Step().Color == color || rec.State.Status == record.Aborted
		}
		hasProcess := slices.ContainsFunc(st.Processes, func(p store.Process) bool { return p.Color == color })
		switch {
		case ch.StageOf(color) == sdk.Out && !hasProcess && len(st.Processes) > 0:
			return trafficNoProcess.New(message.Color(color))
		case ch.StageOf(color) == sdk.Out && !isCertified:
			return trafficUncertified.New(message.Color(color))
		case ch.StageOf(color) == sdk.Out:
			return trafficDrained.New(message.Color(color))
		case rec.Code.Of(color).Wants == record.NewCode:
			return trafficNewCode.New(message.Color(color), ramp.Percent(ch.Share, color))
		}
		return trafficOldCode.New(message.Color(color), ramp.Percent(ch.Share, color))
	}
	return message.JoinWithCommas(describe(sdk.Blue), describe(sdk.Green))
}

// addVerdict adds the present or the last verdict, so that the timeline says it once.
func (a *account) addVerdict(t *Timeline, users Users) {
	state := a.rec.State
	t.Health = a.Health
	isInDoubt := users.Suffer() || a.rules != nil && a.lacksReports()
	if isInDoubt {
		t.Health = withoutHealthy(a.Health)
	}
	hasFindings := a.Health != nil && len(a.Health.Findings) > 0
	switch {
	case a.isVerdictOutdated(), isInDoubt && !hasFindings:
		return
	case a.Health != nil && !state.Over():
		if !t.Reason.Includes(a.Health.Message()) {
			t.Verdict = a.JudgedBy.Describe(a.Health)
		}
		if hasFindings && a.rec.Facts.Cause == nil {
			t.Suspicion = a.rec.CauseOf(a.Health.Findings[0], a.table)
		}
	default:
		isSummary := func(c record.Change) bool { return c.Status == record.Completed }
		t.Verdict = record.LastVerdictIn(slices.DeleteFunc(slices.Clone(a.rec.Log), isSummary))
	}
	if t.Reason.Includes(t.Verdict) {
		t.Verdict = message.Message{}
	}
}

// isVerdictOutdated reports whether the release has turned back, or has stopped with a verdict as its reason.
func (a *account) isVerdictOutdated() bool {
	return a.rec.State.ReturnsFirstColor() || a.rec.State.IsRollback() || a.rec.IsReasonAVerdict()
}
