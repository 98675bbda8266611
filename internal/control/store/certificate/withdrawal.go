package certificate

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Withdrawal has the blockers of a withdrawn colour, by how long they count.
type Withdrawal struct {
	// Firm blockers do not depend on the withdrawn code. They count also after the deadline: a caller
	// that does not follow the rules still sends users to that code.
	Firm []fleet.Blocker
	// UntilDeadline has the work of the colour, and the processes that have not yet taken it out.
	UntilDeadline []fleet.Blocker
}

// CheckWithdrawal returns the blockers of the next step for a withdrawn colour: of taking it out, or of
// its certificate if it is out. Processes of the colour that are gone block nothing.
func CheckWithdrawal(r *fleet.Roster, doc fleet.Document, color sdk.Color, need func(string, sdk.Color) int) Withdrawal {
	w := CheckWithdrawalConverged(r, doc, color, need)
	own := reportsOfColor(r, doc.Channel, color)
	isIdle, busy := map[string]bool{}, []fleet.Blocker(nil)
	isServing := fleet.IsColorServing(doc.Channel, color)
	for _, rep := range own {
		rest := withoutFinishingRuns(rep, doc.Name, color)
		w.UntilDeadline = append(w.UntilDeadline, OpenWorkBlockers(rest, doc.Name, 0)...)
		c, _ := rest.Of(doc.Name)
		isIdle[rep.Identity.Boot] = c.InFlight.Of(color) == 0 || isServing && c.InFlight.Of(color) == c.StrayInFlight.Of(color)
	}
	switch {
	case len(own) == 0: // requests that were decided for the colour cannot reach it any more
	case isServing:
		busy = r.RoutedInFlightBlockers(doc.Name, color)
	default:
		busy = r.InFlightBlockers(doc.Name, color)
	}
	w.UntilDeadline = append(w.UntilDeadline, slices.DeleteFunc(busy, func(b fleet.Blocker) bool { return isIdle[b.Boot] })...)
	return w
}

// CheckWithdrawalConverged is like [CheckWithdrawal], but ignores running work.
func CheckWithdrawalConverged(r *fleet.Roster, doc fleet.Document, color sdk.Color, need func(string, sdk.Color) int) (w Withdrawal) {
	if doc.Waived != nil { // the colour has its deadline instead of the shorter grace period
		ch := *doc.Channel
		ch.Waived, doc.Channel = new(ch.Waived.With(color, nil)), &ch
	}
	present, _ := r.PresentAndMissing()
	reasons := map[string][]sdk.Blocker{}
	for _, m := range present {
		if c, _ := m.Report.Of(doc.Name); len(c.Blind) > 0 {
			reasons[m.Report.Identity.Boot] = fleet.ReportedReasons(&c)
		}
	}
	isAboutOthers := func(reason sdk.Blocker) bool {
		if service, ok := wiretext.ServiceOf(reason, color.Other()); ok {
			return !doc.IsWaived(service, color.Other())
		}
		service, ok := wiretext.ServiceOf(reason, color)
		return !ok || !doc.Has(service)
	}
	for _, b := range r.ConvergenceBlockers(doc, need) {
		switch {
		case b.Kind == fleet.KindBlind && !slices.ContainsFunc(reasons[b.Boot], isAboutOthers):
			if slices.ContainsFunc(reasons[b.Boot], wiretext.StillListed.Is) {
				w.UntilDeadline = append(w.UntilDeadline, b)
			}
		case b.Color != color || !doc.Has(b.Service):
			w.Firm = append(w.Firm, b)
		case b.Kind != fleet.KindShort:
			w.UntilDeadline = append(w.UntilDeadline, b)
		}
	}
	return w
}

// reportsOfColor returns the current reports of the channel's processes of a colour.
func reportsOfColor(r *fleet.Roster, ch *sdk.Channel, color sdk.Color) (reports []*sdk.Report) {
	present, _ := r.PresentAndMissing()
	for _, m := range present {
		if fleet.MatchColor(ch, color)(m.Report.Identity) {
			reports = append(reports, &m.Report)
		}
	}
	return reports
}

// StartedWorkBlockers returns the processes of the colour that have started work since the counters were
// read. Unlike in [NewWorkBlockers], a restart alone is no blocker.
func StartedWorkBlockers(r *fleet.Roster, ch *sdk.Channel, color sdk.Color, before map[string]StartCounts) (blockers []fleet.Blocker) {
	for _, rep := range reportsOfColor(r, ch, color) {
		if text := readStartCounts(rep, ch.Name, color).describeIncrease(before[rep.Identity.Boot], color); !text.IsZero() {
			blockers = append(blockers, fleet.NewBlocker(rep.Identity, KindStarted, msgSinceLastCheck.New(text)))
		}
	}
	return blockers
}

// UnknownWorkBlockers returns the processes of the colour that are missing or have not read the document.
func UnknownWorkBlockers(r *fleet.Roster, doc fleet.Document, color sdk.Color) (blockers []fleet.Blocker) {
	_, missing := r.PresentAndMissing()
	for _, m := range missing {
		if id := m.Report.Identity; fleet.MatchColor(doc.Channel, color)(id) {
			blockers = append(blockers, fleet.NewBlocker(id, fleet.KindMissing))
		}
	}
	for _, rep := range reportsOfColor(r, doc.Channel, color) {
		if b, _ := fleet.CheckConverged(doc, rep); b.Kind == fleet.KindBehind {
			blockers = append(blockers, b)
		}
	}
	return blockers
}

// RunningJobBlockers returns the jobs of the colour that start no more runs, but still have some.
func RunningJobBlockers(r *fleet.Roster, ch *sdk.Channel, color sdk.Color) []fleet.Blocker {
	return jobBlockers(r, ch, color, func(w sdk.Work) bool { return w.Kind == sdk.KindJob && w.Drained && w.Running > 0 })
}

func jobBlockers(r *fleet.Roster, ch *sdk.Channel, color sdk.Color, isSelected func(sdk.Work) bool) (blockers []fleet.Blocker) {
	for _, rep := range reportsOfColor(r, ch, color) {
		c, _ := rep.Of(ch.Name)
		for _, w := range c.Work {
			if isSelected(w) {
				blockers = append(blockers, fleet.NewBlocker(rep.Identity, KindUndrained, describeOpenWork(w, 0)))
			}
		}
	}
	return blockers
}
