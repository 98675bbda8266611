package observe

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The number of events and of steps that a board shows.
const maxShownEvents, maxShownSteps = 5, 5

// summarizeBoard returns the board in one line, without values that change with time alone.
func summarizeBoard(b *status.Board) string {
	ch := b.Channel
	parts := []string{fmt.Sprintf("%s: %s, revision %d", ch.Name, ch.State, ch.Revision)}
	if ch.IsActive() {
		parts = append(parts, fmt.Sprintf("blue %s %s, green %s %s", ramp.Percent(ch.Share, sdk.Blue), ch.Stage.Blue, ramp.Percent(ch.Share, sdk.Green), ch.Stage.Green))
	}
	parts = append(parts, fmt.Sprintf("converged %d of %d", b.Converged, b.Expected()))
	if b.Timeline != nil {
		parts = append(parts, summarizeRelease(b)...)
	}
	if b.Health != nil && b.Health.State == verdict.Healthy {
		parts = append(parts, "health: healthy "+b.Health.Scope())
	} else if b.Health != nil {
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

// summarizeRelease returns the parts of that line for the release.
func summarizeRelease(b *status.Board) []string {
	t := b.Timeline
	parts := []string{strings.TrimSuffix(fmt.Sprintf("%s is %s, %s", b.Release.Release(), t.State, t.Position()), ", ")}
	add := func(label, text string) {
		if text != "" {
			parts = append(parts, label+" "+status.OneLine(text))
		}
	}
	add("because", t.Reason.String())
	add("waiting:", b.WaitsFor.String())
	add("users:", strings.ReplaceAll(string(t.Users.State), "-", " "))
	add("next:", t.Next.Text(b.Channel.Name))
	if t.Next.Command == "" {
		add("problem:", b.Unattended.String())
	}
	return parts
}

// writeBoard writes the board as text, with trouble first. During a release, it leaves out what is well unless isVerbose is set.
func writeBoard(out io.Writer, b *status.Board, isVerbose bool) {
	if record.IsByHand(b.Release, b.Channel) {
		writeManualRelease(out, b)
	} else if b.Timeline != nil {
		writeRelease(out, b, isVerbose)
	}
	if b.Timeline == nil {
		printer.WriteContention(out, b.Contention)
	}
	isRunning := b.Timeline != nil && !b.Release.State.Over()
	writeChannelStatus(out, b.Status, isRunning && !isVerbose)
	if m := b.Measured; m != nil && b.Channel.IsActive() {
		fmt.Fprintf(out, "\nblue: wanted %s, measured %s of %d requests per minute that the SDK has routed at revision %d; calls from clients without it are not included\n",
			ramp.Percent(b.Channel.Share, sdk.Blue), ramp.Percent(sdk.PerColor[int]{Blue: int(m.Blue), Green: int(m.Green)}, sdk.Blue), m.Blue+m.Green, b.Channel.Revision)
	}
	if b.Timeline != nil {
		writeEvents(out, b.Timeline)
	}
}

func writeManualRelease(out io.Writer, b *status.Board) {
	if b.Health != nil {
		printer.WriteFact(out, "health", b.Verdict().String())
		printer.WriteFurtherFindings(out, b.Health)
	}
	fmt.Fprintln(out, "A manual release is in progress")
	printer.WriteFact(out, "possible commands", printer.FormatCommandList(record.Offered(b.Legal())))
}

func writeRelease(out io.Writer, b *status.Board, isVerbose bool) {
	printer.WriteSummary(out, b, isVerbose)
	isRunning := !b.Release.State.Over()
	if isRunning {
		printer.WriteFact(out, "gates of the current step", strings.Join(b.Release.Gates(), ", "))
	}
	switch {
	case isVerbose:
		printer.WriteSteps(out, b.Timeline, len(b.Timeline.Steps))
	case isRunning:
		printer.WriteSteps(out, b.Timeline, maxShownSteps)
	}
	fmt.Fprintln(out)
}

// writeEvents prints the last events of a release, without the reason that the board begins with.
func writeEvents(out io.Writer, t *timeline.Timeline) {
	fmt.Fprintln(out, "\nEvents")
	log := printer.Log{Out: out}
	for _, e := range t.Events[max(0, len(t.Events)-maxShownEvents):] {
		if t.Reason.EndsWith(e.Detail) {
			e.Detail = message.Message{}
		}
		log.WriteEvent(e)
	}
}

// writeChannelStatus prints the state of a channel: the blockers of the next step, its rules, certificates and
// processes. isShort leaves out the processes without a problem.
func writeChannelStatus(out io.Writer, st *store.Status, isShort bool) {
	ch := st.Channel
	if len(st.Holds) > 0 {
		fmt.Fprintln(out, "Blockers of the next step")
		for _, h := range st.Holds {
			fmt.Fprintln(out, "  ✗", printer.LocalTimes(h.String()))
		}
		fmt.Fprintln(out)
	}
	rows := [][]string{
		{"Channel:", ch.Name},
		{"State:", fmt.Sprintf("%s, revision %d", ch.State, ch.Revision)},
	}
	if ch.Publish.By != "" {
		rows = append(rows, []string{"Published:", fmt.Sprintf("%s by %s: %s", message.Stamp(ch.Publish.At), ch.Publish.By, describePublish(ch))})
	}
	if ch.Release.ID != "" || ch.Release.Stable != sdk.Neutral {
		rows = append(rows, []string{"Release:", strings.TrimSpace(ch.Release.ID + " stable " + ch.Release.Stable.String())})
	}
	rows = append(rows, []string{"Services:", strings.Join(ch.Services, ", ")})
	if versions := status.RunningVersions(st); versions != "" {
		rows = append(rows, []string{"Versions:", status.OneLine(versions)})
	}
	if ch.IsActive() {
		rows = append(rows, []string{"When empty:", string(ch.WhenEmpty)})
	}
	rows = append(rows, []string{"Converged:", fmt.Sprintf("%d of %s", st.Converged, status.Count(st.Expected()))})
	if !st.Unreadable.IsZero() {
		rows = append(rows, []string{"Agents:", "UNREADABLE: " + st.Unreadable.String()})
	}
	printer.WriteTable(out, rows)
	writeColors(out, st, isShort)
	writeProcesses(out, st, isShort)
	if len(st.Differences) > 0 {
		fmt.Fprintf(out, "\nChanges in the new code on %s\n", ch.Gray())
		for _, d := range st.Differences {
			fmt.Fprintln(out, " ", d)
		}
	}
}

func writeColors(out io.Writer, st *store.Status, isShort bool) {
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
			share = ramp.Percent(ch.Share, c)
		}
		versions := summarizeVersions(st.Processes, c, isShort)
		rows = append(rows, []string{c.String(), share, ch.StageOf(c).String(), fmt.Sprint(n), versions, fmt.Sprint(inFlight), certificateState(st, c)})
	}
	printer.WriteTable(out, rows)
	for _, c := range st.Certificates {
		if c.State() != "drained" {
			printer.WriteCertificate(out, c, false)
		}
	}
}

