package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The group stock of the service order has a member without the SDK in these tests.
const mixedGroupCode = "member-without-sdk"

// releasePayment completes a release that changes payment from v1 to v2.
func (f *testFleet) releasePayment(file string) {
	a := f.startApply(file)
	for _, boot := range []string{"boot2", "boot3"} { // blue, then green
		id := f.Clients[boot].Identity()
		f.Stop(boot)
		id.Boot, id.Version, id.Start = boot+"-v2", "v2", time.Now()
		f.Start(id)
		f.mustRun("promote checkout")
		f.awaitOperator(a)
	}
	if a.end(); f.release().State.Status != record.Completed {
		f.t.Fatalf("the first release is not completed:\n%s", &a.output)
	}
}

func TestMemberWithoutSDKStopsOnlyOrdinaryReleases(t *testing.T) {
	tier.Slow(t)
	first := planWith(t, "release: r0\ndeploy: {manual: true, versions: {payment: v2}}")
	stopPayment := func(f *testFleet) {
		f.Stop("boot2-v2")
		f.Stop("boot3-v2")
	}
	for name, c := range map[string]struct {
		versions string
		prepare  func(*testFleet)
		want     string
	}{
		"another service":                   {versions: "payment: v3", want: refuses},
		"the consumer keeps its version":    {versions: "order: v1, payment: v3", want: refuses},
		"the consumer changes":              {versions: "order: v2", want: warns},
		"a revert":                          {versions: "payment: v1", want: warns},
		"the fix of a service that is down": {versions: "payment: v3", prepare: stopPayment, want: warns},
	} {
		file := planWith(t, "deploy: {manual: true, versions: {"+c.versions+"}}")
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(t *testing.T, f *testFleet) {
				f.releasePayment(first)
				faultyFleets[mixedGroupCode].plant(f)
				if c.prepare != nil {
					c.prepare(f)
				}
				time.Sleep(time.Minute)
				expectEffect(t, "plan", f.effectInPlan(mixedGroupCode, file), c.want)
				if _, out, _ := f.run("plan " + file); strings.Contains(out, "refuse") != (c.want == refuses) {
					t.Errorf("plan contradicts itself:\n%s", out)
				}
				before := f.document()
				a := f.startApply(file)
				a.end()
				if hasBegun := f.document() != before; hasBegun != (c.want == warns) {
					t.Errorf("the release has begun: %t, want the effect %q", hasBegun, c.want)
				}
				if want := "bluegreen mq retire checkout --consumer-group stock"; !strings.Contains(a.output.String(), want) {
					t.Errorf("got\n%s\nwant %q", &a.output, want)
				}
			})
		})
	}
}

// The controller also knows the versions from before the last release.
func TestMemberWithoutSDKDoesNotStopADeclaredRevert(t *testing.T) {
	text, err := os.ReadFile(planWith(t, "deploy: {manual: true, versions: {payment: v0}}"))
	if err != nil {
		t.Fatal(err)
	}
	withFleet(t, func(t *testing.T, f *testFleet) {
		faultyFleets[mixedGroupCode].plant(f)
		r := release.NewRunner(store.New(falsifiedBackend{f.backend, f}))
		if _, err := r.Replace(t.Context(), string(text), ""); err == nil || !strings.Contains(err.Error(), mixedGroupCode) {
			t.Fatalf("Replace: got %v, want a refusal", err)
		}
		_, err := r.Revert(t.Context(), string(text), "")
		f.must(err)
		if !f.release().Facts.IsRevert {
			t.Error("the stored release is no revert, so its first step would be refused")
		}
	})
}

func TestStoppingProcessDoesNotReportAMemberWithoutSDK(t *testing.T) {
	withFleet(t, func(_ *testing.T, f *testFleet) {
		faultyFleets[mixedGroupCode].plant(f)
		f.expectExit("activate checkout", exit.Refused, mixedGroupCode)
		f.edit("order", func(r *sdk.Report) { r.Leaving = true })
		expectEffect(f.t, "lint", f.effectInLint(mixedGroupCode), "")
	})
}
