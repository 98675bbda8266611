package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

const planWithoutGates = "apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndrain: {steps: [25]}\ndeploy: {manual: true}\nramp: {steps: [10], hold: 0s}\n"

func TestInvalidGatesAreRefused(t *testing.T) {
	prometheus := func(rest string) string {
		return "{name: a, prometheus: {address: 'http://p', query: q, " + rest + "}}"
	}
	for text, want := range map[string]string{
		"{command: x}":                                                                     "line 9: gates[0].name: ",
		"{name: a}":                                                                        "gates[0]: invalid document: want one of command, url,",
		"{name: a, command: x, url: 'http://x'}":                                           "gates[0]: invalid document: want one of",
		"{name: a, url: ftp://x}":                                                          "gates[0].url: ",
		"{name: a, command: x, in: [deploying]}":                                           "gates[0].in[0]: ",
		"{name: a, command: x}\njitter: -1s":                                               "line 10: jitter: ",
		"{name: a, command: x, every: -1s}":                                                "gates[0].every: ",
		"{name: a, command: x, timeout: -1s}":                                              "gates[0].timeout: ",
		"{name: a, command: x, patience: -1s}":                                             "gates[0].patience: ",
		"{name: a, command: x, bear: -1}":                                                  "gates[0].bear: ",
		"{name: a, command: x, noData: wait}":                                              `gates[0].noData: invalid document: "wait" (want fail or pass)`,
		"{name: a, command: x, noAnswer: no}":                                              "gates[0].noAnswer: ",
		"{name: headroom, command: x}":                                                     "gates[0].name: ",
		"{name: a, prometheus: {query: q, max: 1}}":                                        "gates[0].prometheus.address: ",
		"{name: a, prometheus: {address: 'http://p', max: 1}}":                             "gates[0].prometheus.query: ",
		prometheus("noData: pass"):                                                         "gates[0].prometheus.noData: ",
		prometheus("samples: s, max: 1"):                                                   "gates[0].prometheus.minSamples: ",
		prometheus("worst: 1"):                                                             "gates[0].prometheus: ",
		prometheus("max: 2, worst: 1"):                                                     "gates[0].prometheus.worst: ",
		prometheus("compare: {}"):                                                          "gates[0].prometheus.compare: ",
		prometheus("compare: {ratio: 0}"):                                                  "gates[0].prometheus.compare.ratio: ",
		prometheus("compare: {difference: -1}"):                                            "gates[0].prometheus.compare.difference: ",
		"{name: a, errorLogs: {}}":                                                         "gates[0].errorLogs: ",
		"{name: a, errorLogs: {max: -1}}":                                                  "gates[0].errorLogs.max: ",
		"{name: a, errorLogs: {perRequest: -1}}":                                           "gates[0].errorLogs.perRequest: ",
		"{name: a, headroom: {limit: 0.5}}":                                                "gates[0].headroom.limit: ",
		"{name: a, headroom: {capacity: {order: 0}}}":                                      "gates[0].headroom.capacity.order: ",
		"{name: a, headroom: {inFlight: {order/red: 1}}}":                                  "gates[0].headroom.inFlight.order/red: ",
		"{name: split, command: x}":                                                        "gates[0].name: ",
		"{name: a, split: {tolerance: 100}}":                                               "gates[0].split.tolerance: ",
		"{name: a, split: {tolerance: 5, minSamples: -1}}":                                 "gates[0].split.minSamples: ",
		"{name: a, headroom: {p99: {order: 0s}}}":                                          "gates[0].headroom.p99.order: ",
		"{name: a, warmUp: {}}":                                                            "gates[0].warmUp: ",
		"{name: a, warmUp: {url: '{{host}}/ready'}}":                                       "gates[0].warmUp.url: ",
		"{name: a, score: {floor: 2, of: [{name: b, command: x}]}}":                        "gates[0].score.floor: ",
		"{name: a, score: {floor: 1}}":                                                     "gates[0].score.of: ",
		"{name: a, score: {floor: 1, of: [{name: b}]}}":                                    "gates[0].score.of[0]: ",
		"{name: a, score: {floor: 1, of: [{name: b, command: x, floor: 2}]}}":              "gates[0].score.of[0].floor: ",
		"{name: a, score: {floor: 1, of: [{name: b, command: x}, {name: b, command: y}]}}": "gates[0].score.of[1].name: ",
		"{name: a, score: {floor: 1, of: [{name: b, prometheus: {address: 'http://p', max: 1}}]}}": "gates[0].score.of[0].prometheus.query: ",
		"{name: a, command: x}\n- {name: a, command: y}":                                           "line 10: gates[1].name: ",
	} {
		if _, err := plan.Parse(planWithoutGates + "gates:\n- " + text + "\n"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

// A gate without a list of phases is checked at the steps that fit its kind.
func TestGatesAreAssignedToTheirSteps(t *testing.T) {
	for text, want := range map[string]string{
		"":                                   "draining/share: before headroom; draining/close: before headroom; verifying/share: before headroom; verifying/close: before headroom",
		"[{name: h, headroom: {off: true}}]": "",
		"[{name: h, headroom: {off: true}}, {name: s, split: {tolerance: 5}, in: [ramping, verifying]}]":                  "ramping/share: s; verifying/share: s",
		"[{name: h, headroom: {limit: 3}, in: [ramping]}]":                                                                "ramping/share: before h",
		"[{name: h, headroom: {off: true}}, {name: a, command: x, before: true}]":                                         "ramping/open: before a; ramping/share: a; verifying/share: before a; verifying/share: a; verifying/person: a",
		"[{name: h, headroom: {off: true}}, {name: a, prometheus: {address: 'http://p', query: q, compare: {ratio: 2}}}]": "ramping/share: a",
		"[{name: h, headroom: {off: true}}, {name: a, warmUp: {uptime: 1m}}]":                                             "ramping/open: before a; balancing/open: before a",
	} {
		if text != "" {
			text = "gates: " + text + "\n"
		}
		p, err := plan.Parse(planWithoutGates + text)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, s := range p.Steps() {
			for _, i := range s.Before {
				got = append(got, fmt.Sprintf("%s/%s: before %s", s.Phase, s.Kind, p.Gates[i].Name))
			}
			for _, i := range s.Gates {
				got = append(got, fmt.Sprintf("%s/%s: %s", s.Phase, s.Kind, p.Gates[i].Name))
			}
		}
		if all := strings.Join(got, "; "); all != want {
			t.Errorf("%s\n got %s\nwant %s", text, all, want)
		}
	}
}

// The default split gate is used only in steps that are long enough to measure the split.
func TestDefaultSplitGateNeedsMinimumHoldTime(t *testing.T) {
	for hold, want := range map[string]bool{"14s": false, "15s": true} {
		p, err := plan.Parse(strings.Replace(planWithoutGates, "hold: 0s", "hold: "+hold, 1))
		if err != nil {
			t.Fatal(err)
		}
		asked := false
		for _, s := range p.Steps() {
			for _, i := range s.Gates {
				asked = asked || p.Gates[i].Name == plan.SplitName && s.Kind == plan.Share && s.Phase == plan.Ramping
			}
		}
		if asked != want {
			t.Errorf("hold %s: asked %v, want %v", hold, asked, want)
		}
	}
}
