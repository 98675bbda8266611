package phrase

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Patterns recognises English texts that were written without a code. It is safe for concurrent use.
type Patterns struct{ all []pattern }

type pattern struct {
	message.Format
	literal string                // the longest fixed part, which rules out most texts
	regexp  func() *regexp.Regexp // compiled on first use
}

// verbExpressions has the verbs of a pattern, and what each one matches.
var verbExpressions = map[string]string{
	"%s":  `(\S+?)`,              // a word
	"%d":  `(-?\d+)`,             // a whole number
	"%q":  `("(?:[^"\\]|\\.)*")`, // a quoted text
	"%c":  `(blue|green)`,        // a colour, which is translated
	"%v":  `(.*?)`,               // any text, which is recognised in turn
	"%w":  `(.*?)`,
	"%+v": `(.*?)`, // any text, which stays as it is
	"%%":  `%`,
}

// Limits of the work for one text.
const (
	maxPatternDepth = 12
	maxLineBytes    = 4096
)

// NewPatterns returns the patterns for formats whose English has only the verbs of verbExpressions. The first format
// that matches a whole line wins. A format without letters, such as "%s: %v", counts only if it contains a known text.
func NewPatterns(formats []message.Format) *Patterns {
	p := &Patterns{}
	for _, f := range formats {
		verbs, literals := f.Split()
		longest := slices.MaxFunc(literals, func(a, b string) int { return len(a) - len(b) })
		p.all = append(p.all, pattern{f, longest, sync.OnceValue(func() *regexp.Regexp {
			var expression strings.Builder
			for i, verb := range append(verbs, "") {
				expression.WriteString(regexp.QuoteMeta(literals[i]) + verbExpressions[verb])
			}
			return regexp.MustCompile("^" + expression.String() + "$")
		})})
	}
	return p
}

// Recognize returns a message with the text. It has a code if a line of the text matches a pattern.
func (p *Patterns) Recognize(text string) message.Message {
	var parts []message.Message
	for line := range strings.Lines(text) {
		content := strings.TrimPrefix(strings.TrimSuffix(line, "\n"), "  ") // the items of a list are indented
		indent, end, _ := strings.Cut(line, content)
		parts = append(parts, message.Text(indent), p.recognizeLine(content, 0), message.Text(end))
	}
	if !slices.ContainsFunc(parts, hasCode) {
		return message.Text(text)
	}
	return message.Concat(parts...)
}

// RecognizeIn is like [Patterns.Recognize] for each part of a message that has no code.
func (p *Patterns) RecognizeIn(m message.Message) message.Message {
	if !hasCode(m) {
		return p.Recognize(m.String())
	}
	args := m.Args()
	for i := range args {
		args[i] = p.RecognizeIn(args[i])
	}
	return message.Format{Code: m.Code()}.With(m.String(), args)
}

func (p *Patterns) recognizeLine(line string, depth int) message.Message {
	if depth > maxPatternDepth || len(line) > maxLineBytes {
		return message.Text(line)
	}
	for i := range p.all {
		candidate := &p.all[i]
		if !strings.Contains(line, candidate.literal) {
			continue
		}
		match := candidate.regexp().FindStringSubmatch(line)
		if match == nil {
			continue
		}
		verbs, _ := candidate.Split()
		args := p.recognizeArgs(verbs, match[1:], depth)
		if !strings.ContainsFunc(candidate.literal, unicode.IsLetter) && !slices.ContainsFunc(args, hasCode) {
			break
		}
		return candidate.With(line, args)
	}
	return message.Text(line)
}

func (p *Patterns) recognizeArgs(verbs, texts []string, depth int) []message.Message {
	args := make([]message.Message, len(texts))
	for i, text := range texts {
		switch verbs[i] {
		case "%v", "%w":
			args[i] = p.recognizeLine(text, depth+1)
		case "%c":
			color, _ := sdk.ParseColor(text) // the expression matches only colours
			args[i] = message.Color(color)
		default:
			args[i] = message.Text(text)
		}
	}
	return args
}

func hasCode(m message.Message) bool { return m.Code() != "" }
