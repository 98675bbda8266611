package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// logLines is the number of changes of a release that a board shows.
const logLines = 5

func (a *app) getCommand() *cobra.Command {
	var watch bool
	cmd := &cobra.Command{
		Use: "get [CHANNEL]", Short: "Show a channel: release, rules, processes, certificates; without a name, all channels",
		Long: `Get shows the state of a channel: the health of the new code, the release with its steps and
the remaining hold time, the wanted and the measured traffic split, the processes of each
colour with their versions, what blocks a step, and the latest commands.

With --watch it updates the terminal in place; other outputs get one line for each change.
It ends with the release, with the exit code of status. Without a release it runs until
it is interrupted.`,
		Args: upTo(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0 && watch:
				return usagef("get: --watch needs a channel")
			case len(args) == 0:
				return a.list(cmd.Context())
			}
			return a.withStore(cmd.Context(), func(s *store.Store, _ *Connection) error {
				w := &watcher{app: a, Watcher: view.NewWatcher(s, args[0])}
				if watch {
					return w.watch(cmd.Context())
				}
				b, err := w.Look(cmd.Context())
				if err != nil {
					return err
				}
				if a.machine() {
					return a.value(b)
				}
				writeBoard(a.streams.Out, b, true)
				return nil
			})
		},
	}
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "update after each change, until the release has ended")
	return a.waits.add(cmd)
}

// watcher shows the board of one channel repeatedly.
type watcher struct {
	*view.Watcher
	app   *app
	began bool // the watcher has seen a release that was not over
}

