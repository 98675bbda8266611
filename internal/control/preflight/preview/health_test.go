package preview

import (
	"fmt"
	"strings"
	"testing"
)

func TestForecastReportsDetectableFailureRate(t *testing.T) {
	const ramp = "{steps: [1, 50], hold: 1m}"
	for name, tt := range map[string]struct {
		ramp, gates   string
		traffic       map[string]float64
		detects, risk string
	}{
		"unknown traffic": {ramp: ramp},
		"no traffic":      {ramp: ramp, traffic: map[string]float64{}, risk: "to detect a fault before the new code has all requests"},
		"no hold":         {ramp: "{steps: [1, 50], hold: 0s}", traffic: map[string]float64{"order": 1000}, risk: "to detect a fault before"},
		"one quiet service": {
			ramp: ramp, traffic: map[string]float64{"order": 1000}, risk: "to detect a fault in payment",
			detects: "the ramp probably stops new code that fails 0.5 % in order (1000 requests per second)",
		},
		"two rates": {
			ramp: ramp, traffic: map[string]float64{"order": 1000, "payment": 5},
			detects: "the ramp probably stops new code that fails 0.5 % in order (1000 requests per second), or 10 % in payment (5 requests per second)",
		},
		"the gate is off":    {ramp: ramp, gates: "{off: true}", traffic: map[string]float64{"order": 1000}, risk: "the health gate is off"},
		"a mistyped service": {ramp: ramp, gates: "{services: {oder: {crashes: 3}}}", risk: "a tolerance for oder, which is not in the channel"},
	} {
		text := strings.Replace(shopPlan, ramp, tt.ramp, 1)
		if tt.gates != "" {
			text += "gates: [{name: health, health: " + tt.gates + "}]\n"
		}
		detects, risks := forecastFaultDetection(mustParsePlan(t, text), newEstate(newCheckoutChannel("")).withTraffic(tt.traffic))
		if detects.String() != tt.detects || (len(risks) > 0) != (tt.risk != "") || !strings.Contains(fmt.Sprint(risks), tt.risk) {
			t.Errorf("%s: got %q and %v, want %q and %q", name, detects, risks, tt.detects, tt.risk)
		}
	}
}
