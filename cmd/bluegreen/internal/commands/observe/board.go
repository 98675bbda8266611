package observe

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxShownChanges is the number of changes of a release that a board shows.
const maxShownChanges = 5

// summarizeBoard returns the board in one line, without values that change with time alone.
func summarizeBoard(b *view.Board) string {
	ch := b.Channel
	parts := []string{fmt.Sprintf("%s: %s, revision %d", ch.Name, ch.State, ch.Revision)}
	if ch.IsActive() {
		parts = append(parts, fmt.Sprintf("blue %s %s, green %s %s", view.Percent(ch.Share, sdk.Blue), ch.Stage.Blue, view.Percent(ch.Share, sdk.Green), ch.Stage.Green))
	}
	parts = append(parts, fmt.Sprintf("converged %d of %d", b.Converged, b.Expected()))
	if rec := b.Release; rec != nil {
		parts = append(parts, summarizeRelease(b, false))
		if exit.WaitsForOperator(rec.State.Status) {
			parts = append(parts, fmt.Sprintf("possible commands: %s", printer.FormatCommandList(b.Legal())))
		}
		if b.Unattended != "" {
			parts = append(parts, "problem: "+b.Unattended)
		}
	}
	if b.Health != nil {
		parts = append(parts, "health: "+strings.ReplaceAll(string(b.Health.State), "-", " "))
	}
	if len(b.Holds) > 0 {
		parts = append(parts, fmt.Sprintf("blocked by %s", b.Holds[0]))
		if n := len(b.Holds) - 1; n > 0 {
			parts = append(parts, fmt.Sprintf("and %d more", n))
		}
	}
	return strings.Join(parts, "; ")
}

// summarizeRelease describes the progress of a release. If left is set, it includes the remaining times.
func summarizeRelease(b *view.Board, left bool) string {
	rec := b.Release
	text := fmt.Sprintf("%s is %s", rec.Release(), rec.State.StatusText())
	if !rec.State.Over() {
		text += fmt.Sprintf(", step %d of %d: %s", rec.State.At+1, len(rec.Machine().Steps(rec.State)), rec.Step())
	}
	if left && b.HoldLeft > 0 {
		text += fmt.Sprintf(", %s left", b.HoldLeft)
	}
	if b.WaitsFor != "" {
		text += ", waiting: " + b.WaitsFor
		if left {
			text += fmt.Sprintf(", %s left", b.WaitLeft)
		}
	}
	if rec.State.Why != "" && (!left || !rec.IsReasonShownBy(b.Health)) { // the whole board begins with the verdict
		text += ", because " + rec.State.Why
	}
	return text
}

// writeBoard writes the board as text. If all is set, it includes all steps, for output that can
// scroll.
func writeBoard(out io.Writer, b *view.Board, all bool) {
	printer.WriteHealth(out, printer.FormatVerdict(b.Health, b.Verdict(), b.Release), b.Release)
	if run.IsByHand(b.Release, b.Channel) {
		fmt.Fprintln(out, "A manual release is in progress")
		if next := b.Legal(); len(next) > 0 {
			fmt.Fprintf(out, "possible commands: %s\n", printer.FormatCommandList(next))
		}
	} else if rec := b.Release; rec != nil {
		fmt.Fprintf(out, "Release %s\n", summarizeRelease(b, true))
		if text := rec.RemainingWorkText(); text != "" {
			fmt.Fprintf(out, "warning: %s\n", text)
		}
		if b.Unattended != "" {
			fmt.Fprintf(out, "problem: %s\n", b.Unattended)
		}
		if next := b.Legal(); len(next) > 0 {
			fmt.Fprintf(out, "possible commands: %s\n", printer.FormatCommandList(next))
		}
		if gates := rec.Gates(); len(gates) > 0 && !rec.State.Over() {
			fmt.Fprintf(out, "gates of the current step: %s\n", strings.Join(gates, ", "))
		}
		for _, o := range rec.Overrides {
			fmt.Fprintln(out, o)
		}
		printer.WriteSteps(out, rec.Machine().Steps(rec.State), rec.State.At, all)
		fmt.Fprintln(out)
	}
	writeChannelStatus(out, b.Status)
	if m := b.Measured; m != nil && b.Channel.IsActive() {
		fmt.Fprintf(out, "\nblue: wanted %s, measured %s of %d requests per minute at revision %d (from the reports received so far)\n",
			view.Percent(b.Channel.Share, sdk.Blue), view.Percent(sdk.PerColor[int]{Blue: int(m.Blue), Green: int(m.Green)}, sdk.Blue), m.Blue+m.Green, b.Channel.Revision)
	}
	if b.Release != nil {
		writeReleaseLog(out, b.Release.Log)
	}
}

