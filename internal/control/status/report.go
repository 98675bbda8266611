package status

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Report describes one release, for a change ticket. URLs in its texts have only their host, except for links to traces.
type Report struct {
	record.Summary
	record.Facts

	Channel  string            `json:"channel"`
	Replaces string            `json:"replaces,omitempty"` // the name of an unfinished release
	Verdict  string            `json:"verdict,omitempty"`  // the last one of the gate health
	Users    timeline.Users    `json:"users,omitzero"`
	Attempts []Attempt         `json:"attempts,omitempty"` // the earlier ones; see [Report.AddAttempts]
	Services timeline.Services `json:"services,omitzero"`
	Log      []record.Change   `json:"log"` // includes the overrides
	Times    []record.StepTime `json:"times"`
	Plan     string            `json:"plan"`

	deadLetterText      string
	isSuspicion         bool // Cause has stopped nothing
	timesBeforeRollback []record.StepTime
	account             *timeline.Timeline // nil in a report that was decoded
}

// ReadReport returns the report of a release. If the release has not ended, the report has the counts, the
// verdict and the suspicion of the [Board]. The record stores those only with its next change.
func ReadReport(ctx context.Context, s *store.Store, rec *record.Record) *Report {
	r := newReport(rec)
	if rec.State.Over() {
		return r
	}
	b, err := NewWatcher(s, rec.Channel).Look(ctx) // the rest of the report needs no processes
	if err == nil && b.Timeline != nil && b.Release.Began.Equal(rec.Began) {
		t := b.Timeline
		r.account, r.Users, r.Services = t, t.Users, t.Services
		r.Failed, r.Requests, r.Foreign = t.Users.Failed, t.Users.Requests, t.Users.Foreign
		r.Cause, r.Verdict = cmp.Or(r.Cause, t.Suspicion), b.Verdict().String()
	}
	return r
}

// newReport returns the report of a release from its record alone.
func newReport(rec *record.Record) *Report {
	r := &Report{
		Summary: rec.Summary(), Facts: rec.Facts, Channel: rec.Channel, Verdict: rec.LastVerdict().String(),
		Log: slices.Clone(rec.Log), Times: rec.Times(), Plan: outbound.RedactURLs(rec.Plan), deadLetterText: rec.DeadLetterText(),
		account: timeline.Of(rec, timeline.Input{}),
	}
	r.Services, r.Users = r.account.Services, r.account.Users
	r.isSuspicion = rec.State.Why == "" && slices.Contains([]record.Status{record.Running, record.Holding, record.Waiting, record.Paused}, rec.State.Status) &&
		!rec.State.IsRollback() && !rec.State.ReturnsFirstColor()
	if !r.Ended.IsZero() { // also a replaced release
		r.account.Next = timeline.Action{}
	}
	isTurn := func(c record.Change) bool { return c.Input == record.Rollback || c.Input == record.GiveUp }
	if turn := slices.IndexFunc(rec.Log, isTurn); turn >= 0 {
		r.timesBeforeRollback = (&record.Record{Log: rec.Log[:turn+1]}).Times()
	}
	if rec.Replaces != nil {
		r.Replaces = rec.Replaces.Release
	}
	r.Why = r.Why.Redact(outbound.RedactURLs)
	for i := range r.Log {
		r.Log[i].Why = r.Log[i].Why.Redact(outbound.RedactURLs)
	}
	return r
}

// Markdown returns the report as Markdown, with times in UTC. Users' text cannot become markup in it.
func (r *Report) Markdown() string { return r.MarkdownIn(time.UTC) }

// MarkdownIn is like [Report.Markdown], with times in another zone.
func (r *Report) MarkdownIn(zone *time.Location) string {
	var plan markdownWriter
	plan.writeCodeBlock("Plan", "yaml", r.Plan)
	return InZone(r.markdownWithoutPlan(), zone) + plan.String()
}

