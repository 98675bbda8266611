package main

import (
	"bytes"
	"encoding/json"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const briefPlan = `apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy: {manual: true}
ramp: {steps: [10], hold: 1m}
`

// watchResult is the exit code and the output of a command that watches a release.
type watchResult struct {
	exitCode int
	output   string
}

// runWatchedRelease runs a release to its end while three commands watch it: as lines, on a terminal and as
// JSON.
func (d *testCLI) runWatchedRelease() (lines, screen, values watchResult) {
	d.t.Helper()
	<-time.After(time.Minute)
	d.mustRun("channel create checkout --services order,payment")
	file := writePlanFile(d.t, briefPlan)
	const poll = " --poll 1s" // each poll costs CPU time
	applied := make(chan int, 1)
	go func() {
		code, _, _ := d.run("apply " + file + poll)
		applied <- code
	}()
	<-time.After(5 * time.Second)
	var watching sync.WaitGroup
	watch := func(w *watchResult, terminal func() (int, int), flags string) {
		watching.Go(func() {
			var out bytes.Buffer
			streams := cli.Environment{Out: &out, Err: &bytes.Buffer{}, Connect: d.connect, TerminalSize: terminal}
			w.exitCode = cli.Run(d.t.Context(), streams, strings.Fields("get checkout --watch"+poll+flags))
			w.output = out.String()
		})
	}
	watch(&lines, nil, "")
	watch(&screen, func() (int, int) { return 100, 34 }, "")
	watch(&values, nil, " -o json")
	for i, color := range sdk.Colors {
		d.awaitStatus("to " + color.String() + " by hand")
		d.awaitStatus("r1 is waiting")
		<-time.After(5 * time.Second) // long enough for the watchers to show it
		d.Upgrade(color, "v2")
		d.mustRun("promote checkout --note ready")
		if i == 0 {
			d.awaitStatus("r1 is holding")
			d.Clients["boot0-v2"].Activity().Counter("checkout").Begin(sdk.Blue)
			d.Clients["boot0-v2"].Activity().Counter("checkout").End(sdk.Blue)
			<-time.After(2 * time.Minute)
		}
	}
	if code := <-applied; code != exit.OK {
		d.t.Errorf("apply: exit %d", code)
	}
	watching.Wait()
	return lines, screen, values
}

// A release can be watched in each format. Afterwards, get and history show it.
func TestWatchRelease(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		lines, screen, values := d.runWatchedRelease()
		lines.checkLogOutput(t)
		screen.checkTerminalOutput(t)
		values.checkJSONOutput(t)
		out := d.mustRun("get checkout --verbose")
		for _, want := range []string{"release r1 is completed", "✓  15", "v2 ×2", "Events", "health: no evidence: there are no requests"} {
			if !strings.Contains(out, want) {
				t.Errorf("want %q in\n%s", want, out)
			}
		}
		if out := d.mustRun("get checkout -o yaml"); !strings.Contains(out, "status: completed") {
			t.Errorf("got\n%s", out)
		}
		wantAll := func(what, out string, texts ...string) {
			for _, want := range texts {
				if !strings.Contains(out, want) {
					t.Errorf("%s: want %q in\n%s", what, want, out)
				}
			}
		}
		wantAll("status", d.mustRun("status checkout"), "health: no evidence")
		wantAll("the screen", screen.output, "health: no evidence", "last chance to abort")
		wantAll("JSON", values.output, `"state": "no-evidence"`)
		d.checkHistory()
	})
}

// checkLogOutput checks the output without a terminal: one line per change until the release ends.
func (w watchResult) checkLogOutput(t *testing.T) {
	t.Helper()
	if w.exitCode != exit.OK {
		t.Errorf("exit %d", w.exitCode)
	}
	for _, want := range []string{
		"blue 10% consuming, green 90% full; converged 5 of 5; r1 is holding, step 6 of 15: give blue 10% and green 90%; health: no evidence\n",
		"r1 is waiting, step 3 of 15: deploy to blue by hand; next: bluegreen promote checkout (",
		"checkout: idle, revision ",
		"r1 is completed\n",
	} {
		if !strings.Contains(w.output, want) {
			t.Errorf("want %q in\n%s", want, w.output)
		}
	}
	if n := strings.Count(w.output, "r1 is holding"); n > 2 {
		t.Errorf("%d lines for one hold: time alone is no change\n%s", n, w.output)
	}
}

// checkTerminalOutput checks the output on a terminal: the board is drawn in place and fits the screen.
func (w watchResult) checkTerminalOutput(t *testing.T) {
	t.Helper()
	if w.exitCode != exit.OK || !strings.HasPrefix(w.output, "\x1b[?25l\x1b[H\x1b[2J") || !strings.HasSuffix(w.output, "\x1b[?25h") {
		t.Errorf("exit %d, %q", w.exitCode, w.output)
	}
	for _, want := range []string{"step 6 of 15: give blue 10% and green 90%", "until: the hold of 1m0s is over, in 30s", "✓  5", "▶  6", "v2 ×2", "Events"} {
		if !strings.Contains(w.output, want) {
			t.Errorf("want %q", want)
		}
	}
	for frame := range strings.SplitSeq(w.output, "\x1b[H") {
		if n := strings.Count(frame, "\n"); n > 33 {
			t.Errorf("%d lines on 34:\n%s", n, frame)
		}
		for line := range strings.Lines(frame) {
			if n := len([]rune(strings.TrimSuffix(strings.TrimSuffix(line, "\n"), printer.ClearToLineEnd))); n > 100 && !strings.Contains(line, "\x1b[2J") {
				t.Errorf("%d columns on 100: %q", n, line)
			}
		}
	}
}

// checkJSONOutput checks the JSON output: one value per change, which contains the release.
func (w watchResult) checkJSONOutput(t *testing.T) {
	t.Helper()
	dec := json.NewDecoder(strings.NewReader(w.output))
	seen := map[record.Status]int{}
	for dec.More() {
		var b struct {
			Converged int
			Channel   json.RawMessage
			Release   struct{ State record.State }
			HoldLeft  time.Duration
		}
		if err := dec.Decode(&b); err != nil || len(b.Channel) == 0 {
			t.Fatalf("%v: %s", err, w.output)
		}
		seen[b.Release.State.Status]++
		if b.Release.State.Status == record.Holding && (b.HoldLeft <= 0 || b.HoldLeft > time.Minute) {
			t.Errorf("%s left", b.HoldLeft)
		}
	}
	if seen[record.Completed] != 1 || seen[record.Holding] == 0 {
		t.Errorf("got %v", seen)
	}
}
