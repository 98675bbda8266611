package notify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// Values of [Message.Status] that change the text.
const (
	statusAborting = "aborting"
	statusGivenUp  = "given-up"
	// statusRolledBack replaces statusGivenUp in the text.
	statusRolledBack = "rolled back"
)

func (w *wording) headline(m Message) string {
	switch {
	case m.IsHarm:
		return w.harm
	case m.IsRollback && w.rollbackHeadlines[m.Event] != "":
		return w.rollbackHeadlines[m.Event]
	case m.Status == statusAborting && m.Event == plan.StepFailed:
		return w.failedAbort
	case m.Status == statusAborting && m.Event == plan.NeedsPerson:
		return w.waitsInBlockedAbort
	}
	return cmp.Or(w.headlines[m.Event], w.otherHeadline)
}

func (w *wording) translate(word string) string { return cmp.Or(w.words[word], word) }

// isBadNews reports whether a message links to the emergency page.
func (m Message) isBadNews() bool {
	return m.Status == "failed" || m.Status == statusAborting || m.Status == "aborted" || m.Event == plan.NeedsPerson && m.Why != ""
}

// Sizes of a text, in bytes.
const (
	maxTextBytes  = 2048 // WeCom accepts no more
	maxValueBytes = 600
	minValueBytes = 50
)

// formatText returns a message as lines for operators. If it is too long, its longest values are shortened.
func (c *chatService) formatText(m Message, w *wording) string {
	for most := maxValueBytes; ; most -= minValueBytes {
		if text := c.formatWithLimit(m, w, most); len(text) <= maxTextBytes || most <= minValueBytes {
			return text
		}
	}
}

// formatWithLimit returns a message with values of at most the given number of bytes. The first word is always
// bluegreen, for robots that require a keyword.
func (c *chatService) formatWithLimit(m Message, w *wording, most int) string {
	var b strings.Builder
	safe := func(text string) string { return truncate(c.markupEscaper.Replace(toSingleLine(text)), most) }
	stage, emergencyURL := "", ""
	if m.Stage != "" {
		stage = fmt.Sprintf(w.stage, safe(m.Stage))
	}
	if m.isBadNews() {
		emergencyURL = w.emergencyURL
	}
	fmt.Fprintf(&b, "bluegreen: "+w.title, safe(m.Release), safe(m.Channel), stage, w.headline(m))
	if m.HasNewCodeTraffic {
		b.WriteString("\n" + w.hasNewCodeTraffic)
	}
	if m.Actor == "gate" || m.Actor == "runner" {
		m.By = w.translate(m.Actor)
	}
	if m.Status == statusGivenUp {
		m.Status = statusRolledBack
	}
	if m.IsLastChanceToAbort {
		b.WriteString("\n" + w.lastChanceToAbort)
	}
	if m.IsHealthInWhy {
		m.Health = ""
	}
	lines := [][2]string{
		{"Status", safe(w.translate(m.Status))}, {"Step", safe(cmp.Or(strings.TrimPrefix(m.Progress, "step "), m.Step))}, {"Reason", safe(m.Why)}, {"Health", safe(m.Health)},
		{"Users", safe(m.Users)}, {"Cause", safe(m.Cause)},
	}
	for _, line := range slices.Concat(lines, c.exampleLines(m, most), [][2]string{
		{"By", safe(m.By)}, {"Still working", safe(m.RemainingWork)},
		{"Dead letters", safe(m.DeadLetters)}, {"Note", safe(m.Note)}, {"Next", safe(w.next(m))}, {"Emergency", emergencyURL}, {"Panel", m.Link},
	}) {
		if line[1] != "" {
			fmt.Fprintf(&b, "\n"+w.line, w.translate(line[0]), line[1])
		}
	}
	return b.String()
}

// exampleLines returns the examples with their labels. A shortened ID or link is useless. So a message whose
// values must be short has only the first example, and one with the shortest values has none.
func (c *chatService) exampleLines(m Message, most int) (lines [][2]string) {
	for example := range strings.Lines(m.Examples) {
		if most <= minValueBytes || most < maxValueBytes/2 && len(lines) > 0 {
			break
		}
		lines = append(lines, [2]string{"Example", c.markupEscaper.Replace(toSingleLine(example))})
	}
	return lines
}

// toSingleLine removes line breaks and invisible characters, so that a text cannot imitate other lines.
func toSingleLine(text string) string {
	return strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) || unicode.IsSpace(r) {
			return r
		}
		return -1
	}, text)), " ")
}

// truncate returns at most the given number of bytes of a text.
func truncate(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most-len("…")], "") + "…"
}