// writeReleaseLog prints the last changes of a release, with their authors and results.
func writeReleaseLog(out io.Writer, log []run.Change) {
	if len(log) == 0 {
		return
	}
	fmt.Fprintln(out, "\nCommands")
	var rows [][]string
	for _, c := range slices.Backward(log[max(0, len(log)-maxShownChanges):]) {
		rows = append(rows, []string{"  " + c.At.UTC().Format(time.TimeOnly), c.By, string(c.Input), c.Step, "→ " + string(c.Status), c.Why})
	}
	printer.WriteTable(out, rows)
}

// writeChannelStatus prints the state of a channel: its rules, certificates and processes, and the
// blockers of the next step.
func writeChannelStatus(out io.Writer, st *store.Status) {
	ch := st.Channel
	rows := [][]string{
		{"Channel:", ch.Name},
		{"State:", fmt.Sprintf("%s, revision %d", ch.State, ch.Revision)},
	}
	if ch.Publish.By != "" {
		rows = append(rows, []string{"Published:", fmt.Sprintf("%s by %s: %s", view.Stamp(ch.Publish.At), ch.Publish.By, ch.Publish.Note)})
	}
	if ch.Release.ID != "" || ch.Release.Stable != sdk.Neutral {
		rows = append(rows, []string{"Release:", strings.TrimSpace(ch.Release.ID + " stable " + ch.Release.Stable.String())})
	}
	rows = append(rows, []string{"Services:", strings.Join(ch.Services, ", ")})
	if ch.IsActive() {
		rows = append(rows, []string{"When empty:", string(ch.WhenEmpty)})
	}
	rows = append(rows, []string{"Converged:", fmt.Sprintf("%d of %s", st.Converged, view.Count(st.Expected()))})
	if st.Unreadable != "" {
		rows = append(rows, []string{"Agents:", "UNREADABLE: " + st.Unreadable})
	}
	printer.WriteTable(out, rows)
	writeColors(out, st)
	writeProcesses(out, st)
	if len(st.Differences) > 0 {
		fmt.Fprintf(out, "\nChanges in the new code on %s\n", ch.Gray())
		for _, d := range st.Differences {
			fmt.Fprintln(out, " ", d)
		}
	}
	if len(st.Holds) > 0 {
		fmt.Fprintln(out, "\nBlockers of the next step")
		for _, h := range st.Holds {
			fmt.Fprintln(out, "  ✗", h)
		}
	}
}

func writeColors(out io.Writer, st *store.Status) {
	ch := st.Channel
	fmt.Fprintln(out)
	rows := [][]string{{"COLOUR", "SHARE", "STAGE", "PROCESSES", "VERSIONS", "IN FLIGHT", "CERTIFICATE"}}
	for _, c := range sdk.Colors {
		n, inFlight := 0, int64(0)
		for _, p := range st.Processes {
			inFlight += p.InFlight.Of(c)
			if p.Color == c {
				n++
			}
		}
		share := "-"
		if ch.IsActive() {
			share = view.Percent(ch.Share, c)
		}
		rows = append(rows, []string{c.String(), share, ch.StageOf(c).String(), fmt.Sprint(n), printer.DashIfEmpty(view.Versions(st.Processes, c)), fmt.Sprint(inFlight), certificateState(st, c)})
	}
	printer.WriteTable(out, rows)
	for _, c := range st.Certificates {
		if c.Revoked != nil || !c.Drained || c.RemainingWork() != "" {
			printer.WriteCertificate(out, c, false)
		}
	}
}

func certificateState(st *store.Status, color sdk.Color) string {
	for _, c := range st.Certificates {
		switch {
		case c.Color != color:
		case c.Revoked != nil:
			return "REVOKED"
		case !c.Drained:
			return "forced"
		default:
			return "drained"
		}
	}
	return "-"
}

func writeProcesses(out io.Writer, st *store.Status) {
	if len(st.Processes) == 0 {
		fmt.Fprintln(out, "\nno process of the channel has sent a report")
		return
	}
	fmt.Fprintln(out)
	rows := [][]string{{"", "SERVICE", "COLOUR", "PROCESS", "BOOT", "VERSION", "REVISION", "IN FLIGHT b:g", "STARTS b:g", "NOTE"}}
	for _, p := range st.Processes {
		mark, note := "✓", append(slices.Clone(p.Blind), p.Problems...)
		if !p.Converged {
			mark = "✗"
		}
		text := strings.Join(note, "; ")
		if len(p.Blind) > 0 {
			text = "blind: " + text
		}
		rows = append(rows, []string{
			mark, p.Service, cmp.Or(p.Lane, p.Color.String()), fmt.Sprintf("%s:%d", p.Host, p.PID), p.Boot, printer.DashIfEmpty(p.Version), fmt.Sprint(p.Revision),
			fmt.Sprintf("%d:%d", p.InFlight.Blue, p.InFlight.Green), fmt.Sprintf("%d:%d", p.Starts.Blue, p.Starts.Green), text,
		})
	}
	printer.WriteTable(out, rows)
	if st.Others > 0 {
		fmt.Fprintf(out, "and %s outside the channel\n", view.Count(st.Others))
	}
}
