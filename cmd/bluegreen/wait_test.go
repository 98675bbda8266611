package main

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestWaitUsage(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.expectExit("wait", exit.Usage, "CHANNEL is missing")
		d.expectExit("wait --drained --color blue", exit.Usage, "CHANNEL is missing")
		d.expectExit("wait --drained --channel checkout", exit.Usage, "--drained and a colour")
		d.expectExit("wait checkout --color blue", exit.Usage, "--drained and a colour")
		d.expectExit("wait checkout --channel checkout", exit.Usage, "--channel")
		d.expectExit("wait checkout blue --drained --color green", exit.Usage, "--color green")
		d.expectExit("wait --drained --channel checkout --color red", exit.Usage, `"red"`)
		d.expectExit("wait checkout --watch", exit.Usage, "--watch needs --drained")
		d.expectExit("agent dead checkout", exit.Usage, "BOOT is missing")
		d.expectExit("agent dead checkout boot4", exit.Usage, "--reason is missing")
	})
}

// wait prints JSON for pipelines: the certificate, or the processes that still have work.
func TestWaitPrintsJSON(t *testing.T) {
	const line = "wait --drained --channel checkout --color blue --timeout 30s -o json"
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		d.Clients["boot4"].Activity().Counter("checkout").Begin(sdk.Blue)
		d.mustRun("share checkout 0:1")
		<-time.After(time.Minute)
		code, stdout, stderr := d.run(line)
		var failure struct {
			Error string
			Exit  int
			Holds []fleet.Blocker
		}
		if err := json.Unmarshal([]byte(stdout), &failure); err != nil || code != exit.NotDrained || failure.Exit != exit.NotDrained {
			t.Fatalf("exit %d: %s %v", code, stdout, err)
		}
		if len(failure.Holds) != 1 || failure.Holds[0].Boot != "boot4" || failure.Holds[0].Kind != fleet.KindBusy {
			t.Errorf("got %+v, want the request that is under way", failure.Holds)
		}
		if n := len(regexp.MustCompile(`(?m)^checkout: \d+s of 30s: blue is full: .*busy`).FindAllString(stderr, -1)); n < 25 {
			t.Errorf("%d lines of progress in 30 s:\n%s", n, stderr)
		}
		d.Clients["boot4"].Activity().Counter("checkout").End(sdk.Blue)
		d.mustRun("close checkout blue")
		var cert store.Certificate
		if err := json.Unmarshal([]byte(d.mustRun(line)), &cert); err != nil || !cert.Drained || len(cert.Roster) != 5 {
			t.Errorf("got %+v, %v", cert, err)
		}
	})
}

// If a process vanishes between two commands, it blocks the next one until an operator declares it
// dead.
func TestMissingProcessBlocksUntilDeclaredDead(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		if got := d.mustRun("agent list checkout"); !strings.Contains(got, "no release") {
			t.Errorf("got %s", got)
		}
		d.mustRun("activate checkout")
		d.backend.RemoveAgent("boot4")
		d.expectExit("close checkout blue --timeout 10s", exit.Blocked, "[boot4] missing", "unknown until an operator declares")
		if got := d.mustRun("agent list checkout"); !regexp.MustCompile(`(?m)^gateway/neutral +host:104 +boot4 +MISSING$`).MatchString(got) {
			t.Errorf("got\n%s", got)
		}
		d.expectExit("agent dead checkout boot0 --reason guess", exit.Failed, "no missing process", "[boot4]")
		d.mustRun("agent dead checkout boot4 --reason node-7-is-off")
		var list agentList
		if err := json.Unmarshal([]byte(d.mustRun("agent list checkout -o json")), &list); err != nil || len(list.Missing) != 0 || list.Roster.Dead[0].By != "ann@desk" {
			t.Errorf("got %+v, %v", list, err)
		}
		var cert store.Certificate
		if err := json.Unmarshal([]byte(d.mustRun("close checkout blue -o json")), &cert); err != nil || !cert.Drained || len(cert.Dead) != 1 {
			t.Errorf("got %+v, %v", cert, err)
		}
		if got := d.mustRun("agent list checkout"); !strings.Contains(got, "declared dead by ann@desk: node-7-is-off") {
			t.Errorf("got\n%s", got)
		}
	})
}

// If the output of --replicas-hook does not list the host of a missing process, the process counts
// as dead.
func TestHostAbsentFromReplicasHookCountsAsDead(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout")
		d.backend.RemoveAgent("boot4")
		for _, tt := range []struct {
			host string
			want int
		}{{"host", exit.Blocked}, {"pod-9", exit.OK}} {
			var out strings.Builder
			line := []string{"wait", "checkout", "--timeout", "10s", "--replicas-hook", fmt.Sprintf("echo alive gateway %s", tt.host)}
			if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out, Connect: d.connect}, line); code != tt.want {
				t.Errorf("alive on %s: exit %d, want %d\n%s", tt.host, code, tt.want, out.String())
			}
		}
	})
}

// agentList is the JSON output of agent list.
type agentList struct {
	Roster  *roster.Document
	Missing []fleet.Blocker
}
