package message

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"sync"
)

// Format is a kind of message: a code and its English text.
type Format struct {
	Code    string // never changes, because translations and stored documents contain it
	English string // format for fmt.Sprintf, without argument indexes
}

var formatRegistry struct {
	sync.Mutex
	formats []Format
}

// Declare returns a format, and adds it to [Declared]. Call it to initialise a package-level
// variable. Codes have the form "topic.what", and each is declared once.
func Declare(code, english string) Format {
	formatRegistry.Lock()
	defer formatRegistry.Unlock()
	f := Format{code, english}
	formatRegistry.formats = append(formatRegistry.formats, f)
	return f
}

// Declared returns the formats of all linked packages, sorted by code. A code that is declared
// twice appears twice.
func Declared() []Format {
	formatRegistry.Lock()
	defer formatRegistry.Unlock()
	return slices.SortedFunc(slices.Values(formatRegistry.formats), func(a, b Format) int { return cmp.Compare(a.Code, b.Code) })
}

var verbPattern = regexp.MustCompile(`%[-+# \d.]*[a-zA-Z%]`)

// verbs returns the verbs of the English text that take an argument.
func (f Format) verbs() []string {
	return slices.DeleteFunc(verbPattern.FindAllString(f.English, -1), func(verb string) bool { return verb == "%%" })
}

// NumArgs returns the number of arguments that [Format.New] expects.
func (f Format) NumArgs() int { return len(f.verbs()) }

// New returns a message with the arguments. An argument that is a [Message] is translated with the
// new message; its verb must be %s. An error keeps its codes, see [OfError]. Any other argument is formatted now, with
// its verb.
func (f Format) New(args ...any) Message {
	verbs := f.verbs()
	var parts []Message
	for i, arg := range args[:min(len(args), len(verbs))] {
		part, isMessage := arg.(Message)
		if !isMessage {
			part = Text(fmt.Sprintf(verbs[i], arg))
		}
		if err, isError := arg.(error); isError {
			part = OfError(err).OrText(part.text)
		}
		parts = append(parts, part)
	}
	return Message{f.Code, fmt.Sprintf(f.English, args...), encodeArgs(parts)}
}
