package tracing_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// The middleware counts a request as failed if the status that the client receives is 5xx.
func TestServerErrorsAreFailures(t *testing.T) {
	tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("order", 100, "order"))
	count := tracer.Client().Activity().Counter("order")
	for _, tt := range []struct {
		name   string
		handle http.HandlerFunc
		want   int64
	}{
		{"no status", func(http.ResponseWriter, *http.Request) {}, 0},
		{"not found", func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "", http.StatusNotFound) }, 0},
		{"unavailable", func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "", http.StatusServiceUnavailable) }, 1},
		{"after an early hint", func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusEarlyHints)
			w.WriteHeader(http.StatusInternalServerError)
		}, 1},
		{"too late", func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, "the status is 200 now")
			w.WriteHeader(http.StatusInternalServerError)
		}, 0},
	} {
		before := count.Failures(sdk.Blue)
		tracer.Middleware()(tt.handle).ServeHTTP(httptest.NewRecorder(), request())
		if got := count.Failures(sdk.Blue) - before; got != tt.want {
			t.Errorf("%s: %d failed, want %d", tt.name, got, tt.want)
		}
	}
}

// Handlers find the same optional interfaces as without the middleware.
func TestMiddlewareKeepsInterfaces(t *testing.T) {
	tracer := newTracer(t, "gateway", sdk.Neutral, activeChannel("order", 100, "order"))
	kinds := func(w http.ResponseWriter) string {
		var all []string
		add := func(name string, is bool) {
			if is {
				all = append(all, name)
			}
		}
		_, is := w.(http.Flusher)
		add("Flusher", is)
		_, is = w.(http.Hijacker)
		add("Hijacker", is)
		_, is = w.(http.Pusher)
		add("Pusher", is)
		_, is = w.(http.CloseNotifier) //nolint:staticcheck // gin calls it
		add("CloseNotifier", is)
		_, is = w.(io.ReaderFrom)
		add("ReaderFrom", is)
		_, is = w.(io.StringWriter)
		add("StringWriter", is)
		return strings.Join(all, " ")
	}
	for _, http2 := range []bool{false, true} {
		var outside, inside string
		inner := tracer.Middleware()(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			inside = kinds(w)
			w.(http.Flusher).Flush()
			_, _ = io.Copy(w, strings.NewReader("hello"))
		}))
		srv := httptest.NewTestServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			outside = kinds(w)
			inner.ServeHTTP(w, r)
		}))
		srv.EnableHTTP2 = http2
		res, err := srv.Client().Get("https://example.com/")
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(res.Body)
		res.Body.Close()
		if err != nil || string(body) != "hello" || res.ProtoMajor == 2 != http2 {
			t.Errorf("%s: %q, %v", res.Proto, body, err)
		}
		if inside != outside {
			t.Errorf("%s: the handler finds %s, want %s", res.Proto, inside, outside)
		}
	}
}
