package value

import (
	"regexp"
	"sort"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

var (
	textNameRule          = message.Declare("name.rule", "up to %d letters, digits or characters of %s, with a letter or digit first")
	textLowerCaseNameRule = message.Declare("name.rule-lower-case", "up to %d lower-case letters, digits or characters of %s, with a letter or digit first")
)

// maxNameLength is more than any rule for names allows.
const maxNameLength = 1024

// NameRule says in words which names are valid. Like a [Flaw], it creates its text only when it is printed.
type NameRule struct{ pattern *regexp.Regexp }

// RuleOf returns the rule of a pattern that has the form ^[a-z0-9][a-z0-9._-]{0,63}$. The pattern may also allow
// upper-case letters, other punctuation, and another length.
func RuleOf(pattern *regexp.Regexp) NameRule { return NameRule{pattern} }

// String returns the English text of [NameRule.Message].
func (r NameRule) String() string { return r.Message().String() }

// Message names the length and the characters that the pattern accepts.
func (r NameRule) Message() message.Message {
	var punctuation []string
	for _, c := range "@._+/:-" {
		if r.pattern.MatchString("a" + string(c)) {
			punctuation = append(punctuation, string(c))
		}
	}
	length := sort.Search(maxNameLength, func(n int) bool { return !r.pattern.MatchString(strings.Repeat("a", n+1)) })
	if r.pattern.MatchString("A") {
		return textNameRule.New(length, strings.Join(punctuation, " "))
	}
	return textLowerCaseNameRule.New(length, strings.Join(punctuation, " "))
}
