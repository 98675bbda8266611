package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const shortPlan = "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndeploy: {manual: true}\nramp: {steps: []}\nverify: {manual: true}\n"

// runInBackground runs a command in the background. The result has its exit code and all its output.
func (d *testCLI) runInBackground(line string) <-chan string {
	done := make(chan string, 1)
	go func() {
		code, out, errs := d.run(line)
		done <- fmt.Sprint("exit ", code, "\n", out, errs)
	}()
	return done
}

// deployManually waits until the release asks for a deployment, and does it.
func (d *testCLI) deployManually(color sdk.Color, version string) {
	d.t.Helper()
	d.awaitManualStep("deploy to " + color.String() + " by hand")
	d.Upgrade(color, version)
	d.mustRun("promote checkout")
}

func (d *testCLI) awaitManualStep(step string) {
	d.t.Helper()
	out := ""
	for range 3600 {
		_, out, _ = d.run("get checkout")
		if strings.Contains(out, " is waiting") && strings.Contains(out, ": "+step+"\n") {
			return
		}
		<-time.After(time.Second)
	}
	d.t.Fatalf("never waits at %q:\n%s", step, out)
}

func checkContainsAll(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, want := range words {
		if !strings.Contains(text, want) {
			t.Errorf("want %q in\n%s", want, text)
		}
	}
}

// A pipeline ends at an abort. A hotfix replaces the release, is completed and is rolled back.
func TestHotfixRollbackAndReports(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		checkContainsAll(t, d.mustRun("releases checkout"), "no release with a plan")
		pipeline := d.runInBackground("apply --fail-fast " + writePlanFile(t, shortPlan))
		d.deployManually(sdk.Blue, "v2")
		d.awaitManualStep("accept blue")
		checkContainsAll(t, d.mustRun("rollback checkout --dry-run"), "1. shift all traffic to green, which has the old code", "2. deploy the old code to blue: order v1, payment v1")
		d.expectExit("retry checkout", exit.Refused, "is waiting", `possible now: "bluegreen promote checkout"`)
		d.mustRun("abort checkout --note ticket|4711")
		checkContainsAll(t, <-pipeline, fmt.Sprint("exit ", exit.NeedsOperator), "r1 is aborted")

		hotfix := writePlanFile(t, strings.Replace(shortPlan, "r1", "r2", 1))
		d.expectExit("apply "+hotfix, exit.Refused, "a release is already running", "begun by ann@desk, is aborted", "--replace (replaces release r1)")
		checkContainsAll(t, d.mustRun("plan "+hotfix), "replaces the unfinished release r1, so apply needs --replace\napply --replace would begin\n")
		otherColor := d.mustRun("plan " + writePlanFile(t, strings.NewReplacer("r1", "r2", "first: blue", "first: green").Replace(shortPlan)))
		if strings.Contains(otherColor, "refuse") || strings.Index(otherColor, "drain blue") > strings.Index(otherColor, "drain green") {
			t.Errorf("got\n%s\nwant no refusal, and the drained colour first", otherColor)
		}
		pipeline = d.runInBackground("apply --replace " + hotfix)
		d.deployManually(sdk.Blue, "v3")
		d.awaitManualStep("accept blue")
		d.mustRun("promote checkout")
		d.awaitManualStep("deploy to green by hand")
		checkContainsAll(t, d.mustRun("get checkout"), "next: bluegreen promote", "other commands: pause, abort, rollback")
		d.Upgrade(sdk.Green, "v3")
		<-time.After(time.Minute)
		checkContainsAll(t, d.mustRun("get checkout"), "next: bluegreen promote", "other commands: pause, rollback")
		d.expectExit("abort checkout", exit.Refused, "green has only 0 processes of service order", "bluegreen rollback checkout")
		d.mustRun("promote checkout")
		checkContainsAll(t, <-pipeline, "exit 0")

		pipeline = d.runInBackground("rollback checkout --note slow")
		d.deployManually(sdk.Green, "v1")
		d.deployManually(sdk.Blue, "v1")
		checkContainsAll(t, <-pipeline, "exit 0", "release r2 is rolled back", "runner  green is drained\n",
			"runner  all users have the old code again: green has all requests, and blue is drained\n", "\norder    v3    v1")
		checkContainsAll(t, d.mustRun("rollback checkout"), "r2 is rolled back")
		d.expectExit("status checkout", exit.ReleaseGivenUp, "rolled back")
		d.checkReports()
	})
}

