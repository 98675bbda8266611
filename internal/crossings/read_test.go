package crossings

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// batch is an export request as the Collector writes it. It contains a span of a gateway with a
// corrected call.
const batch = `{"resourceSpans":[{"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"gateway"}},{"key":"process.pid","value":{"intValue":"7"}}]},` +
	`"scopeSpans":[{"scope":{"name":"http"},"spans":[{"traceId":"5b8efff798038103d269b633813fc60c","spanId":"eee19b7ec3c1b174","parentSpanId":"","name":"GET /buy","kind":2,` +
	`"startTimeUnixNano":"1544712660000000000","attributes":[{"key":"bluegreen.channel","value":{"stringValue":"checkout"}},{"key":"bluegreen.color","value":{"stringValue":"blue"}},` +
	`{"key":"bluegreen.decision.source","value":{"stringValue":"share"}},{"key":"bluegreen.rule.revision","value":{"intValue":"17"}},{"key":"bluegreen.trail","value":{"stringValue":"#7~checkout:b:17"}},` +
	`{"key":"list","value":{"arrayValue":{"values":[{"doubleValue":0.5}]}}}],` +
	`"events":[{"name":"exception"},{"name":"bluegreen.crossing","attributes":[{"key":"bluegreen.channel","value":{"stringValue":"checkout"}},{"key":"bluegreen.color","value":{"stringValue":"green"}},` +
	`{"key":"bluegreen.reason","value":{"stringValue":"corrected"}}]}],"status":{}}]}]}]}` + "\n"

func read(t *testing.T, in io.Reader) (spans []Span, err error) {
	t.Helper()
	err = Read(in, func(s Span) { spans = append(spans, s) })
	return spans, err
}

// zstdFrame compresses a text with zstd.
func zstdFrame(text string) string {
	w, err := zstd.NewWriter(nil)
	if err != nil {
		panic(err)
	}
	return string(w.EncodeAll([]byte(text), nil))
}

// withLengthPrefix adds the length before the content, like the Collector's file exporter.
func withLengthPrefix(content string) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(content)))) + content
}

// jaeger is the same span in the format of Jaeger's API.
const jaeger = `{"data":[{"traceID":"5b8efff798038103d269b633813fc60c","spans":[{"traceID":"5b8efff798038103d269b633813fc60c","spanID":"eee19b7ec3c1b174",
"operationName":"GET /buy","references":[],"tags":[{"key":"span.kind","type":"string","value":"server"},{"key":"http.status","type":"int64","value":200},
{"key":"bluegreen.trail","type":"string","value":"#7~checkout:b:17"},{"key":"bluegreen.channel","type":"string","value":"checkout"},
{"key":"bluegreen.color","type":"string","value":"blue"},{"key":"bluegreen.decision.source","type":"string","value":"share"}],
"logs":[{"timestamp":1,"fields":[{"key":"event","type":"string","value":"bluegreen.crossing"},{"key":"bluegreen.channel","type":"string","value":"checkout"},
{"key":"bluegreen.color","type":"string","value":"green"},{"key":"bluegreen.reason","type":"string","value":"corrected"}]}],"processID":"p1"}],
"processes":{"p1":{"serviceName":"gateway"}}}]}`

