package main

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
)

func TestCPUWaitProbeReportsWorstWindow(t *testing.T) {
	for name, tt := range map[string]struct {
		usual, once time.Duration // delays
		want        float64
	}{
		"an idle machine":                {0, 0, 0},
		"a busy machine":                 {3 * probeInterval, 0, 0.75},
		"a short pause":                  {0, delayWindow / 5, 0.2},
		"a pause longer than the window": {0, 3 * delayWindow, 1},
	} {
		var p cpuWaitProbe
		now := time.Unix(0, 0)
		for i := range 2000 {
			d := wakeupDelay{now.Add(probeInterval), now.Add(probeInterval + tt.usual)}
			if i == 700 {
				d.end = d.end.Add(tt.once)
			}
			p.add(d)
			now = d.end
		}
		if got := p.worstWaitRatio(); math.Abs(got-tt.want) > 0.01 {
			t.Errorf("%s: got %.3f, want %.3f", name, got, tt.want)
		}
	}
}

func TestConclusionDistinguishesSlowMachineFromFailure(t *testing.T) {
	failures := []string{"the release did not finish: timeout\n\ta line of a log", "6 requests failed"}
	for name, tt := range map[string]struct {
		verdict tally.Verdict
		want    string
	}{
		"a good run on a slow machine":   {tally.Verdict{OK: true, CPUWaitRatio: 0.9}, "met its guarantees"},
		"timeouts on a slow machine":     {tally.Verdict{Failures: failures, CPUWaitRatio: 0.9}, "too slow"},
		"timeouts on a fast machine":     {tally.Verdict{Failures: failures, CPUWaitRatio: 0.3}, "did NOT meet"},
		"a call on a drained process":    {tally.Verdict{Failures: failures, CPUWaitRatio: 0.9, CallsOnDrainedColor: 1}, "did NOT meet"},
		"a message with two owners":      {tally.Verdict{Failures: failures, CPUWaitRatio: 0.9, Messages: tally.MessageResults{HandledByTwoGroups: 1}}, "did NOT meet"},
		"a shard that has started twice": {tally.Verdict{Failures: failures, CPUWaitRatio: 0.9, Jobs: tally.JobResults{DuplicateRuns: 1}}, "did NOT meet"},
	} {
		got := strings.Join(conclusionLines(tt.verdict, false), "\n")
		if !strings.Contains(got, tt.want) || tt.want == "too slow" && (strings.Count(got, "\n") != 2 || !strings.Contains(got, "did not finish: timeout")) {
			t.Errorf("%s: got\n%s\nwant %q", name, got, tt.want)
		}
	}
}
