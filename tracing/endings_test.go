package tracing_test

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/endings"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// handlersByEnding returns a handler for each ending. giveUp makes the client cancel its request.
func handlersByEnding(t *testing.T, giveUp func()) map[endings.Ending]http.Handler {
	answer := func(status int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }
	}
	hang := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-t.Context().Done() })
	return map[endings.Ending]http.Handler{
		endings.ServerRefuses:      answer(200),
		endings.UnknownMethod:      http.NewServeMux(),
		endings.MiddlewareRefuses:  answer(401),
		endings.MiddlewareTimesOut: http.TimeoutHandler(hang, 1, ""),
		endings.HandlerAnswers:     answer(200),
		endings.HandlerFails:       answer(500),
		endings.HandlerPanics:      http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("bug") }),
		endings.HandlerAbortsBody: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}),
		endings.HandlerAnswersBadly: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Length", "10") }),
		endings.HandlerAnswersLate: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			giveUp()
			<-r.Context().Done()
		}),
	}
}

// An HTTP server counts what its client got, wherever the request has ended. The client has no SDK.
func TestServerCountsWhatItsClientGot(t *testing.T) {
	tracer := newOutcomeCountingTracer(t, "order", sdk.Green)
	call := func(c endings.Case) string {
		ctx, giveUp := context.WithCancel(t.Context())
		defer giveUp()
		server := httptest.NewUnstartedServer(tracer.Middleware()(handlersByEnding(t, giveUp)[c.Ending]))
		server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
		server.Start()
		defer server.Close()
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, server.URL+"/buy", http.NoBody)
		if c.Ending == endings.ServerRefuses {
			request.Header.Set("Expect", "miracles")
		}
		response, err := server.Client().Do(request)
		if err != nil {
			return endings.GetsError
		}
		defer func() { _ = response.Body.Close() }()
		if _, err := io.ReadAll(response.Body); err != nil {
			return endings.GetsError
		}
		return strconv.Itoa(response.StatusCode)
	}
	endings.Run(t, endings.Provider{Kinds: []endings.Kind{endings.HTTP}, Call: call, Counts: func() map[string]int64 {
		return sdktest.CountResults(sdktest.Totals(t, tracer.Client(), "shop"))
	}})
}
