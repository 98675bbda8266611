package errlog_test

import (
	"context"
	"io"
	"log/slog"
	"testing"

	"github.com/sirupsen/logrus"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
	"github.com/bluegreen-go/bluegreen/tracing/errlog"
	"github.com/bluegreen-go/bluegreen/tracing/errlog/errlogrus"
	"github.com/bluegreen-go/bluegreen/tracing/errlog/errzap"
)

func newCountingClient(t *testing.T, service string, c sdk.Color) *sdk.Client {
	t.Helper()
	client, stop, err := process(service, c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	sdktest.Outcomes(t, client, "shop")
	return client
}

func wantLogged(t *testing.T, client *sdk.Client, c sdk.Color, errors, warnings int64) {
	t.Helper()
	if got := client.Activity().Counter("shop"); got.Errors(c) != errors || got.Warnings(c) != warnings {
		t.Errorf("%s: got %d errors and %d warnings, want %d and %d", c, got.Errors(c), got.Warnings(c), errors, warnings)
	}
}

func TestZap(t *testing.T) {
	client := newCountingClient(t, "order", sdk.Blue)
	core := zapcore.NewCore(zapcore.NewJSONEncoder(zapcore.EncoderConfig{}), zapcore.AddSync(io.Discard), zapcore.InfoLevel)
	logger := zap.New(core, errzap.Option(client)).With(zap.Int("a", 1))
	logger.Info("i")
	logger.Warn("w")
	logger.Error("e")
	logger.Sugar().DPanic("p")
	wantLogged(t, client, sdk.Blue, 2, 1)
	if got, want := sdktest.Outcomes(t, client, "shop"), "log blue 2/2"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLogrus(t *testing.T) {
	client := newCountingClient(t, "order", sdk.Blue)
	logger := logrus.New()
	logger.SetOutput(io.Discard)
	logger.AddHook(errlogrus.Hook(client))
	logger.Info("i")
	logger.Warn("w")
	logger.Error("e")
	wantLogged(t, client, sdk.Blue, 1, 1)

	gateway := newCountingClient(t, "gateway", sdk.Neutral)
	logger.AddHook(errlogrus.Hook(gateway))
	ctx, _ := tracing.New(gateway).Start(t.Context(), nil)
	logger.WithContext(ctx).Error("e")
	wantLogged(t, gateway, sdk.Green, 1, 0)
}

// TestErrorsCountOncePerRequestExceptForTesters: the logs of a tester do not count even without a context.
func TestErrorsCountOncePerRequestExceptForTesters(t *testing.T) {
	client := newCountingClient(t, "order", sdk.Blue)
	counter, tracer := errlog.NewCounter(client), tracing.New(client)
	ctx, _ := tracer.Receive(t.Context(), "#7~shop:b:1", true)
	counter.Count(ctx, slog.LevelError)
	counter.Count(ctx, slog.LevelError)
	ctx, tester := tracer.Receive(t.Context(), "@ann#8~shop:b:1", true)
	tester.Open(client.Activity())
	counter.Count(ctx, slog.LevelError)
	counter.Count(context.Background(), slog.LevelError)
	tester.Close()
	if got, want := sdktest.Outcomes(t, client, "shop"), "log blue 1/1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	wantLogged(t, client, sdk.Blue, 4, 0)
}
