package preflight

import (
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// reportOfVersion returns the report of a blue process with the marks that a version of the SDK sends in a release.
func reportOfVersion(service, version string) sdk.Report {
	history := outcome.History{CountsDelivery: version == "0.9.0" || version == "0.10.0"}
	r := sdk.Report{
		Identity: sdk.Identity{Service: service, Color: sdk.Blue, Host: "h1"}, Seq: 1, FollowsReporting: version != "0.2.0",
		Channels: []sdk.ChannelReport{{Channel: "shop", Outcomes: history.Text()}},
	}
	if version == "0.10.0" {
		r.SDK = version
	}
	return r
}

func TestOldSDKStopsAReleaseOnlyBeforeTrafficMoves(t *testing.T) {
	drainBlue := func(_ *Snapshot, c *Channel) { c.Stage.Blue, c.Share.Blue = sdk.Out, 0 }
	shiftToGreen := func(greenShare int, isDeployed bool) func(*Snapshot, *Channel) {
		return func(s *Snapshot, c *Channel) {
			c.NewColor, c.Share.Green, s.MayHaveNewCode = sdk.Green, greenShare, func(sdk.Identity) bool { return isDeployed }
		}
	}
	for name, tt := range map[string]struct {
		service, version string
		at               Moment
		edit             func(*Snapshot, *Channel)
		want             Effect
	}{
		"the present version":          {"order", "0.10.0", Drain, nil, None},
		"0.9.0":                        {"order", "0.9.0", Drain, nil, None},
		"0.8.0 in a drain":             {"order", "0.8.0", Drain, nil, Refuse},
		"0.9.0 without counts":         {"order", "0.9.0", Begin, func(s *Snapshot, _ *Channel) { s.Reports[0].Channels = nil }, None},
		"0.2.0 without counts":         {"order", "0.2.0", Begin, func(s *Snapshot, c *Channel) { s.Reports[0].Channels, c.State = nil, sdk.Idle }, Refuse},
		"a caller":                     {"gateway", "0.8.0", Drain, nil, Refuse},
		"an unrelated service":         {"mail", "0.8.0", Drain, func(_ *Snapshot, c *Channel) { c.Reporting = &sdk.Reporting{Unrelated: []string{"mail"}} }, None},
		"a drained colour":             {"order", "0.8.0", Share, drainBlue, None},
		"its opening":                  {"order", "0.8.0", Open, func(s *Snapshot, c *Channel) { drainBlue(s, c); c.NewColor = sdk.Blue }, Refuse},
		"the first shift of a plan":    {"order", "0.8.0", Share, shiftToGreen(1, false), Refuse},
		"a later shift":                {"order", "0.8.0", Share, shiftToGreen(3, false), Warn},
		"a shift from new code":        {"order", "0.8.0", Share, shiftToGreen(1, true), Warn},
		"a shift from all to old code": {"order", "0.8.0", Share, shiftToGreen(0, true), Warn},
		"a shift by hand":              {"order", "0.8.0", Share, func(_ *Snapshot, c *Channel) { c.NewColor = sdk.Green }, Warn},
		"lint":                         {"order", "0.8.0", Lint, func(_ *Snapshot, c *Channel) { c.NewColor = c.Gray() }, Refuse},
		"the way back":                 {"order", "0.8.0", Drain, func(s *Snapshot, _ *Channel) { s.IsWayBack = true }, Warn},
		"--force":                      {"order", "0.8.0", Drain, func(s *Snapshot, _ *Channel) { s.Waivers = Forced }, Warn},
	} {
		c := &Channel{Channel: &sdk.Channel{Name: "shop", Services: []string{"order"}, State: sdk.Active, Stage: sdk.Both(sdk.Full), Share: sdk.Both(1)}}
		c.Release.Stable = sdk.Green // as from the first publish on
		s := &Snapshot{Channels: []*Channel{c}, Reports: []sdk.Report{reportOfVersion(tt.service, tt.version)}}
		if tt.edit != nil {
			tt.edit(s, c)
		}
		all, got := Run(s, tt.at), Finding{}
		if i := slices.IndexFunc(all, func(f Finding) bool { return f.Code == "old-sdk" }); i >= 0 {
			got = all[i]
		}
		if want := tt.service + " have an SDK before 0.9.0, such as the one on h1"; got.Effect != tt.want || tt.want != None && !strings.Contains(got.String(), want) {
			t.Errorf("%s: got the effect %d and %q, want %d and %q", name, got.Effect, got, tt.want, want)
		}
	}
}

func TestSDK090GetsOnlyAWarningFromLintAndPlan(t *testing.T) {
	for _, tt := range []struct {
		version string
		at      Moment
		want    Effect
	}{
		{"0.9.0", Lint, Warn}, {"0.9.0", Plan, Warn}, {"0.9.0", Begin, None}, {"0.9.0", Drain, None}, {"0.9.0", Open, None}, {"0.9.0", Share, None},
		{"0.10.0", Lint, None},
		{"0.8.0", Lint, None}, // old-sdk names it
	} {
		c := &Channel{Channel: &sdk.Channel{Name: "shop", Services: []string{"order"}, State: sdk.Active, Stage: sdk.Both(sdk.Full), Share: sdk.Both(1)}}
		got := None
		for _, f := range Run(&Snapshot{Channels: []*Channel{c}, Reports: []sdk.Report{reportOfVersion("order", tt.version)}}, tt.at) {
			if f.Code == "unsupported-sdk" {
				got = f.Effect
			}
		}
		if got != tt.want {
			t.Errorf("%s at moment %v: got the effect %d, want %d", tt.version, tt.at, got, tt.want)
		}
	}
}
