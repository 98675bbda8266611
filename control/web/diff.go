package web

import "strings"

// diffLines classifies the lines of [view.Compare], so that the page can show added and removed
// lines in different colours.
func diffLines(text string) (all []diffLine) {
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		class := "same"
		switch {
		case strings.HasPrefix(line, "+"):
			class = "added"
		case strings.HasPrefix(line, "-"):
			class = "removed"
		}
		all = append(all, diffLine{class, line})
	}
	return all
}
