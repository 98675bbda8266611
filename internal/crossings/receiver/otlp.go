package receiver

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"

	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/bluegreen-go/bluegreen/internal/crossings"
	"github.com/bluegreen-go/bluegreen/internal/input/jsonstream"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Limits of a request.
const (
	MaxBody     = 20 << 20 // bytes, before and after decompression
	MaxSpans    = 100_000
	maxSpanSize = 4 << 20 // bytes
)

var (
	errBodyTooLarge = fmt.Errorf("the request is %w of %s: send smaller batches", jsonstream.ErrTooLarge, value.Size(MaxBody))
	errTooManySpans = fmt.Errorf("the request is %w of %d spans: send smaller batches", jsonstream.ErrTooLarge, MaxSpans)
	errSpanTooLarge = fmt.Errorf("a span or a resource is %w of %s: limit the number and length of attributes in the exporter", jsonstream.ErrTooLarge, value.Size(maxSpanSize))
)

// serve handles an export request. It calls add with the spans only if the whole request is valid.
func serve(w http.ResponseWriter, req *http.Request, add func([]crossings.Span)) {
	if req.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		http.Error(w, "want POST", http.StatusMethodNotAllowed)
		return
	}
	kind, _, _ := mime.ParseMediaType(req.Header.Get("Content-Type"))
	decode, answer := fromProtobuf, ""
	switch kind {
	case "application/x-protobuf":
	case "application/json":
		decode, answer = fromJSON, "{}"
	default:
		http.Error(w, "unsupported content type: want application/x-protobuf or application/json", http.StatusUnsupportedMediaType)
		return
	}
	body, err := readBody(w, req)
	var spans []crossings.Span
	if err == nil {
		spans, err = decode(body)
	}
	if err != nil {
		code := http.StatusBadRequest
		if errors.Is(err, jsonstream.ErrTooLarge) {
			code = http.StatusRequestEntityTooLarge
		}
		http.Error(w, err.Error(), code)
		return
	}
	add(spans)
	w.Header().Set("Content-Type", kind)
	_, _ = io.WriteString(w, answer) // the client may have disconnected
}

// readBody returns the decompressed body.
func readBody(w http.ResponseWriter, req *http.Request) ([]byte, error) {
	if req.ContentLength > MaxBody {
		return nil, errBodyTooLarge
	}
	body := http.MaxBytesReader(w, req.Body, MaxBody)
	switch encoding := req.Header.Get("Content-Encoding"); encoding {
	case "", "identity":
	case "gzip":
		zipped, err := gzip.NewReader(body)
		if err != nil {
			return nil, fmt.Errorf("gzip: %w", err)
		}
		body = http.MaxBytesReader(w, zipped, MaxBody)
	default:
		return nil, fmt.Errorf("unsupported content encoding %q: want gzip or none", encoding)
	}
	raw, err := io.ReadAll(body)
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		return nil, errBodyTooLarge
	}
	return raw, err
}

func fromJSON(body []byte) (spans []crossings.Span, err error) {
	body = bytes.TrimPrefix(body, []byte("\ufeff"))
	if text := bytes.TrimLeft(body, " \t\r\n"); len(text) > 0 && text[0] != '{' && text[0] != '[' {
		return nil, errors.New("the body is not JSON; if it is compressed, set Content-Encoding: gzip")
	}
	err = crossings.ReadJSON(bytes.NewReader(body), func(s crossings.Span) {
		if len(spans) <= MaxSpans {
			spans = append(spans, s)
		}
	})
	if len(spans) > MaxSpans {
		return nil, errTooManySpans
	}
	return spans, err
}

// Numbers of fields in OTLP's messages.
const (
	resourceSpansField = 1 // of an export request
	resourceField      = 1 // of ResourceSpans
	scopeSpansField    = 2 // of ResourceSpans
	spansField         = 2 // of ScopeSpans
)

func fromProtobuf(body []byte) (spans []crossings.Span, err error) {
	err = eachMessage(body, resourceSpansField, func(resourceSpans []byte) error {
		service, err := serviceOf(resourceSpans)
		if err != nil {
			return err
		}
		return eachMessage(resourceSpans, scopeSpansField, func(scope []byte) error {
			return eachMessage(scope, spansField, func(raw []byte) error {
				if len(spans) == MaxSpans {
					return errTooManySpans
				}
				var s tracepb.Span
				err := unmarshal(raw, &s)
				spans = append(spans, spanOf(&s, service))
				return err
			})
		})
	})
	return spans, err
}

// serviceOf returns the name of the service in a ResourceSpans message.
func serviceOf(resourceSpans []byte) (service string, err error) {
	err = eachMessage(resourceSpans, resourceField, func(raw []byte) error {
		var resource resourcepb.Resource
		err := unmarshal(raw, &resource)
		for _, a := range resource.GetAttributes() {
			if a.GetKey() == crossings.ServiceName {
				service = a.GetValue().GetStringValue()
			}
		}
		return err
	})
	return service, err
}

func unmarshal(raw []byte, into proto.Message) error {
	if len(raw) > maxSpanSize {
		return errSpanTooLarge
	}
	return proto.Unmarshal(raw, into)
}

// eachMessage calls f with each encoded message in a field of an encoded message.
func eachMessage(message []byte, field protowire.Number, f func([]byte) error) error {
	for len(message) > 0 {
		number, kind, size := protowire.ConsumeField(message)
		if size < 0 {
			return fmt.Errorf("the body is not valid protobuf: %w", protowire.ParseError(size))
		}
		if number == field && kind == protowire.BytesType {
			_, _, tagSize := protowire.ConsumeTag(message)
			content, _ := protowire.ConsumeBytes(message[tagSize:]) // ConsumeField has checked it
			if err := f(content); err != nil {
				return err
			}
		}
		message = message[size:]
	}
	return nil
}

func spanOf(from *tracepb.Span, service string) crossings.Span {
	s := crossings.Span{Service: service, Name: from.GetName(), Consumer: from.GetKind() == tracepb.Span_SPAN_KIND_CONSUMER}
	copy(s.Trace[:], from.GetTraceId())
	copy(s.ID[:], from.GetSpanId())
	copy(s.Parent[:], from.GetParentSpanId())
	for _, a := range from.GetAttributes() {
		s.Attribute(a.GetKey(), a.GetValue().GetStringValue())
	}
	for _, e := range from.GetEvents() {
		if e.GetName() != tracing.EventCrossing {
			continue
		}
		var l crossings.Left
		for _, a := range e.GetAttributes() {
			l.Attribute(a.GetKey(), a.GetValue().GetStringValue())
		}
		s.Left = append(s.Left, l)
	}
	return s
}
