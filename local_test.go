package bluegreen_test

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bgconfig"
	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/job/cron"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/health"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/worker"
)

// startLogged starts an App, and returns its warnings and errors. Read them after the stop.
func startLogged(t *testing.T, opts ...bluegreen.Option) (*bluegreen.App, *bytes.Buffer) {
	t.Helper()
	var log bytes.Buffer
	logger := slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	app, err := bluegreen.Start("seat", append(opts, bluegreen.WithClient(sdk.WithLogger(logger)))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { app.Stop() })
	return app, &log
}

func TestLocalAppRunsAllItsWorkAndStopsAtOnce(t *testing.T) {
	for name, c := range map[string]struct {
		variable     string
		opts         []bluegreen.Option
		wantWarnings int
	}{
		"option":   {opts: []bluegreen.Option{bluegreen.WithLocal()}},
		"variable": {variable: "true", wantWarnings: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(bluegreen.EnvLocal, c.variable)
			t.Setenv("KUBERNETES_SERVICE_HOST", "")
			synctest.Test(t, func(t *testing.T) {
				app, log := startLogged(t, c.opts...)
				if isReady, why := health.Ready(app.Client()); !isReady {
					t.Errorf("the App is not ready: %s", why)
				}
				var runs, shards, loops, exports atomic.Int64
				for _, err := range []error{
					cron.Add(app, "tick", "* * * * * *", func(context.Context, time.Time) error { runs.Add(1); return nil }),
					cron.AddShards(app, "settle", "* * * * * *", 4, func(context.Context, job.Shard) error { shards.Add(1); return nil }),
					worker.Add(app, "poll", func(ctx context.Context, _ *worker.Worker) error { loops.Add(1); <-ctx.Done(); return nil }),
				} {
					if err != nil {
						t.Fatal(err)
					}
				}
				app.Go(t.Context(), "export", func(context.Context) { exports.Add(1) })
				time.Sleep(time.Minute + time.Second/2)
				began := time.Now()
				if err := app.Stop(); err != nil || time.Since(began) > 0 {
					t.Errorf("Stop returns %v after %v, want nil at once", err, time.Since(began))
				}
				if runs.Load() != 60 || shards.Load() != 240 || loops.Load() != 1 || exports.Load() != 1 {
					t.Errorf("got %d runs, %d shards, %d loops and %d exports, want 60, 240, 1 and 1", runs.Load(), shards.Load(), loops.Load(), exports.Load())
				}
				if got := strings.Count(log.String(), "\n"); got != c.wantWarnings || strings.Count(log.String(), bluegreen.EnvLocal) != got {
					t.Errorf("got the log %q, want %d warnings", log, c.wantWarnings)
				}
			})
		})
	}
}

func TestLocalOptionIgnoresTheEnvironment(t *testing.T) {
	for _, name := range []string{
		bluegreen.EnvLocal, bluegreen.EnvStopLimit, sdk.EnvColor, sdk.EnvLane, sdk.EnvService, sdk.EnvVersion, nacos.EnvAddress,
		"BLUE_GREEN_PROBE_ADDR", "BLUE_GREEN_INTENDED", "BLUE_GREEN_HEALTH_CHECKS", "KUBERNETES_SERVICE_HOST",
	} {
		t.Setenv(name, "not valid!")
	}
	app, log := startLogged(t, bluegreen.WithLocal(), bluegreen.WithNacos(nacos.Config{Address: "not valid!"}))
	app.Tracer().Middleware()
	if err := app.Stop(); err != nil || log.Len() > 0 {
		t.Errorf("got the error %v and the log %q, want neither", err, log)
	}
	if id := app.Client().Identity(); id.Service != "seat" || id.Color != sdk.Neutral || id.Lane != "" || id.Version != "" {
		t.Errorf("got the identity %+v, want only the service seat", id)
	}
}

func TestLocalVariableIsRefusedInADeployment(t *testing.T) {
	for _, c := range []struct {
		variable, value string
		opts            []bluegreen.Option
		want            string
	}{
		{sdk.EnvColor, "blue", nil, "the colour blue"},
		{sdk.EnvLane, "f-1", nil, "the lane f-1"},
		{nacos.EnvAddress, "127.0.0.1:1", nil, "an address of Nacos"},
		{nacos.EnvEndpoint, "127.0.0.1:1", nil, "an address of Nacos"},
		{"KUBERNETES_SERVICE_HOST", "127.0.0.1", nil, "a Kubernetes pod"},
		{bluegreen.EnvLocal, "perhaps", nil, "perhaps"},
		{sdk.EnvColor, "", []bluegreen.Option{bluegreen.WithIdentity(sdk.Identity{Service: "seat", Color: sdk.Green})}, "the colour green"},
		{nacos.EnvAddress, "", []bluegreen.Option{bluegreen.WithNacos(nacos.Config{Address: "127.0.0.1:1"})}, "an address of Nacos"},
	} {
		t.Run(c.variable+"="+c.value, func(t *testing.T) {
			t.Setenv(bluegreen.EnvLocal, "true")
			t.Setenv(c.variable, c.value)
			if _, err := bluegreen.Start("seat", c.opts...); err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), bluegreen.EnvLocal) {
				t.Errorf("got %v, want an error with %q and the variable", err, c.want)
			}
		})
	}
}

