package main

import (
	"context"
	"net"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	pb "google.golang.org/grpc/interop/grpc_testing"

	"github.com/bluegreen-go/bluegreen/bggrpc"
)

// grpcService uses generated code that comes with grpc-go. ResponseSize carries the number of the request.
type grpcService struct {
	pb.UnimplementedTestServiceServer
	process *process
}

func (s grpcService) UnaryCall(ctx context.Context, r *pb.SimpleRequest) (*pb.SimpleResponse, error) {
	path, err := s.process.work(ctx, int64(r.GetResponseSize()))
	return &pb.SimpleResponse{ServerId: path}, err
}

func serveGRPC(p *process) error {
	listener, err := net.Listen("tcp", os.Getenv("LISTEN"))
	if err != nil {
		return err
	}
	server := grpc.NewServer(bggrpc.ServerOptions(p.app)...)
	pb.RegisterTestServiceServer(server, grpcService{process: p})
	return bggrpc.Serve(p.app, server, listener)
}

func dialGRPC(p *process) (call, error) {
	conn, err := bggrpc.NewClient(p.app, "nacos:///"+p.Next.Name+".grpc", grpc.WithTransportCredentials(insecure.NewCredentials()))
	return func(ctx context.Context, work int64) (string, error) {
		reply, err := pb.NewTestServiceClient(conn).UnaryCall(ctx, &pb.SimpleRequest{ResponseSize: int32(work)})
		return reply.GetServerId(), err
	}, err
}
