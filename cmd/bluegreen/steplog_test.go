package main

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// TestApplyPrintsOneLinePerStep checks that apply prints one line for each step and for each input of an
// operator. On a terminal, it shows waits in place.
func TestApplyPrintsOneLinePerStep(t *testing.T) {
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
				steps, words, idle := 0, 0, 0
				for line := range strings.Lines(errs.String()) {
					switch {
					case strings.Contains(line, " by ann@desk"):
						words++
					case strings.HasPrefix(line, "… "):
						idle++
					case strings.HasPrefix(line, "    "): // the explanation of a wait
					default:
						steps++
					}
				}
				if steps != 17 || words != 4 {
					t.Errorf("%d lines for 17 steps and %d for the begin and 3 words:\n%s", steps, words, &errs)
				}
				if !strings.Contains(errs.String(), "the release is waiting: bluegreen promote checkout or bluegreen pause checkout or bluegreen abort checkout or bluegreen rollback checkout\n") {
					t.Errorf("nothing says how the release goes on:\n%s", &errs)
				}
				for _, want := range []string{"WHERE THE TIME WENT", "accept blue"} {
					if !strings.Contains(out.String(), want) {
						t.Errorf("%q is not in\n%s", want, out.String())
					}
				}
				before, result, _ := strings.Cut(out.String(), "checkout: release r1 is completed")
				if terminal == nil {
					if before != "" || idle == 0 {
						t.Errorf("%d lines say that it goes on; the output begins with %q", idle, before)
					}
					return
				}
				if idle > 0 || strings.Contains(result, "\r") || !strings.HasSuffix(before, "\r"+printer.ClearToLineEnd) {
					t.Errorf("%d lines on waits, and a live line in %q", idle, out.String()[max(0, len(before)-100):])
				}
				for live := range strings.SplitSeq(before, "\r") {
					if text := strings.TrimSuffix(live, printer.ClearToLineEnd); len([]rune(text)) >= 60 {
						t.Errorf("wider than the terminal: %q", text)
					}
				}
			})
		})
	}
}
