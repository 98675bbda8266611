package plan

import (
	"fmt"
	"strings"
	"testing"
)

const minimalPlan = "apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {manual: true}\n"

func TestHoldTimesAreResolvedAndValidated(t *testing.T) {
	for text, want := range map[string]string{
		"ramp: {steps: [5], hold: 2m}":                      "2m0s to 0s, 0s to 0s",
		"ramp: {steps: [5], hold: auto}":                    "30s to 5m0s, 1m0s to 0s",
		"ramp: {steps: [5], hold: ' Auto', maxHold: 10s}":   "10s to 10s, 10s to 0s",
		"ramp: {steps: [5], hold: 1m, maxHold: 1h}":         "1m0s to 1h0m0s, 0s to 0s",
		"ramp: {hold: 0s}\nverify: {hold: auto}":            "0s to 0s, 30s to 5m0s",
		"stages: [{name: s, ramp: {steps: 5, hold: auto}}]": "30s to 5m0s, 1m0s to 0s",

		"ramp: {steps: [5], hold: atuo}":                                       "did you mean auto?",
		"ramp: {steps: [5], hold: 5}":                                          "has no unit",
		"ramp: {steps: [5], hold: 2m, maxHold: 1m}":                            "ramp.maxHold: invalid document: 1m0s is shorter than the hold time of 2m0s",
		"ramp: {steps: [5], hold: auto, maxHold: -1m}":                         "ramp.maxHold: invalid document: -1m0s is negative",
		"drain: {steps: [5], hold: auto}":                                      "drain.hold: invalid document: \"hold: auto\" and maxHold apply only to ramp and verify",
		"ramp: {hold: auto}\ngates: [{name: h, health: {off: true}}]":          "ramp.hold: invalid document: \"hold: auto\" and maxHold need the health gate",
		"verify: {hold: auto}\ngates: [{name: h, health: {}, in: ramping}]":    "need the health gate in phase verifying",
		"gates: [{name: h, health: {}, in: draining}]":                         "gates[0].in: invalid document: the colours run different code only in",
		"gates: [{name: h, health: {}, noData: fail}]":                         "remove the fields before, noData and noAnswer",
		"gates: [{name: h, health: {services: {order: {latencyRatio: 0.5}}}}]": "gates[0].health.services.order.latencyRatio: invalid document: 0.5 is out of range (want 1 to",
	} {
		stage := ""
		if strings.HasPrefix(text, "stages") {
			stage = "s"
		}
		p, err := ParseStage(minimalPlan+text, stage)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("%v to %v, %v to %v", p.Ramp.Hold, p.Ramp.MaxHold, p.Verify.Hold, p.Verify.MaxHold)
			if err := p.Validate(); err != nil {
				t.Errorf("%s: the parsed plan is invalid: %v", text, err)
			}
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestServiceToleranceOverridesDefaults(t *testing.T) {
	p, err := Parse(minimalPlan + "gates: [{name: h, health: {tolerance: {failureRatio: 2, crashes: 0}, services: {order: {failureMargin: 0, latencyMargin: 1s}}}}]")
	if err != nil {
		t.Fatal(err)
	}
	for service, want := range map[string]string{"order": "2 0 1.5 1s 0", "stock": "2 0.05 1.5 5ms 0"} {
		is := p.Health().ToleranceOf(service)
		if got := fmt.Sprint(is.FailureRatio, *is.FailureMargin, is.LatencyRatio, *is.LatencyMargin, *is.Crashes); got != want {
			t.Errorf("%s: got %s, want %s", service, got, want)
		}
	}
}
