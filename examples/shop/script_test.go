package main

import (
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func mustReleaseSteps(t *testing.T) []step {
	t.Helper()
	steps, err := releaseSteps()
	if err != nil {
		t.Fatal(err)
	}
	return steps
}

// TestStoreAllowsEveryScriptedStep applies the script to the pure functions of internal/control/store. Each step must be
// allowed in its state, each colour must be at stage out for its deployment, and both colours must
// end with the same version.
func TestStoreAllowsEveryScriptedStep(t *testing.T) {
	ch := &sdk.Channel{APIVersion: sdk.APIVersion, Name: shopChannel, Revision: 1, State: sdk.Idle, WhenEmpty: sdk.UseOther, Services: servicesInChannel(shopChannel)}
	versions := sdk.Both(stableVersion)
	for i, s := range mustReleaseSteps(t) {
		next, err := applyStep(ch, s)
		if err != nil {
			t.Fatalf("step %d, %s: %v", i+1, s.title, err)
		}
		if s.action == actionDeploy {
			if ch.Stage.Of(s.color) != sdk.Out {
				t.Errorf("step %d, %s: %s is %s, want out", i+1, s.title, s.color, ch.Stage.Of(s.color))
			}
			versions = versions.With(s.color, s.version)
		}
		if s.action == actionAwaitGate && (versions.Blue != s.version || next.Share.Blue == 0) {
			t.Errorf("step %d, %s: blue runs %s with a share of %d", i+1, s.title, versions.Blue, next.Share.Blue)
		}
		if s.measuresShare && next.Share.Blue*s.share.Green != next.Share.Green*s.share.Blue {
			t.Errorf("step %d, %s: the share is %d:%d, measured against %d:%d",
				i+1, s.title, next.Share.Blue, next.Share.Green, s.share.Blue, s.share.Green)
		}
		ch = next
	}
	if ch.IsActive() || versions != sdk.Both(hotfixVersion) {
		t.Errorf("the release ends %s with versions %+v, want idle with %s on both", ch.State, versions, hotfixVersion)
	}
}

// applyStep applies the changes of a step to a channel.
func applyStep(ch *sdk.Channel, s step) (*sdk.Channel, error) {
	type publish func(*sdk.Channel) (*sdk.Channel, error)
	of := func(f func(*sdk.Channel, sdk.Color) (*sdk.Channel, error)) publish {
		return func(ch *sdk.Channel) (*sdk.Channel, error) { return f(ch, s.color) }
	}
	for _, f := range map[action][]publish{
		actionActivate: {func(ch *sdk.Channel) (*sdk.Channel, error) { return transition.Activate(ch, sdk.Release{}) }},
		actionShare:    {func(ch *sdk.Channel) (*sdk.Channel, error) { return transition.SetShare(ch, s.share) }},
		actionOpen:     {of(transition.RegisterColor)},
		actionClose: {func(ch *sdk.Channel) (*sdk.Channel, error) {
			return transition.SetShare(ch, shareWithoutColor(s.color))
		}, of(transition.MoveConsumersAndJobs), of(transition.TakeOut)},
		actionAbort:   {of(transition.BeginAbort), of(transition.TakeOut)},
		actionPromote: {of(transition.Promote)},
		actionFinish:  {transition.EqualizeShares, transition.Deactivate},
	}[s.action] {
		next, err := f(ch)
		if err != nil {
			return nil, err
		}
		ch = next
	}
	return ch, nil
}

// TestExpectedResultsMatchScript checks that the expected results match the script.
func TestExpectedResultsMatchScript(t *testing.T) {
	e := expectedResults(mustReleaseSteps(t), normalProfile)
	if e.Certificates != 4 || e.Aborts != 1 || e.FaultyVersion != faultyVersion {
		t.Errorf("expect %+v, want 4 certificates and 1 abort", e)
	}
	shares := 1 // that of the second channel
	steps := mustReleaseSteps(t)
	for i, s := range steps {
		isOfFix := slices.ContainsFunc(steps[:i], func(earlier step) bool { return earlier.action == actionFinish })
		if (isOfFix || s.action == actionAbort) && s.share != (sdk.PerColor[int]{}) {
			shares++
		}
	}
	if e.Samples != shares {
		t.Errorf("%d shares are measured, want all %d", e.Samples, shares)
	}
	if fastProfile.minSampleSize < 2000 || normalProfile.minSampleSize < 2000 {
		t.Errorf("roots for each step: %d and %d, want at least 2000", normalProfile.minSampleSize, fastProfile.minSampleSize)
	}
}

// TestOnlyFaultyVersionComputesWrongTotal checks that only the faulty version computes a wrong total.
func TestOnlyFaultyVersionComputesWrongTotal(t *testing.T) {
	for version, want := range map[string]bool{stableVersion: true, faultyVersion: false, hotfixVersion: true} {
		if right := orderTotal(version) == correctPrice; right != want {
			t.Errorf("version %s asks the right total: %v, want %v", version, right, want)
		}
	}
}
