package tracing_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// An HTTP server counts what its client got, wherever the request has ended. The client has no SDK.
func TestServerCountsWhatItsClientGot(t *testing.T) {
	const broken = 0 // the status of a response that the client cannot read
	answer := func(status int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }
	}
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	rows := []struct {
		name    string
		handler http.Handler
		expect  string // the header Expect
		client  int
		counted string // "": nothing
	}{
		// Before the handler.
		{name: "net/http refuses the request", handler: answer(200), expect: "miracles", client: 417},
		{name: "no route", handler: http.NewServeMux(), client: 404, counted: "rejection: 404"},
		{name: "middleware refuses", handler: answer(401), client: 401, counted: "rejection: 401"},
		// In the handler.
		{name: "handler answers", handler: answer(200), client: 200, counted: "answer: 200"},
		{name: "handler fails", handler: answer(500), client: 500, counted: "failure"},
		{name: "handler panics", client: broken, counted: "failure: panic", handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("bug") })},
		{name: "handler aborts its body", client: broken, counted: "failure: panic", handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		})},
		// After the handler.
		{name: "middleware times out", client: 503, counted: "failure", handler: http.TimeoutHandler(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
			<-t.Context().Done()
		}), 1, "")},
		// The status does not show these.
		{name: "the body is too short", client: broken, counted: "answer: 200", handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "10")
		})},
		{name: "the client gives up", client: broken, counted: "answer: 200", handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			giveUp()
			<-r.Context().Done()
		})},
	}
	tracer := newOutcomeCountingTracer(t, "order", sdk.Green)
	want := map[string]int64{}
	for _, row := range rows {
		server := httptest.NewUnstartedServer(tracer.Middleware()(row.handler))
		server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
		server.Start()
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, server.URL+"/buy", http.NoBody)
		if row.expect != "" {
			request.Header.Set("Expect", row.expect)
		}
		status := broken
		if response, err := server.Client().Do(request); err == nil {
			if _, err := io.ReadAll(response.Body); err == nil {
				status = response.StatusCode
			}
			_ = response.Body.Close()
		}
		server.Close()
		if status != row.client {
			t.Errorf("%s: the client got the status %d, want %d", row.name, status, row.client)
		}
		if row.counted != "" {
			want[row.counted]++
		}
		eventually.NoError(t, row.name, func() error {
			if got := sdktest.CountResults(sdktest.Totals(t, tracer.Client(), "shop")); !maps.Equal(got, want) {
				return fmt.Errorf("the server counts %v, want %v", got, want)
			}
			return nil
		})
	}
}
