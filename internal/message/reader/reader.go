// Package reader gives codes to English texts that arrive without them: the problems and blockers in the reports of SDKs
// up to 0.10.0, the notes in a channel's document and in older histories, and the errors that 0.9.0 has stored in the
// record of a release.
//
// It is the only reader of our own English. Within one program, pass the error or the message instead.
//
// Each result has the English text that was passed in. A text that is not known has no code, and so stays English.
package reader

import (
	_ "embed"
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
)

// declaredJSON has the formats whose texts can leave a process. The sources declare them, but no program links all of
// those, so a test copies them: go test ./internal/message/reader -update.
//
//go:embed declared.json
var declaredJSON []byte

// The topics of the codes in declaredJSON.
var (
	noteTopics  = []string{"note"}
	errorTopics = []string{"broker", "damage", "difference", "document", "nacos", "obstacle", "pods", "prefix", "query", "report", "rules", "value", "warning"}
)

var (
	notePatterns    = sync.OnceValue(func() patterns { return newPatterns(declaredIn(noteTopics)) })
	errorPatterns   = sync.OnceValue(func() patterns { return newPatterns(declaredIn(errorTopics)) })
	blockerPatterns = sync.OnceValue(func() patterns { return newPatterns(blockers) })
)

func declaredIn(topics []string) (formats []message.Format) {
	var all map[string]string
	_ = json.Unmarshal(declaredJSON, &all) // a test has written it
	for code, english := range all {
		if hasTopic(code, topics) {
			formats = append(formats, message.Format{Code: code, English: english})
		}
	}
	return formats
}

func hasTopic(code string, topics []string) bool {
	topic, _, _ := strings.Cut(code, ".")
	return slices.Contains(topics, topic)
}

// Problem returns a problem that a process reports, or the stored text of an error, a warning or a wait.
func Problem(text string) message.Message {
	var parts []message.Message
	for line := range strings.Lines(text) {
		content := strings.TrimPrefix(strings.TrimSuffix(line, "\n"), "  ") // the items of a list are indented
		indent, end, _ := strings.Cut(line, content)
		parts = append(parts, message.Text(indent), errorPatterns().read(content, 0), message.Text(end))
	}
	if !slices.ContainsFunc(parts, hasCode) {
		return message.Text(text)
	}
	return message.Concat(parts...)
}

// Stored is like [Problem] for each part of a stored message that has no code.
func Stored(m message.Message) message.Message {
	if !hasCode(m) {
		return Problem(m.String())
	}
	args := m.Args()
	for i := range args {
		args[i] = Stored(args[i])
	}
	return message.Format{Code: m.Code()}.With(m.String(), args)
}

// Reported is like [Problem] for a problem in a report. It reads only a problem that has no code.
func Reported(problem message.Message) message.Message {
	if hasCode(problem) {
		return problem
	}
	return Problem(problem.String())
}

// Blocker returns a reason that a process reports for not having converged. It reads only a reason that has no code.
func Blocker(reason message.Message) message.Message {
	switch text := reason.String(); {
	case hasCode(reason):
		return reason
	case !hasSpace(reason) && (strings.HasSuffix(text, "/blue") || strings.HasSuffix(text, "/green")):
		return wiretext.NoInstance.New(text)
	default:
		m, _ := blockerPatterns().match(text, 0)
		return m
	}
}

// Note returns the note of a revision. The reason that an operator has added stays as it is.
func Note(text string) message.Message {
	step, reason := SplitNote(text)
	if len(step.String()) == len(text) {
		return step
	}
	return message.WithReason.New(step, reason)
}

// SplitNote returns the step in the note of a revision, and the reason that an operator has added. If the step is not
// known, it is the whole note.
func SplitNote(text string) (step message.Message, reason string) {
	const separator = ": "
	parts := strings.Split(text, separator)
	for n := min(len(parts), 2); n > 0; n-- { // the name of a step has at most one separator
		step, isKnown := notePatterns().match(strings.Join(parts[:n], separator), 0)
		if isKnown && !slices.ContainsFunc(step.Args(), hasSpace) { // the arguments of a step are names and numbers
			return step, strings.Join(parts[n:], separator)
		}
	}
	return message.Text(text), ""
}

func hasSpace(m message.Message) bool { return strings.Contains(m.String(), " ") }
