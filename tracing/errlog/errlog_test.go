package errlog_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
	"github.com/bluegreen-go/bluegreen/tracing/errlog"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// process returns a client of a process in the channel "shop". All new requests of the channel go
// to green.
func process(service string, c sdk.Color) (*sdk.Client, func(), error) {
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"order"}, WhenEmpty: sdk.UseOther,
		Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.Both(sdk.Full),
	}
	source, err := sdk.NewMemorySource(ch)
	if err != nil {
		return nil, nil, err
	}
	client, err := sdk.NewClient(sdk.Identity{Service: service, Color: c}, source, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		return nil, nil, err
	}
	return client, func() { _ = client.Shutdown(context.Background()) }, client.WaitLoaded(context.Background())
}

func TestLineOfAFailedRequestIsNoWarningOfTheApplication(t *testing.T) {
	client, stop, err := process("order", sdk.Blue)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	client.State() // begins the counting
	tracer := tracing.New(client)
	var log bytes.Buffer
	logger := slog.New(errlog.New(client, slog.NewTextHandler(&log, nil)))
	client.Process().Outcomes.Logger.Store(logger)
	_, trail := tracer.Start(t.Context(), nil)
	tracer.Handle(trail, tracing.Operation{Name: "Place"}, func() tracing.Result { return tracing.Result{Failed: true} })
	logger.Warn("of the application")
	if warnings := client.Activity().Counter("shop").Warnings(sdk.Blue); warnings != 1 || strings.Count(log.String(), "WARN") != 2 {
		t.Errorf("got %d warnings, want 1 of these 2:\n%s", warnings, &log)
	}
}

func TestCountsByRequest(t *testing.T) {
	for _, tt := range []struct {
		name    string
		service string
		color   sdk.Color
		request bool
		want    string
	}{
		{"a request at the edge", "gateway", sdk.Neutral, true, "errors 0 2, warnings 0 1"},
		{"no request at the edge", "gateway", sdk.Neutral, false, "errors 0 0, warnings 0 0"},
		{"no request in a process of blue", "order", sdk.Blue, false, "errors 2 0, warnings 1 0"},
	} {
		client, stop, err := process(tt.service, tt.color)
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		logger := slog.New(errlog.New(client, slog.NewTextHandler(&out, nil))).With("a", 1).WithGroup("g")
		ctx := t.Context()
		if tt.request {
			ctx, _ = tracing.New(client).Start(ctx, nil)
		}
		logger.InfoContext(ctx, "one")
		logger.WarnContext(ctx, "two")
		logger.ErrorContext(ctx, "three", "b", 2)
		logger.Log(ctx, slog.LevelError+4, "four")
		logger.DebugContext(ctx, "five")
		c := client.Activity().Counter("shop")
		got := fmt.Sprintf("errors %d %d, warnings %d %d", c.Errors(sdk.Blue), c.Errors(sdk.Green), c.Warnings(sdk.Blue), c.Warnings(sdk.Green))
		if got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
		if text := out.String(); strings.Count(text, "\n") != 4 || !strings.Contains(text, "msg=three a=1 g.b=2") {
			t.Errorf("%s: handed on\n%s", tt.name, text)
		}
		if caps := client.State().Caps; !slices.Contains(caps, "logs") {
			t.Errorf("%s: the report names %q, not that it counts", tt.name, caps)
		}
		stop()
	}
}

func TestCountingDoesNotAllocate(t *testing.T) {
	client, stop, err := process("gateway", sdk.Neutral)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	ctx, _ := tracing.New(client).Start(t.Context(), nil)
	h := errlog.New(client, slog.DiscardHandler)
	r := slog.Record{Level: slog.LevelError}
	if n := testing.AllocsPerRun(100, func() { _ = h.Handle(ctx, r) }); n > 0 {
		t.Errorf("%g allocations for each record", n)
	}
}

func ExampleNew() {
	client, stop, err := process("order", sdk.Green)
	if err != nil {
		fmt.Println(err)
		return
	}
	defer stop()
	logger := slog.New(errlog.New(client, slog.NewTextHandler(io.Discard, nil)))
	logger.Error("payment refused")
	fmt.Println(client.Activity().Counter("shop").Errors(sdk.Green))
	// Output: 1
}
