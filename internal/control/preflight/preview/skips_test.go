package preview

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestForecastNamesSkippedSteps(t *testing.T) {
	const (
		head = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r\nfirst: blue\ndeploy: {command: x}\n"
		ramp = "ramp: {steps: [50], hold: 15s}\n"
	)
	busy := newShop([4]float64{10, 10, 10, 10})
	halfDown := busy
	halfDown.Reports = slices.Delete(slices.Clone(busy.Reports), 1, 2) // the first service has lost green
	for name, tt := range map[string]struct {
		lines  string
		estate Estate
		want   string
	}{
		"nothing":            {ramp, busy, `^$`},
		"unknown traffic":    {ramp, Estate{}, `^$`},
		"a drain with holds": {ramp + "drain: {steps: [25], hold: 15s}", busy, `^$`},
		"a quick drain":      {ramp + "drain: {steps: [25]}", busy, `^the release skips the load test: drain.steps`},
		"a quick balance":    {ramp + "balance: {steps: [25]}", busy, `skips the trial of the second colour`},
		"a manual ramp":      {"ramp: {steps: [50], manual: true}", busy, `load test .* at least 15s$`},
		"no gate":            {ramp + "gates: [{name: health, health: {off: true}}]", busy, `the health gate is off$`},
		"low traffic":        {ramp, newShop([4]float64{0.1, 0.1, 0.1, 0.1}), `load test .* one request a second$`},
		"a colour is down":   {ramp, halfDown, `a colour of ` + busy.Channel().Services[0] + `\); if both colours are down, these healthy services skip the ramp together with the fix: ` + busy.Channel().Services[1] + `; `},
	} {
		if got := mustLook(t, head+tt.lines, tt.estate).Skips; !regexp.MustCompile(tt.want).MatchString(got.String()) {
			t.Errorf("%s: got %q, want %s", name, got, tt.want)
		}
	}
}

func TestFixAloneNamesNoHealthyService(t *testing.T) {
	e := newShop([4]float64{10, 10, 10, 10})
	down, healthy := e.Channel().Services[0], e.Channel().Services[1]
	e.Reports = newReports(healthy, sdk.Blue, sdk.Green)
	for _, service := range []string{down, healthy} {
		text := "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r\ndeploy: {command: x, versions: {" + service + ": v2}}\n"
		if got := mustLook(t, text, e).Skips; !strings.HasSuffix(got.String(), "a colour of "+down+")") {
			t.Errorf("a release of %s: got %q, want no healthy service in it", service, got)
		}
	}
}
