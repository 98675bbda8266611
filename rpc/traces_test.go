package rpc_test

import (
	"encoding/base64"
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	_ "dubbo.apache.org/dubbo-go/v3/otel/trace/otlp" // the exporter that these nodes use
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/bluegreen-go/bluegreen/internal/crossings"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// spanFile writes the received spans like the Collector's file exporter.
type spanFile struct {
	t  *testing.T
	mu sync.Mutex
	*os.File
	spans int
}

func newSpanFile(t *testing.T) (f *spanFile, address string) {
	t.Helper()
	file, err := os.Create(filepath.Join(t.TempDir(), "spans.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	f = &spanFile{t: t, File: file}
	srv := httptest.NewServer(f)
	t.Cleanup(func() { srv.Close(); _ = file.Close() })
	return f, strings.TrimPrefix(srv.URL, "http://")
}

func (f *spanFile) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var data tracepb.TracesData
	body, err := io.ReadAll(r.Body)
	if err == nil {
		err = proto.Unmarshal(body, &data)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, rs := range data.GetResourceSpans() {
		for _, ss := range rs.GetScopeSpans() {
			for _, s := range ss.GetSpans() {
				s.TraceId, s.SpanId, s.ParentSpanId = asHex(s.GetTraceId()), asHex(s.GetSpanId()), asHex(s.GetParentSpanId())
				f.spans++
			}
		}
	}
	line, jsonErr := protojson.Marshal(&data)
	if _, writeErr := f.Write(append(line, '\n')); err != nil || jsonErr != nil || writeErr != nil {
		f.t.Errorf("spans: %v %v %v", err, jsonErr, writeErr)
	}
}

// asHex converts an id from protojson's encoding to the hexadecimal digits of OTLP. protojson
// writes bytes as base64.
func asHex(id []byte) []byte {
	digits, _ := base64.StdEncoding.DecodeString(hex.EncodeToString(id))
	return digits
}

// check reads the file when it contains the wanted number of spans.
func (f *spanFile) check(want int) (found []crossings.Crossing, s crossings.Summary) {
	f.t.Helper()
	eventually.True(f.t, "all spans are there", func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return f.spans >= want
	})
	in, err := os.Open(f.Name())
	if err != nil {
		f.t.Fatal(err)
	}
	defer in.Close()
	c := crossings.New(crossings.WithFound(func(x crossings.Crossing) { found = append(found, x) }))
	if err := crossings.Read(in, func(s crossings.Span) { c.Add(s, time.Time{}) }); err != nil {
		f.t.Fatal(err)
	}
	c.End()
	return found, c.Summary()
}

// Requests of real processes keep their colour according to their spans. If an instance is missing,
// the spans show exactly the calls that the callers have corrected.
func TestTracesOfProcesses(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for _, whole := range []bool{true, false} {
		w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order", "payment"))
		file, address := newSpanFile(t)
		start := func(app, color string, consume ...string) *dubbotest.Node {
			cfg := w.config(app, color, consume...)
			cfg.OTLPAddr = address
			return w.launch(cfg)
		}
		start("payment", "green")
		if whole {
			start("payment", "blue")
		}
		orders := []*dubbotest.Node{start("order", "blue", "x.payment"), start("order", "green", "x.payment")}
		gateway := start("gateway", "", "x.order")
		if whole {
			w.awaitConverged(1, append(orders, gateway)...)
		} else {
			w.awaitConverged(1, gateway)
			eventually.True(t, "the blue order sees the green payment", func() bool {
				state := orders[0].State()
				return len(state.Channels) == 1 && slices.Equal(message.Strings(state.Channels[0].Blind), []string{"payment/blue"})
			})
		}
		const requests = 60
		got := gateway.Call("x.order", "x.payment", requests, 4)
		if n := sum(got.Replies); n != requests {
			t.Fatalf("%d answers to %d requests: %v", n, requests, got.Errors)
		}
		found, s := file.check(5 * requests) // one span of the request, and one from each end of two calls
		corrected := orders[0].Crossings("checkout", "corrected")
		if whole && (len(found) != 0 || s.Marked < requests) || !whole && (int64(len(found)) != corrected || corrected == 0) {
			t.Errorf("whole: %t: %d crossings in %d traces, and the callers have corrected %d calls: %+v", whole, len(found), s.Marked, corrected, s)
		}
		for i := range found {
			if x := &found[i]; x.Reason != sdk.Corrected || x.From != sdk.Blue || x.Path[len(x.Path)-1].Service != "payment" {
				t.Errorf("%s: want only corrected calls of payment", x)
			}
		}
	}
}
