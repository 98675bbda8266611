package crossings

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/jsonstream"
	"github.com/bluegreen-go/bluegreen/internal/input/text"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const (
	// readBufferSize is the size of the reader's buffer.
	readBufferSize = 64 << 10
	// maxSpanSize is the maximum size of a span or a resource, in bytes.
	maxSpanSize = 4 << 20
	// maxSpansWithoutService is the maximum number of spans that wait for the name of their service, which may
	// follow them in the input.
	maxSpansWithoutService = 500_000
)

// Read calls each for every span in r. The input consists of JSON objects, with or without line
// breaks between them. Each object is an OTLP export request, as the Collector's file exporter
// writes it, or a trace as returned by Tempo or Jaeger. Read skips other signals. It detects gzip
// and zstd, also with the length that the exporter writes before each compressed record. It decodes
// one span at a time, and returns an error for a span of more than 4 MiB.
//
// The error wraps [errNoSpans] if the input contains objects, but none in these formats.
//
// If the input is truncated, for example because its writer was killed, Read reads it up to the
// end; the error then wraps [io.ErrUnexpectedEOF].
func Read(r io.Reader, each func(Span)) error {
	in := bufio.NewReaderSize(r, readBufferSize)
	magic, err := in.Peek(8)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	switch {
	case bytes.HasPrefix(magic, []byte{0x1f, 0x8b}):
		zipped, err := gzip.NewReader(in)
		if err != nil {
			return fmt.Errorf("gzip: %w", err)
		}
		return ReadJSON(text.NewReader(zipped), each)
	case bytes.HasPrefix(magic, zstdMagic):
		return readZstd(in, each)
	case len(magic) == 8 && bytes.Equal(magic[lengthPrefixBytes:], zstdMagic):
		return readZstd(&recordReader{input: in}, each)
	case len(magic) > lengthPrefixBytes && magic[0] == 0 && magic[lengthPrefixBytes] == resourceSpansTag:
		return errProtobuf
	}
	return ReadJSON(text.NewReader(in), each)
}

// ReadJSON is like [Read] for input that is neither compressed nor has a byte order mark.
func ReadJSON(r io.Reader, each func(Span)) error {
	d := &decoder{input: jsonstream.New(r, maxSpanSize), onSpan: each}
	var err error
	for err == nil {
		if d.input.Next() == '[' {
			err = d.input.List(d.readObject)
		} else {
			err = d.readObject()
		}
	}
	switch {
	case errors.Is(err, jsonstream.ErrTooLarge):
		return fmt.Errorf("object %d: a span or other JSON value is %w; shorten its attributes or remove it from the file", d.objectCount+1, err)
	case !errors.Is(err, io.EOF):
		return fmt.Errorf("object %d: %w", d.objectCount+1, err)
	case d.hasKnownFormat:
		return nil
	}
	return d.formatError
}

// errNoSpans means that a file contains no traces in a format that [Read] supports.
var errNoSpans = errors.New("unknown trace format: want OTLP JSON, or a trace as returned by Jaeger or Tempo")

// decoder reads spans from JSON.
type decoder struct {
	input          *jsonstream.Decoder
	onSpan         func(Span)
	objectCount    int   // number of objects that were read completely
	hasKnownFormat bool  // an object had a supported format
	formatError    error // why the first object in an unknown format has no spans
}

// readFields calls read for each field of the next object, with its name in lower case.
func (d *decoder) readFields(read func(name string) error) error {
	return d.input.Object(func(key string) error { return read(strings.ToLower(key)) })
}

// readObject reads an object that may contain spans.
func (d *decoder) readObject() error {
	isKnown, isZipkin := false, false
	err := d.readFields(func(name string) error {
		switch name {
		case "trace": // Tempo's newer API
			return d.readFields(d.readOTLPField)
		case "data": // Jaeger's API
			isKnown = true
			return d.input.List(d.readJaegerTrace)
		case "resourcespans", "resourcelogs", "resourcemetrics", "resourceprofiles":
			isKnown = true
		case "localendpoint":
			isZipkin = true
		}
		return d.readOTLPField(name)
	})
	if err != nil {
		return err
	}
	if d.objectCount++; isZipkin {
		d.formatError = cmp.Or(d.formatError, fmt.Errorf("%w: this is Zipkin's format", errNoSpans))
	} else if !isKnown {
		d.formatError = cmp.Or(d.formatError, errNoSpans)
	}
	return nil
}

