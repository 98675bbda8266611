package grpc

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// testEnv contains a Nacos, the rules, and the gRPC servers of the service stock.
type testEnv struct {
	t             *testing.T
	nacos         *devstack.Server
	source        *sdk.MemorySource
	mu            sync.Mutex
	seenDecisions []string // the decisions that the handlers of the servers have seen
}

func (e *testEnv) startApp(id sdk.Identity) *bluegreen.App {
	e.t.Helper()
	app, err := bluegreen.Start(id.Service, bluegreen.WithIdentity(id), bluegreen.WithSource(e.source),
		bluegreen.WithClient(sdk.WithLogger(slog.New(slog.DiscardHandler))))
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() {
		if err := app.Stop(); err != nil {
			e.t.Error(err)
		}
	})
	return app
}

func (e *testEnv) newNamingClient() naming_client.INamingClient {
	e.t.Helper()
	// The client may still write after it was closed, and TempDir would then fail.
	dir, err := os.MkdirTemp("", "bluegreen-grpc-")
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() { _ = os.RemoveAll(dir) })
	n, err := clients.NewNamingClient(vo.NacosClientParam{
		ClientConfig:  &constant.ClientConfig{TimeoutMs: 5000, NotLoadCacheAtStart: true, CacheDir: dir, LogDir: dir, LogLevel: "error"},
		ServerConfigs: []constant.ServerConfig{e.nacos.ServerConfig()},
	})
	if err != nil {
		e.t.Fatal(err)
	}
	e.t.Cleanup(func() { naming.CloseExclusively(n.CloseClient) })
	return n
}

// startServer starts a server of a colour. Its health service knows only the name of the colour.
func (e *testEnv) startServer(color sdk.Color) {
	e.t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		e.t.Fatal(err)
	}
	naming := e.newNamingClient()
	app := e.startApp(sdk.Identity{Service: "stock", Color: color})
	srv := grpc.NewServer(Receive(app.Tracer()), grpc.ChainUnaryInterceptor(
		func(ctx context.Context, req any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
			e.mu.Lock()
			defer e.mu.Unlock()
			for _, d := range tracing.FromContext(ctx).Decisions() {
				e.seenDecisions = append(e.seenDecisions, d.Color.String()+" "+string(d.Reason))
			}
			return handler(ctx, req)
		}))
	status := health.NewServer()
	status.SetServingStatus(color.String(), grpc_health_v1.HealthCheckResponse_SERVING)
	grpc_health_v1.RegisterHealthServer(srv, status)
	ended := make(chan error, 1)
	go func() { ended <- Serve(app, naming, srv, l, registry.WithFarewell(0)) }()
	e.t.Cleanup(func() {
		if err := errors.Join(app.Stop(), eventually.Received(e.t, "the server stops", ended)); err != nil {
			e.t.Error(err)
		}
	})
}

// TestDeprecatedAPIRoutesCallsByColor tests servers and a caller that use Nacos without dubbo-go.
func TestDeprecatedAPIRoutesCallsByColor(t *testing.T) {
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 1, State: sdk.Active, Services: []string{"stock"},
		Share: sdk.PerColor[int]{Green: 1}, Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	})
	if err != nil {
		t.Fatal(err)
	}
	e := &testEnv{t: t, nacos: devstack.RunT(t), source: source}
	for _, c := range sdk.Colors {
		e.startServer(c)
	}
	eventually.True(t, "both are registered", func() bool { return len(e.nacos.Instances("", "stock")) == 2 })
	naming := e.newNamingClient()
	app := e.startApp(sdk.Identity{Service: "gateway"})
	client := app.Client()
	conn, err := Dial(app, registry.Decorate(naming, client), "stock", grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the caller sees both", func() bool { return client.Converged("checkout") })

	stub := grpc_health_v1.NewHealthClient(conn)
	for range 50 {
		if _, err := stub.Check(t.Context(), &grpc_health_v1.HealthCheckRequest{Service: "green"}); err != nil {
			t.Fatalf("a call that is not answered by green: %v", err)
		}
	}
	e.mu.Lock()
	if len(e.seenDecisions) != 50 || slices.ContainsFunc(e.seenDecisions, func(d string) bool { return d != "green carried" }) {
		t.Errorf("the servers' handlers have %v, want green, carried, in each call", e.seenDecisions)
	}
	e.mu.Unlock()

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	stream, err := stub.Watch(ctx, &grpc_health_v1.HealthCheckRequest{Service: "green"})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := stream.Recv(); err != nil || got.GetStatus() != grpc_health_v1.HealthCheckResponse_SERVING {
		t.Fatalf("stream: %v, %v, want it at green", got, err)
	}
	count := client.Activity().Counter("checkout")
	if n := count.InFlight(sdk.Green); n != 1 {
		t.Errorf("%d under way while the stream is open, want 1", n)
	}
	cancel()
	eventually.True(t, "the stream is over", func() bool { return count.InFlight(sdk.Green) == 0 })
}
