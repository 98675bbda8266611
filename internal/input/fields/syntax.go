package fields

import (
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
		if cause := findCommonMistake(lines[n-1]); cause != nil {
			return &Problem{Line: n, Err: cause}
		}
	}
	return &Problem{Line: line, Err: textNotYAML.NewError(match[2])}
}

// findCommonMistake returns the error for a common mistake in a line, or nil.
func findCommonMistake(line string) error {
	line = strings.TrimRight(line, "\r")
	switch match := missingSpacePattern.FindStringSubmatch(line); {
	case strings.ContainsAny(line, "\u00a0\u3000"):
		return textWideSpace.NewError()
	case strings.HasPrefix(strings.TrimLeft(line, " "), "\t"):
		return textTabIndent.NewError()
	case strings.HasPrefix(line, "```"):
		return textCodeFence.NewError()
	case strings.HasPrefix(strings.TrimSpace(line), "//"):
		return textSlashComment.NewError()
	case fullWidthColonPattern.MatchString(line):
		return textWideColon.NewError()
	case match != nil:
		return textNoSpace.NewError(match[1], match[2])
	}
	return nil
}
