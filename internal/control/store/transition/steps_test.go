package transition

import (
	"errors"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func share(blue, green int) sdk.PerColor[int] { return sdk.PerColor[int]{Blue: blue, Green: green} }

func stages(blue, green sdk.Stage) sdk.PerColor[sdk.Stage] {
	return sdk.PerColor[sdk.Stage]{Blue: blue, Green: green}
}

// channel returns an active channel.
func channel(split sdk.PerColor[int], stage sdk.PerColor[sdk.Stage]) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 7, State: sdk.Active, WhenEmpty: sdk.UseOther,
		Services: []string{"order", "payment"}, Share: split, Stage: stage,
	}
}

func mustFail[T error](t *testing.T, err error, words ...string) T {
	t.Helper()
	var zero T
	got, ok := errors.AsType[T](err)
	if !ok {
		t.Fatalf("got error %v, want a %T", err, zero)
	}
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("got error %q, want %q in it", err, word)
		}
	}
	return got
}

func TestStepsChangeSharesAndStagesOrAreRefused(t *testing.T) {
	both := channel(share(1, 99), stages(sdk.Consuming, sdk.Full))
	idle := channel(share(1, 1), stages(sdk.Full, sdk.Full))
	idle.State = sdk.Idle
	to := func(f func(*sdk.Channel, sdk.Color) (*sdk.Channel, error), c sdk.Color) func(*sdk.Channel) (*sdk.Channel, error) {
		return func(ch *sdk.Channel) (*sdk.Channel, error) { return f(ch, c) }
	}
	split := func(b, g int) func(*sdk.Channel) (*sdk.Channel, error) {
		return func(ch *sdk.Channel) (*sdk.Channel, error) { return SetShare(ch, share(b, g)) }
	}
	activate := func(ch *sdk.Channel) (*sdk.Channel, error) { return Activate(ch, sdk.Release{ID: "r"}) }
	tests := []struct {
		name  string
		cur   *sdk.Channel
		step  func(*sdk.Channel) (*sdk.Channel, error)
		share sdk.PerColor[int]
		stage sdk.PerColor[sdk.Stage]
		rule  Rule // the rule that refuses the step
	}{
		{"activate", idle, activate, share(1, 1), stages(sdk.Full, sdk.Full), ""},
		{"activate twice", both, activate, share(0, 0), stages(0, 0), RuleStepOrder},
		{"open", channel(share(0, 1), stages(sdk.Out, sdk.Full)), to(RegisterColor, sdk.Blue), share(0, 1), stages(sdk.Registered, sdk.Full), ""},
		{"open what is in", both, to(RegisterColor, sdk.Blue), share(0, 0), stages(0, 0), RuleStepOrder},
		{"open idle", idle, to(RegisterColor, sdk.Blue), share(0, 0), stages(0, 0), RuleStepOrder},
		{"open no colour", both, to(RegisterColor, sdk.Neutral), share(0, 0), stages(0, 0), RuleStepOrder},
		{"first share", channel(share(0, 1), stages(sdk.Registered, sdk.Full)), split(5, 95), share(5, 95), stages(sdk.Consuming, sdk.Full), ""},
		{"share keeps stages", both, split(0, 1), share(0, 1), stages(sdk.Consuming, sdk.Full), ""},
		{"share for a colour that is out", channel(share(0, 1), stages(sdk.Out, sdk.Full)), split(1, 1), share(0, 0), stages(0, 0), RuleS1},
		{"both shares 0", both, split(0, 0), share(0, 0), stages(0, 0), RuleS1},
		{"negative share", both, split(-1, 2), share(0, 0), stages(0, 0), RuleS1},
		{"promote", both, to(Promote, sdk.Blue), share(1, 99), stages(sdk.Full, sdk.Full), ""},
		{"promote what is full", both, to(Promote, sdk.Green), share(0, 0), stages(0, 0), RuleStepOrder},
		{"promote what is registered", channel(share(0, 1), stages(sdk.Registered, sdk.Full)), to(Promote, sdk.Blue), share(0, 0), stages(0, 0), RuleStepOrder},
		{"withhold", both, to(StopNewRequests, sdk.Blue), share(0, 99), stages(sdk.Consuming, sdk.Full), ""},
		{"withhold all", channel(share(1, 0), stages(sdk.Full, sdk.Full)), to(StopNewRequests, sdk.Blue), share(0, 1), stages(sdk.Full, sdk.Full), ""},
		{"withhold the only full one", both, to(StopNewRequests, sdk.Green), share(0, 0), stages(0, 0), RuleS1},
		{"hand over", channel(share(0, 1), stages(sdk.Full, sdk.Full)), to(MoveConsumersAndJobs, sdk.Blue), share(0, 1), stages(sdk.Registered, sdk.Full), ""},
		{"hand over with a share", both, to(MoveConsumersAndJobs, sdk.Blue), share(0, 0), stages(0, 0), RuleStepOrder},
		{"take out", channel(share(0, 1), stages(sdk.Registered, sdk.Full)), to(TakeOut, sdk.Blue), share(0, 1), stages(sdk.Out, sdk.Full), ""},
		{"take out while consuming", channel(share(0, 1), stages(sdk.Consuming, sdk.Full)), to(TakeOut, sdk.Blue), share(0, 0), stages(0, 0), RuleStepOrder},
		{"abort", both, to(BeginAbort, sdk.Blue), share(0, 99), stages(sdk.Registered, sdk.Full), ""},
		{"abort the full one", both, to(BeginAbort, sdk.Green), share(1, 0), stages(sdk.Full, sdk.Registered), ""},
		{"abort hard", both, to(AbortImmediately, sdk.Blue), share(0, 99), stages(sdk.Out, sdk.Full), ""},
		{"abort the last", channel(share(1, 0), stages(sdk.Full, sdk.Out)), to(BeginAbort, sdk.Blue), share(0, 0), stages(0, 0), RuleS2},
		{"balance", both, EqualizeShares, share(1, 1), stages(sdk.Full, sdk.Full), ""},
		{"balance with one out", channel(share(0, 1), stages(sdk.Out, sdk.Full)), EqualizeShares, share(0, 0), stages(0, 0), RuleStepOrder},
		{"deactivate", channel(share(1, 1), stages(sdk.Full, sdk.Full)), Deactivate, share(1, 1), stages(sdk.Full, sdk.Full), ""},
		{"deactivate uneven", both, Deactivate, share(0, 0), stages(0, 0), RuleStepOrder},
		{"probe", both, RequestReports, share(1, 99), stages(sdk.Consuming, sdk.Full), ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			before := *tt.cur.Clone()
			next, err := tt.step(tt.cur)
			if tt.cur.Share != before.Share || tt.cur.Stage != before.Stage || tt.cur.Revision != before.Revision {
				t.Error("the step changed its argument")
			}
			if tt.rule != "" {
				if e := mustFail[*RuleError](t, err, "checkout"); e.Rule != tt.rule {
					t.Errorf("got rule %s, want %s", e.Rule, tt.rule)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if next.Revision != 8 || next.Share != tt.share || next.Stage != tt.stage {
				t.Errorf("got revision %d, %v, %v, want 8, %v, %v", next.Revision, next.Share, next.Stage, tt.share, tt.stage)
			}
		})
	}
}
