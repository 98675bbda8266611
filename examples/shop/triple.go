package main

import (
	"context"

	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/internal/test/dial"
)

// protoc-gen-go-triple would generate this code. Here it is written once for all services of the
// shop: each of them has one method, Call, with a text as argument and reply.

const methodName = "Call"

// interfaceName returns the name of a service's interface.
func interfaceName(service string) string { return "demo.shop." + service }

// handler serves the interface of a service.
type handler interface {
	Call(ctx context.Context, operation *wrapperspb.StringValue) (*wrapperspb.StringValue, error)
}

// serviceInfo describes the interface of a service for the server.
func serviceInfo(service string) *common.ServiceInfo {
	return &common.ServiceInfo{
		InterfaceName: interfaceName(service),
		ServiceType:   (*handler)(nil),
		Methods: []common.MethodInfo{{
			Name:        methodName,
			Type:        constant.CallUnary,
			ReqInitFunc: func() any { return new(wrapperspb.StringValue) },
			MethodFunc: func(ctx context.Context, args []any, impl any) (any, error) {
				reply, err := impl.(handler).Call(ctx, args[0].(*wrapperspb.StringValue))
				if err != nil {
					return nil, err
				}
				return triple_protocol.NewResponse(reply), nil
			},
		}},
	}
}

// stub calls one service.
type stub struct{ conn *client.Connection }

// newStub subscribes to a service.
func newStub(cli *client.Client, service string, opts ...client.ReferenceOption) (*stub, error) {
	info := &client.ClientInfo{InterfaceName: interfaceName(service), MethodNames: []string{methodName}}
	conn, err := dial.WithRetry(func() (*client.Connection, error) {
		return cli.DialWithInfo(interfaceName(service), info, opts...)
	})
	if err != nil {
		return nil, err
	}
	return &stub{conn}, nil
}

// Call calls an operation of the service.
func (s *stub) Call(ctx context.Context, operation string) (string, error) {
	reply := new(wrapperspb.StringValue)
	if err := s.conn.CallUnary(ctx, []any{wrapperspb.String(operation)}, reply, methodName); err != nil {
		return "", err
	}
	return reply.GetValue(), nil
}