// watch shows the channel until the release is over or ctx ends.
func (w *watcher) watch(ctx context.Context) error {
	w.app.pulse.stop() // the pulse would write into the board
	show, end := w.lines()
	switch {
	case w.app.machine():
		show, end = w.values()
	case w.app.streams.Terminal != nil:
		show, end = w.screen()
	}
	defer end()
	for {
		b, err := w.Look(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err := show(b, err); err != nil {
			return err
		}
		if err == nil && b.Release != nil {
			if over := b.Release.State.Over(); over && w.began {
				return unfinished(b.Release, nil)
			} else if !over {
				w.began = true
			}
		}
		t := time.NewTimer(w.app.waits.poll)
		select {
		case <-ctx.Done():
			t.Stop()
			return nil
		case <-t.C:
		}
	}
}

// display shows a board, or the error if the board could not be read.
type display func(b *view.Board, err error) error

// values returns a display that writes one value per change and stops at an error.
func (w *watcher) values() (display, func()) {
	last := ""
	return func(b *view.Board, err error) error {
		if err != nil {
			return err
		}
		still := *b
		still.HoldLeft, still.WaitLeft = 0, 0 // time alone is not a change
		var text bytes.Buffer
		if err := encode(&text, formJSON, &still); err != nil || text.String() == last {
			return err
		}
		last = text.String()
		return w.app.value(b)
	}, func() {}
}

// lines returns a display that writes one line per change, with the time.
func (w *watcher) lines() (display, func()) {
	last := ""
	return func(b *view.Board, err error) error {
		text := ""
		if err != nil {
			text = "error: " + err.Error() // the error may be temporary
		} else {
			text = boardLine(b)
		}
		if text != last {
			w.app.printf("%s  %s\n", stamp(time.Now()), text)
			last = text
		}
		return nil
	}, func() {}
}

// Escape sequences for terminals.
const (
	hideCursor = "\x1b[?25l"
	showCursor = "\x1b[?25h"
	home       = "\x1b[H\x1b[2J"
	restOfLine = "\x1b[K"
	restOfAll  = "\x1b[J"
)

// screen returns a display that draws the board in place.
func (w *watcher) screen() (display, func()) {
	last := ""
	w.app.printf("%s%s", hideCursor, home)
	return func(b *view.Board, err error) error {
		var text bytes.Buffer
		if err != nil {
			fmt.Fprintln(&text, "error:", err)
		} else {
			writeBoard(&text, b, false)
		}
		columns, rows := w.app.streams.Terminal()
		drawn := fit(text.String(), columns, rows)
		if drawn != last {
			w.app.printf("\x1b[H%s%s", drawn, restOfAll)
			last = drawn
		}
		return nil
	}, func() { w.app.printf("%s", showCursor) }
}

// fit cuts a text to the size of a terminal; 0 means unlimited.
func fit(text string, columns, rows int) string {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if rows > 2 && len(lines) >= rows {
		more := len(lines) - (rows - 2)
		lines = append(lines[:rows-2:rows-2], fmt.Sprintf("… and %d lines more; a higher terminal shows them", more))
	}
	var b strings.Builder
	for _, line := range lines {
		if r := []rune(line); columns > 1 && len(r) > columns {
			line = string(r[:columns-1]) + "…"
		}
		b.WriteString(line + restOfLine + "\n")
	}
	return b.String()
}

// boardLine returns the board in one line, without values that change with time alone.
func boardLine(b *view.Board) string {
	ch := b.Channel
	parts := []string{fmt.Sprintf("%s: %s, revision %d", ch.Name, ch.State, ch.Revision)}
	if ch.IsActive() {
		parts = append(parts, fmt.Sprintf("blue %s %s, green %s %s", view.Percent(ch.Share, sdk.Blue), ch.Stage.Blue, view.Percent(ch.Share, sdk.Green), ch.Stage.Green))
	}
	parts = append(parts, fmt.Sprintf("converged %d of %d", b.Converged, b.Expected()))
	if rec := b.Release; rec != nil {
		parts = append(parts, releaseLine(b, false))
		if needsPerson(rec.State.Status) {
			parts = append(parts, fmt.Sprintf("possible commands: %s", inputs(b.Legal())))
		}
		if b.Unattended != "" {
			parts = append(parts, "problem: "+b.Unattended)
		}
	}
	if b.Health != nil {
		parts = append(parts, "health: "+strings.ReplaceAll(string(b.Health.State), "-", " "))
	}
	if len(b.Holds) > 0 {
		parts = append(parts, fmt.Sprintf("held by %s", b.Holds[0]))
		if n := len(b.Holds) - 1; n > 0 {
			parts = append(parts, fmt.Sprintf("and %d more", n))
		}
	}
	return strings.Join(parts, "; ")
}

// releaseLine describes the progress of a release. If left is set, it includes the remaining times.
func releaseLine(b *view.Board, left bool) string {
	rec := b.Release
	text := fmt.Sprintf("%s is %s", rec.Release(), rec.State.StatusText())
	if !rec.State.Over() {
		text += fmt.Sprintf(", step %d of %d: %s", rec.State.At+1, len(rec.Machine().Steps(rec.State)), rec.Step())
	}
	if left && b.HoldLeft > 0 {
		text += fmt.Sprintf(", %s left", b.HoldLeft)
	}
	if b.WaitsFor != "" {
		text += ", waits: " + b.WaitsFor
		if left {
			text += fmt.Sprintf(", %s left", b.WaitLeft)
		}
	}
	if rec.State.Why != "" {
		text += ", because " + rec.State.Why
	}
	return text
}

func inputs(legal []run.Input) string {
	var words []string
	for _, in := range legal {
		words = append(words, string(in))
	}
	return strings.Join(words, ", ")
}

// writeBoard writes the board as text. If all is set, it includes all steps, for output that can
// scroll.
func writeBoard(out io.Writer, b *view.Board, all bool) {
	writeHealth(out, b.Verdict(), b.Release)
	if rec := b.Release; rec != nil {
		fmt.Fprintf(out, "Release %s\n", releaseLine(b, true))
		if b.Unattended != "" {
			fmt.Fprintf(out, "problem: %s\n", b.Unattended)
		}
		if next := b.Legal(); len(next) > 0 {
			fmt.Fprintf(out, "possible commands: %s\n", inputs(next))
		}
		if gates := rec.Gates(); len(gates) > 0 && !rec.State.Over() {
			fmt.Fprintf(out, "gates of the step: %s\n", strings.Join(gates, ", "))
		}
		for _, o := range rec.Overrides {
			fmt.Fprintln(out, o)
		}
		writeSteps(out, rec.Machine().Steps(rec.State), rec.State.At, all)
		fmt.Fprintln(out)
	}
	writeStatus(out, b.Status)
	if m := b.Measured; m != nil && b.Channel.IsActive() {
		fmt.Fprintf(out, "\nblue: wanted %s, measured %s of %d requests a minute under revision %d, as far as reported\n",
			view.Percent(b.Channel.Share, sdk.Blue), view.Percent(sdk.PerColor[int]{Blue: int(m.Blue), Green: int(m.Green)}, sdk.Blue), m.Blue+m.Green, b.Channel.Revision)
	}
	if b.Release != nil {
		writeLog(out, b.Release.Log)
	}
}

// writeHealth prints the verdict on the new code, if there is one, and announces the last chance to abort.
// rec may be nil.
func writeHealth(out io.Writer, verdict string, rec *run.Record) {
	if verdict != "" {
		fmt.Fprintf(out, "health: %s\n", verdict)
	}
	if rec != nil && rec.IsLastChanceToAbort() {
		fmt.Fprintln(out, run.LastChance)
	}
}

// writeSteps prints the steps with their marks. Unless all is set, it prints each phase other than
// the present one as one line.
func writeSteps(out io.Writer, steps []plan.Step, at int, all bool) {
	present := steps[min(max(at, 0), len(steps)-1)].Phase
	var rows [][]string
	for i := 0; i < len(steps); {
		phase, end := steps[i].Phase, i
		for end < len(steps) && steps[end].Phase == phase {
			end++
		}
		if !all && phase != present {
			which := fmt.Sprint(end)
			if i+1 < end {
				which = fmt.Sprintf("%d-%d", i+1, end)
			}
			rows = append(rows, []string{stepMark(end-1, at), which, string(phase)})
		} else {
			for j := i; j < end; j++ {
				name := ""
				if j == i {
					name = string(phase)
				}
				rows = append(rows, []string{stepMark(j, at), fmt.Sprint(j + 1), name, steps[j].String(), after(steps[j])})
			}
		}
		i = end
	}
	table(out, rows)
}

func stepMark(i, at int) string {
	switch {
	case i < at:
		return "✓"
	case i == at:
		return "▶"
	}
	return " "
}

// writeLog prints the last changes of a release, with their authors and results.
func writeLog(out io.Writer, log []run.Change) {
	if len(log) == 0 {
		return
	}
	fmt.Fprintln(out, "\nCommands")
	var rows [][]string
	for _, c := range slices.Backward(log[max(0, len(log)-logLines):]) {
		rows = append(rows, []string{"  " + c.At.UTC().Format(time.TimeOnly), c.By, string(c.Input), c.Step, "→ " + string(c.Status), c.Why})
	}
	table(out, rows)
}
