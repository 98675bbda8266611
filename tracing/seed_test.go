package tracing

import (
	"context"
	"encoding/binary"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/test/tracedteam"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func newGatewayInRelease(t *testing.T) *Tracer {
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"order"},
		Share: sdk.Both(50), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	})
	if err != nil {
		t.Fatal(err)
	}
	client, err := sdk.NewClient(sdk.Identity{Service: "gateway"}, source, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Shutdown(context.Background()) })
	tracer := New(client)
	tracer.Wait(t.Context())
	return tracer
}

func TestCallsOfOneTraceAreOneDraw(t *testing.T) {
	const traces = 20
	tracer, draws, seeds := newGatewayInRelease(t), 0, map[sdk.Seed]bool{}
	for i := range 50 * traces {
		span := trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{1, byte(i % traces)}})
		_, trail := tracer.StartCall(trace.ContextWithSpanContext(t.Context(), span), "order", nil)
		if seeds[trail.Seed()] = true; trail.isNewDraw(trail.Decisions()[0]) {
			draws++
		}
	}
	if draws != traces || len(seeds) != traces {
		t.Errorf("got %d draws and %d seeds, want %d of each", draws, len(seeds), traces)
	}
}

func TestTraceOfACustomerChoosesNoColor(t *testing.T) {
	tracer := newGatewayInRelease(t)
	onlySpan, _ := tracedteam.InContext.Prepare(t.Context())
	for _, habit := range tracedteam.Habits { // tracing middleware has run before, or not
		colors := map[sdk.Color]int{}
		h := tracer.Middleware()(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			trail := FromContext(r.Context())
			if d := trail.Decisions()[0]; trail.isNewDraw(d) {
				colors[d.Color]++
			}
			if _, lost := tracer.StartCall(onlySpan, "order", nil); lost.Text() != trail.Text() {
				t.Fatalf("%s: a call with only the span got %s, want %s like its request", habit, lost.Text(), trail.Text())
			}
		}))
		ctx, own := habit.Prepare(t.Context())
		r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
		r.Header.Set("traceparent", own["traceparent"])
		for range 1000 {
			h.ServeHTTP(httptest.NewRecorder(), r)
		}
		if min(colors[sdk.Blue], colors[sdk.Green]) < 350 { // over nine standard deviations
			t.Errorf("%s: got the draws %v, want about 500 of each colour", habit, colors)
		}
	}
}

// A request with the mark of testers skips the brake and the gate. One in 65,536 unchecked seeds would have it.
func TestNoSeedHasTheMarkOfTestersByChance(t *testing.T) {
	var traces recentTraces
	for name, draw := range map[string]func(trace.TraceID) sdk.Seed{
		"without a trace": func(trace.TraceID) sdk.Seed {
			seed, _ := traces.seedOf(t.Context())
			return seed
		},
		"from outside": traces.drawSeedFor,
		"the first and the second call of a trace": func(id trace.TraceID) sdk.Seed {
			ctx := trace.ContextWithSpanContext(t.Context(), trace.NewSpanContext(trace.SpanContextConfig{TraceID: id}))
			first, _ := traces.seedOf(ctx)
			if second, isRepeated := traces.seedOf(ctx); second != first || !isRepeated {
				t.Fatalf("trace %v: got the seed %x, repeated: %t; want %x again", id, second, isRepeated, first)
			}
			return first
		},
	} {
		for i := range uint64(1 << 20) {
			var id trace.TraceID
			binary.BigEndian.PutUint64(id[:], i+1)
			if seed := draw(id); outcome.IsTester(uint32(seed), "") {
				t.Errorf("%s: got the seed %x, want none with the mark of testers", name, seed)
				break
			}
		}
	}
}
