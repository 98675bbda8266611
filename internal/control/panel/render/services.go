package render

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/live"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ServicesView is the data of the table of what a release does to each service.
type ServicesView struct {
	Rows        []serviceRow
	Unchanged   []string
	Advice      message.Message
	HasVerdicts bool
}

type serviceRow struct {
	timeline.Service
	Channel     string
	HasVerdicts bool // the table has their columns
}

// NewServicesView returns the table for a channel.
func NewServicesView(channel string, services timeline.Services) ServicesView {
	out := ServicesView{Unchanged: services.Unchanged, Advice: services.Advice}
	out.HasVerdicts = slices.ContainsFunc(services.Rows, func(s timeline.Service) bool { return s.Verdict != "" })
	for _, s := range services.Rows {
		if services.IsGoingBack && s.IsChanged {
			s.From, s.To = s.To, s.From
		}
		out.Rows = append(out.Rows, serviceRow{s, channel, out.HasVerdicts})
	}
	return out
}

// renderServices renders each row by itself, so that new counts do not close the list of unchanged services.
func (v *Views) renderServices(data ServicesView) live.Fragment {
	return renderTable(v, "versions", data, data.Rows, func(r serviceRow) string { return rowID("version", r.Name) })
}

// releasedServices returns the table of the channel's release; zero if it has none.
func releasedServices(c *state.Channel) timeline.Services {
	if t := c.Timeline(); t != nil {
		return t.Services
	}
	return timeline.Services{}
}

// maxVersionsOfColor limits the versions next to a colour. More of them say nothing without their services.
const maxVersionsOfColor = 3

// describeVersions returns the versions of a colour; "" if there are too many.
func describeVersions(processes []store.Process, color sdk.Color) string {
	versions := map[string]bool{}
	for _, p := range processes {
		if p.Color == color {
			versions[p.Version] = true
		}
	}
	if len(versions) > maxVersionsOfColor {
		return ""
	}
	return status.Versions(processes, color)
}
