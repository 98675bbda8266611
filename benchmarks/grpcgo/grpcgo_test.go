package grpcgo

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"strconv"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	pb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/benchmarks"
	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const (
	instanceCount = 100
	armRoundRobin = "`round_robin`"
	// maxExtraAllocs is how many more objects a whole call may allocate than with round_robin.
	maxExtraAllocs = 22
)

var insecureCredentials = grpc.WithTransportCredentials(insecure.NewCredentials())

type stockServer struct {
	pb.UnimplementedTestServiceServer
}

func (stockServer) UnaryCall(_ context.Context, r *pb.SimpleRequest) (*pb.SimpleResponse, error) {
	return &pb.SimpleResponse{Payload: r.GetPayload()}, nil
}

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// startServer starts a server with n addresses.
func startServer(t *testing.T, n int, opts ...grpc.ServerOption) (addresses []*net.TCPAddr) {
	server := grpc.NewServer(opts...)
	pb.RegisterTestServiceServer(server, stockServer{})
	t.Cleanup(server.Stop)
	for range n {
		l := must(net.Listen("tcp", "127.0.0.1:0"))(t)
		go func() { _ = server.Serve(l) }()
		addresses = append(addresses, l.Addr().(*net.TCPAddr))
	}
	return addresses
}

// withRequestID sends one header that differs in each call. Any tracing costs at least that.
var withRequestID = grpc.WithChainUnaryInterceptor(
	func(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
		return invoke(metadata.AppendToOutgoingContext(ctx, "request-id", strconv.FormatUint(rand.Uint64(), 10)), method, req, reply, cc, opts...)
	})

// withSDKHeaders sends the two headers of bggrpc, but decides and counts nothing.
var withSDKHeaders = grpc.WithChainUnaryInterceptor(
	func(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
		var buf [64]byte
		text := tracing.Append(buf[:0], "", sdk.Seed(rand.Uint32()), []sdk.Decision{{Channel: "checkout", Color: sdk.Blue, From: sdk.Blue, Revision: 1}})
		return invoke(metadata.AppendToOutgoingContext(ctx, tracing.Key, string(text), tracing.TargetKey, method), method, req, reply, cc, opts...)
	})

func dialRoundRobin(t *testing.T, opts ...grpc.DialOption) *grpc.ClientConn {
	var state resolver.State
	for _, a := range startServer(t, instanceCount) {
		state.Addresses = append(state.Addresses, resolver.Address{Addr: a.String()})
	}
	r := manual.NewBuilderWithScheme("fixed")
	r.InitialState(state)
	return must(grpc.NewClient("fixed:///stock.grpc", append(opts, insecureCredentials, grpc.WithResolvers(r),
		grpc.WithDefaultServiceConfig(`{"loadBalancingConfig": [{"round_robin": {}}]}`))...))(t)
}

func startApp(t *testing.T, cfg nacos.Config, id sdk.Identity) *bluegreen.App {
	app := must(bluegreen.Start(id.Service, bluegreen.WithIdentity(id), bluegreen.WithNacos(cfg),
		bluegreen.WithClient(sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))))(t)
	t.Cleanup(func() { _ = app.Stop() })
	return app
}

// dialDuringRelease returns a caller and its connection to servers with the SDK, in a release at 1:1.
func dialDuringRelease(t *testing.T) (*bluegreen.App, *grpc.ClientConn) {
	cfg := nacos.Config{Address: devstack.RunT(t).Addr()}
	rulestest.New(t, cfg.Address, sdk.Group).Publish(rulestest.Active("checkout", "stock", sdk.Both(1), sdk.Both(sdk.Full)))
	for _, color := range sdk.Colors {
		naming := must(clients.NewNamingClient(must(cfg.ClientParam(t.TempDir()))(t)))(t)
		t.Cleanup(naming.CloseClient)
		app := startApp(t, cfg, sdk.Identity{Service: "stock", Color: color})
		var params []vo.RegisterInstanceParam
		for _, a := range startServer(t, instanceCount/2, bggrpc.ServerOptions(app)...) {
			params = append(params, vo.RegisterInstanceParam{ServiceName: "stock.grpc", Ip: a.IP.String(), Port: uint64(a.Port), Metadata: map[string]string{"bg.grpc": "1"}})
		}
		must(registry.Follow(app.Client(), naming, params, registry.WithFarewell(0)))(t)
	}
	app := startApp(t, cfg, sdk.Identity{Service: "gateway"})
	conn := must(bggrpc.NewClient(app, "nacos:///stock.grpc", insecureCredentials))(t)
	eventually.True(t, "the caller has converged", func() bool { return app.Client().Converged("checkout") })
	return app, conn
}

// newCallArm returns an arm that calls through a connection, after it has reached all instances.
func newCallArm(ctx context.Context, t *testing.T, name string, conn *grpc.ClientConn) benchmarks.Arm {
	t.Cleanup(func() { _ = conn.Close() })
	client, request := pb.NewTestServiceClient(conn), &pb.SimpleRequest{Payload: &pb.Payload{Body: make([]byte, 100)}}
	reached := map[string]bool{}
	eventually.True(t, name+" reaches all instances", func() bool {
		for range 5 * instanceCount {
			var p peer.Peer
			must(client.UnaryCall(t.Context(), request, grpc.Peer(&p), grpc.WaitForReady(true)))(t)
			reached[p.Addr.String()] = true
		}
		return len(reached) == instanceCount
	})
	return benchmarks.Arm{Name: name, Do: func(n int) {
		for range n {
			ctx, cancel := context.WithTimeout(ctx, time.Minute)
			must(client.UnaryCall(ctx, request))(t)
			cancel()
		}
	}}
}

// TestCallCostComparedWithRoundRobin measures the caller and the servers together. A call that is a request of its own
// includes the decision, and HTTP/2 cannot abbreviate its headers.
func TestCallCostComparedWithRoundRobin(t *testing.T) {
	app, conn := dialDuringRelease(t)
	ctx := t.Context()
	request, trail := app.Tracer().Start(ctx, nil)
	trail.Open(app.Client().Activity())
	defer trail.Close()
	arms := []benchmarks.Arm{
		newCallArm(ctx, t, armRoundRobin, dialRoundRobin(t)), newCallArm(ctx, t, armRoundRobin+" again", dialRoundRobin(t)),
		newCallArm(ctx, t, "`bggrpc`, a request for each call", conn), newCallArm(request, t, "`bggrpc`, calls of one request, to the 50 of its colour", conn),
		newCallArm(ctx, t, armRoundRobin+" with a request ID in the metadata", dialRoundRobin(t, withRequestID)),
		newCallArm(ctx, t, armRoundRobin+" with the two headers of `bggrpc`", dialRoundRobin(t, withSDKHeaders)),
	}
	rounds := 15 // the fewest allocations count, and background work adds some to most rounds
	if benchmarks.InFull() {
		rounds = 201
	}
	side := benchmarks.BySide(rounds, 20*time.Millisecond, arms...)
	benchmarks.Show(t, "grpc", append([]string{"| instances | | CPU time of a call | allocations | ratio |", "|--:|---|--:|--:|--:|"},
		side.Rows(fmt.Sprint(instanceCount), armRoundRobin, arms...)...))
	if more := side.Allocs[arms[2].Name] - side.Allocs[armRoundRobin]; more > maxExtraAllocs {
		t.Errorf("a call allocates %.0f more objects than with round_robin, want at most %d", more, maxExtraAllocs)
	}
}
