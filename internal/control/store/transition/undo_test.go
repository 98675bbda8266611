package transition

import (
	"errors"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// allValidChannels returns all valid active documents with some shares, and an idle one.
func allValidChannels() []*sdk.Channel {
	var all []*sdk.Channel
	for _, split := range []sdk.PerColor[int]{share(0, 1), share(1, 0), share(1, 1), share(1, 9)} {
		for blue := sdk.Out; blue <= sdk.Full; blue++ {
			for green := sdk.Out; green <= sdk.Full; green++ {
				if ch := channel(split, stages(blue, green)); ch.Validate() == nil {
					all = append(all, ch)
				}
			}
		}
	}
	idle := channel(share(1, 1), stages(sdk.Full, sdk.Full))
	idle.State = sdk.Idle
	return append(all, idle)
}

// Undo accepts only changes that the steps of a release can make too. It never brings a colour in
// or out, swaps the colours, or sets a share for a colour below consuming.
func TestUndoMakesOnlyChangesThatAStepCanMake(t *testing.T) {
	accepted := 0
	for _, cur := range allValidChannels() {
		for _, to := range allValidChannels() {
			to = to.Clone()
			to.Revision = cur.Revision - 2
			next, err := Undo(cur, to)
			if err != nil {
				if _, ok := errors.AsType[*RuleError](err); !ok {
					t.Errorf("got %v, want a rule", err)
				}
				continue
			}
			accepted++
			what := cur.Stage.Blue.String() + "/" + cur.Stage.Green.String() + " to " + to.Stage.Blue.String() + "/" + to.Stage.Green.String()
			if err := Check(cur, next, Proof{}); err != nil { // no colour leaves, so no proof is needed
				t.Errorf("%s: %v", what, err)
			}
			if cur.IsActive() && !isReachableByOneStep(cur, next) {
				t.Errorf("%s, share %v to %v: no step of a release does that", what, cur.Share, next.Share)
			}
		}
	}
	if accepted < 30 {
		t.Errorf("only %d of all pairs are accepted", accepted)
	}
}

// isReachableByOneStep reports whether one of the steps changes cur to next.
func isReachableByOneStep(cur, next *sdk.Channel) bool {
	made := func(ch *sdk.Channel, err error) bool {
		return err == nil && ch.Share == next.Share && ch.Stage == next.Stage
	}
	if made(RequestReports(cur)) || made(SetShare(cur, next.Share)) {
		return true
	}
	for _, c := range sdk.Colors {
		if made(Promote(cur, c)) || made(MoveConsumersAndJobs(cur, c)) {
			return true
		}
		for _, take := range []func(*sdk.Channel, sdk.Color) (*sdk.Channel, error){StopNewRequests, BeginAbort} { // the share of the other colour may differ
			if ch, err := take(cur, c); err == nil && ch.Stage == next.Stage && next.Share.Of(c) == 0 {
				return true
			}
		}
	}
	return false
}

func TestUndoRefusalSaysWhatToDoInstead(t *testing.T) {
	full := channel(share(1, 1), stages(sdk.Full, sdk.Full))
	idle := channel(share(1, 1), stages(sdk.Full, sdk.Full))
	idle.State = sdk.Idle
	gone := idle.Clone()
	gone.Services = nil
	other := full.Clone()
	other.Release.ID = "another"
	outsider := full.Clone()
	outsider.Name = "billing"
	tests := []struct {
		name    string
		cur, to *sdk.Channel
		rule    Rule
		text    string
	}{
		{"another channel", full, outsider, RuleStepOrder, "belongs to channel billing"},
		{"deleted", idle, gone, RuleStepOrder, "was deleted"},
		{"to idle", full, idle, RuleStepOrder, "finish the current release"},
		{"to active", idle, full, RuleStepOrder, "bluegreen rollback checkout"},
		{"another release", full, other, RuleStepOrder, `release "another"`},
		{"out", channel(share(0, 1), stages(sdk.Registered, sdk.Full)), channel(share(0, 1), stages(sdk.Out, sdk.Full)), RuleS2, "blue was at stage out"},
		{"in", channel(share(0, 1), stages(sdk.Out, sdk.Full)), channel(share(0, 1), stages(sdk.Registered, sdk.Full)), RuleS2, "blue was open"},
		{"swap", channel(share(0, 1), stages(sdk.Registered, sdk.Full)), channel(share(1, 0), stages(sdk.Full, sdk.Registered)), RuleStepOrder, "give it a share"},
		{"demote", full, channel(share(1, 1), stages(sdk.Consuming, sdk.Full)), RuleStepOrder, "only a close can move"},
		{"the other colour is not full", channel(share(1, 1), stages(sdk.Full, sdk.Consuming)), channel(share(0, 1), stages(sdk.Registered, sdk.Consuming)), RuleS1, "promote it before you drain blue"},
		{"last share", channel(share(1, 1), stages(sdk.Full, sdk.Consuming)), channel(share(0, 1), stages(sdk.Full, sdk.Consuming)), RuleS1, "promote it before you drain blue"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := Undo(tt.cur, tt.to)
			if got := mustFail[*RuleError](t, err, tt.text); got != nil && got.Rule != tt.rule {
				t.Errorf("got rule %s, want %s", got.Rule, tt.rule)
			}
		})
	}
}
