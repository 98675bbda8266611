package main

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
)

func TestMachineProbe(t *testing.T) {
	for name, tt := range map[string]struct {
		usual, once time.Duration // delays
		want        float64
	}{
		"an idle machine":                {0, 0, 0},
		"a busy machine":                 {3 * probeEvery, 0, 0.75},
		"a short pause":                  {0, delayWindow / 5, 0.2},
		"a pause longer than the window": {0, 3 * delayWindow, 1},
	} {
		var p machineProbe
		now := time.Unix(0, 0)
		for i := range 2000 {
			d := delay{now.Add(probeEvery), now.Add(probeEvery + tt.usual)}
			if i == 700 {
				d.end = d.end.Add(tt.once)
			}
			p.add(d)
			now = d.end
		}
		if got := p.waited(); math.Abs(got-tt.want) > 0.01 {
			t.Errorf("%s: got %.3f, want %.3f", name, got, tt.want)
		}
	}
}

func TestConclusion(t *testing.T) {
	failures := []string{"the release did not finish: timeout\n\ta line of a log", "6 requests failed"}
	for name, tt := range map[string]struct {
		verdict tally.Verdict
		want    string
	}{
		"a good run on a slow machine":   {tally.Verdict{OK: true, CPUWait: 0.9}, "kept its promises"},
		"timeouts on a slow machine":     {tally.Verdict{Failures: failures, CPUWait: 0.9}, "too slow"},
		"timeouts on a fast machine":     {tally.Verdict{Failures: failures, CPUWait: 0.3}, "did NOT keep"},
		"a call on a drained process":    {tally.Verdict{Failures: failures, CPUWait: 0.9, OnDrained: 1}, "did NOT keep"},
		"a message with two owners":      {tally.Verdict{Failures: failures, CPUWait: 0.9, Messages: tally.Messages{TwoOwners: 1}}, "did NOT keep"},
		"a shard that has started twice": {tally.Verdict{Failures: failures, CPUWait: 0.9, Jobs: tally.Jobs{Doubles: 1}}, "did NOT keep"},
	} {
		got := strings.Join(conclusionLines(tt.verdict, false), "\n")
		if !strings.Contains(got, tt.want) || tt.want == "too slow" && (strings.Count(got, "\n") != 2 || !strings.Contains(got, "did not finish: timeout")) {
			t.Errorf("%s: got\n%s\nwant %q", name, got, tt.want)
		}
	}
}