func (d *testCLI) checkReports() {
	checkContainsAll(d.t, strings.Join(strings.Fields(d.mustRun("releases checkout")), " "), "r2 rolled back", "slow r1 replaced", "ticket|4711")
	checkContainsAll(d.t, d.mustRun("report checkout r1"), "# Release r1 of checkout", `ticket\|4711`, "| order | v1 | v2 |", "| blue | drained |", "## Where the time went", "release: r1")
	checkContainsAll(d.t, d.mustRun("report checkout r2"), "| service | before and after | rolled back |", "ann@desk", "## Where the time went\n", "| open blue |", "## Where the time went in the rollback")
	checkContainsAll(d.t, d.mustRun("report checkout r2"), "## Earlier attempts", "| r1 | order v2, payment v2 |", `| aborted, then replaced | ticket\|4711 |`, "| order | v1 | v3 |")
	var report status.Report
	if err := json.Unmarshal([]byte(d.mustRun("report checkout -o json")), &report); err != nil || report.Replaces != "r1" || report.After["order"] != "v3" || report.Before["order"] != "v1" {
		d.t.Errorf("got %v, %+v", err, report)
	}
	d.expectExit("report checkout r0", exit.Failed, `no release named "r0"`)
	d.expectExit("releases chekout", exit.Failed, "no such channel", "checkout")
}

func TestApplyWhileAnotherChannelIsActive(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.Start(sdk.Identity{Service: "stock", Color: sdk.Blue, Boot: "stock"})
		<-time.After(time.Minute)
		d.mustRun("channel create stock --services stock")
		d.mustRun("channel create billing --services payment")
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate billing")
		file := writePlanFile(t, shortPlan)
		checkContainsAll(t, d.mustRun("plan "+file), "apply would refuse this plan", "service payment is claimed by channel billing", "apply --wait")
		checkContainsAll(t, d.mustRun("plan "+writePlanFile(t, strings.Replace(shortPlan, "checkout", "stock", 1))), "no green process of service stock", "start a process with BLUE_GREEN_COLOR=green")
		checkContainsAll(t, d.mustRun("lint"), "payment is claimed by channel billing", "no green process of service stock", "start a process with BLUE_GREEN_COLOR=green")
		d.expectExit("apply --wait 1m "+file, exit.Refused, "waiting until", "payment is claimed by channel billing")
		d.expectExit("status checkout", exit.Failed, "no release")

		pipeline := d.runInBackground("apply --fail-fast --wait 1h " + file)
		<-time.After(10 * time.Minute)
		d.mustRun("finish billing")
		d.awaitManualStep("deploy to blue by hand")
		d.mustRun("abort checkout")
		checkContainsAll(t, <-pipeline, fmt.Sprint("exit ", exit.NeedsOperator))
	})
}

// previewWatcher is the output and the backend of a command. It calls a function at the first read of the reports
// that follows the preview of a rollback.
type previewWatcher struct {
	*store.Memory
	text         strings.Builder
	hasPreview   atomic.Bool
	afterPreview func()
}

func (w *previewWatcher) Write(b []byte) (int, error) {
	w.hasPreview.CompareAndSwap(false, strings.Contains(string(b), "steps of the rollback"))
	return w.text.Write(b)
}

func (w *previewWatcher) Agents(ctx context.Context) ([]sdk.Report, error) {
	<-time.After(time.Microsecond) // the output is queued
	if w.hasPreview.Load() {
		w.afterPreview()
	}
	return w.Memory.Agents(ctx)
}

func (w *previewWatcher) connect(context.Context, connect.Target) (*connect.Connection, error) {
	return &connect.Connection{Backend: w}, nil
}

func TestRollbackSaysWhenItsStepsChange(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		pipeline := d.runInBackground("apply " + writePlanFile(t, shortPlan))
		d.deployManually(sdk.Blue, "v2")
		d.awaitManualStep("accept blue")
		green := d.OfColor(sdk.Green)[0]
		out := &previewWatcher{Memory: d.backend, afterPreview: sync.OnceFunc(func() { d.Stop(green.Boot) })}
		code := make(chan int)
		go func() {
			code <- cli.Run(t.Context(), cli.Environment{Out: io.Discard, Err: out, Connect: out.connect}, []string{"rollback", "checkout"})
		}()
		d.awaitManualStep("deploy to green by hand")
		d.Start(green)
		d.deployManually(sdk.Green, "v1")
		d.deployManually(sdk.Blue, "v1")
		if got := <-code; got != exit.OK {
			t.Errorf("got exit code %d", got)
		}
		<-pipeline
		checkContainsAll(t, out.text.String(), "1. shift all traffic to green", "because its processes have just ended", "1. shift all traffic to blue")
	})
}

func TestRollbackOfAManualRelease(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		d.expectExit("abort checkout", exit.Refused, "bluegreen abort checkout blue")
		d.mustRun("close checkout green")
		d.Upgrade(sdk.Green, "v2")
		d.mustRun("open checkout green")
		d.mustRun("share checkout 1:1")
		d.expectExit("status checkout", exit.NeedsOperator, "possible commands: abort, rollback")
		checkContainsAll(t, d.mustRun("rollback checkout"), "checkout/green")
		checkContainsAll(t, d.mustRun("channel get checkout"), "green: out")
	})
}
