package render

import (
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// HealthView says how users fare, and has the verdict on the new code. The zero value shows nothing.
type HealthView struct {
	Users   timeline.Users
	State   verdict.State
	Title   string
	Text    string   // the cause, or the reason for no verdict
	Details []string // the further differences
	// LastRecordedVerdict is the text of an earlier verdict.
	LastRecordedVerdict message.Message
}

// Health returns how users fare, and the verdict on the new code of a channel.
func (v *Views) Health(c *state.Channel) (out HealthView) {
	if c.Board == nil {
		return out
	}
	t := c.Board.Timeline
	switch {
	case t == nil:
		return v.newVerdict(c.Board.Health)
	case showsReasonAsVerdict(c.Release, t), !t.Verdict.IsZero() && t.Health != nil:
		out = v.newVerdict(t.Health)
	case !t.Verdict.IsZero():
		out = HealthView{Title: v.Text("health.recorded"), LastRecordedVerdict: t.Verdict}
	}
	out.Users = t.Users
	return out
}

// showsReasonAsVerdict reports whether the present verdict replaces the stored reason, whose figures are older.
func showsReasonAsVerdict(rec *record.Record, t *timeline.Timeline) bool {
	return rec.IsReasonShownBy(t.Health) && !rec.State.ReturnsFirstColor() && !rec.State.IsRollback()
}

// newVerdict describes a verdict, which may be nil.
func (v *Views) newVerdict(h *verdict.Health) HealthView {
	if h == nil {
		return HealthView{}
	}
	var sentences []string
	add := func(name string, services []string) {
		if len(services) > 0 {
			sentences = append(sentences, v.Text("health."+name, v.serviceList(services)))
		}
	}
	switch {
	case len(h.Findings) > 0:
		sentences = append(sentences, v.findingText(h.Findings[0]))
		others, callers := h.Others()
		add("others", others)
		add("callers", callers)
		add("possible-callers", h.PossibleCallers())
	case h.State != verdict.NoEvidence:
		sentences = append(sentences, v.Text("health.requests", h.Requests))
		if done, all := h.Coverage(); all > 0 {
			sentences = append(sentences, v.Text("health.coverage", done, all))
		}
		add("failing", h.FailingNames())
		add("broken-operations", h.BrokenNames())
		add("untried", h.UntriedNames())
		add("without-routes", h.WithoutRoutes)
		if h.State == verdict.Healthy {
			add("unproven", h.Unproven)
		}
	case len(h.Uncounted) > 0:
		add("uncounted", h.Uncounted)
	default:
		sentences = append(sentences, v.Text("health.no-requests"))
	}
	if len(h.Findings) == 0 && len(h.Notes) > 0 {
		sentences = append(sentences, v.Text("health.note", v.findingText(h.Notes[0])))
	}
	if h.ByKey && h.State != verdict.NoEvidence {
		sentences = append(sentences, v.Text("health.by-key"))
	}
	var details []string
	for _, f := range h.Details() {
		details = append(details, v.findingText(f))
	}
	return HealthView{State: h.State, Details: details, Title: v.verdictTitle(h), Text: strings.Join(sentences, " ")}
}

func (v *Views) verdictTitle(h *verdict.Health) string {
	switch {
	case h.State == verdict.Healthy:
		healthy, changed := h.CountHealthy()
		return v.Text("health.healthy", v.Color(h.New), healthy, changed)
	case len(h.Findings) == 0:
	case h.Findings[0].IsBrokenInBoth():
		return v.Text("health.broken")
	case h.State == verdict.Undecided:
		return v.Text("health.suspicious", v.Color(h.New))
	}
	return v.Text("health."+string(h.State), v.Color(h.New))
}

// findingText describes a finding with the figures of both colours.
func (v *Views) findingText(f verdict.Finding) string {
	text := v.findingFigures(f)
	if f.IsAgainstPast {
		text += " " + v.Text("health.past")
	}
	switch {
	case f.Hosts != "":
		text += " " + v.Text("health.hosts", f.Hosts)
	case f.Users > 0:
		text += " " + v.Text("health.users", f.Users)
	}
	return text
}

func (v *Views) findingFigures(f verdict.Finding) string {
	name, old := f.Of, f.New.Other()
	detail := formatSeconds(f.Limit.Seconds())
	if f.Measure != "" {
		name, detail = "by."+f.Measure, f.Result
	} else if f.Limit > 0 {
		name = "slow"
	}
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	if f.Measure == compare.Duration {
		number = func(n int64) string { return formatSeconds(time.Duration(n).Seconds()) }
	}
	return v.Text("finding."+name, strings.TrimSpace(f.Service+" "+f.Operation), v.Color(f.New), number(f.Bad.Of(f.New)), number(f.All.Of(f.New)),
		v.Color(old), number(f.Bad.Of(old)), number(f.All.Of(old)), detail)
}

// maxListedServices is the largest number of services that a sentence names.
const maxListedServices = 3

func (v *Views) serviceList(services []string) string {
	text := strings.Join(services[:min(len(services), maxListedServices)], v.Text("compare.and"))
	if more := len(services) - maxListedServices; more > 0 {
		return v.Text("health.more", text, more)
	}
	return text
}
