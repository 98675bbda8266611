package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var ansiEscapePattern = regexp.MustCompile("\x1b\\[[0-9;]*m")

// TestFrameShowsKeyFiguresAtConstantHeight checks that a frame contains the important figures and always has the same number of
// lines.
func TestFrameShowsKeyFiguresAtConstantHeight(t *testing.T) {
	b := frame{
		subtitle: "here", elapsed: 75 * time.Second, steps: mustReleaseSteps(t), currentStep: 14,
		stats: tally.Stats{
			Requests: 1234, FailedRequests: 1, CallsOnDrainedColor: 2, Crossings: tally.Crossings{Unexpected: 3},
			RecentBlueFraction: map[string]float64{shopChannel: 0.25},
			Samples:            map[string]tally.SampleStats{shopChannel: {Step: "x", WantShare: newShare(20, 80), Requests: 777, BlueFraction: 0.21}},
			CrossingsByReason:  map[string]int64{"corrected": 9},
			DrainedColors:      map[string]sdk.Live{shopChannel: sdk.LiveOf(sdk.Blue)},
			ShardsByColor:      newShare(0, 8),
		},
		rows: []row{{service: "order", channel: shopChannel, cells: map[sdk.Color][]cell{
			sdk.Blue: {{"2.0", 0, true}, {"2.0", 0, false}}, sdk.Green: {{"1.0", 55, true}},
		}}},
	}
	lines := b.render()
	text := ansiEscapePattern.ReplaceAllString(strings.Join(lines, "\n"), "")
	for _, want := range []string{
		"1:15", "here", "▶ 14/26  draining: close blue", "✓ 13/26", "20:80", "25.0 %", "21.0 % of 777 requests",
		strings.Repeat("█", barWidth), "2.0 drained", "2.0 start", "1.0    55", "1234 requests", "failed 1",
		"cross-colour 3", "calls to drained colour 2", "corrected 9", "blue 0, green 8",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the frame lacks %q:\n%s", want, text)
		}
	}
	b.events, b.currentStep = []string{"a", "b"}, len(b.steps)
	if got := len(b.render()); got != len(lines) {
		t.Errorf("a later frame has %d lines, want %d as before", got, len(lines))
	}
}

// TestParseEvent checks that events are recognized and log lines of dubbo-go are not.
func TestParseEvent(t *testing.T) {
	if _, ok := parseEvent([]byte("2026-11-21 INFO something\n")); ok {
		t.Error("a log line passed for an event")
	}
	if _, ok := parseEvent([]byte(eventPrefix + "{\n")); ok {
		t.Error("half an event passed")
	}
	e, ok := parseEvent([]byte(eventPrefix + `{"ready":true,"received":[5,6]}` + "\n"))
	if !ok || !e.Ready || len(e.Received) != 2 {
		t.Errorf("got %+v, %v", e, ok)
	}
}
