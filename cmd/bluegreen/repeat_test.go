package main

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func writeVersionPlan(t *testing.T, release, version, more string) string {
	return writePlanFile(t, "apiVersion: bluegreen/v1\nchannel: checkout\nfirst: blue\nrelease: "+release+"\ndeploy: {manual: true, version: "+version+"}\n<<: {ramp: {steps: []}}\n"+more)
}

// applyAndCancel returns the log of a job that is cancelled after two minutes.
func (d *testCLI) applyAndCancel(file string) string {
	ctx, cancel := context.WithTimeout(d.t.Context(), 2*time.Minute)
	defer cancel()
	var log strings.Builder
	if code := cli.Run(ctx, cli.Environment{Out: io.Discard, Err: &log, Connect: d.connect}, []string{"apply", file}); code != exit.Failed {
		d.t.Errorf("got exit code %d, want %d:\n%s", code, exit.Failed, &log)
	}
	return log.String()
}

func TestJobsAreCancelledRepeatedAndOvertaken(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		first, second := writeVersionPlan(t, "r1", "v2", ""), writeVersionPlan(t, "r2", "v3", "")
		checkContainsAll(t, d.applyAndCancel(first), "risk: ramp.steps: the ramp has no steps", "deploy to blue by hand\n    next: bluegreen promote checkout",
			"blue is drained, green has 100% on the old code", "nothing watches", "follow it with: bluegreen run checkout", "in another terminal")
		d.expectExit("apply --wait 1h "+writeVersionPlan(t, "r1", "v3", ""), exit.Refused, `deploy.version is "v2", and this plan has "v3"`, "new name")
		d.run("promote checkout")
		checkContainsAll(t, d.applyAndCancel(writeVersionPlan(t, "r1", "v2", "note: edited\n")), "warning: the plan was edited",
			"deploy the new code to blue (40s)\n", "    waits for: order/blue", "remedy: check that the deployment restarts")

		if _, _, log := d.run("apply --wait 1m " + second); !strings.HasSuffix(strings.Split(log, "\n")[1], "no process runs it") || strings.Contains(log, "Nacos") {
			t.Errorf("want the missing runner in the first notice, and no word about Nacos:\n%s", log)
		}
		job := d.runInBackground("apply --replace " + second)
		d.deployManually(sdk.Blue, "v3")
		d.deployManually(sdk.Green, "v3")
		checkContainsAll(t, <-job, "exit 0")
		d.expectExit("apply "+second, exit.OK, "still in force")
		d.expectExit("apply "+writeVersionPlan(t, "r2", "v4", ""), exit.Refused, "has other content")
		d.expectExit("plan "+writeVersionPlan(t, "r2", "v4", ""), exit.OK, "apply would refuse this plan", "give it a new name")
		d.expectExit("rollback checkout order", exit.Refused, "--service selects the last release of a service")
		d.expectExit("rollback checkout r1", exit.Refused, "r1 is not the last release")
		d.Upgrade(sdk.Green, "v1")
		<-time.After(time.Minute)
		d.expectExit("apply "+second, exit.Refused, `now has version "v1" instead of "v3"`)

		const warning = "warning: this plan repeats release r1 (replaced), and replaces the newer release r2"
		d.expectExit("plan "+first, exit.OK, warning)
		d.expectExit("apply --dry-run "+first, exit.OK, warning)
		checkContainsAll(t, d.applyAndCancel(first), warning)
	})
}

func TestPlanForecastsOnlyAReleaseThatChangesSomething(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		for version, isChange := range map[string]bool{"v1": false, "v2": true} {
			out := d.mustRun("plan " + writePlanFile(t, "apiVersion: bluegreen/v1\nchannel: checkout\nfirst: blue\nrelease: r1\ndeploy: {manual: true, versions: {order: "+version+"}}\n"))
			if strings.Contains(out, "duration:") != isChange || strings.Contains(out, "nothing to release") == isChange {
				t.Errorf("order %s: got\n%s\nwant a forecast: %v", version, out, isChange)
			}
		}
	})
}

func TestPipelineLeavesOtherStopsToAnOperator(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.expectExit("rollback checkout r1 --if-faulty", exit.OK, "nothing was changed")
		d.applyAndCancel(writeVersionPlan(t, "r1", "v2", ""))
		d.expectExit("rollback checkout r0 --if-faulty", exit.OK, "r0 is not its last release")
		d.expectExit("abort checkout", exit.OK, "apply --replace")
		d.expectExit("rollback checkout r1 --if-faulty", exit.OK, "no abort by a gate and no failed deployment")
		d.expectExit("status checkout", exit.NeedsOperator, "r1 is aborted")
	})
}
