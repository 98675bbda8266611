package notify

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"

	"github.com/bluegreen-go/bluegreen/control/plan"
)

// headlines says for each event what has happened.
var headlines = map[plan.Event]string{
	plan.Begun:       "has begun",
	plan.StepBegun:   "has begun a step",
	plan.StepEnded:   "has completed a step",
	plan.StepFailed:  "has stopped: a step has failed",
	plan.GateFailed:  "has failed a gate",
	plan.AbortBegun:  "is being aborted: traffic returns to the old code",
	plan.AbortEnded:  "was aborted: all traffic is on the old code",
	plan.NeedsPerson: "waits for an operator",
	plan.Finished:    "is over",
	testEvent:        "will report here. This is a test",
}

// Maximum sizes of the parts of a text, in bytes. With the labels and the link, the text stays below
// the 2048 bytes that WeCom accepts.
const (
	maxName = 80
	maxStep = 150
	maxWhy  = 400
	maxNext = 400
	maxNote = 200
)

// text returns a message as lines for people. The first word is always bluegreen, for robots that
// require a keyword.
func (c *chat) text(m Message) string {
	var b strings.Builder
	safe := func(text string, most int) string { return shorten(c.escape.Replace(oneLine(text)), most) }
	fmt.Fprintf(&b, "bluegreen: release %s of %s", safe(m.Release, maxName), safe(m.Channel, maxName))
	if m.Stage != "" {
		fmt.Fprintf(&b, " (stage %s)", safe(m.Stage, maxName))
	}
	fmt.Fprintf(&b, " %s.", cmp.Or(headlines[m.Event], "has changed"))
	for _, line := range [][2]string{
		{"Status", safe(m.Status, maxName)}, {"Step", safe(m.Step, maxStep)}, {"Reason", safe(m.Why, maxWhy)}, {"By", safe(m.By, maxName)},
		{"Note", safe(m.Note, maxNote)}, {"Next", safe(m.Next, maxNext)}, {"Panel", m.Link},
	} {
		if line[1] != "" {
			fmt.Fprintf(&b, "\n%s: %s", line[0], line[1])
		}
	}
	return b.String()
}

// oneLine removes line breaks and invisible characters, so that a text cannot imitate other lines.
func oneLine(text string) string {
	return strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) || unicode.IsSpace(r) {
			return r
		}
		return -1
	}, text)), " ")
}

// shorten returns at most the given number of bytes of a text.
func shorten(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most-len("…")], "") + "…"
}
