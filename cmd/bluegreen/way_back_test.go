package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// dropColor restarts the blue process of order with the new code, as a script does that loses BLUE_GREEN_COLOR.
func (f *testFleet) dropColor() {
	f.Upgrade(sdk.Blue, "v2")
	f.Stop("boot0-v2")
	f.start("order", sdk.Neutral, "v2")
}

func TestNewCodeWithoutAColorIsNamedAtOnceAndByEachWayBack(t *testing.T) {
	const named = "the new code runs without a colour"
	file := planWith(t, "")
	withFleet(t, func(t *testing.T, f *testFleet) {
		a := f.startApply(file)
		f.dropColor()
		began := time.Now()
		f.run("promote checkout")
		<-a.ended
		if took := time.Since(began); took > time.Minute || !strings.Contains(a.output.String(), named) {
			t.Errorf("apply has ended after %v, want at once and with %q:\n%s", took, named, &a.output)
		}
		f.expectBarred("after the refusal", "map[order:[v2]]")
		f.expectExit("abort checkout", exit.NeedsOperator, "r1 is aborted", named, "order v2 on order-")
		f.expectBarred("after the abort", "map[order:[v2]]")
		f.Upgrade(sdk.Blue, "v1")
		f.start("order", sdk.Blue, "v1")
		if code, out := f.rollBackByHand(); code != exit.NeedsOperator || !strings.Contains(out, "rolled back") || !strings.Contains(out, "not all new code was stopped: "+named) {
			t.Errorf("rollback: got exit %d, want a complete rollback that names the process:\n%s", code, out)
		}
		f.expectBarred("after the rollback", "map[]")
	})
}

func (f *testFleet) expectBarred(when, want string) {
	f.t.Helper()
	if ch, err := sdk.ParseChannel(f.document()); err != nil || fmt.Sprint(ch.Barred) != want {
		f.t.Errorf("%s: got the rules\n%s\nwant the barred versions %s", when, f.document(), want)
	}
}

func TestAllowNeutralBarsNoProcess(t *testing.T) {
	file := planWith(t, "")
	for name, flags := range map[string][]string{"from the start": {"--allow-neutral"}, "after the refusal": nil} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(_ *testing.T, f *testFleet) {
				a := f.startApply(file, flags...)
				f.Upgrade(sdk.Blue, "v2")
				f.start("order", sdk.Neutral, "v2")
				f.run("promote checkout")
				if f.awaitOperator(a); flags == nil {
					f.expectBarred("after the refusal", "map[order:[v2]]")
					f.run("retry checkout")
					f.startApply(file, "--allow-neutral")
					f.run("promote checkout")
					time.Sleep(time.Minute)
				}
				f.expectBarred("with the flag", "map[]")
				f.run("abort checkout")
				f.expectBarred("after an abort without the flag", "map[]")
			})
		})
	}
}

func TestLaterRunnerKeepsAllowNeutral(t *testing.T) {
	file := planWith(t, "")
	for name, flags := range map[string][]string{"from the start": {"--allow-neutral"}, "after the refusal": nil} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(t *testing.T, f *testFleet) {
				a := f.startApply(file, flags...)
				f.Upgrade(sdk.Blue, "v2")
				f.start("order", sdk.Neutral, "v2")
				if flags == nil {
					f.run("promote checkout")
					f.awaitOperator(a)
					f.run("retry checkout")
					a = f.startApply(file, "--allow-neutral") // it continues up to the deployment of green
				}
				a.end()
				ended := f.runInBackground("run checkout --fail-fast")
				if flags != nil {
					f.mustRun("promote checkout")
				}
				isWaiting := f.awaitOperator(&runningApply{})
				f.expectBarred("in a run without the flag", "map[]")
				if step := f.release().Step(); !isWaiting || step.Color != sdk.Green {
					_, status, _ := f.run("status checkout")
					t.Fatalf("run does not wait for the deployment of green:\n%s", status)
				}
				f.Upgrade(sdk.Green, "v2")
				f.mustRun("promote checkout")
				if out := <-ended; !strings.HasPrefix(out, "exit 0") {
					t.Errorf("run has not completed the release: %s", out)
				}
			})
		})
	}
}

func TestAbortOfAColorNamesItsCodeWithoutAColor(t *testing.T) {
	withFleet(t, func(_ *testing.T, f *testFleet) {
		f.mustRun("activate checkout --stable green")
		f.mustRun("close checkout blue")
		f.dropColor()
		time.Sleep(time.Minute)
		f.expectExit("abort checkout blue", exit.Failed, "colour blue was aborted, but the new code runs without a colour")
	})
}

// rollBackByHand runs rollback, and confirms each deployment that it asks for.
func (f *testFleet) rollBackByHand(deploy ...func(sdk.Color)) (code int, output string) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		var out, errs string
		code, out, errs = f.run("rollback checkout --fail-fast")
		output = out + errs
	}()
	for f.awaitOperator(&runningApply{ended: ended}) {
		for _, d := range deploy {
			d(f.release().Step().Color)
		}
		f.run("promote checkout")
	}
	<-ended
	return code, output
}

