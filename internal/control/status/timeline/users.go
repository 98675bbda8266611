package timeline

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// users says how users fare by the findings on all colours that have a share. It returns the trouble of bystanders apart.
func (a *account) users() (users Users, bystanders message.Message) {
	if a.rules == nil {
		return a.usersByRecord(), bystanders
	}
	serving := slices.DeleteFunc(slices.Clone(sdk.Colors[:]), a.isIdle)
	found := a.rec.Welfare(a.rules, a.Reports, a.counts, serving...)
	bystanders = describeFindings(found, finding.BystanderHarm)
	harm := cmp.Or(describeFindings(a.withoutRepeatedFigures(found, serving), finding.Harm), found.First(finding.LostRuns).Text)
	isLasting := slices.ContainsFunc(found, func(f finding.Finding) bool {
		return f.IsCertain() && (f.Kind == finding.Harm || f.Kind == finding.LostRuns)
	})
	switch {
	case isLasting:
		return Users{State: Worse, Text: usersWorse.New(harm)}, bystanders
	case !harm.IsZero():
		return Users{State: InDoubt, Text: usersInDoubt.New(harm)}, bystanders
	}
	return a.usersWithoutHarm(serving), bystanders
}

// withoutRepeatedFigures replaces the failures of a service on the new code by those of whole requests, if the verdict or the
// reason has figures for them. Each counts another time, so a display would have two figures for one fact.
func (a *account) withoutRepeatedFigures(found finding.List, serving []sdk.Color) finding.List {
	stated, color := a.rec.Reason(), a.rec.First()
	if h := a.Health; h != nil && len(h.Findings) > 0 && !a.isVerdictOutdated() {
		stated, color = h.Message(), h.New
	}
	i := slices.IndexFunc(found, func(f finding.Finding) bool {
		return f.Kind == finding.Harm && f.Symptom == finding.Failures && f.Color == color && cause.HasFiguresOf(stated, f.Service)
	})
	if i < 0 {
		return found
	}
	if recent := a.counts.Sample(time.Time{}, serving...).Users(); recent.Failed > 0 { // otherwise callers hide the failures
		found = slices.Clone(found)
		found[i].Text = a.describeRecent(recent)
	}
	return found
}

// describeRecent returns the newest requests next to those of the baseline.
func (a *account) describeRecent(recent baseline.Level) message.Message {
	usual := a.watch.Baseline.Of(recent.Subject)
	figures := usersFigures.New(recent.Failed, recent.Ended)
	if usual.Ended > 0 {
		figures = usersFiguresAndBefore.New(figures, usual.Failed, usual.Ended)
	}
	return message.Join(figures, recent.DescribeLeft(usual))
}

// withCost adds the requests that have failed in the whole release. On the way back they come first: the newest requests
// alone would hide what the release has done.
func (a *account) withCost(u Users) Users {
	tally, state := a.watch.Tally, a.rec.State
	u.Failed, u.Requests, u.Foreign = tally.Failed, tally.Ended, tally.Foreign
	cost := a.withLimitsOfCount(tally.DescribeFailures())
	isGoingBack := state.Status == record.Aborting || state.Status == record.Aborted || state.ReturnsFirstColor() || state.IsRollback()
	switch {
	case a.rules == nil, tally.Ended == 0: // the text of the record has the cost
	case isGoingBack:
		u.Text = usersRecovered.New(cost, u.Text)
		if u.State == AsBefore && (tally.Failed > 0 || a.rec.Conviction() != "") {
			u.State = Recovered
		}
	case tally.Failed > 0:
		u.Text = message.Join(u.Text, cost)
	}
	return u
}

// withLimitsOfCount says which requests a text about the tally lacks.
func (a *account) withLimitsOfCount(cost message.Message) message.Message {
	switch {
	case cost.IsZero(), a.rec.State.Over():
		return cost
	case a.rules == nil:
		return usersCountedUntil.New(cost, message.Stamp(a.watch.Tally.Until.Time()))
	case a.hasGap:
		return usersWithGap.New(cost)
	}
	return cost
}

// describeFindings returns the figures of the findings of a kind, with the certain ones first.
func describeFindings(found finding.List, kind finding.Kind) (text message.Message) {
	byEvidence := func(x, y finding.Finding) int { return cmp.Compare(y.Evidence, x.Evidence) }
	for _, f := range slices.SortedStableFunc(slices.Values(found), byEvidence) {
		if f.Kind == kind {
			text = message.Join(text, f.Text)
		}
	}
	return text
}

