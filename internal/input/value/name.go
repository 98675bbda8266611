package value

import (
	"fmt"
	"regexp"
	"strconv"
	"unicode/utf8"
)

// Flaw describes an error in a name, such as "character 6 is '‐' (U+2010)". The text is created
// only when it is printed, so creating a Flaw for a valid name is cheap.
type Flaw struct {
	name    string
	pattern *regexp.Regexp
}

// FlawOf returns the flaw of a name under a rule. If the rule accepts a name, it must also accept
// every prefix of that name.
func FlawOf(name string, rule *regexp.Regexp) Flaw { return Flaw{name, rule} }

// String names the first character that the rule rejects. For non-ASCII characters it adds the
// code, because many of them look like a hyphen, and some are invisible.
func (f Flaw) String() string {
	if f.name == "" {
		return "the name is empty"
	}
	n := 0
	for i := 0; i < len(f.name); {
		r, size := utf8.DecodeRuneInString(f.name[i:])
		n++
		if i += size; f.pattern.MatchString(f.name[:i]) {
			continue
		}
		if n > 1 && f.pattern.MatchString(f.name[:1]+string(r)) {
			return fmt.Sprintf("the name has %d characters, but at most %d are allowed", utf8.RuneCountInString(f.name), n-1)
		}
		text := fmt.Sprintf("character %d is %s", n, strconv.QuoteRune(r))
		if r >= utf8.RuneSelf {
			text += fmt.Sprintf(" (%U)", r)
		}
		return text
	}
	return "the name is reserved"
}
