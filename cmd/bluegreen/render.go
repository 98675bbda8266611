package main

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// table writes rows with aligned columns.
func table(out io.Writer, rows [][]string) {
	var b bytes.Buffer
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	_ = w.Flush()
	for line := range strings.Lines(b.String()) {
		fmt.Fprintln(out, strings.TrimRight(line, " \n"))
	}
}

// count formats a number of processes.
func count(n int) string { return view.Count(n) }

// channelLine summarizes the state of a channel in one line.
func channelLine(ch *sdk.Channel) string {
	if !ch.IsActive() {
		return fmt.Sprintf("%s  revision %d  idle  %s", ch.Name, ch.Revision, strings.Join(ch.Services, ", "))
	}
	return fmt.Sprintf("%s  revision %d  active  blue %s %s, green %s %s", ch.Name, ch.Revision,
		view.Percent(ch.Share, sdk.Blue), ch.Stage.Blue, view.Percent(ch.Share, sdk.Green), ch.Stage.Green)
}

func (a *app) showCertificate(c *store.Certificate) error {
	if a.machine() {
		return a.value(c)
	}
	writeCertificate(a.streams.Out, c, true)
	return nil
}

func certificateLine(c *store.Certificate) string {
	state := "drained: safe to restart"
	switch {
	case c.Revoked != nil:
		state = "REVOKED at " + stamp(c.Revoked.At)
	case !c.Drained:
		state = "FORCED, not drained"
	}
	return fmt.Sprintf("%s/%s  %s  (revision %d, %s, by %s, quiet for %s)", c.Channel, c.Color, state, c.Revision, stamp(c.At), c.By, c.Quiet)
}

// writeCertificate prints a certificate. If roster is false, it prints only the problems and not
// the processes.
func writeCertificate(out io.Writer, c *store.Certificate, roster bool) {
	fmt.Fprintln(out, certificateLine(c))
	for _, f := range c.Forced {
		fmt.Fprintln(out, "  forced:", f)
	}
	if c.Revoked != nil {
		for _, h := range c.Revoked.Why {
			fmt.Fprintln(out, " ", h)
		}
	} else {
		for _, text := range c.Uncovered {
			fmt.Fprintln(out, "  not covered:", text)
		}
	}
	if !roster {
		return
	}
	rows := [][]string{{"  SERVICE", "COLOUR", "PROCESS", "BOOT", "VERSION", "CONVERGED", "IN FLIGHT", "STARTS", "REPORT"}}
	for _, e := range c.Roster {
		rows = append(rows, []string{
			"  " + e.Service, e.Color.String(), fmt.Sprintf("%s:%d", e.Host, e.PID), e.Boot, dash(e.Version),
			fmt.Sprint(e.Converged), fmt.Sprint(e.InFlight), fmt.Sprint(e.Starts), fmt.Sprintf("#%d", e.Seq),
		})
	}
	table(out, rows)
}

func stamp(t time.Time) string { return view.Stamp(t) }

func dash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

// writeStatus prints the state of a channel: its rules, certificates and processes, and the
// blockers of the next step.
func writeStatus(out io.Writer, st *store.Status) {
	ch := st.Channel
	rows := [][]string{
		{"Channel:", ch.Name},
		{"State:", fmt.Sprintf("%s, revision %d", ch.State, ch.Revision)},
	}
	if ch.Publish.By != "" {
		rows = append(rows, []string{"Published:", fmt.Sprintf("%s by %s: %s", stamp(ch.Publish.At), ch.Publish.By, ch.Publish.Note)})
	}
	if ch.Release.ID != "" || ch.Release.Stable != sdk.Neutral {
		rows = append(rows, []string{"Release:", strings.TrimSpace(ch.Release.ID + " stable " + ch.Release.Stable.String())})
	}
	rows = append(rows, []string{"Services:", strings.Join(ch.Services, ", ")})
	if ch.IsActive() {
		rows = append(rows, []string{"When empty:", string(ch.WhenEmpty)})
	}
	rows = append(rows, []string{"Converged:", fmt.Sprintf("%d of %s", st.Converged, count(st.Expected()))})
	if st.Unreadable != "" {
		rows = append(rows, []string{"Agents:", "UNREADABLE: " + st.Unreadable})
	}
	table(out, rows)
	writeColors(out, st)
	writeProcesses(out, st)
	if len(st.Differences) > 0 {
		fmt.Fprintf(out, "\nWhat the new code on %s changes\n", ch.Gray())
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
		rows = append(rows, []string{c.String(), share, ch.StageOf(c).String(), fmt.Sprint(n), dash(view.Versions(st.Processes, c)), fmt.Sprint(inFlight), certificateWord(st, c)})
	}
	table(out, rows)
	for _, c := range st.Certificates {
		if c.Revoked != nil || !c.Drained {
			writeCertificate(out, c, false)
		}
	}
}

func certificateWord(st *store.Status, color sdk.Color) string {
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
		fmt.Fprintln(out, "\nno process of the channel reports")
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
			mark, p.Service, cmp.Or(p.Lane, p.Color.String()), fmt.Sprintf("%s:%d", p.Host, p.PID), p.Boot, dash(p.Version), fmt.Sprint(p.Revision),
			fmt.Sprintf("%d:%d", p.InFlight.Blue, p.InFlight.Green), fmt.Sprintf("%d:%d", p.Starts.Blue, p.Starts.Green), text,
		})
	}
	table(out, rows)
	if st.Others > 0 {
		fmt.Fprintf(out, "and %s outside the channel\n", count(st.Others))
	}
}