// usersWithoutHarm returns the newest requests, and says what the absence of harm is worth.
func (a *account) usersWithoutHarm(serving []sdk.Color) Users {
	recent := a.counts.Sample(time.Time{}, serving...).Users()
	usual := a.watch.Baseline.Of(recent.Subject)
	figures := a.describeRecent(recent)
	suspectsRelease := a.Health != nil && slices.Contains(serving, a.Health.New) &&
		slices.ContainsFunc(a.Health.Findings, func(f verdict.Finding) bool { return !f.IsOfBystander })
	switch {
	case recent.Ended == 0:
		return Users{Text: usersUnknown.New()}
	case suspectsRelease: // the baseline has neither rejections nor work that hangs
		return Users{State: InDoubt, Text: usersWithFinding.New(a.Health.Findings[0].Service, figures)}
	case a.watch.Completion.Extensions > 0 && a.rec.Step().Kind == plan.Share && !a.rec.State.ReturnsFirstColor():
		return Users{State: InDoubt, Text: usersUnproven.New(figures)}
	case a.lacksReports():
		return Users{Text: usersIncomplete.New(figures)}
	case usual.Ended == 0:
		return Users{Text: usersWithoutBaseline.New(figures)}
	case recent.FailsMoreThan(usual), recent.LosesMoreClientsThan(usual):
		return Users{Text: usersUndecided.New(figures)}
	}
	return Users{State: AsBefore, Text: usersAsBefore.New(figures)}
}

// withBystanders adds the trouble of bystanders, which may be zero.
func withBystanders(users Users, trouble message.Message) Users {
	switch {
	case trouble.IsZero():
		return users
	case users.Suffer():
		return Users{State: Worse, Text: message.Join(users.Text, usersAlsoBystander.New(trouble))}
	}
	return Users{State: Worse, Text: usersOfBystander.New(trouble)}
}

// isIdle reports whether a colour gets no requests. A process that is behind the rules may still send it some.
func (a *account) isIdle(color sdk.Color) bool {
	isInForce := a.rules.StageOf(color) == sdk.Out || a.Status.Converged >= a.Status.Expected()
	return a.rules.Share.Of(color) == 0 && isInForce
}

// lacksReports reports whether requests may fail without being counted.
func (a *account) lacksReports() bool {
	return !a.Status.Unreadable.IsZero() || len(a.Status.Faults) > 0
}

// usersByRecord returns what the runner has stored with its last change.
func (a *account) usersByRecord() (u Users) {
	u.Text = message.Join(a.withLimitsOfCount(a.watch.Tally.Message(a.watch.Baseline)), a.watch.Skipped.Message())
	if !a.watch.Harm.IsZero() {
		u.State = Worse
		u.Text = message.Join(a.watch.Harm, u.Text)
	}
	if troubled := a.watch.Told.Bystanders; len(troubled) > 0 {
		u.Text = message.Join(u.Text, usersPastBystanders.New(strings.Join(troubled, ", ")))
	}
	if a.rec.State.Status == record.Completed {
		u.Text = message.Join(u.Text, a.watch.BlindSpot(a.plan, a.servicesWithNewCode()))
	}
	if a.rec.State.Over() {
		u.Text = message.Join(u.Text, usersUnwatched.New())
	}
	return u
}

// servicesWithNewCode returns the services that the release leaves running with other code or configuration.
func (a *account) servicesWithNewCode() []string {
	return slices.DeleteFunc(a.rec.KnownServices(), func(service string) bool {
		return !a.rec.ChangesService(service) || a.rec.ChangeOf(service).IsRemoved
	})
}

// withoutHealthy returns a copy in which all that was healthy is undecided. Two colours that fail alike pass their comparison.
func withoutHealthy(h *verdict.Health) *verdict.Health {
	if h == nil {
		return nil
	}
	doubt := func(s verdict.State) verdict.State {
		if s == verdict.Healthy {
			return verdict.Undecided
		}
		return s
	}
	c := *h
	c.State = doubt(h.State)
	c.Services = maps.Clone(h.Services)
	for name, state := range c.Services {
		c.Services[name] = doubt(state)
	}
	c.Operations = slices.Clone(h.Operations)
	for i := range c.Operations {
		c.Operations[i].State = doubt(c.Operations[i].State)
	}
	return &c
}
