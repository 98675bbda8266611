package jsonstream

import (
	"encoding/json"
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
