package frameworks

import (
	"context"
	"net"
	"testing"

	"go.opentelemetry.io/contrib/instrumentation/google.golang.org/grpc/otelgrpc"
	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/propagation"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	pb "google.golang.org/grpc/interop/grpc_testing"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

type handler struct {
	pb.UnimplementedTestServiceServer
	handle func(context.Context) (*pb.SimpleResponse, error)
}

func (h handler) UnaryCall(ctx context.Context, _ *pb.SimpleRequest) (*pb.SimpleResponse, error) {
	return h.handle(ctx)
}

// TestServiceWithOnlyOpenTelemetry sends a request from a process with the SDK, through one without, to
// one with the SDK. The decisions, the trace and the application's baggage must arrive.
func TestServiceWithOnlyOpenTelemetry(t *testing.T) {
	rules := rulestest.Active("checkout", "stock", sdk.Both(1), sdk.Both(sdk.Full))
	rules.Revision = 1
	source := bluegreen.WithSource(must(sdk.NewMemorySource(rules))(t))
	provider := sdktrace.NewTracerProvider()
	otel := []otelgrpc.Option{
		otelgrpc.WithTracerProvider(provider),
		otelgrpc.WithPropagators(propagation.NewCompositeTextMapPropagator(propagation.TraceContext{}, propagation.Baggage{})),
	}
	connect := func(h handler, serverOptions []grpc.ServerOption, dialOptions []grpc.DialOption) pb.TestServiceClient {
		server := grpc.NewServer(append(serverOptions, grpc.StatsHandler(otelgrpc.NewServerHandler(otel...)))...)
		pb.RegisterTestServiceServer(server, h)
		l := must(net.Listen("tcp", "127.0.0.1:0"))(t)
		go func() { _ = server.Serve(l) }()
		t.Cleanup(server.Stop)
		conn := must(grpc.NewClient("passthrough:///"+l.Addr().String(), append(dialOptions,
			grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithStatsHandler(otelgrpc.NewClientHandler(otel...)))...))(t)
		t.Cleanup(func() { _ = conn.Close() })
		return pb.NewTestServiceClient(conn)
	}
	describe := func(ctx context.Context) string {
		return tracing.FromContext(ctx).Text() + " " + trace.SpanContextFromContext(ctx).TraceID().String() + " " + baggage.FromContext(ctx).Member("user").Value()
	}
	last := connect(handler{handle: func(ctx context.Context) (*pb.SimpleResponse, error) {
		return &pb.SimpleResponse{ServerId: describe(ctx)}, nil
	}}, bggrpc.ServerOptions(startApp(t, "last", source)), nil)
	first := startApp(t, "first", source)
	middle := connect(handler{handle: func(ctx context.Context) (*pb.SimpleResponse, error) {
		return last.UnaryCall(ctx, &pb.SimpleRequest{})
	}}, nil, bggrpc.DialOptions(first))

	first.Tracer().Wait(t.Context())
	for _, members := range []string{"", "user=7"} {
		// The request is decided before its trace begins, so no process can derive the same seed from that.
		ctx, trail := first.Tracer().Start(baggage.ContextWithBaggage(t.Context(), must(baggage.Parse(members))(t)), nil)
		ctx, span := provider.Tracer("test").Start(ctx, "request")
		if got := must(middle.UnaryCall(ctx, &pb.SimpleRequest{}))(t).GetServerId(); got != describe(ctx) || trail.Text() == "" {
			t.Errorf("with baggage %q: %q arrived, want %q", members, got, describe(ctx))
		}
		span.End()
	}
}
