package verdict

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// guardReport returns the report of a guard of order that lists one instance.
func guardReport(color sdk.Color, guardRun, instanceRun int, version string) sdk.Report {
	page := fmt.Sprintf(`{"i":[{"a":"10.0.0.%d:80","v":%q,"b":"%s%d","t":%[4]d}]}`, color, version, color, instanceRun)
	return sdk.Report{
		Identity: sdk.Identity{Service: "order", Color: color, Version: sdk.Guarded, Boot: fmt.Sprint("guard", color, guardRun), Start: time.Unix(int64(guardRun), 0)},
		Sections: map[string][]json.RawMessage{"guard": {json.RawMessage(page)}},
	}
}

// reportsWithGuards returns the reports of the shop, with guards in place of order.
func (s *shop) reportsWithGuards(guards ...sdk.Report) []sdk.Report {
	return append(slices.DeleteFunc(s.Reports(), func(r sdk.Report) bool { return r.Identity.Service == "order" }), guards...)
}

func TestVerdictBlamesTheServiceBehindAnExternalOne(t *testing.T) {
	for seed := range uint64(12) {
		s := newShop(seed)
		s.setNewCodeFailureRate(0.3)
		s.SetBlueShare(25)
		var h *Health
		for range 60 {
			s.SimulateSecond(s.requestsPerSecond, s.sendRequest)
			s.shares = s.shares.With(s.Channel)
			reports := s.reportsWithGuards(guardReport(blue, 1, 1, "v2"), guardReport(green, 1, 1, "v1"))
			if h = Judge(Trial{Channel: s.Channel, New: blue, Reports: reports, Now: s.Now, shares: s.shares}); h.State == Worse {
				break
			}
		}
		wantVerdict(t, h, `worse: payment ?\w*: [^;]*; failures propagated by the callers gateway; failures possibly propagated by order, whose calls are not reported`)
	}
}

func TestMonitorCountsRestartsOfInstancesAndNotOfGuards(t *testing.T) {
	const fine = "no evidence.*"
	for name, tt := range map[string]struct {
		guardRestarts, instanceRestarts int
		want                            string
	}{
		"an operator restarts the instance": {0, 1, fine},
		"the instance is in a crash loop":   {0, 3, "worse: order: number of crashes: 2 on blue, 0 on green; running processes: 1 and 1"},
		"the guard is in a crash loop":      {5, 0, fine},
	} {
		t.Run(name, func(t *testing.T) {
			s, monitor := newShop(1), &Monitor{}
			s.SetBlueShare(10)
			var h *Health
			for n := range 6 {
				s.SimulateSecond(0, nil)
				reports := s.reportsWithGuards(guardReport(blue, min(n, tt.guardRestarts), min(n, tt.instanceRestarts), "v2"), guardReport(green, 0, 0, "v1"))
				h = monitor.Judge(t.Context(), Trial{Channel: s.Channel, New: blue, Reports: reports, Now: s.Now}, nil, func(context.Context, string) (string, error) { return "", nil })
			}
			wantVerdict(t, h, tt.want)
		})
	}
}

func TestNewCodeIsFoundByTheVersionsOfExternalInstances(t *testing.T) {
	s := newShop(1)
	s.SetBlueShare(10)
	for version, want := range map[string]bool{"v1": false, "": false, "v2": true} {
		reports := []sdk.Report{guardReport(blue, 1, 1, version), guardReport(green, 1, 1, "v1")}
		if h := Judge(Trial{Channel: s.Channel, Reports: reports, Now: s.Now}); (h != nil) != want {
			t.Errorf("blue has %q: got %v, want a verdict: %t", version, h, want)
		}
	}
}
