package message

import (
	"fmt"
	"strings"
)

// Format is a kind of message: a code and its English text.
type Format struct {
	Code    string // never changes, because translations and stored documents contain it
	English string // format for fmt.Errorf, without argument indexes
}

// Declare returns a format. Call it with two constants to initialise a package-level variable, which costs nothing when
// the program starts. Codes have the form "topic.what". Tests find each call in the sources, and require its translation.
func Declare(code, english string) Format { return Format{code, english} }

// Split returns the verbs of the English text that take an argument, and the fixed texts before, between and after them.
func (f Format) Split() (verbs, fixed []string) {
	text, rest := "", f.English
	for {
		before, after, _ := strings.Cut(rest, "%")
		text += before
		end := len(after) - len(strings.TrimLeft(after, "-+# .0123456789"))
		if end == len(after) {
			return verbs, append(fixed, text)
		}
		if rest = after[end+1:]; after[end] == '%' {
			text += "%"
			continue
		}
		verbs, fixed, text = append(verbs, "%"+after[:end+1]), append(fixed, text), ""
	}
}

// NumArgs returns the number of arguments that [Format.New] expects.
func (f Format) NumArgs() int {
	verbs, _ := f.Split()
	return len(verbs)
}

// New returns a message with the arguments. An argument that is a [Message] is translated with the new message. The same
// applies to an error (see [OfError]), and to a value whose method Message returns its printed text. Any other argument
// is formatted now, with its verb. The verb %w means %v.
func (f Format) New(args ...any) Message {
	if len(args) == 0 && !strings.Contains(f.English, "%") {
		return Message{code: f.Code, text: f.English}
	}
	verbs, fixed := f.Split()
	if len(args) != len(verbs) {
		return Text(fmt.Sprintf(f.English, args...)) // shows the mistake
	}
	var text strings.Builder
	parts := make([]Message, len(args))
	for i, arg := range args {
		parts[i] = formatArg(verbs[i], arg)
		text.WriteString(fixed[i])
		text.WriteString(parts[i].text)
	}
	text.WriteString(fixed[len(args)])
	return Message{code: f.Code, text: text.String(), args: encodeArgs(parts)}
}

func formatArg(verb string, arg any) (m Message) {
	if verb == "%w" {
		verb = "%v"
	}
	switch arg := arg.(type) {
	case Message:
		m = arg
	case Coded:
		m = arg.Message
	case error:
		m = OfError(arg)
	case coded:
		m = arg.Message()
	}
	if printed := fmt.Sprintf(verb, arg); printed != m.text {
		return Text(printed)
	}
	return m
}

// Is reports whether a message has the code of the format.
func (f Format) Is(m Message) bool { return m.code == f.Code }

// With returns the message of the format for a text that is already printed, and for the arguments found in it.
func (f Format) With(text string, args []Message) Message {
	return Message{code: f.Code, text: text, args: encodeArgs(args)}
}
