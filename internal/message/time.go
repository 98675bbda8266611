package message

import (
	"strings"
	"time"
)

const (
	stampZone   = " UTC"
	stampLayout = time.DateTime + stampZone
)

// Stamp returns a time in the one form that texts have, whatever the zone of the process that writes them. A display
// finds it with [ReplaceStamps], and shows it in the zone of its reader.
func Stamp(t time.Time) string { return t.UTC().Format(stampLayout) }

// ReplaceStamps replaces each result of [Stamp] in a text.
func ReplaceStamps(text string, replace func(time.Time) string) string {
	var out strings.Builder
	for part := range strings.SplitAfterSeq(text, stampZone) {
		start := max(0, len(part)-len(stampLayout))
		if t, err := time.Parse(stampLayout, part[start:]); err == nil && Stamp(t) == part[start:] {
			part = part[:start] + replace(t)
		}
		out.WriteString(part)
	}
	return out.String()
}
