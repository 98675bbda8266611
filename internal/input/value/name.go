package value

import (
	"fmt"
	"regexp"
	"strconv"
	"unicode/utf8"

	"github.com/bluegreen-go/bluegreen/internal/message"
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

// String returns the English text of [Flaw.Message].
func (f Flaw) String() string { return f.Message().String() }

// Message names the first character that the rule rejects. For non-ASCII characters it adds the
// code, because many of them look like a hyphen, and some are invisible.
func (f Flaw) Message() message.Message {
	if f.name == "" {
		return textEmptyName.New()
	}
	n := 0
	for i := 0; i < len(f.name); {
		r, size := utf8.DecodeRuneInString(f.name[i:])
		n++
		if i += size; f.pattern.MatchString(f.name[:i]) {
			continue
		}
		if n > 1 && f.pattern.MatchString(f.name[:1]+string(r)) {
			return textLongName.New(utf8.RuneCountInString(f.name), n-1)
		}
		character := strconv.QuoteRune(r)
		if r >= utf8.RuneSelf {
			character += fmt.Sprintf(" (%U)", r)
		}
		return textBadCharacter.New(n, character)
	}
	return textReservedName.New()
}
