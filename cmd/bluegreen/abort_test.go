package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// If the process that runs a release has ended, each command reports the problem. Commands that
// need that process return an error. Only abort works without it.
func TestReleaseWithoutRunner(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		file := writePlanFile(t, strings.Replace(briefPlan, "deploy:", "drain: {steps: [50], hold: 1h}\ndeploy:", 1))
		ctx, kill := context.WithCancel(t.Context())
		applied := make(chan int, 1)
		go func() {
			var out strings.Builder
			applied <- cli.Run(ctx, cli.Environment{Out: &out, Err: &out, Connect: d.connect}, []string{"apply", file})
		}()
		d.awaitStatus("r1 is holding")
		d.mustRun("lint")
		d.expectExit("status checkout", exit.ReleaseRunning)
		kill()
		<-applied

		const problem = "no process runs release r1; to continue it: bluegreen run checkout"
		d.expectExit("status checkout", exit.NeedsOperator, "next: bluegreen run checkout (no process runs the release")
		d.expectExit("status checkout -o json", exit.NeedsOperator, `"unattended": "`+problem)
		d.expectExit("get checkout", exit.OK, "next: bluegreen run checkout (no process runs the release")
		d.expectExit("lint", exit.ProblemsFound, "problem: channel checkout: "+problem)
		d.expectExit("pause checkout", exit.NeedsOperator, "r1 is paused", problem)
		d.expectExit("resume checkout", exit.NeedsOperator, "r1 is holding", problem)

		began := time.Now()
		d.mustRun("abort checkout --note payments-fail")
		t.Logf("aborted in %s", time.Since(began))
		doc, err := store.New(d.backend).Document(t.Context(), "checkout")
		if err != nil || doc.Share.Blue != 0 || doc.Stage.Blue != sdk.Out {
			t.Errorf("after the abort: %+v %+v, %v", doc.Share, doc.Stage, err)
		}
		d.expectExit("status checkout", exit.NeedsOperator, "r1 is aborted", "because payments-fail")
		d.expectExit("get checkout", exit.OK, "next: bluegreen rollback checkout (")
		d.expectExit("retry checkout", exit.NeedsOperator, "waiting for the process that runs the release", problem)
	})
}