// summarizeVersions counts the versions of a colour. More than an old and a new one say nothing without their
// services, so it then refers to the table of services or that of processes.
func summarizeVersions(processes []store.Process, color sdk.Color, isShort bool) string {
	versions := map[string]bool{}
	for _, p := range processes {
		if p.Color == color {
			versions[p.Version] = true
		}
	}
	switch {
	case len(versions) > 2 && isShort:
		return "see above"
	case len(versions) > 2:
		return "see below"
	}
	return printer.DashIfEmpty(status.Versions(processes, color))
}

func certificateState(st *store.Status, color sdk.Color) string {
	for _, c := range st.Certificates {
		switch {
		case c.Color != color:
		case c.Revoked != nil:
			return strings.ToUpper(c.State())
		default:
			return c.State()
		}
	}
	return "-"
}

func writeProcesses(out io.Writer, st *store.Status, isShort bool) {
	if len(st.Processes) == 0 {
		fmt.Fprintln(out, "\nno process of the channel has sent a report")
		return
	}
	fmt.Fprintln(out)
	rows := [][]string{{"", "SERVICE", "COLOUR", "PROCESS", "BOOT ID", "VERSION", "REVISION", "IN FLIGHT", "REQUESTS SO FAR", "NOTE"}}
	shown := slices.DeleteFunc(slices.Clone(st.Processes), isWell)
	if !isShort {
		shown = append(shown, slices.DeleteFunc(slices.Clone(st.Processes), func(p store.Process) bool { return !isWell(p) })...)
	}
	for _, p := range shown {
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
			formatCounts(p.InFlight), formatCounts(p.Starts), text,
		})
	}
	if len(rows) > 1 {
		printer.WriteTable(out, rows)
	}
	if hidden := len(st.Processes) + 1 - len(rows); hidden > 0 {
		fmt.Fprintf(out, "%s without a problem; --verbose lists them\n", status.Count(hidden))
	}
	if st.Others > 0 {
		fmt.Fprintf(out, "and %s outside the channel\n", status.Count(st.Others))
	}
}

// isWell reports whether a process follows the rules, has a colour or a lane, and reports no problem.
func isWell(p store.Process) bool {
	return p.Converged && len(p.Blind)+len(p.Problems) == 0 && (p.Color != sdk.Neutral || p.Lane != "")
}

// formatCounts names the colours that have requests.
func formatCounts(counts sdk.PerColor[int64]) string {
	var parts []string
	for _, color := range sdk.Colors {
		if n := counts.Of(color); n != 0 {
			parts = append(parts, fmt.Sprint(n, " ", color))
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "0")
}
