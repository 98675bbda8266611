package main

import (
	"context"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const grpcMethod = "/shop.Order/Get"

var grpcService = grpc.ServiceDesc{ServiceName: "shop.Order", Methods: []grpc.MethodDesc{{MethodName: "Get", Handler: handleGRPC}}}

//nolint:revive // grpc-go defines the order of the parameters
func handleGRPC(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
	request := new(wrapperspb.StringValue)
	if err := decode(request); err != nil {
		return nil, err
	}
	handler := func(context.Context, any) (any, error) {
		answer(request.GetValue())
		return request, nil
	}
	if intercept == nil {
		return handler(ctx, request)
	}
	return intercept(ctx, request, &grpc.UnaryServerInfo{FullMethod: grpcMethod}, handler)
}

func runGRPC(p *process) error {
	if *listen != "" {
		listener, err := net.Listen("tcp", *listen)
		if err != nil {
			return err
		}
		return p.serveGRPC(listener)
	}
	conn, err := p.dialGRPC(grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	go makeCalls(func(ctx context.Context, argument string) error {
		return conn.Invoke(ctx, grpcMethod, wrapperspb.String(argument), new(wrapperspb.StringValue))
	})
	return p.awaitStop()
}