func (r *Report) markdownWithoutPlan() string {
	var m markdownWriter
	t := r.timeline()
	fmt.Fprintf(&m, "# Release %s of %s\n\n", escapeMarkdown(r.Release), escapeMarkdown(r.Channel))
	replaced := r.Replaces
	if replaced == r.Release {
		replaced = "an earlier attempt with this name"
	}
	for _, f := range [][2]string{
		{"Result", ResultText(r.Summary)}, {"Why", r.Why.String()}, {"Stage", r.Stage}, {"Replaces", replaced}, {"Begun by", r.By},
		{"Began", formatTime(r.Began)}, {"Ended", formatTime(r.Ended)}, {"Users", t.Users.Text.String()},
		{"Last verdict", t.Verdict.String()}, {"Dead letters", r.deadLetterText}, {"Next", t.Next.Text(r.Channel)},
	} {
		if f[1] != "" {
			fmt.Fprintf(&m, "- **%s:** %s\n", f[0], escapeMarkdown(f[1]))
		}
	}
	r.writeCause(&m, t)
	r.writeAttempts(&m)
	var gaps [][]string
	for _, gap := range r.Gaps {
		gaps = append(gaps, []string{gap.Service, gap.Text.String()})
	}
	m.writeTable("Not controlled", []string{"service", "work and consequence"}, gaps)
	r.writeServices(&m)
	m.writeTable("Configuration", []string{"document", "hash before", "hash after", "reloaded by", "restarted", "at once at the end"}, r.configRows())
	var differences, log, overrides, drains [][]string
	for _, d := range r.Differences {
		differences = append(differences, []string{d.Service, d.Change, d.Kind + " " + d.Name.String(), d.Old, d.New.String()})
	}
	for _, e := range t.Events {
		log = append(log, []string{formatTime(e.At), e.By.String(), outbound.RedactURLs(e.String())})
	}
	for _, c := range r.Log {
		if c.Input == record.Override {
			overrides = append(overrides, []string{formatTime(c.At), c.By, c.Step, c.Why.String()})
		}
	}
	for _, d := range r.Drains {
		result := map[bool]string{true: "drained", false: "forced or revoked"}[d.IsDrained]
		drains = append(drains, []string{formatTime(d.At), d.By, d.Color.String(), result, fmt.Sprint(d.Revision), fmt.Sprint(d.Processes), fmt.Sprint(d.Dead)})
	}
	m.writeTable("What the new code changes", []string{"service", "change", "what", "before", "after"}, differences)
	m.writeTable("Overrides", []string{"time", "by", "step", "gate and reason"}, overrides)
	m.writeTable("Certificates", []string{"time", "by", "colour", "result", "revision", "processes that reported", "declared dead"}, drains)
	m.writeTable("Log", []string{"time", "by", "event"}, log)
	r.writeTimes(&m, t)
	return m.String()
}

// writeCause writes the worst operation and some of its requests.
func (r *Report) writeCause(m *markdownWriter, t *timeline.Timeline) {
	if r.Cause == nil {
		return
	}
	title := "Cause"
	if r.isSuspicion {
		title = "Suspicion"
	}
	fmt.Fprintf(m, "\n## %s\n\n- %s\n", title, escapeMarkdown(cmp.Or(t.CauseText, r.Cause.Text()).String()))
	for _, e := range r.Cause.Examples {
		text := escapeMarkdown(e.Text().String())
		if e.Link != "" { // the plan allows no character that ends the address
			text = fmt.Sprintf("[%s](<%s>)", text, e.Link)
		}
		fmt.Fprintf(m, "  - %s\n", text)
	}
}

// writeTimes writes the duration of each step. The timeline of a rollback lacks the steps before it.
func (r *Report) writeTimes(m *markdownWriter, t *timeline.Timeline) {
	var earlier, steps [][]string
	for _, s := range r.timesBeforeRollback {
		earlier = append(earlier, []string{s.Step, formatDuration(s.Total())})
	}
	for _, s := range t.Steps {
		steps = append(steps, []string{fmt.Sprint(s.Number), s.Title.String(), string(s.Progress), formatDuration(s.Took)})
	}
	title := "Where the time went"
	if m.writeTable(title, []string{"step", "took"}, earlier); len(earlier) > 0 {
		title += " in the rollback"
	}
	m.writeTable(title, []string{"number", "step", "state", "took"}, steps)
}

