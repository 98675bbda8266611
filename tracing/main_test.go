package tracing_test

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// activeChannel returns an active channel with the given percentage for blue.
func activeChannel(name string, blue int, services ...string) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: name, Revision: 17, State: sdk.Active, Services: services,
		Share: sdk.PerColor[int]{Blue: blue, Green: 100 - blue}, Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
}

func idleChannel(name string, services ...string) *sdk.Channel {
	ch := activeChannel(name, 50, services...)
	ch.State = sdk.Idle
	return ch
}

// newTracer returns the tracer of a process that has read the channels.
func newTracer(t testing.TB, service string, color sdk.Color, channels ...*sdk.Channel) *tracing.Tracer {
	t.Helper()
	source, err := sdk.NewMemorySource(channels...)
	if err != nil {
		t.Fatal(err)
	}
	return newTracerOf(t, sdk.Identity{Service: service, Color: color}, source)
}

func newTracerOf(t testing.TB, id sdk.Identity, source sdk.Source, opts ...sdk.Option) *tracing.Tracer {
	t.Helper()
	client, err := sdk.NewClient(id, source,
		append(opts, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := client.Shutdown(context.Background()); err != nil {
			t.Error(err)
		}
	})
	if err := client.WaitLoaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	return tracing.New(client)
}

// sourceWithoutPushes is a source that loses all pushes.
type sourceWithoutPushes struct{ *sdk.MemorySource }

func (sourceWithoutPushes) Watch(string, func(string)) (func(), error) { return func() {}, nil }

// waitFor polls until the condition is true.
func waitFor(t *testing.T, condition func() bool) {
	t.Helper()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	const limit = time.Minute
	deadline := time.After(limit)
	for !condition() {
		select {
		case <-tick.C:
		case <-deadline:
			t.Fatalf("timed out after %v waiting until: the condition holds", limit)
		}
	}
}
