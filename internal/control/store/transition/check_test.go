package transition

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestCheckRefusesPublishThatBreaksARule(t *testing.T) {
	prev := channel(share(0, 1), stages(sdk.Registered, sdk.Full))
	edit := func(f func(*sdk.Channel)) *sdk.Channel {
		next := NextRevision(prev)
		f(next)
		return next
	}
	out := edit(func(c *sdk.Channel) { c.Stage.Blue = sdk.Out })
	green := func(rev int64) Proof { return Proof{Serving: sdk.PerColor[int64]{Green: rev}} }
	tests := []struct {
		name  string
		next  *sdk.Channel
		proof Proof
		rule  Rule
	}{
		{"out with proof", out, green(5), ""},
		{"out without", out, Proof{}, RuleS2},
		{"out forced", out, Proof{Forced: true}, ""},
		{"out with proof of the wrong colour", out, Proof{Serving: sdk.PerColor[int64]{Blue: 7}}, RuleS2},
		{"proof from the future", out, green(8), RuleS2},
		{"revision skipped", edit(func(c *sdk.Channel) { c.Revision++ }), green(7), RuleS1},
		{"revision repeated", edit(func(c *sdk.Channel) { c.Revision-- }), green(7), RuleS1},
		{"another channel", edit(func(c *sdk.Channel) { c.Name = "stock" }), green(7), RuleS1},
		{"invalid", edit(func(c *sdk.Channel) { c.Share = share(1, 0) }), green(7), RuleS1},
		{"services swapped", edit(func(c *sdk.Channel) { c.Services = []string{"order", "stock"} }), green(7), RuleS3},
		{"services added", edit(func(c *sdk.Channel) { c.Services = append(c.Services, "stock") }), green(7), RuleS3},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			err := Check(prev, tt.next, tt.proof)
			if tt.rule == "" && err != nil {
				t.Errorf("got %v, want nil", err)
			}
			if tt.rule != "" {
				if e := mustFail[*RuleError](t, err); e.Rule != tt.rule {
					t.Errorf("got rule %s, want %s", e.Rule, tt.rule)
				}
			}
		})
	}
	t.Run("colours swap", func(t *testing.T) {
		prev := channel(share(0, 1), stages(sdk.Out, sdk.Full))
		next := NextRevision(prev)
		next.Stage, next.Share = stages(sdk.Full, sdk.Out), share(1, 0)
		for _, p := range []Proof{{Serving: sdk.Both[int64](7)}, {Forced: true}} {
			if e := mustFail[*RuleError](t, Check(prev, next, p)); e.Rule != RuleS2 {
				t.Errorf("got rule %s, want S2", e.Rule)
			}
		}
	})
	t.Run("active without a claim", func(t *testing.T) {
		idle := channel(share(1, 1), stages(sdk.Full, sdk.Full))
		idle.State = sdk.Idle
		next, _ := Activate(idle, sdk.Release{})
		if e := mustFail[*RuleError](t, Check(idle, next, Proof{})); e.Rule != RuleS3 {
			t.Errorf("got rule %s, want S3", e.Rule)
		}
		if err := Check(idle, next, Proof{Claimed: true}); err != nil {
			t.Error(err)
		}
	})
}
