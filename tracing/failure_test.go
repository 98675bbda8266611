package tracing_test

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestFailedHTTPRequestIsLoggedWithTheReportedID(t *testing.T) {
	zeros := strings.Repeat("0", 30)
	for name, tt := range map[string]struct {
		traceparent string
		inHandler   func(*tracing.Trail)
		state       outcome.TraceState
		want        string
	}{
		"no tracing":         {want: `status=500 error="no such column"`},
		"the caller's trace": {traceparent: "00-07" + zeros + "-0000000000000001-01", state: outcome.Sampled, want: "trace_id=07" + zeros},
		"a new trace inside the middleware": {
			traceparent: "00-07" + zeros + "-0000000000000001-01", state: outcome.Unsampled, want: "trace_id=09" + zeros,
			inHandler: func(trail *tracing.Trail) { trail.RecordTrace(contextWithTraceID(t.Context(), 9)) },
		},
		"an error of the handler": {inHandler: func(trail *tracing.Trail) { trail.RecordError(errors.New("deadlock")) }, want: "error=deadlock"},
	} {
		tracer := newOutcomeCountingTracer(t, "order", sdk.Blue)
		var log strings.Builder
		tracer.Client().Process().Outcomes.Logger.Store(slog.New(slog.NewTextHandler(&log, nil)))
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.Header.Set("traceparent", tt.traceparent)
		r.Header.Set(tracing.Key, "#7~shop:b:17")
		tracer.Middleware(tracing.WithTrust())(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if tt.inHandler != nil {
				tt.inHandler(tracing.FromContext(r.Context()))
			}
			http.Error(w, "no such column", http.StatusInternalServerError)
		})).ServeHTTP(httptest.NewRecorder(), r)
		sets := sdktest.Totals(t, tracer.Client(), "shop").Examples
		if len(sets) != 1 {
			t.Fatalf("%s: got %+v, want one example", name, sets)
		}
		if got := sets[0].Examples[0].Trace; got.State != tt.state || !strings.Contains(log.String(), got.String()) || !strings.Contains(log.String(), tt.want) {
			t.Errorf("%s: got trace %s in state %d and the log %q, want state %d and %q", name, got, got.State, &log, tt.state, tt.want)
		}
	}
}

func TestSuccessfulTracedRequestAllocatesNothingForExamples(t *testing.T) {
	tracer, ctx := newOutcomeCountingTracer(t, "order", sdk.Blue), contextWithTraceID(t.Context(), 1)
	without := testing.AllocsPerRun(100, func() { tracer.Receive(t.Context(), "#8~shop:b:17", true) })
	with := testing.AllocsPerRun(100, func() {
		ctx, trail := tracer.Receive(ctx, "#8~shop:b:17", true)
		tracer.Handle(trail, tracing.Operation{Name: "Place"}, func() tracing.Result {
			trail.CountAttempt(ctx, trail.Decisions()[0], "stock", tracing.Result{}, nil)
			trail.RecordError(nil)
			return tracing.Result{}
		})
	})
	if with != without {
		t.Errorf("got %g allocations, want the %g of an untraced request that is not counted", with, without)
	}
}
