package status

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// PreviewData returns the data that a preview of the channel's next release needs, and the reports of
// all processes.
func PreviewData(ctx context.Context, s *store.Store, channel string) (preview.Estate, []sdk.Report, error) {
	e := preview.Estate{Now: time.Now()}
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return e, nil, err
	}
	if e.Setup, err = s.ReadSetup(ctx, doc.Channel); err != nil {
		return e, nil, err
	}
	ix, reports, facts := e.Setup.Index, e.Setup.Reports, e.Setup.Channels[0]
	e.Channel, e.Owners = doc.Channel, ix.Owners
	if e.Setup.Unreadable != nil {
		return e, nil, e.Setup.Unreadable
	}
	last, _ := release.NewRunner(s).Get(ctx, channel) // without it, the forecast names the time that it assumes
	e.Deployment = last.DeploymentTime()
	e.Jitter, e.Reports = ReleaseJitter(ix.Settings, reports), reports
	e.Processes, e.Neutral = map[string]sdk.PerColor[int]{}, map[string]int{}
	e.OldDubbo, e.ListedAddresses = facts.OldDubbo, facts.ListedAddresses
	e.External, _ = s.ExternalServices(ctx, doc.Channel, reports) // the other checks need no registry
	e.Coverage = s.Coverage(ctx, doc.Channel, reports)
	e.LostContexts = fleet.LostContexts(reports)
	e.Traffic = map[string]float64{}
	count := fleet.CountProcesses(fleet.ListProcesses(reports))
	for i := range reports {
		id := reports[i].Identity
		if doc.Has(id.Service) && id.Lane == "" {
			e.Traffic[id.Service] += reports[i].Traffic
			e.HasGroups = e.HasGroups || reports[i].Messages.Epoch > 0 && len(reports[i].Messages.Consumers) > 0
		}
		switch n := e.Processes[id.Service]; {
		case !doc.Has(id.Service) || id.Lane != "":
		case id.Color == sdk.Neutral:
			e.Neutral[id.Service]++
		default:
			e.Processes[id.Service] = n.With(id.Color, count[fleet.ServiceColorKey(id)])
		}
	}
	return e, reports, nil
}

// ReleaseJitter returns the maximum random delay of a release that begins now.
func ReleaseJitter(s sdk.Settings, reports []sdk.Report) time.Duration {
	if s.JitterMax != nil {
		return s.Jitter()
	}
	return store.RecommendedJitter(len(reports))
}
