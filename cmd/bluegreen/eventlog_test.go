package main

import (
	"bytes"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestApplyPrintsOneLinePerEvent checks that apply prints one line for each step and for each input of an
// operator. On a terminal, it keeps one block up to date.
func TestApplyPrintsOneLinePerEvent(t *testing.T) {
	tier.Slow(t)
	for name, terminal := range map[string]func() (int, int){"file": nil, "terminal": func() (int, int) { return 60, 20 }} {
		t.Run(name, func(t *testing.T) {
			withCLI(t, func(t *testing.T, d *testCLI) {
				<-time.After(time.Minute)
				d.mustRun("channel create checkout --services order,payment")
				file := writePlanFile(t, manualPlan)
				var out, errs bytes.Buffer
				done := make(chan int, 1)
				go func() {
					done <- cli.Run(t.Context(), cli.Environment{Out: &out, Err: &errs, Connect: d.connect, TerminalSize: terminal}, []string{"apply", file, "--by", "ann@desk"})
				}()
				for _, color := range sdk.Colors {
					d.awaitStatus("deploy to " + color.String() + " by hand")
					d.awaitStatus("r1 is waiting")
					d.Upgrade(color, "v2")
					d.mustRun("promote checkout --note ready")
					if color == sdk.Blue {
						<-time.After(10 * time.Minute)
						d.mustRun("promote checkout --note accepted")
					}
				}
				if code := <-done; code != exit.OK {
					t.Fatalf("exit %d", code)
				}
				log := errs.String()
				if got := strings.Count(log, "  ann@desk  "); got != 4 {
					t.Errorf("got %d lines of the operator, want the start and 3 confirmations:\n%s", got, log)
				}
				if got := strings.Count(log, "  runner  ") - strings.Count(log, "runner  the hold") - strings.Count(log, "runner  skips ") - strings.Count(log, "runner  last chance"); got != 17 {
					t.Errorf("got %d lines for 17 steps:\n%s", got, log)
				}
				checkContainsAll(t, log, "runner  skips the baseline, the load test", "waits for an operator to accept blue\n", "\nnext: bluegreen promote checkout (the plan asks you")
				before, result, _ := strings.Cut(out.String(), "checkout: release r1 is completed")
				if hasWaits := strings.Contains(log, "\n… step "); hasWaits != (terminal == nil) || hasWaits != (before == "") {
					t.Errorf("got lines about waits: %v, and a block of %d bytes; want the lines in a file, and the block on a terminal", hasWaits, len(before))
				}
				if terminal != nil {
					checkLiveBlock(t, before, result)
				}
			})
		})
	}
}

// checkLiveBlock checks that each frame fits a terminal of 60 by 20 and replaces the whole previous one.
func checkLiveBlock(t *testing.T, frames, result string) {
	t.Helper()
	for _, want := range []string{"▶  3 ", "until: the hold of", "traffic: blue has 1% on the new code", "users: ", "time left: about "} {
		if !strings.Contains(frames, want) {
			t.Errorf("no frame has %q", want)
		}
	}
	escapes := regexp.MustCompile(`\x1b\[[?\d]*[A-Za-z]`)
	previous := ""
	for frame := range strings.SplitSeq(frames, "\r") {
		if got, want := strings.Count(frame, "\x1b[A"), strings.Count(previous, "\n"); got != want || want >= 20 {
			t.Fatalf("a frame moves up %d lines after one with %d", got, want)
		}
		previous = escapes.ReplaceAllString(frame, "")
		for line := range strings.SplitSeq(previous, "\n") {
			if len([]rune(line)) >= 60 {
				t.Fatalf("wider than the terminal: %q", line)
			}
		}
	}
	if previous != "" || !strings.HasSuffix(frames, printer.ClearToScreenEnd) || strings.Contains(result, "\r") {
		t.Errorf("the block is not removed before the result: %q, %q", previous, result)
	}
}
