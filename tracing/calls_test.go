package tracing_test

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestRetrySavesAFailedAttempt(t *testing.T) {
	type attempt struct {
		call      int // attempts with the same number belong to one call
		service   string
		color     sdk.Color
		hasFailed bool
	}
	failure := attempt{0, "stock", sdk.Blue, true}
	for name, tt := range map[string]struct {
		attempts      []attempt
		areConcurrent bool
		want          string
	}{
		"in the same call":    {attempts: []attempt{failure, {0, "stock", sdk.Blue, false}}, want: "attempt stock blue 1/2, saved stock blue 1/1"},
		"on the other colour": {attempts: []attempt{failure, {0, "stock", sdk.Green, false}}, want: "attempt stock blue 1/1, attempt stock green 0/1, saved stock blue 1/1"},
		"in a later call":     {attempts: []attempt{failure, {1, "stock", sdk.Blue, false}, {2, "stock", sdk.Blue, false}}, want: "attempt stock blue 1/3, saved stock blue 1/1"},
		"a concurrent call":   {attempts: []attempt{failure, {1, "stock", sdk.Blue, false}}, areConcurrent: true, want: "attempt stock blue 1/2"},
		"another service":     {attempts: []attempt{failure, {1, "pay", sdk.Blue, false}}, want: "attempt pay blue 0/1, attempt stock blue 1/1"},
		"the retry fails too": {attempts: []attempt{failure, failure}, want: "attempt stock blue 1/1"},
	} {
		tracer := newOutcomeCountingTracer(t, "order", sdk.Green)
		ctx, trail := tracer.ReceiveDirect(t.Context(), "#7~shop:g:17")
		starts := map[int]*tracing.CallStart{}
		if tt.areConcurrent {
			starts[1] = new(trail.BeginCall(ctx))
		}
		for _, a := range tt.attempts {
			if starts[a.call] == nil {
				starts[a.call] = new(trail.BeginCall(ctx))
			}
			trail.EndAttempt(ctx, starts[a.call], sdk.Decision{Channel: "shop", Color: a.color}, a.service, tracing.Result{Failed: a.hasFailed}, nil)
		}
		if got := sdktest.Outcomes(t, tracer.Client(), "shop"); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
