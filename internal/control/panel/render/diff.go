package render

import "strings"

// DiffLine is a line of a comparison.
type DiffLine struct {
	Class string // added, removed, same
	Text  string
}

// DiffLines classifies the lines of [status.Compare], so that the page can show added and removed
// lines in different colours.
func DiffLines(text string) (all []DiffLine) {
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		class := "same"
		switch {
		case strings.HasPrefix(line, "+"):
			class = "added"
		case strings.HasPrefix(line, "-"):
			class = "removed"
		}
		all = append(all, DiffLine{class, line})
	}
	return all
}