func TestLocalAppServesAndCallsWithoutARegistry(t *testing.T) {
	app, _ := startLogged(t, bluegreen.WithLocal())
	seen := make(chan sdk.Color, 1)

	grpcServer := grpc.NewServer(append(bggrpc.ServerOptions(app), grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		seen <- bluegreen.ColorOf(stream.Context(), "shop")
		return stream.SendMsg(&emptypb.Empty{})
	}))...)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	httpServer := &http.Server{Addr: freeport.Addr(t), Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		seen <- bluegreen.ColorOf(r.Context(), "shop")
	})}
	ended := make(chan error, 2)
	go func() { ended <- bggrpc.Serve(app, grpcServer, listener) }()
	go func() { ended <- bghttp.ListenAndServe(app, httpServer) }()
	ctx := app.ContextWithColor(t.Context(), "shop", sdk.Blue)

	callGRPC := func(target string) error {
		conn, err := bggrpc.NewClient(app, target, grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			return err
		}
		defer conn.Close()
		return conn.Invoke(ctx, "/shop.Seat/Get", &emptypb.Empty{}, &emptypb.Empty{})
	}
	if err := callGRPC(listener.Addr().String()); err != nil || <-seen != sdk.Blue {
		t.Errorf("gRPC to a fixed address: got %v, want a call on blue", err)
	}
	if err := callGRPC("nacos:///seat.grpc"); err == nil || !strings.Contains(err.Error(), "fixed address") {
		t.Errorf("gRPC through Nacos: got %v, want an error with the remedy", err)
	}

	base := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, httpServer.Addr)
	}}
	transport := bghttp.Transport(app, base, "seat")
	eventually.NoError(t, "the HTTP server answers", func() error {
		response, err := transport.RoundTrip(httptest.NewRequestWithContext(ctx, http.MethodGet, "http://seat/", nil))
		if err != nil {
			return err
		}
		return response.Body.Close()
	})
	if got := <-seen; got != sdk.Blue {
		t.Errorf("HTTP: got a call on %s, want blue", got)
	}

	if isReady, why := health.Ready(app.Client()); !isReady {
		t.Errorf("the App is not ready: %s", why)
	}
	app.Stop()
	for range 2 {
		if err := eventually.Received(t, "the end of a server", ended); err != nil {
			t.Error(err)
		}
	}
}

func TestLocalAppLeavesTheConfigurationToItsOwnClient(t *testing.T) {
	app, _ := startLogged(t, bluegreen.WithLocal())
	var own config_client.IConfigClient = &config_client.ConfigClient{}
	if got := bgconfig.Wrap(app, own); got != own {
		t.Errorf("Wrap returns a %T, want the client itself", got)
	}
	if _, err := bgconfig.Open(app, "DEFAULT_GROUP", "seat.yaml"); err == nil || !strings.Contains(err.Error(), "a local App") {
		t.Errorf("Open returns %v, want an error that names the local App", err)
	}
}

func TestJobWithoutNacosSaysWhyItDoesNotRun(t *testing.T) {
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	app, log := startLogged(t, bluegreen.WithSource(source))
	if err := cron.Add(app, "tick", "* * * * *", func(context.Context, time.Time) error { return nil }); err != nil {
		t.Fatal(err)
	}
	if app.Stop(); !strings.Contains(log.String(), "WithLocal") {
		t.Errorf("got the log %q, want a warning that names WithLocal", log)
	}
}

func TestContextWithColorReplacesOnlyItsChannel(t *testing.T) {
	app, _ := startLogged(t, bluegreen.WithLocal())
	first := app.ContextWithColor(app.ContextWithColor(t.Context(), "shop", sdk.Blue), "billing", sdk.Blue)
	second := app.ContextWithColor(first, "shop", sdk.Green)
	got := [...]sdk.Color{
		bluegreen.ColorOf(first, "shop"), bluegreen.ColorOf(second, "shop"), bluegreen.ColorOf(second, "billing"),
		bluegreen.ColorOf(second, "other"), bluegreen.ColorOf(t.Context(), "shop"),
	}
	if want := [...]sdk.Color{sdk.Blue, sdk.Green, sdk.Blue, sdk.Neutral, sdk.Neutral}; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
