package readme

import (
	"net"

	"google.golang.org/grpc"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bggrpc"
)

// GRPCService is a gRPC server that calls another one.
func GRPCService(listener net.Listener, credentials grpc.DialOption, registerServices func(*grpc.Server, *grpc.ClientConn)) error {
	// snippet: grpc service
	app := bluegreen.MustStart("order")
	stock, err := bggrpc.NewClient(app, "nacos:///stock.grpc", credentials) // in place of grpc.NewClient
	if err != nil {
		return err
	}
	server := grpc.NewServer(bggrpc.ServerOptions(app)...)
	registerServices(server, stock)
	return bggrpc.Serve(app, server, listener) // in place of server.Serve
	// end snippet
}
