package printer

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// FormatCommandList lists the commands that an operator can give to a release.
func FormatCommandList(legal []record.Input) string {
	var words []string
	for _, in := range legal {
		words = append(words, string(in))
	}
	return strings.Join(words, ", ")
}

// WriteFact writes one line with a label, unless the text is empty.
func WriteFact(out io.Writer, label, text string) {
	if text != "" {
		fmt.Fprintf(out, "%s: %s\n", label, LocalTimes(status.OneLine(text)))
	}
}

// WriteSummary writes the state of a release, then its trouble, then what it does, and last what an operator can do.
// Unless isVerbose is set, long lists are cut, and an aborted release takes five lines.
func WriteSummary(out io.Writer, b *status.Board, isVerbose bool) {
	rec := b.Release
	t := b.Timeline
	if isAborted := rec.State.Status == record.Aborted || rec.State.Over() && rec.HasOwnRollback(); isAborted && !isVerbose {
		writeAborted(out, b)
		return
	}
	fmt.Fprintln(out, formatState(b))
	if pause := describePause(rec); pause != "" {
		fmt.Fprintln(out, "paused", status.OneLine(pause))
	}
	if !t.Reason.IsZero() {
		fmt.Fprintf(out, "because %s\n", LocalTimes(t.Reason.String()))
	}
	WriteCause(out, rec)
	WriteSuspicion(out, t)
	writeProblems(out, b, isVerbose)
	WriteFact(out, "users", t.Users.Text.String())
	WriteFact(out, "health", t.Verdict.String())
	writeAtMost(out, maxListLines, isVerbose, func(out io.Writer) {
		if t.Health != nil {
			WriteFurtherFindings(out, t.Health)
		}
	})
	writeAtMost(out, maxListLines, isVerbose, func(out io.Writer) {
		for _, gap := range rec.Facts.Gaps {
			WriteFact(out, "not controlled", gap.Text.String())
		}
	})
	for _, o := range rec.Overrides {
		fmt.Fprintln(out, o)
	}
	if position := t.Position(); position != "" {
		fmt.Fprintln(out, position)
	}
	WriteFact(out, "until", FormatUntil(t))
	WriteBlocked(out, rec.Channel, t.Blocked, isVerbose)
	WriteFact(out, "traffic", t.Traffic.String())
	WriteFact(out, "time left", FormatTimeLeft(t))
	services := t.Services
	services.Advice = message.Message{} // it must follow also a table that is cut
	writeAtMost(out, maxServiceLines, isVerbose, func(out io.Writer) {
		if isVerbose || rec.State.Over() {
			WriteServices(out, services)
		} else {
			writeServicesBriefly(out, services)
		}
	})
	WriteFact(out, "hint", t.Services.Advice.String())
	if !t.LastChance.IsZero() {
		fmt.Fprintln(out, t.LastChance)
	}
	WriteContention(out, b.Contention)
	writeNext(out, rec.Channel, t)
}

func formatState(b *status.Board) string {
	rec := b.Release
	when := LocalTimes(message.Stamp(rec.Since))
	if rec.State.Status == record.Completed {
		when += formatSeconds(", after ", rec.Since.Sub(rec.Summary().Began))
	}
	if by := rec.Summary().By; by != "" && !rec.State.Over() {
		when += ", begun by " + status.OneLine(by)
	}
	return fmt.Sprintf("%s: release %s %s (%s)", rec.Channel, rec.Release(), describeState(rec, b.Timeline), when)
}

// describeState returns the words that follow the name of a release, such as "is paused".
func describeState(rec *record.Record, t *timeline.Timeline) string {
	if rec.State.Status == record.Failed {
		return "has " + t.State.String()
	}
	return "is " + t.State.String()
}

// writeAborted writes what has happened, what it has cost, the cause, where the traffic is, and what to do. Only a
// problem that the abort has not ended adds lines.
func writeAborted(out io.Writer, b *status.Board) {
	rec, t := b.Release, b.Timeline
	state := formatState(b)
	if !t.Reason.IsZero() {
		state += ", because " + LocalTimes(status.OneLine(t.Reason.String()))
	}
	fmt.Fprintln(out, state)
	cost := t.Cost
	if cost.IsZero() || t.Users.Suffer() {
		cost = t.Users.Text
	}
	WriteFact(out, "users", cost.String())
	if c := rec.Facts.Cause; c != nil {
		text := rec.CauseText().String()
		if len(c.Examples) > 0 {
			text += "; example: " + c.Examples[0].String()
		}
		WriteFact(out, "cause", text)
	}
	if rec.State.Over() {
		WriteFact(out, "traffic", "both colours serve again, with the old code")
	} else {
		WriteFact(out, "traffic", t.Traffic.String())
	}
	writeProblems(out, b, false)
	WriteContention(out, b.Contention)
	writeNext(out, rec.Channel, t)
}

// writeProblems writes what an operator must know apart from the verdict.
func writeProblems(out io.Writer, b *status.Board, isVerbose bool) {
	rec := b.Release
	if b.Timeline.Next.Command == "" || rec.ParsedPlan().Deploy.Controller != nil { // otherwise the next action covers it
		WriteFact(out, "problem", b.Unattended.String())
	}
	if b.Status != nil {
		describe := fleet.DescribeBriefly
		if isVerbose {
			describe = fleet.Describe
		}
		writeAtMost(out, maxListLines, isVerbose, func(out io.Writer) {
			for _, f := range b.Faults {
				WriteFact(out, "problem", describe(f).String())
			}
		})
	}
	WriteFact(out, "warning", rec.RemainingWorkText())
	WriteFact(out, "dead letters", rec.DeadLetterText())
}

