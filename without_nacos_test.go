package bluegreen

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/sdk/health"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// A client that looks for its service in Nacos keeps the process from being ready. Its call cannot wait for Serve.
func TestClientsOfAProcessWithoutNacos(t *testing.T) {
	type call = func(context.Context)
	overHTTP := func(services ...string) func(*testing.T, *App) call {
		return func(t *testing.T, a *App) call {
			transport := bghttp.Transport(a, nil, services...)
			return func(ctx context.Context) {
				request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://stock", nil)
				if response, err := transport.RoundTrip(request); err == nil {
					response.Body.Close()
					t.Error("the call has succeeded")
				}
			}
		}
	}
	overGRPC := func(target string) func(*testing.T, *App) call {
		return func(t *testing.T, a *App) call {
			conn, err := grpc.NewClient(target, bggrpc.DialOptions(a, grpc.WithTransportCredentials(insecure.NewCredentials()))...)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { conn.Close() })
			return func(ctx context.Context) { _ = conn.Invoke(ctx, "/shop.Stock/Get", nil, nil) }
		}
	}
	for name, c := range map[string]struct {
		open       func(*testing.T, *App) call
		needsNacos bool
	}{
		"HTTP through Nacos":      {overHTTP("stock"), true},
		"HTTP without a service":  {overHTTP(), false},
		"gRPC through Nacos":      {overGRPC("nacos:///stock.grpc"), true},
		"gRPC to a fixed address": {overGRPC("passthrough:///127.0.0.1:1"), false},
	} {
		t.Run(name, func(t *testing.T) {
			a, isWarm := newUndecidedApp(t), false
			a.tracer = tracing.New(a.client)
			checks := a.client.Process().Readiness
			checks.AfterWarmUp(func() { isWarm = true })
			call := c.open(t, a)
			checks.WaiveRules()
			if isReady, why := health.Ready(a.client); isReady == c.needsNacos || strings.Contains(why, nacos.EnvAddress) != c.needsNacos {
				t.Errorf("got the readiness %t (%s), want %t", isReady, why, !c.needsNacos)
			}
			if isWarm {
				t.Error("the warm-up is over before the first call")
			}
			cancelled, cancel := context.WithCancel(t.Context())
			cancel()
			if call(cancelled); isWarm != c.needsNacos {
				t.Errorf("the call has ended the warm-up: %t, want %t", isWarm, c.needsNacos)
			}
		})
	}
}
