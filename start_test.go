package bluegreen

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/report/environments"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/health"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestCallsDoNotWaitForRulesWithoutALocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, began := newUndecidedApp(t), time.Now()
		tracing.New(a.client).Wait(t.Context())
		if waited := time.Since(began); waited > 0 {
			t.Errorf("got a wait of %v, want none", waited)
		}
	})
}

func TestProcessWithoutARegistryBecomesReadyAndKeepsItsJobsClosed(t *testing.T) {
	a := newUndecidedApp(t, sdk.WithStartTimeout(time.Millisecond))
	if isReady, _ := health.Ready(a.client); isReady {
		t.Error("the process is ready before Serve")
	}
	ended, cause := make(chan error), errors.New("no port")
	go func() { ended <- a.Serve(nil) }()
	eventually.True(t, "the process is ready", func() bool { isReady, _ := health.Ready(a.client); return isReady })
	if got := a.client.Rules().Origin(); got != sdk.NotLoaded {
		t.Errorf("got rules of the origin %v, with which jobs and consumers would start", got)
	}
	a.client.Process().Fail(cause)
	if err := <-ended; !errors.Is(err, cause) {
		t.Errorf("Serve returns %v, want %v", err, cause)
	}
}

func TestStartReportsTheSharedGroups(t *testing.T) {
	t.Setenv(environments.Env, "east, west")
	t.Setenv(nacos.EnvAddress, "")
	opts := []sdk.Option{sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler))}
	cfg := nacos.Config{Address: devstack.RunT(t).Addr()}
	app, err := Start("order", WithNacos(cfg), WithClient(opts...))
	if err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the report has the groups", func() bool {
		report := app.Client().State()
		groups, _ := sdk.ReadSections[[]string](&report, environments.Section)
		return len(groups) == 1 && strings.Join(groups[0], "+") == "east+west"
	})
	if err := app.Client().Shutdown(context.Background()); err != nil {
		t.Error(err)
	}
}
