package render

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/live"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// The pages with live updates.
const (
	PageChannels = "channels"
	PageRelease  = "release"
	PageMessages = "messages"
	PageJobs     = "jobs"
	PageOutage   = "outage" // an error page that waits for Nacos
)

// PageKey identifies the content of a page. Viewers with the same key share the rendered page.
type PageKey struct {
	Page    string
	Channel string
	Service string // one service of the process board; "": all
	Lang    string
	Role    auth.Role
}

// PollSubjects returns the subjects that the poller must read for the page.
func (k PageKey) PollSubjects() []string {
	switch k.Page {
	case PageRelease:
		return []string{state.SubjectChannel + k.Channel, state.SubjectTraffic, state.SubjectMessages}
	case PageMessages:
		return []string{state.SubjectMessages}
	case PageJobs:
		return []string{state.SubjectJobs}
	}
	return []string{k.Page} // any subject makes the poller read often
}

// RenderFragments renders the parts of a page that update by themselves. op is the last operation of the
// page's channel, or nil.
func (v *Views) RenderFragments(k PageKey, s *state.Snapshot, op *state.Operation) []live.Fragment {
	top := v.renderFragment("problem", s)
	switch k.Page {
	case PageOutage:
		return nil
	case PageRelease:
		c := s.Channel(k.Channel)
		if c == nil {
			return []live.Fragment{top}
		}
		return append(v.renderRelease(k, c, s, op.StateAtTime(s.StartedAt)), top)
	case PageMessages:
		return []live.Fragment{v.renderMessages(s.Messages), top}
	case PageJobs:
		return []live.Fragment{v.renderJobs(s.Jobs), top}
	}
	return append(v.renderChannels(s), top)
}

// renderRelease renders the parts of a channel's page.
func (v *Views) renderRelease(k PageKey, c *state.Channel, s *state.Snapshot, op *state.Operation) []live.Fragment {
	c = withoutOutdatedRelease(c)
	now, t := v.newSummary(k, c, op), c.Timeline()
	return []live.Fragment{
		v.renderFragment("abort", now),
		// The countdown is a row of its own, so that it does not replace the buttons every second.
		renderTable(v, "now", now, []*timeline.Timeline{t}, func(*timeline.Timeline) string { return "countdown" }),
		v.renderFragment("times", totalTimes(c.Release)),
		v.renderServices(NewServicesView(c.Doc.Name, releasedServices(c))),
		v.renderFragment("differences", append(configDifferences(c), codeDifferences(c)...)),
		v.renderFragment("steps", newPhaseViews(t)),
		v.renderFragment("compare", v.newCompareView(c, k.Service)),
		v.renderFragment("gates", gatesView{newGateViews(c), k.Role >= auth.Admin}),
		v.renderFragment("converged", newConvergenceView(c)),
		v.renderBoard(k, c),
		v.renderFragment("calls", newCallsView(c, s.Traffic)),
		v.renderFragment("log", recentEvents(t)),
	}
}

// codeDifferences returns how the new code differs from the old code.
func codeDifferences(c *state.Channel) []difference.Difference {
	if c.Board == nil {
		return nil
	}
	return c.Board.Differences
}

// configDifferences returns the documents that the running release changes, with their hashes.
func configDifferences(c *state.Channel) (all []difference.Difference) {
	if c.Release == nil || c.Release.State.Over() {
		return nil
	}
	for _, d := range c.Release.Facts.Config {
		if d.After != "" {
			readers := strings.Join(slices.Concat(d.Reload, d.Restart), ", ")
			all = append(all, difference.Difference{Service: readers, Change: "changed", Kind: "config", Name: message.Text(d.String()), Old: d.Before, New: message.Text(d.After)})
		}
	}
	return all
}
