// Package jsonstream reads JSON of any length in limited memory. The caller descends into objects
// and lists, and decodes only small values as a whole.
package jsonstream

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// ErrTooLarge means that a single value is larger than the limit of the [Decoder].
var ErrTooLarge = errors.New("larger than the limit")

const whiteSpace = " \t\r\n"

// Decoder is a [json.Decoder] that counts lines and limits the size of each value that it decodes.
type Decoder struct {
	*json.Decoder

	input          io.Reader
	maxValueBytes  int64
	bytesRead      int64   // number of bytes that were read from in
	lineNumber     int     // line of the bytes before breaks[0]
	newlineOffsets []int64 // offsets of the line feeds that were read and may lie ahead
}

// New returns a decoder. limit is the maximum size of one value with the white space before it, in
// bytes.
func New(in io.Reader, limit int) *Decoder {
	d := &Decoder{input: in, maxValueBytes: int64(limit), lineNumber: 1}
	d.Decoder = json.NewDecoder(limitedInput{d})
	return d
}

// limitedInput is the input of the JSON decoder.
type limitedInput struct{ *Decoder }

// Read implements [io.Reader].
func (s limitedInput) Read(p []byte) (int, error) {
	room := s.maxValueBytes + 1 - (s.bytesRead - s.InputOffset())
	if room <= 0 {
		return 0, fmt.Errorf("%w of %s", ErrTooLarge, value.Size(s.maxValueBytes))
	}
	s.Line(s.InputOffset())
	n, err := s.input.Read(p[:min(int64(len(p)), room)])
	for at := 0; ; at++ {
		i := bytes.IndexByte(p[at:n], '\n')
		if i < 0 {
			break
		}
		at += i
		s.newlineOffsets = append(s.newlineOffsets, s.bytesRead+int64(at))
	}
	s.bytesRead += int64(n)
	return n, err
}

// Line returns the line of a byte, from 1. The offset must not lie before the last value.
func (d *Decoder) Line(offset int64) int {
	for len(d.newlineOffsets) > 0 && d.newlineOffsets[0] < offset {
		d.lineNumber, d.newlineOffsets = d.lineNumber+1, d.newlineOffsets[1:]
	}
	return d.lineNumber
}

// NextLine returns the line at which the next value begins. After an error, that is the value that
// could not be decoded.
func (d *Decoder) NextLine() int {
	rest, _ := io.ReadAll(d.Buffered()) // reading from memory cannot fail
	return d.Line(d.bytesRead - int64(len(bytes.TrimLeft(rest, ","+whiteSpace))))
}

// Next returns the first byte of the next value outside of objects and lists, without consuming it.
// It returns 0 if there is none.
func (d *Decoder) Next() byte {
	if !d.More() {
		return 0
	}
	var first [1]byte
	for rest := d.Buffered(); ; { // More leaves the white space before the value unread
		if n, _ := rest.Read(first[:]); n == 0 {
			return 0
		}
		if !strings.ContainsRune(whiteSpace, rune(first[0])) {
			return first[0]
		}
	}
}

// Object calls field for each key of the next object. field must consume the value. null is an
// empty object.
func (d *Decoder) Object(field func(key string) error) error {
	return d.decodeContainer('{', "an object", func() error {
		key, err := d.Token()
		if err != nil {
			return err
		}
		name, _ := key.(string) // the decoder accepts no other keys
		return field(name)
	})
}

// List calls item for each value of the next list. item must consume the value. null is an empty
// list.
func (d *Decoder) List(item func() error) error { return d.decodeContainer('[', "a list", item) }

// decodeContainer returns [io.EOF] only if the input ends before the container.
func (d *Decoder) decodeContainer(open json.Delim, kind string, each func() error) error {
	first, err := d.Token()
	switch {
	case err != nil || first == nil:
		return err
	case first != open:
		return &value.Error{Value: fmt.Sprint(first), Cause: "is not " + kind}
	}
	for err == nil && d.More() {
		err = each()
	}
	if err == nil {
		_, err = d.Token() // the closing bracket
	}
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// maxDepth is the maximum nesting of a skipped value.
const maxDepth = 1000

// Skip consumes the next value, which may be larger than the limit.
func (d *Decoder) Skip() error {
	for depth := 0; ; {
		token, err := d.Token()
		switch token {
		case json.Delim('{'), json.Delim('['):
			depth++
		case json.Delim('}'), json.Delim(']'):
			depth--
		}
		switch {
		case err != nil || depth == 0:
			return err
		case depth > maxDepth:
			return fmt.Errorf("nesting exceeds the limit of %d levels", maxDepth)
		}
	}
}
