package reader

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// patterns finds the format of a text. The pattern with the most fixed text comes first.
type patterns []pattern

type pattern struct {
	message.Format
	verbs, fixed []string
	regexp       func() *regexp.Regexp // compiled on first use
}

// Limits of the work for one text.
const (
	maxDepth     = 16
	maxLineBytes = 4096
)

func newPatterns(formats []message.Format) (all patterns) {
	for _, f := range formats {
		verbs, fixed := f.Split()
		all = append(all, pattern{f, verbs, fixed, sync.OnceValue(func() *regexp.Regexp { return compile(verbs, fixed) })})
	}
	size := func(p pattern) int { return len(strings.Join(p.fixed, "")) }
	slices.SortFunc(all, func(a, b pattern) int { return cmp.Or(size(b)-size(a), cmp.Compare(a.Code, b.Code)) })
	return all
}

// isNested reports whether a verb stands for a text that may have a code itself. Other verbs stand for plain values.
func isNested(verb string) bool { return strings.ContainsAny(verb, "vwc") }

func compile(verbs, fixed []string) *regexp.Regexp {
	const minWordsOfSentence = 4
	isSentence := len(strings.Fields(strings.Join(fixed, " "))) >= minWordsOfSentence
	var expression strings.Builder
	for i, verb := range verbs {
		argument := `\S+?` // a few fixed words identify a text only if its values are single words
		switch {
		case isNested(verb) && i == 0 && fixed[0] == "":
			argument = `(?:[^:]|:\S)*?` // what precedes a colon is the subject of the whole text
		case isNested(verb):
			argument = `.*?`
		case verb == "%d":
			argument = `-?\d+`
		case verb == "%q":
			argument = `"(?:[^"\\]|\\.)*"|\[.*?\]`
		case isSentence:
			argument = `(?:[^:;]|[:;]\S)*?` // a joint ends the value
		}
		expression.WriteString(regexp.QuoteMeta(fixed[i]) + "(" + argument + ")")
	}
	return regexp.MustCompile("^" + expression.String() + regexp.QuoteMeta(fixed[len(verbs)]) + "$")
}

// match returns the message of the first pattern that matches a whole text, and otherwise the text without a code.
func (all patterns) match(text string, depth int) (m message.Message, isKnown bool) {
	for i := range all {
		p := &all[i]
		if slices.ContainsFunc(p.fixed, func(part string) bool { return !strings.Contains(text, part) }) {
			continue
		}
		found := p.regexp().FindStringSubmatch(text)
		if found == nil {
			continue
		}
		args := make([]message.Message, len(p.verbs))
		for i, verb := range p.verbs {
			if args[i] = message.Text(found[i+1]); isNested(verb) {
				if args[i] = message.Color(args[i]); !hasCode(args[i]) {
					args[i] = all.read(found[i+1], depth+1)
				}
			}
		}
		return p.With(text, args), true
	}
	return message.Text(text), false
}

// joints are the formats without words that join two texts. They count only if one of these is known.
var joints = []struct {
	separator, end string
	format         message.Format
}{{": ", "", message.Because}, {"; ", "", message.Semicolon}, {" (", ")", message.WithDetail}}

// read is like match, and also finds known texts that are joined to other texts.
func (all patterns) read(text string, depth int) message.Message {
	if depth > maxDepth || len(text) > maxLineBytes {
		return message.Text(text)
	}
	if m, isKnown := all.match(text, depth); isKnown {
		return m
	}
	// The first part is the longest known beginning, or else the shortest unknown one.
	var first message.Message
	var format message.Format
	var rest string
	for at := len(text) - 1; at > 0 && !hasCode(first); at-- {
		for _, j := range joints {
			after, isJoint := strings.CutPrefix(text[at:], j.separator)
			if after, isClosed := strings.CutSuffix(after, j.end); isJoint && isClosed {
				first, _ = all.match(text[:at], depth)
				format, rest = j.format, after
			}
		}
	}
	if first.IsZero() {
		return message.Text(text)
	}
	if second := all.read(rest, depth+1); hasCode(first) || hasCode(second) {
		return format.New(first, second)
	}
	return message.Text(text)
}

func hasCode(m message.Message) bool { return m.Code() != "" }
