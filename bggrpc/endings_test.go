package bggrpc

import (
	"testing"

	"google.golang.org/grpc"
	pb "google.golang.org/grpc/interop/grpc_testing"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/test/endings/grpcendings"
)

func TestServerCountsWhatItsCallerGot(t *testing.T) {
	middleware := []grpc.ServerOption{grpc.ChainUnaryInterceptor(grpcendings.UnaryInterceptor), grpc.ChainStreamInterceptor(grpcendings.StreamInterceptor)}
	for name, isOuter := range map[string]bool{"grpc-go": false, "a framework with its middleware first": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			grpcendings.Run(t, grpcendings.Server{HasOuterMiddleware: isOuter, Start: func(app *bluegreen.App, service pb.TestServiceServer) string {
				options := ServerOptions(app, middleware...)
				if isOuter {
					options = append(middleware[:2:2], OuterServerOptions(app)...)
				}
				server, l := grpc.NewServer(options...), listen(t)
				pb.RegisterTestServiceServer(server, service)
				go func() { _ = server.Serve(l) }()
				t.Cleanup(server.Stop)
				return l.Addr().String()
			}})
		})
	}
}
