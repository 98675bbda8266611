package bggrpc

import (
	"context"
	"net/http"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var errStopping = status.Error(codes.Unavailable, "bluegreen: the server is stopping")

// serverStop is the state of the gRPC servers of a process while it stops.
type serverStop struct {
	serving     context.Context // ends when health checks begin to fail
	announce    context.CancelFunc
	watchesOver chan struct{} // closed when health watches end, so that servers can close

	// httpCalls are the calls through Server.ServeHTTP. GracefulStop would cut them.
	httpCalls stopphase.Requests
}

func newServerStop() *serverStop {
	s := &serverStop{watchesOver: make(chan struct{})}
	s.serving, s.announce = context.WithCancel(context.Background())
	return s
}

func (s *serverStop) addHooks(client *sdk.Client) {
	client.OnShutdown(stopphase.Deregister, "grpc health", func(context.Context) error { s.announce(); return nil })
	client.OnShutdown(stopphase.Entries, "grpc health", func(context.Context) error { close(s.watchesOver); return nil })
}

// closeServer stops a server after its running calls, or when ctx ends.
func (s *serverStop) closeServer(ctx context.Context, server *grpc.Server) error {
	defer context.AfterFunc(ctx, server.Stop)()
	err := s.httpCalls.Wait(ctx)
	server.GracefulStop()
	return err
}

func isThroughHTTP(ctx context.Context) bool { return ctx.Value(http.ServerContextKey) != nil }

// Methods of the health service.
const (
	healthCheckMethod = "/grpc.health.v1.Health/Check"
	healthWatchMethod = "/grpc.health.v1.Health/Watch"
)

// notServing returns a message with the encoding of a health response NOT_SERVING. dubbo-go registers
// the same protobuf names as package grpc_health_v1, so a program that links both panics at its start.
func notServing() any { return wrapperspb.Int32(2) }

// watchHealth runs the handler of a health watch until the process stops, and then sends NOT_SERVING.
//
// grpc-go's callers repeat a watch without a backoff if it has delivered a status. So the watch
// stays open until the servers close, and later watches deliver nothing.
func (s *serverStop) watchHealth(srv any, stream grpc.ServerStream, handler grpc.StreamHandler) error {
	select {
	case <-s.watchesOver:
		return errStopping
	default:
	}
	if s.serving.Err() == nil {
		ctx, cancel := context.WithCancel(stream.Context())
		defer cancel()
		defer context.AfterFunc(s.serving, cancel)()
		if err := handler(srv, &serverStream{stream, ctx}); s.serving.Err() == nil {
			return err
		}
	}
	if err := stream.SendMsg(notServing()); err != nil {
		return err
	}
	select {
	case <-s.watchesOver:
	case <-stream.Context().Done():
	}
	return errStopping
}

// serverStream is a stream with another context.
type serverStream struct {
	grpc.ServerStream
	ctx context.Context
}

// Context implements grpc.ServerStream.
func (s *serverStream) Context() context.Context { return s.ctx }
