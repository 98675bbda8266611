// Package text reads text in UTF-8, or in UTF-16 with a byte order mark. The error for any other file says how to save it.
package text

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// NewReader returns the text of a stream in UTF-8, without a byte order mark. Its error names the first line that is not text.
func NewReader(r io.Reader) io.Reader {
	return &reader{decoded: transform.NewReader(r, transform.Chain(unicode.BOMOverride(transform.Nop), encoding.UTF8Validator))}
}

type reader struct {
	decoded  io.Reader
	lineEnds int
	err      error
}

func (r *reader) Read(p []byte) (n int, err error) {
	if r.err != nil {
		return 0, r.err
	}
	n, r.err = r.decoded.Read(p)
	text, _, hasZero := bytes.Cut(p[:n], []byte{0}) // valid UTF-8, but only binary files and UTF-16 without a mark have it
	r.lineEnds += bytes.Count(text, []byte{'\n'})
	if hasZero || errors.Is(r.err, encoding.ErrInvalidUTF8) {
		r.err = fmt.Errorf("line %d is not text in UTF-8: save the file as plain text in UTF-8", r.lineEnds+1)
	}
	return len(text), r.err
}

var errBareCarriageReturns = errors.New("the lines end in CR alone: save the file with the line ends LF or CRLF")

// Decode returns the text of a whole file, as [NewReader] does. It refuses lines that end in a carriage return alone,
// because most readers would see only one line.
func Decode(raw []byte) (string, error) {
	var b strings.Builder
	b.Grow(len(raw))
	if _, err := io.Copy(&b, NewReader(bytes.NewReader(raw))); err != nil {
		return "", err
	}
	text := b.String()
	if !strings.Contains(text, "\n") && strings.Contains(strings.TrimSpace(text), "\r") {
		return "", errBareCarriageReturns
	}
	return text, nil
}
