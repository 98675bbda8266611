package verdict

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Need is the evidence that a gate with [plan.Health] needs to pass. Without it, the answer is [NoData]
// or [NoAnswer].
type Need int

// The values of [Need].
const (
	// NotWorse passes unless the new code is worse.
	NotWorse Need = iota
	// Cleared also needs [Health.IsStepCleared]. It ends an automatic hold.
	Cleared
	// Final also needs that nothing looks worse, and that no report of the new code is missing.
	// It comes before the old code is replaced.
	Final
	// Acceptable is like [NotWorse], but an operation that has only failed is a finding already. It comes before an
	// operator accepts the new code.
	Acceptable
)

// Reading is one read of the rules and the reports.
type Reading struct {
	Rules   *sdk.Channel
	Reports []sdk.Report
	// Neighbors is [Trial.Neighbors].
	Neighbors []sdk.Report
	// Counts is the table of Reports. The verdict, the baseline and the search for a cause share it.
	Counts     counts.Table
	Unreadable error // why some or all reports are missing
}

// Check returns the answer of a gate with [plan.Health] on what the caller has read. load is the argument of
// [Monitor.Judge].
func (m *Monitor) Check(ctx context.Context, settings *plan.Health, s Subject, r Reading, load func(ctx context.Context, dataID string) (string, error)) (a Answer) {
	defer func() { a.Text = a.Text.Redact(secret.Hide) }()
	ch := r.Rules
	reports, unreadable := reporting.ScopeOf(ch).Select(r.Reports, r.Unreadable)
	t := Trial{
		Channel: ch, New: s.Color, Settings: settings, Reports: reports, Neighbors: r.Neighbors, Now: time.Now(), pace: s.Pace, counts: r.Counts,
		HadSharedHarm: s.HadSharedHarm,

		Accepted: s.Accepted, Overload: s.Overload, Unchanged: s.Unchanged, Bystanders: s.Bystanders, isFinal: s.Need == Final, precedesAcceptance: s.Need == Acceptable,
	}
	h := m.Judge(ctx, t, unreadable, load)
	switch {
	case h != nil && h.State == Worse:
		a = newAnswer(Fails, h.Message())
	case unreadable != nil:
		return checkErrorAnswer(message.AboutAgents.NewError(unreadable))
	case h == nil:
		return newAnswer(Passes, textNoTraffic.New(message.Color(s.Color)))
	case s.Need == Final && (!hasFreshReport(&t) || m.hasReconnectingProcess(s.Color)):
		return newAnswer(NoAnswer, textNoFreshReport.New(message.Color(s.Color), ch.Revision))
	case s.Need == Final && len(h.Findings) > 0, s.Need == Cleared && !h.IsStepCleared:
		a = newAnswer(NoData, h.Message())
	case len(h.Awaited) > 0:
		a = newAnswer(NoData, textAwaited.New(listNames(h.Awaited), h.Message()))
	default:
		a = passOrAwaitJobs(&t, h)
	}
	a.Health = h
	return a
}

// hasFreshReport reports whether a process of the new code has reported under the present rules.
func hasFreshReport(t *Trial) bool {
	return slices.ContainsFunc(t.Reports, func(r sdk.Report) bool {
		c, _ := r.Of(t.Channel.Name)
		return r.Identity.Color == t.New && t.Channel.Has(r.Identity.Service) && c.Revision >= t.Channel.Revision
	})
}
