package preview

import (
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newEstate(ch *sdk.Channel, reports ...sdk.Report) Estate {
	return Estate{Channels: []*preflight.Channel{{Channel: ch}}, Reports: reports}
}

func (e Estate) withTraffic(traffic map[string]float64) Estate {
	e.Traffic = traffic
	return e
}

// withRoster adds the roster of the reports, as the store does.
func (e Estate) withRoster() Estate {
	if e.Channel() != nil && len(e.Reports) > 0 {
		c := *e.Channels[0]
		c.Roster = fleet.NewRoster()
		c.Roster.Observe(e.Now, e.Reports)
		e.Channels = []*preflight.Channel{&c}
	}
	return e
}

func lookAt(p *plan.Plan, e Estate) (*Forecast, error) { return Look(p, e.withRoster()) }

// newReports returns the report of one process for each of the colours.
func newReports(service string, colors ...sdk.Color) (reports []sdk.Report) {
	for i, c := range colors {
		reports = append(reports, sdk.Report{Identity: sdk.Identity{Service: service, Color: c, Boot: fmt.Sprint(service, i)}})
	}
	return reports
}
