package differential

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"go.opentelemetry.io/otel/propagation"
	"google.golang.org/grpc"
	pb "google.golang.org/grpc/interop/grpc_testing"
	"google.golang.org/grpc/metadata"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/internal/test/tracedteam"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// tracedTransport writes the trace and the baggage of the context, as otelhttp does.
type tracedTransport struct{ base http.RoundTripper }

func (t tracedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	tracedteam.Propagator.Inject(r.Context(), propagation.HeaderCarrier(r.Header))
	return t.base.RoundTrip(r)
}

// describeTracing returns what the team has sent, and the decisions that a service without the SDK would pass on.
func describeTracing(ctx context.Context, headers propagation.TextMapCarrier) string {
	ctx = tracedteam.Propagator.Extract(ctx, headers)
	return tracedteam.DescribeContext(ctx) + " " + tracing.FromBaggage(ctx)
}

func TestHTTPOfATeamWithTracing(t *testing.T) {
	c := &cluster{t: t, observe: func(h http.Handler) http.Handler { return h }}
	c.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, describeTracing(r.Context(), propagation.HeaderCarrier(r.Header)))
	})
	servers := c.startServers()
	setups := append(c.startCallers(servers[0].address), servers...)
	defer c.watchLeftovers()()
	for _, s := range setups {
		request, base := t.Context(), c.newTransport(s.address)
		orders := map[string]http.RoundTripper{"only tracing": tracedTransport{base}}
		if s.wrapTransport != nil {
			request, _ = s.caller.Start(request, nil)
			orders = map[string]http.RoundTripper{"tracing first": tracedTransport{s.wrapTransport(base)}, "SDK first": s.wrapTransport(tracedTransport{base})}
		}
		for order, transport := range orders {
			for _, habit := range tracedteam.Habits {
				ctx, own := habit.Prepare(request)
				r := must(http.NewRequestWithContext(ctx, http.MethodGet, "http://web/", nil))
				for name, value := range own {
					r.Header.Set(name, value)
				}
				res := must(transport.RoundTrip(r))
				if got, want := string(must(io.ReadAll(res.Body))), tracedteam.Want+" "+tracing.FromContext(ctx).Text(); got != want {
					t.Errorf("%s, %s, %s: got %q, want %q", s.name, order, habit, got, want)
				}
				res.Body.Close()
			}
		}
		base.CloseIdleConnections()
	}
}

type tracedService struct {
	pb.UnimplementedTestServiceServer
}

func (tracedService) UnaryCall(ctx context.Context, _ *pb.SimpleRequest) (*pb.SimpleResponse, error) {
	md, _ := metadata.FromIncomingContext(ctx)
	headers := propagation.MapCarrier{}
	for name, values := range md {
		headers[name] = values[0]
	}
	return &pb.SimpleResponse{ServerId: describeTracing(ctx, headers)}, nil
}

// injectTrace writes the trace and the baggage of the context, as otelgrpc does.
func injectTrace(ctx context.Context, method string, req, reply any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	md, _ := metadata.FromOutgoingContext(ctx)
	headers := propagation.MapCarrier{}
	tracedteam.Propagator.Inject(ctx, headers)
	for name, value := range headers {
		md.Set(name, value)
	}
	return invoke(metadata.NewOutgoingContext(ctx, md), method, req, reply, cc, opts...)
}

func TestGRPCOfATeamWithTracing(t *testing.T) {
	serve := func(opts ...grpc.ServerOption) string {
		server, listener := grpc.NewServer(opts...), must(net.Listen("tcp", "127.0.0.1:0"))
		pb.RegisterTestServiceServer(server, tracedService{})
		go func() { _ = server.Serve(listener) }()
		t.Cleanup(server.Stop)
		return listener.Addr().String()
	}
	first := append([]grpc.DialOption{grpc.WithUnaryInterceptor(injectTrace)}, dialOptions...)
	last := append([]grpc.DialOption{grpc.WithChainUnaryInterceptor(injectTrace)}, dialOptions...)
	for _, state := range []sdk.State{sdk.Idle, sdk.Active} {
		app, err := bluegreen.Start("web", bluegreen.WithIdentity(sdk.Identity{Service: "web", Color: sdk.Blue}),
			bluegreen.WithSource(must(sdk.NewMemorySource(newChannel(state)))), bluegreen.WithClient(quiet...))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = app.Stop() })
		app.Tracer().Wait(t.Context())
		request, trail := app.Tracer().Start(t.Context(), nil)
		for server, address := range map[string]string{"plain": serve(), "SDK": serve(bggrpc.ServerOptions(app)...), "outer SDK": serve(bggrpc.OuterServerOptions(app)...)} {
			for caller, opts := range map[string][]grpc.DialOption{"plain": first, "SDK last": bggrpc.DialOptions(app, first...), "SDK first": bggrpc.DialOptions(app, last...)} {
				conn, want := must(grpc.NewClient(address, opts...)), tracedteam.Want+" "
				if strings.HasPrefix(caller, "SDK") {
					want += trail.Text()
				}
				for _, habit := range tracedteam.Habits {
					ctx, own := habit.Prepare(request)
					reply, err := pb.NewTestServiceClient(conn).UnaryCall(metadata.NewOutgoingContext(ctx, metadata.New(own)), &pb.SimpleRequest{})
					if got := reply.GetServerId(); got != want {
						t.Errorf("%s, server %s, caller %s, %s: got %q, %v; want %q", state, server, caller, habit, got, err, want)
					}
				}
				conn.Close()
			}
		}
	}
}
