package message

// abridgedCode marks a result of [Message.Abridge]. It has no format, because its translation is that of its argument.
const abridgedCode = "abridged"

// Abridge returns a message whose English text is short, for a place with a limit on size or lines. [Message.Translate]
// still returns the whole message, if that has a code.
func (m Message) Abridge(short string) Message {
	switch m = m.Whole(); {
	case short == m.text:
		return m
	case m.code == "":
		return Text(short)
	}
	return Message{abridgedCode, short, encodeArgs([]Message{m})}
}

// Whole returns the message as it was before [Message.Abridge].
func (m Message) Whole() Message {
	if m.code != abridgedCode {
		return m
	}
	return Concat(m.Args()...)
}
