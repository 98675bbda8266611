// The service stock is a gRPC server with Kratos.
package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/go-kratos/kratos/v3"
	"github.com/go-kratos/kratos/v3/transport/grpc"
	pb "google.golang.org/grpc/interop/grpc_testing"

	"github.com/bluegreen-go/bluegreen"        // bluegreen
	"github.com/bluegreen-go/bluegreen/bggrpc" // bluegreen
)

type stockServer struct {
	pb.UnimplementedTestServiceServer
}

func (stockServer) UnaryCall(context.Context, *pb.SimpleRequest) (*pb.SimpleResponse, error) {
	return &pb.SimpleResponse{ServerId: os.Getenv("NAME")}, nil
}

func main() {
	app, err := bluegreen.Start("stock") // bluegreen
	if err != nil {
		log.Fatal(err)
	}
	address := os.Getenv("LISTEN")
	server := grpc.NewServer(
		grpc.Address(address),
		grpc.Timeout(time.Minute),
		grpc.Options(bggrpc.OuterServerOptions(app)...), // bluegreen
	)
	pb.RegisterTestServiceServer(server, stockServer{})
	service := kratos.New(
		kratos.Name("stock"),
		kratos.Server(server),
		kratos.AfterStart(func(context.Context) error { return bggrpc.Register(app, server.Server, address) }), // bluegreen
		kratos.BeforeStop(func(context.Context) error { return app.Stop() }),                                   // bluegreen
	)
	if err := service.Run(); err != nil {
		log.Fatal(err)
	}
}