// readOTLPField reads a field of OTLP's ExportTraceServiceRequest or of Tempo's response.
func (d *decoder) readOTLPField(name string) error {
	if name == "resourcespans" || name == "batches" {
		return d.input.List(d.readResourceSpans)
	}
	return d.input.Skip()
}

var errSpansWithoutService = fmt.Errorf("too many spans precede their service name (limit %d): split the file", maxSpansWithoutService)

// readResourceSpans reads the spans of one service.
func (d *decoder) readResourceSpans() error {
	d.hasKnownFormat = true
	var resource *struct {
		Attributes attributes `json:"attributes"`
	}
	var waiting []Span
	service := ""
	flush := func() {
		for _, s := range waiting {
			s.Service = service
			d.onSpan(s)
		}
		waiting = waiting[:0]
	}
	next := func() error {
		var from otlpSpan
		if err := d.input.Decode(&from); err != nil {
			return err
		}
		s, err := from.toSpan()
		if err != nil {
			return err
		}
		if waiting = append(waiting, s.truncated()); resource != nil {
			flush()
		} else if len(waiting) > maxSpansWithoutService {
			return errSpansWithoutService
		}
		return nil
	}
	err := d.readFields(func(name string) error {
		switch name {
		case "resource":
			if err := d.input.Decode(&resource); err != nil || resource == nil {
				return err
			}
			service = resource.Attributes.get(ServiceName)
			return nil
		case "scopespans", "instrumentationlibraryspans": // the name before OTLP 0.15, and in older versions of Tempo
			return d.input.List(func() error { return d.readScopeSpans(next) })
		}
		return d.input.Skip()
	})
	if err == nil {
		flush()
	}
	return err
}

// readScopeSpans calls next for each span of one instrumentation scope.
func (d *decoder) readScopeSpans(next func() error) error {
	return d.readFields(func(name string) error {
		if name == "spans" {
			return d.input.List(next)
		}
		return d.input.Skip()
	})
}

type otlpSpan struct {
	TraceID      string          `json:"traceId"`
	SpanID       string          `json:"spanId"`
	ParentSpanID string          `json:"parentSpanId"`
	Name         string          `json:"name"`
	Kind         json.RawMessage `json:"kind"`
	Attributes   attributes      `json:"attributes"`
	Events       []struct {
		Name       string     `json:"name"`
		Attributes attributes `json:"attributes"`
	} `json:"events"`
}

type attributes []struct {
	Key   string `json:"key"`
	Value struct {
		String string `json:"stringValue"`
	} `json:"value"`
}

func (as attributes) each(f func(key, value string)) {
	for i := range as {
		f(as[i].Key, as[i].Value.String)
	}
}

// ServiceName is the resource attribute with the name of the service.
const ServiceName = "service.name"

// get returns the text of an attribute; "" if it is missing.
func (as attributes) get(key string) string {
	for i := range as {
		if as[i].Key == key {
			return as[i].Value.String
		}
	}
	return ""
}

// readID parses an ID in hexadecimal, or in base64 as Tempo writes it.
func readID(into []byte, text string) error {
	if len(text) > hex.EncodedLen(len(into)) || strings.ContainsAny(text, "+/=") {
		raw, err := base64.StdEncoding.DecodeString(text)
		if err == nil && len(raw) == len(into) {
			copy(into, raw)
			return nil
		}
	}
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != len(into) {
		return fmt.Errorf("want %d hexadecimal digits", hex.EncodedLen(len(into)))
	}
	copy(into, raw)
	return nil
}

func (from *otlpSpan) toSpan() (Span, error) {
	s := Span{Name: from.Name}
	switch string(from.Kind) {
	case "5", `"SPAN_KIND_CONSUMER"`:
		s.Consumer = true
	}
	for _, id := range []struct {
		into []byte
		text string
		what string
	}{{s.Trace[:], from.TraceID, "traceId"}, {s.ID[:], from.SpanID, "spanId"}, {s.Parent[:], from.ParentSpanID, "parentSpanId"}} {
		if id.text == "" && id.what == "parentSpanId" {
			continue
		}
		if err := readID(id.into, id.text); err != nil {
			return s, fmt.Errorf("%s %q: %w", id.what, id.text, err)
		}
	}
	from.Attributes.each(s.Attribute)
	for i := range from.Events {
		if from.Events[i].Name == tracing.EventCrossing {
			var l Left
			from.Events[i].Attributes.each(l.Attribute)
			s.Left = append(s.Left, l)
		}
	}
	return s, nil
}
