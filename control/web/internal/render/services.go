package render

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/timeline"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/control/web/internal/state"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ServicesView is the data of the table of what a release does to each service.
type ServicesView struct {
	timeline.Services
	Channel     string
	HasVerdicts bool
}

// NewServicesView returns the table for a channel.
func NewServicesView(channel string, services timeline.Services) ServicesView {
	return ServicesView{services, channel, slices.ContainsFunc(services.Rows, func(s timeline.Service) bool { return s.Verdict != "" })}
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
	return view.Versions(processes, color)
}