// WriteSuspicion writes the operation that the gate suspects, and some of its requests.
func WriteSuspicion(out io.Writer, t *timeline.Timeline) {
	if c := t.Suspicion; c != nil {
		WriteFact(out, "suspicion", t.CauseText.String())
		for _, e := range c.Examples {
			WriteFact(out, "example", e.String())
		}
	}
}

// WriteCause writes the worst operation of a release that has stopped, and some of its requests.
func WriteCause(out io.Writer, rec *record.Record) {
	if c := rec.Facts.Cause; c != nil {
		WriteFact(out, "cause", rec.CauseText().String())
		for _, e := range c.Examples {
			WriteFact(out, "example", e.String())
		}
	}
}

// WriteFurtherFindings writes the findings that the line of the verdict has no figures for.
func WriteFurtherFindings(out io.Writer, h *verdict.Health) {
	for _, f := range h.Details() {
		WriteFact(out, "also "+string(f.State), f.String())
	}
}

// WritePresent writes what the present step waits for, the traffic, how users fare and the time left.
func WritePresent(out io.Writer, channel string, t *timeline.Timeline) {
	WriteFact(out, "until", FormatUntil(t))
	WriteBlocked(out, channel, t.Blocked, false)
	WriteFact(out, "traffic", t.Traffic.String())
	WriteFact(out, "users", t.Users.Text.String())
	WriteFact(out, "health", t.Verdict.String())
	WriteSuspicion(out, t)
	WriteFact(out, "time left", FormatTimeLeft(t))
}

// FormatUntil returns the condition that the present step waits for, with its time.
func FormatUntil(t *timeline.Timeline) string {
	if t.UntilLeft == 0 {
		return t.Until.String()
	}
	return fmt.Sprintf("%s, in %s", t.Until, t.UntilLeft)
}

// FormatTimeLeft returns the range of the time until the end of a release; "" if it is stopped or over.
func FormatTimeLeft(t *timeline.Timeline) string {
	if t.Left == 0 {
		return ""
	}
	text := timeline.FormatRange(t.Left, t.LeftAtMost)
	if s, _ := t.Present(); s.Took > s.AtMost { // its end is unknown
		text += " after this step"
	}
	if slices.ContainsFunc(t.Steps, func(s timeline.Step) bool { return s.IsManual && s.Progress != timeline.Past }) {
		text += ", plus the waits for an operator"
	}
	if !t.Assumes.IsZero() {
		text += ", if " + t.Assumes.String()
	}
	return text
}

// writeNext writes the next action, and then the other commands.
func writeNext(out io.Writer, channel string, t *timeline.Timeline) {
	label := "possible commands"
	next, others := t.Advice(channel)
	if next != "" {
		WriteFact(out, "next", next)
		label = "other commands"
	}
	WriteFact(out, label, strings.Join(others, ", "))
}

var progressMarks = map[timeline.Progress]string{timeline.Past: "✓", timeline.Present: "▶", timeline.Coming: " ", timeline.Skipped: "-"}

// WriteSteps writes at most the given number of steps, around the present one.
func WriteSteps(out io.Writer, t *timeline.Timeline, most int) {
	present := slices.IndexFunc(t.Steps, func(s timeline.Step) bool { return s.Progress == timeline.Present })
	if present < 0 {
		present = len(t.Steps)
	}
	from := max(0, min(present-most/3, len(t.Steps)-most))
	var rows [][]string
	var phase plan.Phase
	for _, s := range t.Steps[from:min(from+most, len(t.Steps))] {
		row := []string{progressMarks[s.Progress], fmt.Sprint(s.Number), "", s.Title.String(), describeTime(s)}
		if s.Phase != phase {
			phase = s.Phase
			row[2] = string(phase)
		}
		rows = append(rows, row)
	}
	WriteTable(out, rows)
}

func describeTime(s timeline.Step) string {
	switch {
	case s.Progress == timeline.Skipped:
		return "skipped"
	case s.Progress != timeline.Coming:
		return formatSeconds("", s.Took)
	case s.AtMost < time.Second/2 && s.IsManual:
		return "an operator"
	case s.AtMost < time.Second/2:
		return ""
	case s.IsManual:
		return timeline.FormatRange(s.Likely, s.AtMost) + ", then an operator"
	}
	return timeline.FormatRange(s.Likely, s.AtMost)
}

func formatSeconds(prefix string, d time.Duration) string {
	if d.Round(time.Second) == 0 {
		return ""
	}
	return prefix + d.Round(time.Second).String()
}

// DescribeStepEnd describes the conditions for the next step to begin.
func DescribeStepEnd(s plan.Step) string {
	var parts []string
	switch {
	case s.MaxHold > 0:
		parts = append(parts, fmt.Sprintf("hold %s to %s", s.Hold, s.MaxHold))
	case s.Hold > 0:
		parts = append(parts, "hold "+s.Hold.String())
	}
	if s.Manual {
		parts = append(parts, "an operator")
	}
	return strings.Join(parts, ", then ")
}
