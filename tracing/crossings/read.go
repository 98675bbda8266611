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
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/tracing"
)

// readAhead is the size of the reader's buffer.
const readAhead = 1 << 20

// Read calls each for every span in r. The input consists of JSON objects, with or without line
// breaks between them. Each object is an OTLP export request, as the Collector's file exporter
// writes it, or a trace as returned by Tempo or Jaeger. Read skips other signals. It detects gzip
// and zstd, also with the length that the exporter writes before each compressed record. It keeps
// only one object in memory.
//
// The error wraps [ErrNoSpans] if the input contains objects, but none in these formats.
//
// If the input is truncated, for example because its writer was killed, Read reads it up to the
// end; the error then wraps [io.ErrUnexpectedEOF].
func Read(r io.Reader, each func(Span)) error {
	in := bufio.NewReaderSize(r, readAhead)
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
		return readJSON(zipped, each)
	case bytes.HasPrefix(magic, zstdMagic):
		return readZstd(in, each)
	case len(magic) == 8 && bytes.Equal(magic[lengthSize:], zstdMagic):
		return readZstd(&records{in: in}, each)
	case len(magic) > lengthSize && magic[0] == 0 && magic[lengthSize] == resourceSpansTag:
		return ErrProtobuf
	}
	return readJSON(in, each)
}

func readJSON(r io.Reader, each func(Span)) error {
	ahead := bufio.NewReader(r)
	if mark, _ := ahead.Peek(3); string(mark) == "\ufeff" {
		_, _ = ahead.Discard(len(mark)) // cannot fail after Peek
	}
	in := json.NewDecoder(ahead)
	list, err := isList(ahead)
	if err != nil {
		return err
	}
	if list {
		_, _ = in.Token() // the bracket that isList has found
	}
	formatError := error(nil) // why the first object in an unknown format has no spans
	found := false
	for n := 1; ; n++ {
		if list && !in.More() {
			_, err := in.Token()
			return cmp.Or(err, unless(found, formatError))
		}
		var o object
		switch err := in.Decode(&o); {
		case errors.Is(err, io.EOF):
			return unless(found, formatError)
		case err != nil:
			return fmt.Errorf("object %d: %w", n, err)
		}
		if formatError == nil {
			formatError = o.formatError()
		}
		for _, all := range [][]resourceSpans{o.ResourceSpans, o.Batches, o.Trace.ResourceSpans, o.Trace.Batches} {
			found = found || len(all) > 0
			for i := range all {
				if err := all[i].spans(each); err != nil {
					return fmt.Errorf("object %d: %w", n, err)
				}
			}
		}
		for i := range o.Data {
			found = true
			if err := o.Data[i].spans(each); err != nil {
				return fmt.Errorf("object %d: %w", n, err)
			}
		}
	}
}

func unless(found bool, err error) error {
	if found {
		return nil
	}
	return err
}

// isList reports whether the input is one JSON list of objects.
func isList(r *bufio.Reader) (bool, error) {
	for {
		b, err := r.Peek(1)
		if errors.Is(err, io.EOF) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		if !bytes.ContainsAny(b, " \t\r\n") {
			return b[0] == '[', nil
		}
		_, _ = r.Discard(1) // cannot fail after Peek
	}
}

// ErrNoSpans means that a file contains no traces in a format that [Read] supports.
var ErrNoSpans = errors.New("unknown trace format: want OTLP JSON, or a trace as returned by Jaeger or Tempo")

// object is a JSON object that may contain spans.
type object struct {
	otlp

	Trace otlp          `json:"trace"` // Tempo's newer API
	Data  []jaegerTrace `json:"data"`  // Jaeger's API

	// These fields identify other signals and formats.
	ResourceLogs     json.RawMessage `json:"resourceLogs"`
	ResourceMetrics  json.RawMessage `json:"resourceMetrics"`
	ResourceProfiles json.RawMessage `json:"resourceProfiles"`
	LocalEndpoint    json.RawMessage `json:"localEndpoint"`
}

// otlp contains the required fields of OTLP's ExportTraceServiceRequest and of Tempo's responses.
type otlp struct {
	ResourceSpans []resourceSpans `json:"resourceSpans"`
	Batches       []resourceSpans `json:"batches"`
}

// formatError returns the reason why the object has no spans. It returns nil if the object contains
// another signal.
func (o *object) formatError() error {
	switch {
	case o.LocalEndpoint != nil:
		return fmt.Errorf("%w: this is Zipkin's format", ErrNoSpans)
	case o.ResourceLogs != nil, o.ResourceMetrics != nil, o.ResourceProfiles != nil, o.ResourceSpans != nil, o.Data != nil:
		return nil
	}
	return ErrNoSpans
}

type resourceSpans struct {
	Resource struct {
		Attributes attributes `json:"attributes"`
	} `json:"resource"`
	ScopeSpans []scopeSpans `json:"scopeSpans"`
	// Older is the name of the field before OTLP 0.15, and in older versions of Tempo.
	Older []scopeSpans `json:"instrumentationLibrarySpans"`
}

type scopeSpans struct {
	Spans []span `json:"spans"`
}

type span struct {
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

func (r *resourceSpans) spans(each func(Span)) error {
	service := ""
	r.Resource.Attributes.each(func(key, value string) {
		if key == ServiceName {
			service = value
		}
	})
	for _, scope := range slices.Concat(r.ScopeSpans, r.Older) {
		for j := range scope.Spans {
			s, err := scope.Spans[j].span()
			if err != nil {
				return err
			}
			s.Service = service
			each(s)
		}
	}
	return nil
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

func (from *span) span() (Span, error) {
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
