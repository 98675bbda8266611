package message

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Patterns recognises English texts that were written without a code. It is safe for concurrent use.
type Patterns struct{ all []pattern }

type pattern struct {
	Format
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
	"%+v": `(.*?)`,               // any text, which stays as it is
	"%%":  `%`,
}

// Limits of the work for one text.
const (
	maxPatternDepth = 12
	maxLineBytes    = 4096
)

// NewPatterns returns the patterns for formats whose English has only the verbs of verbExpressions. The first format
// that matches a whole line wins. A format without letters, such as "%s: %v", counts only if it contains a known text.
func NewPatterns(formats []Format) *Patterns {
	p := &Patterns{}
	for _, f := range formats {
		literals := verbPattern.Split(f.English, -1)
		longest := slices.MaxFunc(literals, func(a, b string) int { return len(a) - len(b) })
		p.all = append(p.all, pattern{f, longest, sync.OnceValue(func() *regexp.Regexp {
			var expression strings.Builder
			for i, verb := range append(verbPattern.FindAllString(f.English, -1), "") {
				expression.WriteString(regexp.QuoteMeta(literals[i]) + verbExpressions[verb])
			}
			return regexp.MustCompile("^" + expression.String() + "$")
		})})
	}
	return p
}

// Recognize returns a message with the text. It has a code if a line of the text matches a pattern.
func (p *Patterns) Recognize(text string) Message {
	var parts []Message
	for line := range strings.Lines(text) {
		content := strings.TrimPrefix(strings.TrimSuffix(line, "\n"), "  ") // the items of a list are indented
		indent, end, _ := strings.Cut(line, content)
		parts = append(parts, Text(indent), p.recognizeLine(content, 0), Text(end))
	}
	if !slices.ContainsFunc(parts, hasCode) {
		return Text(text)
	}
	return Concat(parts...)
}

// RecognizeIn is like [Patterns.Recognize] for each part of a message that has no code.
func (p *Patterns) RecognizeIn(m Message) Message {
	if !hasCode(m) {
		return p.Recognize(m.text)
	}
	args := m.Args()
	for i := range args {
		args[i] = p.RecognizeIn(args[i])
	}
	return Message{m.code, m.text, encodeArgs(args)}
}

func (p *Patterns) recognizeLine(line string, depth int) Message {
	if depth > maxPatternDepth || len(line) > maxLineBytes {
		return Text(line)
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
		args := p.recognizeArgs(candidate.verbs(), match[1:], depth)
		if !strings.ContainsFunc(candidate.literal, unicode.IsLetter) && !slices.ContainsFunc(args, hasCode) {
			break
		}
		return Message{candidate.Code, line, encodeArgs(args)}
	}
	return Text(line)
}

func (p *Patterns) recognizeArgs(verbs, texts []string, depth int) []Message {
	args := make([]Message, len(texts))
	for i, text := range texts {
		switch verbs[i] {
		case "%v":
			args[i] = p.recognizeLine(text, depth+1)
		case "%c":
			color, _ := sdk.ParseColor(text) // the expression matches only colours
			args[i] = Color(color)
		default:
			args[i] = Text(text)
		}
	}
	return args
}

func hasCode(m Message) bool { return m.code != "" }
