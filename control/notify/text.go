package notify

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"

	"github.com/bluegreen-go/bluegreen/control/plan"
)

// eventHeadlines says for each event what has happened.
var eventHeadlines = map[plan.Event]string{
	plan.Begun:       "has begun",
	plan.StepBegun:   "has begun a step",
	plan.StepEnded:   "has completed a step",
	plan.StepFailed:  "has stopped: a step has failed",
	plan.GateFailed:  "has failed a gate",
	plan.AbortBegun:  "is being aborted",
	plan.AbortEnded:  "was aborted: all traffic is on the old code",
	plan.NeedsPerson: "waits for an operator",
	plan.Finished:    "is over",
	testEvent:        "will report here. This is a test",
}

// rollbackHeadlines replaces [eventHeadlines] in a rollback.
var rollbackHeadlines = map[plan.Event]string{
	plan.AbortBegun:  "is being rolled back",
	plan.StepBegun:   "has begun a step of its rollback",
	plan.StepEnded:   "has completed a step of its rollback",
	plan.StepFailed:  "cannot complete its rollback: a step has failed",
	plan.NeedsPerson: "waits for an operator in its rollback",
	plan.Finished:    "was rolled back: all traffic is on the old code",
}

// Values of [Message.Status] that change the text.
const (
	statusAborting = "aborting"
	statusGivenUp  = "given-up"
)

func (m Message) headline() string {
	switch {
	case m.IsRollback && rollbackHeadlines[m.Event] != "":
		return rollbackHeadlines[m.Event]
	case m.Status == statusAborting && m.Event == plan.StepFailed:
		return "cannot complete its abort"
	case m.Status == statusAborting && m.Event == plan.NeedsPerson:
		return "waits for an operator: its abort is blocked"
	}
	return cmp.Or(eventHeadlines[m.Event], "has changed")
}

// lastChanceToAbortText is the line for [Message.IsLastChanceToAbort].
const lastChanceToAbortText = "Last chance to abort: the old code will be replaced without another confirmation."

// Sizes of a text, in bytes.
const (
	maxTextBytes  = 2048 // WeCom accepts no more
	maxValueBytes = 600
	minValueBytes = 50
)

// formatText returns a message as lines for operators. If it is too long, its longest values are shortened.
func (c *chatService) formatText(m Message) string {
	for most := maxValueBytes; ; most -= minValueBytes {
		if text := c.formatWithLimit(m, most); len(text) <= maxTextBytes || most <= minValueBytes {
			return text
		}
	}
}

// formatWithLimit returns a message with values of at most the given number of bytes. The first word is always
// bluegreen, for robots that require a keyword.
func (c *chatService) formatWithLimit(m Message, most int) string {
	var b strings.Builder
	safe := func(text string) string { return truncate(c.markupEscaper.Replace(toSingleLine(text)), most) }
	fmt.Fprintf(&b, "bluegreen: release %s of %s", safe(m.Release), safe(m.Channel))
	if m.Stage != "" {
		fmt.Fprintf(&b, " (stage %s)", safe(m.Stage))
	}
	fmt.Fprintf(&b, " %s.", m.headline())
	if m.HasNewCodeTraffic {
		b.WriteString("\nThe new code still gets requests.")
	}
	if m.IsRollback && m.Status == statusGivenUp {
		m.Status = "rolled back"
	}
	if m.IsLastChanceToAbort {
		b.WriteString("\n" + lastChanceToAbortText)
	}
	if strings.Contains(m.Why, m.Health) { // the verdict is the reason
		m.Health = ""
	}
	for _, line := range [][2]string{
		{"Status", safe(m.Status)}, {"Step", safe(m.Step)}, {"Reason", safe(m.Why)}, {"Health", safe(m.Health)}, {"By", safe(m.By)},
		{"Dead letters", safe(m.DeadLetters)}, {"Note", safe(m.Note)}, {"Next", safe(m.Next)}, {"Panel", m.Link},
	} {
		if line[1] != "" {
			fmt.Fprintf(&b, "\n%s: %s", line[0], line[1])
		}
	}
	return b.String()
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
