package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// teams has the channels orders and payments, and the joint channel checkout. Each has a plan file with its name. The
// gate of a plan fails while the file "bad" exists.
type teams struct {
	*testCLI

	down     []sdk.Identity // the processes that the next deployment of their service starts again
	deployed []string       // the deployments of blue, such as "order v2"
}

func withTeams(t *testing.T, test func(*testing.T, *teams)) {
	t.Helper()
	plan := func(channel, more string) string {
		return "apiVersion: bluegreen/v1\nchannel: " + channel + "\ndeploy: {command: ./deploy.sh}\nramp: {steps: [50], hold: 40s}\nidle: true\n" +
			"gates: [{name: smoke, command: test ! -e bad}]\n" + more
	}
	withCLI(t, func(t *testing.T, d *testCLI) {
		onFreshHost(t, map[string]string{
			"deploy.sh":   "#!/bin/sh\necho \"$BLUE_GREEN_VERSIONS\" | sed \"s/^/$BLUE_GREEN_COLOR /\" >>requested\n",
			"orders.yaml": plan("orders", ""), "payments.yaml": plan("payments", ""), "checkout.yaml": plan("checkout", ""),
			"manual.yaml": plan("checkout", "verify: {manual: true}\n"), "kept.yaml": plan("checkout", "keepAborted: true\n"),
		})
		<-time.After(time.Minute)
		d.mustRun("channel create orders --services order")
		d.mustRun("channel create payments --services payment")
		d.mustRun("channel create checkout --services order,payment")
		test(t, &teams{testCLI: d})
	})
}

// teamJob is a command that runs in the background.
type teamJob struct {
	line   string
	cancel func()
	done   chan struct{}
	code   int
	out    lockedBuffer
}

func (j *teamJob) output() string { return j.out.String() }

func (j *teamJob) hasEnded() bool {
	select {
	case <-j.done:
		return true
	default:
		return false
	}
}

// start runs a command of a team, and lets a second pass.
func (w *teams) start(team, line string) *teamJob { return w.startIn(nil, team, line) }

func (w *teams) startIn(terminal io.Reader, team, line string) *teamJob {
	ctx, cancel := context.WithCancel(w.t.Context())
	j := &teamJob{line: line, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(j.done)
		j.code = cli.Run(ctx, cli.Environment{Out: &j.out, Err: &j.out, Connect: w.connect, Terminal: terminal}, append(strings.Fields(line), "--by", team))
	}()
	w.t.Cleanup(func() { cancel(); <-j.done })
	w.pass(time.Second)
	return j
}

// pass lets time pass, and restarts the processes that the script asks for.
func (w *teams) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		<-time.After(time.Second / 2)
		if os.Rename("requested", "taken") != nil {
			continue
		}
		requests, _ := os.ReadFile("taken")
		for line := range strings.Lines(string(requests)) {
			words := strings.Fields(line)
			w.restart(words[1], map[string]sdk.Color{"blue": sdk.Blue, "green": sdk.Green}[words[0]], words[2])
			if words[0] == "blue" {
				w.deployed = append(w.deployed, words[1]+" "+words[2])
			}
		}
	}
}

func (w *teams) restart(service string, color sdk.Color, version string) {
	w.stop(service, color)
	w.down = slices.DeleteFunc(w.down, func(id sdk.Identity) bool {
		isWanted := id.Service == service && id.Color == color
		if isWanted {
			id.Boot, id.Version, id.Start = fmt.Sprint(service, color, time.Now().UnixMilli()), version, time.Now()
			w.Start(id)
		}
		return isWanted
	})
}

func (w *teams) stop(service string, color sdk.Color) {
	for _, id := range w.OfColor(color) {
		if id.Service == service {
			w.Stop(id.Boot)
			w.down = append(w.down, id)
		}
	}
}

func (w *teams) await(j *teamJob, what string, isReached func() bool) {
	w.t.Helper()
	for end := time.Now().Add(time.Hour); !isReached(); w.pass(time.Second / 2) {
		if time.Now().After(end) {
			w.t.Fatalf("bluegreen %s: no %s after an hour:\n%s", j.line, what, j.output())
		}
	}
}

func (w *teams) awaitOutput(j *teamJob, words string) {
	w.t.Helper()
	w.await(j, words, func() bool { return strings.Contains(j.output(), words) })
}

// end waits for the end of a command, and checks its exit code and its output.
func (w *teams) end(j *teamJob, want int, words ...string) string {
	w.t.Helper()
	w.await(j, "end", j.hasEnded)
	if checkContainsAll(w.t, j.output(), words...); j.code != want {
		w.t.Fatalf("bluegreen %s: exit %d, want %d\n%s", j.line, j.code, want, j.output())
	}
	return j.output()
}

func (w *teams) expect(team, line string, want int, words ...string) string {
	w.t.Helper()
	return w.end(w.start(team, line), want, words...)
}

// ship completes a release.
func (w *teams) ship(team, flags string) {
	w.t.Helper()
	w.expect(team, "apply "+flags, exit.OK, "is completed")
}

// wantDeployed checks the deployments of blue since its last call.
func (w *teams) wantDeployed(want string) {
	w.t.Helper()
	if got := strings.Join(w.deployed, ", "); got != want {
		w.t.Errorf("got the deployments %q, want %q", got, want)
	}
	w.deployed = nil
}

func (w *teams) wantVersions(want string) {
	w.t.Helper()
	w.pass(15 * time.Second)
	w.expectExit("get checkout", exit.OK, "Versions:   "+want+"\n")
}

func (w *teams) setGateFailing(isFailing bool) {
	w.t.Helper()
	err := os.WriteFile("bad", nil, 0o600)
	if !isFailing {
		err = os.Remove("bad")
	}
	if err != nil {
		w.t.Fatal(err)
	}
}
