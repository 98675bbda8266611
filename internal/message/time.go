package message

import (
	"regexp"
	"time"
)

const stampLayout = time.DateTime + " UTC"

// Stamp returns a time in the one form that texts have, whatever the zone of the process that writes them. A display
// finds it with [ReplaceStamps], and shows it in the zone of its reader.
func Stamp(t time.Time) string { return t.UTC().Format(stampLayout) }

var stampPattern = regexp.MustCompile(`\b\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC\b`)

// ReplaceStamps replaces each result of [Stamp] in a text.
func ReplaceStamps(text string, replace func(time.Time) string) string {
	return stampPattern.ReplaceAllStringFunc(text, func(stamp string) string {
		t, err := time.Parse(stampLayout, stamp)
		if err != nil {
			return stamp
		}
		return replace(t)
	})
}
