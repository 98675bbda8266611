package main

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// This file stands for the code that protoc generates. It contains nothing for blue-green releases.

const reserveMethod = "/shop.Stock/Reserve"

func reserve(ctx context.Context, conn *grpc.ClientConn) (string, error) {
	var reply wrapperspb.StringValue
	err := conn.Invoke(ctx, reserveMethod, &emptypb.Empty{}, &reply)
	return reply.GetValue(), err
}

func registerStock(server *grpc.Server, implementation func() (string, error)) {
	handler := func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
		var request emptypb.Empty
		if err := decode(&request); err != nil {
			return nil, err
		}
		return intercept(ctx, &request, &grpc.UnaryServerInfo{FullMethod: reserveMethod}, func(context.Context, any) (any, error) {
			reply, err := implementation()
			return wrapperspb.String(reply), err
		})
	}
	server.RegisterService(&grpc.ServiceDesc{ServiceName: "shop.Stock", Methods: []grpc.MethodDesc{{MethodName: "Reserve", Handler: handler}}}, nil)
}
