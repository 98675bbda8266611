package world

import (
	"context"
	"net/http"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/system/network"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// handlerMessage is the message of each error that the code of a service returns.
const handlerMessage = "from the handler"

// grpcCodes has the code for each HTTP status. All others are codes.Unknown.
var grpcCodes = map[int]codes.Code{
	http.StatusOK: codes.OK, http.StatusBadRequest: codes.InvalidArgument, http.StatusUnauthorized: codes.Unauthenticated,
	http.StatusNotFound: codes.NotFound, http.StatusInternalServerError: codes.Internal, http.StatusServiceUnavailable: codes.Unavailable,
	statusClientLeft: codes.Canceled,
}

func grpcInterface(service string) string {
	return "shop." + strings.ToUpper(service[:1]) + service[1:]
}

func grpcMethod(c *call) string {
	if c.takesSlowRoute() {
		return "/" + grpcInterface(c.service) + "/Export"
	}
	return "/" + grpcInterface(c.service) + "/Call"
}

// dialGRPC returns a connection that closes with the process.
func (p *process) dialGRPC(service string) (*grpc.ClientConn, error) {
	conn, err := bggrpc.NewClient(p, "nacos:///"+service, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithContextDialer(p.dial))
	if err != nil {
		return nil, err
	}
	p.Client().OnShutdown(sdk.StopClients, "connection to "+service, func(context.Context) error { return conn.Close() })
	return conn, nil
}

// connectGRPC returns the caller of a service.
func (p *process) connectGRPC(service string) (caller, error) {
	conn, err := p.dialGRPC(service)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, c *call) (bool, error) {
		err := conn.Invoke(ctx, grpcMethod(c), wrapperspb.String(c.id), new(wrapperspb.StringValue))
		if status.Convert(err).Message() == handlerMessage {
			return false, nil
		}
		return err == nil, err
	}, nil
}

// serveGRPC runs the server of the process until that has stopped. Its record has the name of the service.
func (p *process) serveGRPC() error {
	l, err := network.Listen(p.listenAddress())
	if err != nil {
		return err
	}
	census.Of(p.Client().Process()).Add(census.Intended, string(census.OuterInterceptor)) // detachHandler refuses nothing
	server := grpc.NewServer(bggrpc.ServerOptions(p, grpc.UnaryInterceptor(detachHandler))...)
	server.RegisterService(&grpc.ServiceDesc{
		ServiceName: grpcInterface(p.host.service), Methods: []grpc.MethodDesc{{MethodName: "Call", Handler: p.handleGRPC}, {MethodName: "Export", Handler: p.handleGRPC}},
	}, nil)
	return bggrpc.Serve(p, server, l, bggrpc.As(registry.Record{Name: p.host.service}))
}

// handleGRPC does the work of generated code, and runs the handler.
func (p *process) handleGRPC(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) { //nolint:revive // grpc-go defines the order
	id := new(wrapperspb.StringValue)
	if err := decode(id); err != nil {
		return nil, err
	}
	return intercept(ctx, id, &grpc.UnaryServerInfo{FullMethod: grpcMethod(p.world.findCall(id.Value))}, func(ctx context.Context, _ any) (any, error) {
		code, isKnown := grpcCodes[p.handleCall(ctx, id.Value)]
		if !isKnown {
			code = codes.Unknown
		}
		return id, status.Error(code, handlerMessage)
	})
}

// detachHandler returns to grpc-go when the call is over, although its handler may still hang. GracefulStop
// would wait for that handler with a mutex, which stops the clock. The SDK runs inside, so it sees the handler hang.
func detachHandler(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	var reply any
	done := make(chan error, 1)
	go func() {
		var err error
		reply, err = handler(ctx, request)
		done <- err
	}()
	select {
	case err := <-done:
		return reply, err
	case <-ctx.Done():
		return nil, status.FromContextError(ctx.Err()).Err()
	}
}
