package printer

import (
	"fmt"
	"io"
	"strings"
)

// The lines that one part of a summary gets without -v. With these, a summary fits on a screen.
const (
	maxListLines    = 5
	maxServiceLines = 25
)

// writeAtMost writes the first lines of what write writes, and counts the others. With isVerbose, it writes all.
func writeAtMost(out io.Writer, limit int, isVerbose bool, write func(io.Writer)) {
	var text strings.Builder
	write(&text)
	lines := strings.SplitAfter(text.String(), "\n")
	if more := len(lines) - 1 - limit; more > 1 && !isVerbose { // a single line is as short as its count
		lines = append(lines[:limit], fmt.Sprintf("… and %d more lines; -v shows them\n", more))
	}
	fmt.Fprint(out, strings.Join(lines, ""))
}