func TestRead(t *testing.T) {
	want := Span{
		Trace: TraceID{0x5b, 0x8e, 0xff, 0xf7, 0x98, 0x03, 0x81, 0x03, 0xd2, 0x69, 0xb6, 0x33, 0x81, 0x3f, 0xc6, 0x0c},
		ID:    SpanID{0xee, 0xe1, 0x9b, 0x7e, 0xc3, 0xc1, 0xb1, 0x74}, Service: "gateway", Name: "GET /buy", Trail: "#7~checkout:b:17",
		Channel: "checkout", Color: sdk.Blue, Source: sdk.ByShare, Left: []Left{{"checkout", sdk.Green, sdk.Corrected}},
	}
	var zipped bytes.Buffer
	z := gzip.NewWriter(&zipped)
	_, _ = z.Write([]byte(batch + batch))
	_ = z.Flush()
	flushed := zipped.String() // what a killed writer leaves
	_ = z.Close()
	for _, tt := range []struct {
		name, text string
		spans      int
		err        string
	}{
		{"nothing", "", 0, ""},
		{"lines, also of other signals", batch + `{"resourceMetrics":[]}` + "\n" + batch, 2, ""},
		{"without lines", strings.TrimSpace(batch) + strings.TrimSpace(batch), 2, ""},
		{"gzip", zipped.String(), 2, ""},
		{"a byte order mark", "\ufeff" + batch, 1, ""},
		{"a list", "\n[" + strings.TrimSpace(batch) + "," + strings.TrimSpace(batch) + "]\n", 2, ""},
		{"Tempo", strings.Replace(strings.Replace(batch, "resourceSpans", "batches", 1), "5b8efff798038103d269b633813fc60c", "W47/95gDgQPSabYzgT/GDA==", 1), 1, ""},
		{"Tempo, version 2", `{"trace":` + batch + "}", 1, ""},
		{"an older OTLP", strings.Replace(batch, "scopeSpans", "instrumentationLibrarySpans", 1), 1, ""},
		{"Jaeger", jaeger, 1, ""},
		{"Zipkin", `[{"traceId":"1","localEndpoint":{"serviceName":"a"}}]`, 0, errNoSpans.Error() + ": this is Zipkin's format"},
		{"something else", `{"items":[]}`, 0, errNoSpans.Error()},
		{"gzip, cut", flushed, 2, "unexpected EOF"},
		{"cut", batch + batch[:500], 1, "object 2: unexpected EOF"},
		{"zstd", zstdFrame(batch + batch), 2, ""},
		{"the Collector's compressed records", withLengthPrefix(zstdFrame(batch)) + withLengthPrefix(zstdFrame(batch)), 2, ""},
		{"compressed records, cut", withLengthPrefix(zstdFrame(batch)) + withLengthPrefix(zstdFrame(batch))[:100], 1, "unexpected EOF"},
		{"a broken frame", zstdFrame(batch)[:20] + "x", 0, "unexpected EOF"},
		{"protobuf", withLengthPrefix("\x0a\x02\x08\x01"), 0, errProtobuf.Error()},
		{"another id", strings.Replace(batch, "eee19b7ec3c1b174", "x", 1), 0, `object 1: spanId "x": want 16 hexadecimal digits`},
		{"no JSON", "spans", 0, "object 1: invalid character 's' at start of value"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			spans, err := read(t, strings.NewReader(tt.text))
			if got := fmt.Sprint(err); err == nil && tt.err != "" || err != nil && (tt.err == "" || !strings.Contains(got, tt.err)) {
				t.Errorf("error %v, want %q", err, tt.err)
			}
			if len(spans) != tt.spans {
				t.Fatalf("%d spans, want %d", len(spans), tt.spans)
			}
			if len(spans) > 0 && !reflect.DeepEqual(spans[0], want) {
				t.Errorf("got  %+v\nwant %+v", spans[0], want)
			}
			if strings.Contains(tt.name, "cut") && !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("error %v, want one that wraps %v", err, io.ErrUnexpectedEOF)
			}
		})
	}
}

// Read passes on each span of an object before it reads the rest, and stops at a span that is too
// large. The input has no end.
func TestReadBuffersOnlyOneSpan(t *testing.T) {
	head, rest, _ := strings.Cut(batch, `"spans":[`)
	one := strings.TrimSuffix(rest, "]}]}]}\n") + ","
	size := 0
	endless := readerFunc(func(p []byte) (int, error) {
		if size += len(p); size > 2*maxSpanSize {
			return 0, errors.New("read far beyond the limit")
		}
		return copy(p, bytes.Repeat([]byte("x"), len(p))), nil
	})
	spans, err := read(t, io.MultiReader(strings.NewReader(head+`"spans":[`+one+one+`{"name":"`), endless))
	const want = "object 1: a span or other JSON value is larger than the limit of 4 MiB; shorten its attributes or remove it from the file"
	if len(spans) != 2 || fmt.Sprint(err) != want {
		t.Errorf("got %d spans and %v, want 2 and %s", len(spans), err, want)
	}
}

// JSON does not define the order of fields, so the resource can follow its spans.
func TestResourceAfterSpans(t *testing.T) {
	resource, scopes, _ := strings.Cut(strings.TrimSuffix(strings.TrimPrefix(batch, `{"resourceSpans":[{`), "}]}\n"), `,"scopeSpans"`)
	spans, err := read(t, strings.NewReader(`{"resourceSpans":[{"scopeSpans"`+scopes+","+resource+"}]}"))
	if err != nil || len(spans) != 1 || spans[0].Service != "gateway" {
		t.Errorf("got %+v, %v", spans, err)
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(batch))
	f.Add([]byte(strings.Replace(batch, `"parentSpanId":""`, `"parentSpanId":"eee19b7ec3c1b174"`, 1) + batch))
	f.Add([]byte(`{"resourceSpans":[null,{"scopeSpans":[{"spans":[{}]}]}]}`))
	f.Fuzz(func(t *testing.T, in []byte) {
		c := New(WithWindow(100))
		n := 0
		_ = Read(bytes.NewReader(in), func(s Span) {
			n++
			c.Add(s, time.Time{})
		})
		c.End()
		if s := c.Summary(); s.Spans != n || c.spanCount != 0 {
			t.Errorf("read %d spans, got %+v with %d kept", n, s, c.spanCount)
		}
	})
}

// A million spans, 590 MB in batches of a thousand, took 13 s of CPU time and 223 MB of memory.
func BenchmarkCheck(b *testing.B) {
	line, id := []byte(batch), strings.Index(batch, "5b8efff7")
	b.SetBytes(int64(len(line)))
	b.ReportAllocs()
	c := New()
	i := 0
	r := readerFunc(func(p []byte) (int, error) {
		if i++; i > b.N {
			return 0, io.EOF
		}
		copy(line[id:], fmt.Sprintf("%08x", i/10))
		return copy(p, line), nil
	})
	if err := Read(r, func(s Span) { c.Add(s, time.Time{}) }); err != nil {
		b.Fatal(err)
	}
	c.End()
}

type readerFunc func(p []byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }
