// Package shorten fits the text of an error into a report. An error begins with what has failed, and ends with the cause
// and the remedy, so the package cuts in the middle.
package shorten

import "strings"

const ellipsis = "…"

// Middle returns text as valid UTF-8 of at most limit bytes. Of a longer text, it keeps the first third and the end.
// The limit must be at least 3.
func Middle(text string, limit int) string {
	if text = strings.ToValidUTF8(text, "?"); len(text) <= limit {
		return text
	}
	kept := limit - len(ellipsis)
	head, tail := text[:kept/3], text[len(text)-(kept-kept/3):]
	return strings.ToValidUTF8(head, "") + ellipsis + strings.ToValidUTF8(tail, "")
}
