package status

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// PreviewData returns the data that a preview of the channel's next release needs.
func PreviewData(ctx context.Context, s *store.Store, channel string) (preview.Estate, error) {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return preview.Estate{}, err
	}
	snapshot, err := s.ReadSetup(ctx, doc.Channel)
	if err != nil {
		return preview.Estate{}, err
	}
	if snapshot.Unreadable != nil {
		return preview.Estate{}, snapshot.Unreadable
	}
	reports := snapshot.Reports
	snapshot.Coverage, snapshot.LostContexts = s.Coverage(ctx, doc.Channel, reports), fleet.LostContexts(reports)
	snapshot.GroupChannels, _ = s.GroupChannels(ctx)  // lint reports a damaged history
	last, _ := release.NewRunner(s).Get(ctx, channel) // without it, the forecast names the time that it assumes
	e := preview.Estate{Snapshot: *snapshot, Jitter: ReleaseJitter(snapshot.Index.Settings, reports), Traffic: map[string]float64{}, Deployment: last.DeploymentTime()}
	for i := range reports {
		if id := reports[i].Identity; doc.Has(id.Service) && id.Lane == "" {
			e.Traffic[id.Service] += reports[i].Traffic
		}
	}
	return e, nil
}

// ReleaseJitter returns the maximum random delay of a release that begins now.
func ReleaseJitter(s sdk.Settings, reports []sdk.Report) time.Duration {
	if s.JitterMax != nil {
		return s.Jitter()
	}
	return store.RecommendedJitter(len(reports))
}

// RefusalCode is the code of the risk that the runner refuses a plan for a reason that is no finding of a check.
const RefusalCode = "unfit-release"

var (
	textOlderPlan     = message.Declare("risk.older-plan", "warning: %s")
	textOlderPlanMend = message.Declare("mend.older-plan", "apply it only if you want to go back")
)

// OlderPlanRisks returns a risk if a plan repeats an aborted release, or would replace a newer one.
func OlderPlanRisks(ctx context.Context, s *store.Store, p *plan.Plan) ([]preview.Risk, error) {
	warning, err := release.NewRunner(s).OlderPlanWarning(ctx, p)
	if err != nil || warning.IsZero() {
		return nil, err
	}
	return []preview.Risk{{Field: "release", Text: textOlderPlan.New(warning), Mend: textOlderPlanMend.New(), Code: "older-plan"}}, nil
}

// AsReplacement returns a copy of a plan with the steps of a fix, which begins with the drained colour.
func AsReplacement(p *plan.Plan, drained sdk.Color) *plan.Plan {
	fix := *p
	fix.First, fix.Drain = drained, plan.Ramp{}
	return &fix
}
