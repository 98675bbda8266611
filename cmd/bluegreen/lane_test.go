package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestLaneCommands(t *testing.T) {
	never := writeTempFile(t, "never.yaml", "when:\n  - {attribute: user, in: [ann]}\n  - {attribute: user, in: [bob]}\n")
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("settings --jitter-max 0s")
		for _, step := range [][2]string{
			{"lane set f-1 order", "lane f-1 (order) is open only for requests that begin in its processes\n"},
			{"lane set f-1 order payment --for user=ann,bob --for city=x", "lane f-1 (order, payment) is open for requests with user in ann, bob and city in x\n"},
			{"lane header x-lane", ""},
			{"lane set f-1 order --for user=ann", "lane f-1 (order) is open for requests with user in ann, or with the header x-lane: f-1\n"},
		} {
			if code, out, errs := d.run(step[0]); code != exit.OK || out+errs != step[1] {
				t.Errorf("%s: got exit code %d and %q, want %q", step[0], code, out+errs, step[1])
			}
		}
		d.expectExit("lane set f-1", exit.Failed, "a lane needs at least one service")
		d.expectExit("lane set blue order", exit.Failed, "bad lane name")
		d.expectExit("lane set f-1 order --parent f-0", exit.Failed, `there is no lane "f-0"`)
		d.expectExit("lane set f-1 order --when "+never, exit.Failed, "can never match")
		d.expectExit("lane set f-1 order --for user", exit.Usage, "want attribute=value")
		d.mustRun("channel create idle --services basket")
		if code, _, errs := d.run("lane set f-1 basket"); code != exit.OK || errs != "" {
			t.Errorf("a lane with a service of an idle channel: exit %d, %s", code, errs)
		}
		d.expectExit("lane set f-1 ordr", exit.Usage, "did you mean order?", "--new-service")
		if got := d.mustRun("lane list"); strings.Contains(got, "ordr") {
			t.Errorf("a refused service was published: %s", got)
		}
		d.mustRun("lane set f-1 ordr --new-service")
		d.expectExit("lane set f-1 ordr --for user=ann,bob", exit.OK, `warning: lane f-1: service "ordr" is in no channel and has no process yet; did you mean order?`)
		d.expectExit("lane set f-1 order coupon --for user=ann,bob", exit.OK, `warning: lane f-1: service "coupon" is in no channel and has no process yet`)
		d.mustRun("lane set f-2 payment --parent f-1")
		d.expectExit("lane set f-1 order --parent f-2", exit.Failed, "form a cycle")
		got := d.mustRun("lane list")
		for _, want := range []string{"f-1: order, coupon\n", "entry condition: user in ann, bob\n", "no process yet: order, coupon\n", "f-2: payment; other services from lane f-1\n"} {
			if !strings.Contains(got, want) {
				t.Errorf("lane list: want %q in\n%s", want, got)
			}
		}
		if got := d.mustRun("explain --to order --attribute user=ann"); !strings.Contains(got, "5 lane") || !strings.Contains(got, "has no instance") {
			t.Errorf("explain: %s", got)
		}

		tester := d.Start(sdk.Identity{Service: "order", Lane: "f-1", Host: "desk", Boot: "laned"})
		<-time.After(time.Minute)
		if got := d.mustRun("lane list"); !strings.Contains(got, "  order on desk -  its SDK does not count requests\n") || !strings.Contains(got, "no process yet: coupon\n") {
			t.Errorf("lane list with a process: %s", got)
		}
		tracer := tracing.New(tester)
		for i := range 5 {
			_, trail := tracer.Receive(t.Context(), "@f-1#7", true)
			tracer.Handle(trail, tracing.Operation{Name: "Place"}, func() tracing.Result { return tracing.Result{Failed: i < 2} })
			<-time.After(time.Second)
		}
		<-time.After(15 * time.Second)
		d.expectExit("lane list", exit.OK, "order on desk -  requests 5, failures 2\n")
		d.expectExit("lane end f-1", exit.Refused, "it is the parent of f-2")
		d.mustRun("lane end f-2")
		tester.Activity().Lane("f-1").Begin(sdk.Neutral)
		d.expectExit("lane end f-1 --timeout 10s", exit.Blocked, "have in-flight requests in the lane", "order on desk")
		if got := d.mustRun("lane list"); !strings.Contains(got, "f-1: order, coupon; closing\n") || !strings.Contains(got, "requests in flight: order on desk\n") {
			t.Errorf("lane list while it closes: %s", got)
		}
		tester.Activity().Lane("f-1").End(sdk.Neutral)
		d.expectExit("lane end f-1 --timeout 10s", exit.Blocked, "has no more requests in flight", "stop the processes that still run in the lane: order on desk")
		if err := tester.Shutdown(context.Background()); err != nil {
			t.Error(err)
		}
		d.mustRun("lane end f-1")
		if got := d.mustRun("lane list"); got != "" {
			t.Errorf("lanes are left: %s", got)
		}
		d.expectExit("lane end f-1", exit.Failed, "no such lane")
	})
}
