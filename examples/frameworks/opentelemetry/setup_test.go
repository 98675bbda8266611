package opentelemetry

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	"go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startOrder starts a blue process of order with the version v2.
func startOrder(t *testing.T, state sdk.State) *bluegreen.App {
	ch := rulestest.Active("shop", "order", sdk.Both(1), sdk.Both(sdk.Full))
	ch.Revision, ch.State = 1, state
	source, err := sdk.NewMemorySource(ch)
	mustSucceed(t, err)
	app, err := bluegreen.Start("order", bluegreen.WithSource(source), bluegreen.WithClient(sdk.WithLogger(slog.New(slog.DiscardHandler))),
		bluegreen.WithIdentity(sdk.Identity{Service: "order", Color: sdk.Blue, Version: "v2"}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = app.Stop() })
	mustSucceed(t, app.Client().WaitLoaded(t.Context()))
	return app
}

func get(h http.Handler, path string) string {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
	return w.Body.String()
}

// spanStore keeps its spans after the shutdown.
type spanStore struct{ tracetest.InMemoryExporter }

func (*spanStore) Shutdown(context.Context) error { return nil }

// logStore keeps the resource of the last record.
type logStore struct{ resource string }

func (*logStore) Shutdown(context.Context) error   { return nil }
func (*logStore) ForceFlush(context.Context) error { return nil }
func (s *logStore) Export(_ context.Context, records []sdklog.Record) error {
	for i := range records {
		s.resource = records[i].Resource().String()
	}
	return nil
}

func wantParts(t *testing.T, what, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("%s: got %q, want %s in it", what, got, part)
		}
	}
}

var processAttributes = []string{"service.name=order", "service.version=v2", "bluegreen.process.color=blue"}

func TestSpansAndMetricsHaveColorAndVersion(t *testing.T) {
	app, spans := startOrder(t, sdk.Active), new(spanStore)
	stop, err := Setup(app, spans)
	mustSucceed(t, err)
	kinds := []trace.SpanKind{trace.SpanKindInternal, trace.SpanKindClient, trace.SpanKindProducer, trace.SpanKindConsumer}
	handler := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		for _, kind := range kinds {
			_, span := otel.Tracer("shop").Start(r.Context(), "work", trace.WithSpanKind(kind))
			span.End()
		}
	})
	decide := app.Tracer().Middleware()
	get(decide(otelhttp.NewHandler(handler, "order")), "/buy")
	get(otelhttp.NewHandler(decide(handler), "order"), "/buy")

	page := get(promhttp.Handler(), "/metrics")
	for _, name := range []string{"http_server_request_duration_seconds_count", "bluegreen_decisions_total"} {
		series := regexp.MustCompile(name + `\{.*`).FindString(page)
		wantParts(t, name, series, `service_name="order"`, `service_version="v2"`, `bluegreen_process_color="blue"`)
	}
	mustSucceed(t, stop(t.Context()))
	if got, want := len(spans.GetSpans()), 2*(1+len(kinds)); got != want {
		t.Errorf("got %d spans, want %d", got, want)
	}
	for _, span := range spans.GetSpans() {
		set := attribute.NewSet(span.Attributes...)
		wantParts(t, span.SpanKind.String(), set.Encoded(attribute.DefaultEncoder()), "bluegreen.color=blue")
		wantParts(t, "the resource of a span", span.Resource.String(), processAttributes...)
	}
}

func TestLogsHaveColorAndVersion(t *testing.T) {
	app, logs := startOrder(t, sdk.Idle), new(logStore)
	logger, stop, err := NewLogger(app, logs)
	mustSucceed(t, err)
	logger.Info("sold")
	mustSucceed(t, stop(t.Context()))
	wantParts(t, "the resource of a record", logs.resource, processAttributes...)

	var line strings.Builder
	WithAttributes(app, slog.New(slog.NewTextHandler(&line, nil))).Info("sold")
	wantParts(t, "a line", line.String(), processAttributes...)
}
