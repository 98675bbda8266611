package rpc

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/global"
	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"
	"dubbo.apache.org/dubbo-go/v3/metrics/probe"

	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func urlWithShutdown(opts ...graceful_shutdown.Option) *common.URL {
	return common.NewURLWithOptions(common.WithAttribute(constant.ShutdownConfigPrefix, graceful_shutdown.NewOptions(opts...).Shutdown))
}

func TestShutdownSettingsOfDubboGoAreAdopted(t *testing.T) {
	in := &Installed{shutdownConfig: graceful_shutdown.NewOptions(graceful_shutdown.WithStepTimeout(time.Second)).Shutdown}
	in.adoptShutdownSettings(common.NewURLWithOptions())
	in.adoptShutdownSettings(urlWithShutdown(graceful_shutdown.WithConsumerUpdateWaitTime(15*time.Second), graceful_shutdown.WithStepTimeout(time.Minute)))
	in.adoptShutdownSettings(urlWithShutdown())
	if got := in.shutdownConfig; got.ConsumerUpdateWaitTime != "15s" || got.StepTimeout != "1s" {
		t.Errorf("got the wait %s and the step %s, want 15s from dubbo-go and 1s from WithShutdown", got.ConsumerUpdateWaitTime, got.StepTimeout)
	}
}

func TestWarnsIfTheStopLimitShortensTheWaits(t *testing.T) {
	for wait, wantsWarning := range map[time.Duration]bool{3 * time.Second: false, 16 * time.Second: false, 17 * time.Second: true} {
		var log bytes.Buffer
		source, _ := sdk.NewMemorySource()
		client, err := sdk.NewClient(sdk.Identity{Service: "order"}, source, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
		if err != nil {
			t.Fatal(err)
		}
		in := &Installed{tracer: tracing.New(client), stopLimit: 25 * time.Second, shutdownConfig: global.DefaultShutdownConfig()}
		in.adoptShutdownSettings(urlWithShutdown(graceful_shutdown.WithConsumerUpdateWaitTime(wait)))
		in.warnOfShortStopLimit()
		_ = client.Shutdown(context.Background())
		if got := strings.Contains(log.String(), "BLUE_GREEN_STOP_LIMIT"); got != wantsWarning {
			t.Errorf("with a wait of %s: got a warning %t, want %t", wait, got, wantsWarning)
		}
	}
}

func TestReadinessProbeFailsAtTheStop(t *testing.T) {
	probe.UseInternalState()
	probe.SetReady(true)
	if err := probe.CheckReadiness(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := new(Installed).failProbes(t.Context()); err != nil || probe.CheckReadiness(t.Context()) == nil {
		t.Errorf("the probe still passes, error %v", err)
	}
}
