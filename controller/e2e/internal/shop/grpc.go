package main

import (
	"context"
	"encoding/json"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/bggrpc"
	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/traffic"
)

// grpcMethod returns a [traffic.Answer] as JSON, so the service needs no generated code.
const grpcMethod = "/shop.Shop/Call"

func (s *service) serveGRPC(address string) error {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	call := func(ctx context.Context, _ any) (any, error) {
		text, err := json.Marshal(s.handle(ctx))
		return wrapperspb.Bytes(text), err
	}
	server := grpc.NewServer(bggrpc.ServerOptions(s.app)...)
	grpc_health_v1.RegisterHealthServer(server, health.NewServer())
	server.RegisterService(&grpc.ServiceDesc{ServiceName: "shop.Shop", Methods: []grpc.MethodDesc{{
		MethodName: "Call",
		Handler: func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
			request := &wrapperspb.BytesValue{}
			if err := decode(request); err != nil {
				return nil, err
			}
			return intercept(ctx, request, &grpc.UnaryServerInfo{FullMethod: grpcMethod}, call)
		},
	}}}, nil)
	return bggrpc.Serve(s.app, server, listener)
}

func newGRPCCaller(app *bluegreen.App, target string) (caller, error) {
	conn, err := bggrpc.NewClient(app, target, grpc.WithTransportCredentials(insecure.NewCredentials()))
	return func(ctx context.Context) (answer traffic.Answer) {
		reply := &wrapperspb.BytesValue{}
		err := conn.Invoke(ctx, grpcMethod, &wrapperspb.BytesValue{}, reply)
		if err == nil {
			err = json.Unmarshal(reply.GetValue(), &answer)
		}
		if err != nil {
			answer.Error = err.Error()
		}
		return answer
	}, err
}
