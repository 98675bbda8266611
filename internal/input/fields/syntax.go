package fields

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

var (
	yamlErrorPattern      = regexp.MustCompile(`^yaml: (?:line (\d+): )?(.*)`)
	missingSpacePattern   = regexp.MustCompile(`^\s*(?:- )?([A-Za-z][A-Za-z0-9_-]*):([^\s/].*)$`)
	fullWidthColonPattern = regexp.MustCompile(`^\s*(?:- )?[A-Za-z][A-Za-z0-9_-]*\s*：`)
)

// explainSyntaxError returns the reason why a text is not valid YAML. The error of the YAML reader names a
// line near the mistake, so syntax checks the lines around it for common mistakes.
func explainSyntaxError(text string, err error) *Problem {
	match := yamlErrorPattern.FindStringSubmatch(err.Error())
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
		if cause := describeCommonMistake(lines[n-1]); cause != "" {
			return &Problem{Line: n, Err: errors.New(cause)}
		}
	}
	return &Problem{Line: line, Err: errors.New("not valid YAML: " + match[2])}
}

// describeCommonMistake returns a description of a common mistake in a line, or "".
func describeCommonMistake(line string) string {
	line = strings.TrimRight(line, "\r")
	switch match := missingSpacePattern.FindStringSubmatch(line); {
	case strings.ContainsAny(line, "\u00a0\u3000"):
		return "the line contains a non-breaking or full-width space: use an ASCII space"
	case strings.HasPrefix(strings.TrimLeft(line, " "), "\t"):
		return "the line begins with a tab: indent with spaces"
	case strings.HasPrefix(line, "```"):
		return "the line is a Markdown code fence: remove it"
	case strings.HasPrefix(strings.TrimSpace(line), "//"):
		return "a comment begins with #, not with //"
	case fullWidthColonPattern.MatchString(line):
		return "the colon is full-width (：): use an ASCII colon followed by a space"
	case match != nil:
		return fmt.Sprintf("a space is missing after the colon: write %s: %s", match[1], match[2])
	}
	return ""
}