// Each of these faults stops a release. It arises when the release is completed, so that the rollback has all steps.
func TestFaultsThatStopAReleaseDoNotDelayItsRollback(t *testing.T) {
	tier.Slow(t)
	file := planWith(t, "")
	for code, row := range readEffects(t) {
		if stops := row["begin"] == waits || row["begin"] == refuses; !stops || row["back"] == "" || slices.Contains([]string{"too-few-processes", "unready-guard", "old-dubbo"}, code) {
			continue // the fleets of these three lose the processes that the deployments restart
		}
		t.Run(code, func(t *testing.T) {
			withFleet(t, func(t *testing.T, f *testFleet) {
				a := f.startApply(file)
				for _, color := range sdk.Colors {
					f.Upgrade(color, "v2")
					f.mustRun("promote checkout")
					f.awaitOperator(a)
				}
				faultyFleets[code].plant(f)
				time.Sleep(time.Minute)
				exitCode, out := f.rollBackByHand(func(color sdk.Color) { f.Upgrade(color, "v1") })
				isExempt := row["begin"] == waits // such a check skips the processes whose code a rollback replaces
				if exitCode != exit.OK || !isExempt && !strings.Contains(out, "["+code+"]") {
					t.Errorf("got exit %d, want a complete rollback with a warning:\n%s", exitCode, out)
				}
			})
		})
	}
}

// brokenPlan passes the check of its command, which then fails without any effect.
const brokenPlan = "deploy: {command: 'cd . && ./deploi.sh', versions: {order: v2}}"

func TestReleaseThatHasDeployedNothingEndsWithoutItsScript(t *testing.T) {
	file := planWith(t, brokenPlan)
	withFleet(t, func(t *testing.T, f *testFleet) {
		f.expectExit("apply --fail-fast "+file, exit.NeedsOperator, "deploi.sh", "next: bluegreen retry")
		f.run("retry checkout")
		f.expectExit("run --fail-fast checkout", exit.NeedsOperator, "next: bluegreen get checkout (retry has just failed")
		f.expectExit("rollback --fail-fast checkout", exit.OK, "rolled back", "still runs the old code")
		if ch, err := sdk.ParseChannel(f.document()); err != nil || ch.IsActive() {
			t.Errorf("got %+v, %v, want an idle channel", ch, err)
		}
	})
}

func TestFailedScriptThatHasRestartedAProcessIsNeededForTheRollback(t *testing.T) {
	file := planWith(t, brokenPlan)
	withFleet(t, func(_ *testing.T, f *testFleet) {
		f.expectExit("apply --fail-fast "+file, exit.NeedsOperator, "deploi.sh")
		f.Stop("boot0")
		f.start("order", sdk.Blue, "v2")
		time.Sleep(time.Minute)
		f.expectExit("rollback --fail-fast checkout", exit.NeedsOperator, "deploi.sh", "next: bluegreen get checkout (rollback has just failed")
	})
}

func TestCorrectedPlanKeepsItsName(t *testing.T) {
	broken, corrected := planWith(t, brokenPlan), planWith(t, "deploy: {manual: true, versions: {order: v2}}")
	withFleet(t, func(t *testing.T, f *testFleet) {
		f.expectExit("apply --fail-fast "+broken, exit.NeedsOperator, "deploi.sh")
		f.expectExit("apply "+corrected, exit.Refused, "to continue with this plan, add --replace")
		f.startApply(corrected, "--replace")
		if rec := f.release(); rec.Release() != "r1" || !rec.ParsedPlan().Deploy.Manual || rec.State.Status != record.Waiting {
			t.Errorf("got %+v, want r1 at its deployment by hand", rec.State)
		}
	})
}

func TestReleaseBeginsOnAHostWithoutTheScript(t *testing.T) {
	text, err := os.ReadFile(planWith(t, "deploy: {command: ./deploi.sh}"))
	if err != nil {
		t.Fatal(err)
	}
	withFleet(t, func(t *testing.T, f *testFleet) {
		rec, err := release.NewRunner(store.New(f.backend)).Begin(t.Context(), string(text))
		f.must(err)
		f.must(given.OnHost().Add(given.Of(rec.ParsedPlan())...)) // the host knows the command, but lacks its script
		before := f.document()
		f.expectExit("run --fail-fast checkout", exit.NeedsOperator, "[cannot-deploy]")
		if f.document() != before {
			t.Error("the runner without the script has published rules")
		}
		f.expectExit("rollback --fail-fast checkout", exit.OK)
	})
}

func TestDryRunNamesAMissingScript(t *testing.T) {
	file := planWith(t, "deploy: {command: ./deploi.sh}")
	withFleet(t, func(_ *testing.T, f *testFleet) { f.expectExit("apply --dry-run "+file, exit.OK, "[cannot-deploy]") })
}

func TestPlanOfAStoredReleaseStillHasItsRisks(t *testing.T) {
	file := planWith(t, "deploy: {manual: true, versions: {order: v2, payment: v2}}")
	withFleet(t, func(_ *testing.T, f *testFleet) {
		a := f.startApply(file)
		for _, color := range sdk.Colors {
			f.Upgrade(color, "v2")
			f.mustRun("promote checkout")
			f.awaitOperator(a)
		}
		faultyFleets["missing-group"].plant(f)
		f.expectExit("plan "+file, exit.OK, "apply would begin no release: release r1 is stored, and is completed", "[missing-group]")
	})
}
