package message

import (
	"encoding/binary"
	"strings"
)

// The arguments of a message are one string, because a slice would not be comparable. It has the three fields of each
// argument, and each field follows its length.

const lengthBytes = 4

func encodeArgs(args []Message) string {
	var data []byte
	for _, arg := range args {
		for _, field := range [...]string{arg.code, arg.text, arg.args} {
			data = append(binary.BigEndian.AppendUint32(data, uint32(len(field))), field...)
		}
	}
	return string(data)
}

// Args returns the arguments. An argument that was not a Message is returned as its [Text].
func (m Message) Args() (args []Message) {
	rest := m.args
	nextField := func() (field string) {
		end := lengthBytes + binary.BigEndian.Uint32([]byte(rest[:lengthBytes]))
		field, rest = rest[lengthBytes:end], rest[end:]
		return field
	}
	for rest != "" {
		args = append(args, Message{code: nextField(), text: nextField(), args: nextField()})
	}
	return args
}

// Map returns the message with change applied to its text and to each argument. If change affects more than the
// arguments, the result has no code, because a translation would show what change has removed.
func (m Message) Map(change func(string) string) Message {
	text := change(m.text)
	if text == m.text {
		return m
	}
	args := m.Args()
	var expected strings.Builder
	rest := m.text
	for i, arg := range args {
		before, after, _ := strings.Cut(rest, arg.text)
		args[i], rest = arg.Map(change), after
		expected.WriteString(before + args[i].text)
	}
	if expected.String()+rest != text {
		return Text(text)
	}
	return Message{code: m.code, text: text, args: encodeArgs(args)}
}

// InOneLine returns the message with each run of white space replaced by one space, and with none at its ends.
func (m Message) InOneLine() Message {
	text := strings.Join(strings.Fields(m.text), " ")
	if text == m.text {
		return m
	}
	if joined := m.Map(func(part string) string { return strings.ReplaceAll(part, "\n", " ") }); joined.text == text {
		return joined
	}
	return Text(text)
}
