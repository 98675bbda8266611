package message

import (
	"slices"
	"strings"
)

// Includes reports whether part is m or one of its arguments, at any depth. A display asks it so that it says nothing
// twice. m includes a list if it includes each item, and every message includes the zero Message.
//
// A message has no parts if it has no code, or is abridged. Includes then compares the English texts. That serves
// the records of earlier versions, and texts from which a secret was removed.
func (m Message) Includes(part Message) bool {
	switch {
	case !m.hasParts() || !part.hasParts():
		return strings.Contains(m.text, part.text)
	case m.text == part.text, slices.ContainsFunc(m.Args(), func(arg Message) bool { return arg.Includes(part) }):
		return true
	}
	isList := Semicolon.Is(part) || commaFormat.Is(part) || concatenationFormat.Is(part)
	return isList && !slices.ContainsFunc(part.Args(), func(item Message) bool { return !m.Includes(item) })
}

// EndsWith is like [Message.Includes], but nothing may follow the part.
func (m Message) EndsWith(part Message) bool {
	return strings.HasSuffix(m.text, part.text) && m.Includes(part)
}

func (m Message) hasParts() bool { return m.code != "" && m.code != abridgedCode }
