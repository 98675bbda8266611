package jsonstream

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func TestNextAndNextLineSkipWhiteSpace(t *testing.T) {
	for lines := range 8 {
		text := strings.Repeat(" \r\n", lines) + "[\n\n\n\n\n\n\n\nbad]"
		for _, d := range []*Decoder{New(strings.NewReader(text), 100), New(iotest.OneByteReader(strings.NewReader(text)), 100)} {
			if got := d.Next(); got != '[' {
				t.Errorf("%q: got the first byte %q, want '['", text, got)
			}
			if err := d.Decode(new(json.RawMessage)); err == nil || d.NextLine() != lines+1 {
				t.Errorf("%q: got %v at line %d, want an error at line %d", text, err, d.NextLine(), lines+1)
			}
		}
	}
}

// readList decodes the values of the field "list", and skips all other fields.
func readList(in io.Reader) error {
	d := New(in, 20)
	return d.Object(func(key string) error {
		if key != "list" {
			return d.Skip()
		}
		return d.List(func() error { return d.Decode(new(any)) })
	})
}

func TestErrorsHaveNoPrefixOfTheLibrary(t *testing.T) {
	long := strings.Repeat("1", 30)
	for text, want := range map[string]string{
		`{"list": null, "list": [{"a": 1, "a": 2}]}`:      "<nil>",
		"{\"list\": [\"\xff\"]}":                          "<nil>",
		`{"other": [` + strings.Repeat("1, ", 30) + `1]}`: "<nil>",
		`{"list": [` + long + `]}`:                        "larger than the limit of 20 bytes",
		`{"other": [` + long + `]}`:                       "larger than the limit of 20 bytes",
		" ":                                               "EOF",
		`{"list": [1`:                                     "unexpected EOF",
		`{"list": [1,`:                                    "unexpected EOF",
		`{"other": {"a":`:                                 "unexpected EOF",
		`{"list"`:                                         "unexpected EOF",
		`{"list": 7}`:                                     `"7" is not a list`,
		`{"list": [x]}`:                                   "invalid character 'x' at start of value",
		`{"other": ` + strings.Repeat("[", 20_000): "exceeded max depth",
	} {
		for _, in := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
			if got := fmt.Sprint(readList(in)); got != want {
				t.Errorf("%.40q: got %s, want %s", text, got, want)
			}
		}
	}
}
