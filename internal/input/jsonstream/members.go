package jsonstream

import (
	"bytes"
	"encoding/json"
	"iter"
	"unicode/utf8"
)

// Members returns the keys and values of an object, in their order. It is several times faster than
// decoding into a map. object must be valid JSON that begins with a brace.
func Members(object json.RawMessage) iter.Seq2[string, json.RawMessage] {
	return func(yield func(string, json.RawMessage) bool) {
		var key []byte
		depth, start := 0, 1 // start of the current key or value
		for i := 1; i < len(object); i++ {
			switch c := object[i]; {
			case c == '"':
				for i++; object[i] != '"'; i++ {
					if object[i] == '\\' {
						i++
					}
				}
			case c == '{' || c == '[':
				depth++
			case depth > 0:
				if c == '}' || c == ']' {
					depth--
				}
			case c == ':':
				key, start = bytes.TrimSpace(object[start:i]), i+1
			case c == ',' || c == '}':
				if key == nil || !yield(Unquote(key), bytes.TrimSpace(object[start:i])) {
					return
				}
				start = i + 1
			}
		}
	}
}

// Unquote returns the text of a valid JSON string.
func Unquote(quoted json.RawMessage) string {
	if bytes.IndexByte(quoted, '\\') < 0 && utf8.Valid(quoted) {
		return string(quoted[1 : len(quoted)-1])
	}
	var text string
	_ = json.Unmarshal(quoted, &text) // the string is valid
	return text
}
