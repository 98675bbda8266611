package fields

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

var (
	atLine   = regexp.MustCompile(`^yaml: (?:line (\d+): )?(.*)`)
	noBlank  = regexp.MustCompile(`^\s*(?:- )?([A-Za-z][A-Za-z0-9_-]*):([^\s/].*)$`)
	fullWide = regexp.MustCompile(`^\s*(?:- )?[A-Za-z][A-Za-z0-9_-]*\s*：`)
)

// syntax returns the reason why a text is not valid YAML. The error of the YAML reader names a
// line near the mistake, so syntax checks the lines around it for common mistakes.
func syntax(text string, err error) *Problem {
	match := atLine.FindStringSubmatch(err.Error())
	if match == nil {
		return &Problem{Err: err}
	}
	line := 0
	if match[1] != "" {
		_, _ = fmt.Sscan(match[1], &line)
	}
	lines := strings.Split(text, "\n")
	for _, n := range []int{line - 1, line, line + 1, 1} { // a mistake in the first line is reported much later
		if n < 1 || n > len(lines) {
			continue
		}
		if cause := mistake(lines[n-1]); cause != "" {
			return &Problem{Line: n, Err: errors.New(cause)}
		}
	}
	return &Problem{Line: line, Err: errors.New("not valid YAML: " + match[2])}
}

// mistake returns a description of a common mistake in a line, or "".
func mistake(line string) string {
	line = strings.TrimRight(line, "\r")
	switch match := noBlank.FindStringSubmatch(line); {
	case strings.ContainsAny(line, "\u00a0\u3000"):
		return "the line has a no-break or a full-width blank: type an ordinary one"
	case strings.HasPrefix(strings.TrimLeft(line, " "), "\t"):
		return "the line begins with a tab: indent with blanks"
	case strings.HasPrefix(line, "```"):
		return "the line is a code fence of Markdown: remove it"
	case strings.HasPrefix(strings.TrimSpace(line), "//"):
		return "a comment begins with #, not with //"
	case fullWide.MatchString(line):
		return "the colon is full-width (：): write an ordinary one, and a blank"
	case match != nil:
		return fmt.Sprintf("a blank is missing after the colon: write %s: %s", match[1], match[2])
	}
	return ""
}
