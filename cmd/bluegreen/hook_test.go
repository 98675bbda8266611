package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/system/shell"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// writeScript writes a shell script and returns the command that runs it.
func writeScript(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "hook.sh")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+text), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestOnPublish(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	hook := writeScript(t, `cat >>`+log+`.json
echo "$BLUE_GREEN_CHANNEL $BLUE_GREEN_REVISION $BLUE_GREEN_STATE $BLUE_GREEN_SHARE_BLUE:$BLUE_GREEN_SHARE_GREEN $BLUE_GREEN_STAGE_BLUE $BLUE_GREEN_STAGE_GREEN" >>`+log)
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout --on-publish " + hook)
		d.mustRun("share checkout 1:3 --on-publish " + hook)
		d.mustRun("hook checkout --on-publish " + hook)
		if code, _, errs := d.run("hook checkout"); code != exit.Usage || !strings.Contains(errs, "--on-publish is missing") {
			t.Errorf("without a command: exit %d, %s", code, errs)
		}
	})
	raw, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	got := strings.Split(strings.TrimSpace(string(raw)), "\n")
	want := []string{"checkout 2 active 1:1 full full", "checkout 3 active 1:3 full full", "checkout 3 active 1:3 full full"}
	if !slices.Equal(got, want) {
		t.Errorf("the hook was told\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	events, err := os.Open(log + ".json")
	if err != nil {
		t.Fatal(err)
	}
	defer events.Close()
	var p store.Published
	if err := json.NewDecoder(events).Decode(&p); err != nil || p.Channel != "checkout" || p.Revision != 2 || p.Share.Blue != 1 {
		t.Errorf("standard input was %+v, %v", p, err)
	}
}

// If the hook fails, the publish stays valid and the exit code reports the failure.
func TestOnPublishFails(t *testing.T) {
	hook := writeScript(t, "echo no such upstream >&2; exit 3\n")
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("channel create checkout --services order,payment")
		code, out, errs := d.run("activate checkout -o json --on-publish " + hook)
		if code != exit.ProxyOutdated {
			t.Errorf("exit %d, want %d: %s", code, exit.ProxyOutdated, errs)
		}
		for _, want := range []string{"no such upstream", "exit status 3", "the revision stays published"} {
			if !strings.Contains(errs, want) {
				t.Errorf("standard error lacks %q: %s", want, errs)
			}
		}
		if !json.Valid([]byte(out)) || !strings.Contains(out, `"active"`) {
			t.Errorf("output %s, want the channel as one JSON value", out)
		}
		if out := d.mustRun("get checkout"); !strings.Contains(out, "active") {
			t.Errorf("the channel is %s", out)
		}
	})
}

func TestReplicasHook(t *testing.T) {
	hook := writeScript(t, "echo order=2\necho payment/blue=0\n")
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("channel create checkout --services order,payment")
		code, _, errs := d.run("activate checkout --timeout 3s --replicas-hook " + hook)
		if code != exit.Blocked || !strings.Contains(errs, "order") || !strings.Contains(errs, "2") {
			t.Errorf("exit %d, want %d because order has one process of a colour, not two: %s", code, exit.Blocked, errs)
		}
		d.mustRun("activate checkout --replicas order=1 --replicas-hook " + hook)
		if code, _, errs := d.run("share checkout 1:3 --replicas-hook false"); code != exit.Failed || !strings.Contains(errs, "--replicas-hook") {
			t.Errorf("a hook that fails: exit %d: %s", code, errs)
		}
	})
}

func TestShellCommandStopsAtDeadline(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	var out bytes.Buffer
	began := time.Now()
	err := shell.Command{Line: "sleep 3600", Stdout: &out, Stderr: &out}.Run(ctx)
	if !errors.Is(err, context.DeadlineExceeded) || time.Since(began) > eventually.Limit {
		t.Errorf("got %v after %v, want the deadline", err, time.Since(began))
	}
}

// The hook gives the count of the present moment, not that of the command's start.
func TestReplicasHookRunsAgainDuringWait(t *testing.T) {
	asked := filepath.Join(t.TempDir(), "asked")
	hook := writeScript(t, "if [ -e "+asked+" ]; then echo order=1; else : >"+asked+"; echo order=2; fi\n")
	withCLI(t, func(_ *testing.T, d *testCLI) {
		d.mustRun("channel create checkout --services order,payment")
		d.mustRun("activate checkout --replicas-hook " + hook)
	})
}
