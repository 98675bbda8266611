package verdict

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/fleetsim"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestRareJobsAreJudged(t *testing.T) {
	for name, c := range map[string]struct {
		failedRuns     int
		failsOnOldCode bool
		want           State // of the finding; "": there is none
	}{"one run": {1, false, Undecided}, "two runs": {2, false, Different}, "four runs": {4, false, Worse}, "broken before": {4, true, ""}} {
		t.Run(name, func(t *testing.T) {
			f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 2, "order")
			run := func(color sdk.Color, fails bool) {
				f.RandomProcess("order", color).Handle(outcome.Request{Kind: outcome.Job, Name: "settle", Color: outcome.Color(color), Seed: uint32(f.Now.Unix()), HasFailed: fails})
			}
			for second := range 80 {
				switch f.SimulateSecond(0, nil); {
				case second == 5:
					run(green, c.failsOnOldCode)
				case second == 20:
					f.SetBlueShare(5)
				case second >= 25 && second < 25+c.failedRuns:
					run(blue, true)
				}
			}
			f.Channel.WorkRamp = &sdk.WorkRamp{Color: blue, Jobs: []string{"order/settle"}}
			h := Judge(Trial{Channel: f.Channel, New: blue, Reports: f.Reports(), Now: f.Now})
			if max(0, severity(h.State)) != max(0, severity(c.want)) || (len(h.Findings) > 0) != (c.want != "") {
				t.Errorf("got %s, want the state %q", h, c.want)
			}
		})
	}
}

// At 100 % the old code has no queue, so an outage behind both colours looks like bad code.
func TestOldCodeGetsQueuesBackBeforeAConviction(t *testing.T) {
	f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 2, "order")
	f.SetBlueShare(50)
	for second := range 120 {
		if second == 40 {
			f.SetBlueShare(100)
		}
		f.SimulateSecond(20, func(color sdk.Color, seed uint32) {
			key := outcome.Key{Kind: outcome.Message, Name: outcome.MessageOperation("stock", "orders", true), Color: outcome.Color(color)}
			f.RandomProcess("order", color).Handle(outcome.Request{Key: key, Seed: seed, Took: normalLatency, HasFailed: second > 70})
		})
	}
	f.Channel.WorkRamp = &sdk.WorkRamp{Color: blue, Groups: []string{"order/stock"}}
	if h := Judge(Trial{Channel: f.Channel, New: blue, Reports: f.Reports(), Now: f.Now}); h.State != Undecided || h.RetestPercent == 0 {
		t.Errorf("got %s with a retest of %d %%, want a retest", h, h.RetestPercent)
	}
}

func TestUnattendedGroupNeedsADecision(t *testing.T) {
	f := fleetsim.New(1, time.Unix(1_800_000_000, 0), 2, "order")
	f.SetBlueShare(5)
	for age, want := range []string{"different: order stock__blue: the group has no members, and its backlog has grown to 70 messages", "no evidence.*"} {
		section := fmt.Appendf(nil, `{"group":"stock","unattended":[{"group":"stock__blue","messages":70,"revision":%d}]}`, f.Channel.Revision-int64(age))
		report := sdk.Report{Identity: sdk.Identity{Service: "order", Color: green}, Sections: map[string][]json.RawMessage{inventory.GroupStateSection: {section}}}
		wantVerdict(t, Judge(Trial{Channel: f.Channel, New: blue, Reports: []sdk.Report{report}, Now: f.Now}), want)
	}
}
