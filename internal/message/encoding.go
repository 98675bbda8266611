package message

import "encoding/json"

// MarshalJSON returns the English text. Output for programs has no codes; see [Coded].
func (m Message) MarshalJSON() ([]byte, error) { return json.Marshal(m.text) }

// UnmarshalJSON reads the JSON of a Message or of a [Coded]. It accepts codes that are not declared.
func (m *Message) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) == nil {
		*m = Text(text)
		return nil
	}
	var e codedJSON[Message]
	if err := json.Unmarshal(data, &e); err != nil {
		return err
	}
	*m = Message{e.Code, e.Text, encodeArgs(e.Args)}
	return nil
}

// MarshalYAML returns the English text.
func (m Message) MarshalYAML() (any, error) { return m.text, nil }

// UnmarshalYAML reads a text as a message without a code.
func (m *Message) UnmarshalYAML(decode func(any) error) error {
	*m = Message{}
	return decode(&m.text)
}

// Coded is a message that keeps its code and arguments in JSON and YAML. Use it for the fields of stored documents.
type Coded struct{ Message }

// Coded returns the message as a [Coded].
func (m Message) Coded() Coded { return Coded{m} }

// CodesOnly is like [Message.Coded], but returns zero for a message without a code. It fills an optional field next to
// the English text.
func (m Message) CodesOnly() Coded {
	if m.code == "" {
		return Coded{}
	}
	return Coded{m}
}

// codedJSON includes the English text, for readers that do not know the code.
type codedJSON[Arg any] struct {
	Code string `json:"code"`
	Args []Arg  `json:"args,omitempty"`
	Text string `json:"text"`
}

// MarshalJSON returns a string for a message without a code, and otherwise an object.
func (c Coded) MarshalJSON() ([]byte, error) {
	if c.code == "" {
		return c.Message.MarshalJSON()
	}
	return json.Marshal(codedJSON[Coded]{c.code, codedAll(c.Args()), c.text})
}

// MarshalYAML returns the JSON form as one string, which is quicker to read again than nested YAML.
func (c Coded) MarshalYAML() (any, error) {
	data, err := c.MarshalJSON()
	return string(data), err
}

// UnmarshalYAML reads the output of [Coded.MarshalYAML]. A damaged message becomes the zero Message, because a
// text must not make its document unreadable.
func (c *Coded) UnmarshalYAML(decode func(any) error) error {
	var data string
	if decode(&data) != nil || c.UnmarshalJSON([]byte(data)) != nil {
		*c = Coded{}
	}
	return nil
}

func codedAll(messages []Message) []Coded {
	all := make([]Coded, len(messages))
	for i, m := range messages {
		all[i] = Coded{m}
	}
	return all
}
