package bgotel_test

import (
	"context"
	"testing"

	"go.opentelemetry.io/otel/attribute"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bgotel"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func startApp(t *testing.T, id sdk.Identity) *bluegreen.App {
	ch := rulestest.Active("shop", "order", sdk.Both(1), sdk.Both(sdk.Full))
	ch.Revision = 1
	source, err := sdk.NewMemorySource(ch)
	if err != nil {
		t.Fatal(err)
	}
	app, err := bluegreen.Start(id.Service, bluegreen.WithIdentity(id), bluegreen.WithSource(source))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = app.Stop() })
	app.Tracer().Wait(t.Context())
	return app
}

func format(attributes []attribute.KeyValue) string {
	set := attribute.NewSet(attributes...)
	return set.Encoded(attribute.DefaultEncoder())
}

func TestAttributesOmitWhatTheProcessLacks(t *testing.T) {
	for want, id := range map[string]sdk.Identity{
		"service.name=web": {Service: "web"},
		"bluegreen.process.lane=ann,service.name=web":                      {Service: "web", Lane: "ann"},
		"bluegreen.process.color=blue,service.name=web,service.version=v2": {Service: "web", Color: sdk.Blue, Version: "v2"},
	} {
		if got := format(bgotel.Attributes(startApp(t, id))); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSpansGetTheColorOfTheirRequest(t *testing.T) {
	app := startApp(t, sdk.Identity{Service: "order", Color: sdk.Blue})
	spans := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(bgotel.SpanProcessor(app))).Tracer("")
	misrouted, _ := app.Tracer().Receive(t.Context(), "#7~shop:g:1", true)
	const all = "bluegreen.channel=shop,bluegreen.color=blue,bluegreen.decision.source=arrived,bluegreen.rule.revision=1,bluegreen.trail=#7~shop:b:1"
	for _, c := range []struct {
		ctx    context.Context
		kind   trace.SpanKind
		want   string
		events int
	}{
		{t.Context(), trace.SpanKindServer, "", 0},
		{t.Context(), trace.SpanKindClient, "", 0},
		{misrouted, trace.SpanKindServer, all, 1},
		{misrouted, trace.SpanKindConsumer, all, 0}, // a request has the event only once
		{misrouted, trace.SpanKindClient, "bluegreen.color=blue", 0},
	} {
		_, started := spans.Start(c.ctx, "work", trace.WithSpanKind(c.kind))
		span := started.(sdktrace.ReadOnlySpan)
		if got := format(span.Attributes()); got != c.want || len(span.Events()) != c.events {
			t.Errorf("%s: got %q and %d events, want %q and %d", c.kind, got, len(span.Events()), c.want, c.events)
		}
	}
}
