// Package jsonstream reads JSON of any length in limited memory. The caller descends into objects
// and lists, and decodes only small values as a whole.
package jsonstream

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// ErrTooLarge means that a single value is larger than the limit of the [Decoder].
var ErrTooLarge = errors.New("larger than the limit")

// Decoder is a [jsontext.Decoder] that counts lines and limits the size of each value that it decodes. It accepts
// the same input as [json.Unmarshal], and invalid JSON gives an error that wraps a [json.SyntaxError].
type Decoder struct {
	tokens         *jsontext.Decoder
	input          io.Reader
	inputError     error // of the last read
	maxValueBytes  int64
	bytesRead      int64   // number of bytes that were read from input
	lineNumber     int     // line of the bytes before newlineOffsets[0]
	newlineOffsets []int64 // offsets of the line feeds that were read and may lie ahead
}

// New returns a decoder. limit is the maximum size of one value with the white space before it, in
// bytes.
func New(in io.Reader, limit int) *Decoder {
	d := &Decoder{input: in, maxValueBytes: int64(limit), lineNumber: 1}
	d.tokens = jsontext.NewDecoder(limitedInput{d}, json.DefaultOptionsV1())
	return d
}

// limitedInput is the input of the JSON decoder.
type limitedInput struct{ *Decoder }

// Read implements [io.Reader].
func (s limitedInput) Read(p []byte) (n int, err error) {
	defer func() { s.inputError = err }()
	room := s.maxValueBytes + 1 - (s.bytesRead - s.InputOffset())
	if room <= 0 {
		return 0, fmt.Errorf("%w of %s", ErrTooLarge, value.Size(s.maxValueBytes))
	}
	s.Line(s.InputOffset())
	n, err = s.input.Read(p[:min(int64(len(p)), room)])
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

// InputOffset returns the offset of the first byte after the last value.
func (d *Decoder) InputOffset() int64 { return d.tokens.InputOffset() }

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
	return d.Line(d.bytesRead - int64(len(bytes.TrimLeft(d.tokens.UnreadBuffer(), ", \t\r\n"))))
}

// Next returns the kind of the next value without consuming it. If it returns [jsontext.KindInvalid], the next read
// returns the error.
func (d *Decoder) Next() jsontext.Kind { return d.tokens.PeekKind() }

// Decode stores the next value in v, as [json.Unmarshal] does.
func (d *Decoder) Decode(v any) error {
	raw, err := d.tokens.ReadValue()
	if err != nil {
		return d.simplify(err)
	}
	return json.Unmarshal(raw, v)
}

// Skip consumes the next value. An object or a list may be larger than the limit.
func (d *Decoder) Skip() error { return d.simplify(d.tokens.SkipValue()) }

// Object calls field for each key of the next object. field must consume the value. null is an
// empty object.
func (d *Decoder) Object(field func(key string) error) error {
	return d.decodeContainer('{', '}', "an object", func() error {
		key, err := d.tokens.ReadToken()
		if err != nil {
			return d.simplify(err)
		}
		return field(key.String())
	})
}

// List calls item for each value of the next list. item must consume the value. null is an empty
// list.
func (d *Decoder) List(item func() error) error { return d.decodeContainer('[', ']', "a list", item) }

// decodeContainer returns [io.EOF] only if the input ends before the container.
func (d *Decoder) decodeContainer(begin, end jsontext.Kind, name string, each func() error) error {
	first, err := d.tokens.ReadToken()
	switch {
	case err != nil || first.Kind() == jsontext.KindNull:
		return d.simplify(err)
	case first.Kind() != begin:
		return &value.Error{Value: first.String(), Cause: "is not " + name}
	}
	for kind := d.Next(); kind != end && kind != jsontext.KindInvalid; kind = d.Next() {
		if err := each(); err != nil {
			return err
		}
	}
	_, err = d.tokens.ReadToken() // the closing bracket, or the reason why Next has failed
	return d.simplify(err)
}

// simplify removes the prefixes and the position that jsontext adds to an error, because users see its text.
func (d *Decoder) simplify(err error) error {
	if d.inputError != nil && errors.Is(err, d.inputError) {
		return d.inputError
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return io.ErrUnexpectedEOF
	}
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		return syntaxError{syntax}
	}
	return err
}

type syntaxError struct{ cause *jsontext.SyntacticError }

func (e syntaxError) Error() string { return e.cause.Err.Error() }
func (e syntaxError) Unwrap() error { return &json.SyntaxError{Offset: e.cause.ByteOffset} }
