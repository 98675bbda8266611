package verdict

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestVerdictNamesAServiceWithoutRoutes(t *testing.T) {
	const named, unnamed = ".*; no HTTP routes reported by order", "healthy .*; 1 of 1 operation"
	for name, c := range map[string]struct {
		route    sdk.PerColor[string]
		intended []string
		want     string
	}{
		"no routes":              {want: "healthy " + named},
		"on purpose":             {intended: []string{"routes"}, want: unnamed},
		"the release adds them":  {route: sdk.PerColor[string]{Blue: "/buy"}, want: unnamed},
		"the release hides them": {route: sdk.PerColor[string]{Green: "/buy"}, want: named},
	} {
		t.Run(name, func(t *testing.T) {
			f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 2, "order")
			f.SetBlueShare(50)
			for range 120 {
				f.SimulateSecond(40, func(color sdk.Color, seed uint32) {
					f.RandomProcess("order", color).Handle(outcome.Request{
						Color: outcome.Color(color), Route: c.route.Of(color), Seed: seed, Took: normalLatency, HasFailed: f.Rand.IntN(100) == 0,
					})
				})
			}
			reports := f.Reports()
			for i := range reports {
				r := &reports[i]
				section, _ := json.Marshal(census.Census{LacksRoutes: c.route.Of(r.Identity.Color) == "", Facts: map[census.Fact][]string{census.Intended: c.intended}})
				r.Sections = map[string][]json.RawMessage{census.Section: {section}}
			}
			wantVerdict(t, Judge(Trial{Channel: f.Channel, New: blue, Reports: reports, Now: f.Now}), c.want)
		})
	}
}
