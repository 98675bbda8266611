package main

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// fakeProxy returns a command for --on-publish, and a function that returns the split it has set.
func fakeProxy(t *testing.T) (hook string, split func() string) {
	file := filepath.Join(t.TempDir(), "split")
	return writeScript(t, `printf %s "$BLUE_GREEN_SHARE_BLUE:$BLUE_GREEN_SHARE_GREEN" >`+file), func() string {
		text, _ := os.ReadFile(file)
		return string(text)
	}
}

// runUntilStopped runs a command line until stop is called.
func (d *testCLI) runUntilStopped(line string) (stop func()) {
	ctx, cancel := context.WithCancel(d.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		cli.Run(ctx, cli.Environment{Out: io.Discard, Err: io.Discard, Connect: d.connect}, strings.Fields(line))
	})
	return func() {
		cancel()
		running.Wait()
	}
}

func TestOutdatedProxyIsReported(t *testing.T) {
	hook, split := fakeProxy(t)
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout --on-publish " + hook)
		d.expectExit("zero checkout blue --note bad", exit.ProxyOutdated, "the proxy does not follow", "bluegreen hook checkout")
		d.expectExit("lint", exit.ProblemsFound, "the proxy does not follow")
		d.mustRun("hook checkout --on-publish " + hook)
		if got := split(); got != "0:1" {
			t.Errorf("the proxy has %s, want 0:1", got)
		}
		d.mustRun("lint")
		d.mustRun("lift checkout --note fine")
		d.mustRun("hook checkout --forget")
		d.mustRun("share checkout 1:3")
	})
}

func TestHookRunsAfterChangesByOtherOperators(t *testing.T) {
	hook, split := fakeProxy(t)
	plan := filepath.Join(t.TempDir(), "release.yaml")
	text := "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nfirst: blue\ndrain: {steps: [25], manual: true}\ndeploy: {manual: true}\nramp: {steps: []}\n"
	if err := os.WriteFile(plan, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for follower, before := range map[string]string{"hook checkout --watch": "activate checkout", "apply " + plan: "get checkout"} {
		withCLI(t, func(t *testing.T, d *testCLI) {
			d.mustRun("channel create checkout --services order,payment")
			d.mustRun(before)
			defer d.runUntilStopped(follower + " --on-publish " + hook)()
			<-time.After(5 * time.Minute)
			was := split()
			d.mustRun("zero checkout blue --note bad")
			if got := split(); !strings.HasPrefix(was, "1:") || !strings.HasPrefix(got, "0:") {
				t.Errorf("%s: the proxy has %s after %s, want no share for blue", follower, got, was)
			}
		})
	}
}

// If Nacos becomes unreachable after the publish, the command cannot know that the proxy follows.
func TestCommandFailsIfProxyCannotBeChecked(t *testing.T) {
	hook, _ := fakeProxy(t)
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout --on-publish " + hook)
		out := &triggerWriter{text: "checkout  revision", onMatch: func() { d.backend.SetError(errors.New("no route")) }}
		code := cli.Run(t.Context(), cli.Environment{Out: out, Err: out, Connect: d.connect}, strings.Fields("share checkout 1:3"))
		if code != exit.ProxyOutdated || !strings.Contains(out.String(), "cannot check whether a proxy follows: channel checkout: no route") {
			t.Errorf("got exit %d, want %d and the error of Nacos:\n%s", code, exit.ProxyOutdated, out.String())
		}
	})
}

func TestTwoRunsOfOneJobSucceedWithAHook(t *testing.T) {
	hook, split := fakeProxy(t)
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		defer d.runUntilStopped("hook checkout --watch --on-publish " + hook)()
		line := "apply " + writePlanFile(t, shortPlan)
		jobs := []<-chan string{d.runInBackground(line), d.runInBackground(line + " --poll 70ms")}
		d.deployManually(sdk.Blue, "v2")
		d.awaitManualStep("accept blue")
		d.mustRun("promote checkout")
		d.deployManually(sdk.Green, "v2")
		for _, job := range jobs {
			checkContainsAll(t, <-job, "exit 0\n", "release r1 is completed")
		}
		if got := split(); got != "1:1" {
			t.Errorf("the proxy has %s, want 1:1", got)
		}
	})
}
