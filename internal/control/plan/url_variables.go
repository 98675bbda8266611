package plan

import (
	"net/url"
	"regexp"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

var textVariableNotSet = message.Declare("plan.variable-not-set", "the variable %s is not set; set it for the process that runs the release")

var (
	// urlVariablePattern matches $(NAME). Each part of a URL allows these characters, so all versions can read the plan.
	// Tools for templates leave this form alone, and do not write the secret into the plan.
	urlVariablePattern = regexp.MustCompile(`\$\([A-Za-z_]\w*\)`)
	// urlPartsPattern splits a URL into scheme and user, host, path, and the rest.
	urlPartsPattern = regexp.MustCompile(`(?s)^(\w+://(?:[^/?#]*@)?|)([^/?#]*)([^?#]*)(.*)$`)
)

// Expand returns the URL with the value of the environment variable NAME in place of each $(NAME). It percent-encodes
// the values, except for slashes in the path. The host stays as it is written, so the plan always shows who gets the
// values. The error names a variable that getenv does not have.
func (u URL) Expand(getenv func(name string) string) (expanded string, err error) {
	expand := func(part string, escapes ...string) string {
		return urlVariablePattern.ReplaceAllStringFunc(part, func(variable string) string {
			name := strings.Trim(variable, "$()")
			value := getenv(name)
			if value == "" && err == nil {
				err = textVariableNotSet.NewError(name)
			}
			return strings.NewReplacer(append(escapes, "+", "%20")...).Replace(url.QueryEscape(value))
		})
	}
	parts := urlPartsPattern.FindStringSubmatch(string(u))
	expanded = expand(parts[1]) + parts[2] + expand(parts[3], "%2F", "/") + expand(parts[4])
	return expanded, err
}

// variables returns the names of the variables that [URL.Expand] reads.
func (u URL) variables() (names []string) {
	_, _ = u.Expand(func(name string) string {
		names = append(names, name)
		return name
	})
	return names
}