// writeServices writes the table of the services. It says "after" only of code that the release has left running.
func (r *Report) writeServices(m *markdownWriter) {
	services := r.Services
	services.IsGoingBack = false // the headings say what has become of the versions
	head, rows := ServiceTable(services)
	switch ResultText(r.Summary) {
	case string(record.Completed):
		head[1], head[2] = "before", "after"
	case rolledBack:
		head[1], head[2] = "before and after", "rolled back"
	default:
		head[1], head[2] = "old code", "new code"
	}
	if m.writeTable("Versions", head, rows); len(services.Unchanged) > 0 {
		fmt.Fprintf(m, "\nUnchanged code: %s\n", escapeMarkdown(strings.Join(services.Unchanged, ", ")))
	}
	var operations [][]string
	for _, s := range services.Rows {
		if s.Untried.Count()+s.Failing.Count() > 0 {
			operations = append(operations, []string{s.Name, s.Untried.String(), s.Failing.String()})
		}
	}
	m.writeTable("Operations without a success", []string{"service", "not tried", "only failures"}, operations)
}

// timeline returns the account of the release. A decoded report has only the stored words.
func (r *Report) timeline() *timeline.Timeline {
	if r.account != nil {
		return r.account
	}
	t := &timeline.Timeline{Verdict: message.Text(r.Verdict), Users: r.Users}
	for _, c := range r.Log {
		t.Events = append(t.Events, timeline.Event{At: c.At, By: message.Text(c.By), Text: message.Text(c.Step + ": " + string(c.Input)), Detail: cmp.Or(c.Why, c.Health)})
	}
	for i, s := range r.Times {
		t.Steps = append(t.Steps, timeline.Step{Number: i + 1, Title: message.Text(s.Step), Took: s.Total()})
	}
	return t
}

// rolledBack is the result of a release that has restored the old code.
const rolledBack = "rolled back"

// ResultText returns the result of a release in the words of its timeline.
func ResultText(s record.Summary) string {
	if s.Result == string(record.GivenUp) {
		return rolledBack
	}
	return s.Result
}

func (r *Report) configRows() (rows [][]string) {
	for _, c := range r.Config {
		if c.After != "" {
			rows = append(rows, []string{c.String(), c.Before, c.After, strings.Join(c.Reload, ", "), strings.Join(c.Restart, ", "), strings.Join(c.AtEnd, ", ")})
		}
	}
	return rows
}

func formatTime(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return message.Stamp(t)
}

func formatDuration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.Round(time.Second / 10).String()
}

// markdownWriter writes the sections of a document.
type markdownWriter struct{ strings.Builder }

// writeTable writes a section with a table, unless it has no rows.
func (m *markdownWriter) writeTable(title string, head []string, rows [][]string) {
	if len(rows) == 0 {
		return
	}
	fmt.Fprintf(m, "\n## %s\n\n| %s |\n|%s\n", title, strings.Join(head, " | "), strings.Repeat("---|", len(head)))
	for _, row := range rows {
		for _, cell := range row {
			fmt.Fprintf(m, "| %s ", escapeMarkdown(cell))
		}
		m.WriteString("|\n")
	}
}

// writeCodeBlock writes a section with a block of code. Its fence is longer than any in the text.
func (m *markdownWriter) writeCodeBlock(title, language, text string) {
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	fmt.Fprintf(m, "\n## %s\n\n%s%s\n%s\n%[2]s\n", title, fence, language, strings.TrimRight(text, "\n"))
}

// markupEscaper escapes the characters that begin markup inside a line. A word joiner follows "@" and
// "://", because ticket systems find mentions and links after they have resolved the escapes.
var markupEscaper = strings.NewReplacer(
	`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "[", `\[`, "]", `\]`, "|", `\|`, "~", `\~`, "$", `\$`, "#", `\#`,
	"<", "&lt;", ">", "&gt;", "&", "&amp;", "@", "@&#8288;", "://", ":&#8288;//",
)

// userAtHost matches an escaped name such as ann@desk, which is neither a mention nor a mail address.
var userAtHost = regexp.MustCompile(`([[:alnum:]]@)&#8288;([[:alnum:]-]+(?:$|[ ,:)]))`)

func escapeMarkdown(text string) string {
	return userAtHost.ReplaceAllString(markupEscaper.Replace(OneLine(text)), "$1$2")
}

// OneLine returns a user's text with a space in place of each line break and control character.
func OneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp, unicode.Bidi_Control) {
			return ' '
		}
		return r
	}, text)
}
