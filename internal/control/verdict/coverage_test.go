package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestOnlyFailuresNeedADecisionBeforeTheOldCodeGoes(t *testing.T) {
	const passes = "(undecided after|no evidence).*"
	for name, c := range map[string]struct {
		old, new string // a route for each request; "!" marks a failure, and "lost" reaches only the caller's counts
		want     string
	}{
		"a quiet night":             {"/a /a", "/a! /a! /a!", "different: order /a: 3 of 3 calls failed on blue, 0 of 2 on green"},
		"a single request":          {"/a", "/a!", "different: order: 1 of 1 calls failed on blue, 0 of 1 on green"},
		"the old code had none":     {"", "/a! /a!", "different: order /a: 2 of 2 calls failed on blue.*"},
		"it never answers":          {"/a", "lost! lost!", "different: order: 2 of 2 incoming calls failed on blue.*"},
		"one route only fails":      {"/a /b", "/a /b! /b!", "different: order /b: 2 of 2 calls failed on blue.*"},
		"one failure of a route":    {"/a /b", "/a /b!", passes},
		"a route was broken before": {"/a /b!", "/a /b! /b!", "undecided after .*; broken in both versions: order /b"},
		"all was broken before":     {"/a! /a!", "/a! /a! /a!", "broken in both versions: order: 3 of 3 calls failed on blue, 2 of 2 on green"},
		"one success":               {"/a", "/a! /a /a!", passes},
		"no requests":               {"/a", "", passes},
	} {
		t.Run(name, func(t *testing.T) {
			f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 1, "order")
			sendRareRequests(f, green, c.old)
			f.SetBlueShare(100)
			sendRareRequests(f, blue, c.new)
			trial := Trial{Channel: f.Channel, New: blue, Reports: f.Reports(), Now: f.Now}
			wantVerdict(t, Judge(trial), passes)
			trial.precedesAcceptance = true
			wantVerdict(t, Judge(trial), c.want)
			trial.isFinal, trial.precedesAcceptance = true, false
			wantVerdict(t, Judge(trial), c.want)
			trial.Accepted = []string{"order failures"}
			wantVerdict(t, Judge(trial), passes)
		})
	}
}

func sendRareRequests(f *fleetsim.Fleet, color sdk.Color, routes string) {
	for word := range strings.FieldsSeq(routes) {
		route, hasFailed := strings.CutSuffix(word, "!")
		r := outcome.Request{Color: outcome.Color(color), Route: route, Seed: f.Rand.Uint32(), HasFailed: hasFailed}
		f.RandomProcess("gateway", sdk.Neutral).Count(outcome.Attempt, "order", color, r.Seed, hasFailed, 0)
		if route != "lost" {
			f.RandomProcess("order", color).Handle(r)
		}
		for range 15 {
			f.SimulateSecond(0, nil)
		}
	}
}

func TestTopicIsTriedInAnyOfItsGroups(t *testing.T) {
	for topic, want := range map[string]string{"orders": "healthy after .*; 1 of 1 operation", "bills": "undecided after .*; not tried: order .*bills"} {
		f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 1, "order")
		consume := func(operation string) {
			for range 60 {
				f.SimulateSecond(20, func(c sdk.Color, seed uint32) {
					f.RandomProcess("order", c).Count(outcome.Message, operation, c, seed, false, time.Millisecond)
				})
			}
		}
		consume(outcome.MessageOperation("stock", topic, true))
		f.SetBlueShare(50)
		consume(outcome.MessageOperation("stock", "orders", false))
		wantVerdict(t, Judge(Trial{Channel: f.Channel, New: blue, Reports: f.Reports(), Now: f.Now}), want)
	}
}
