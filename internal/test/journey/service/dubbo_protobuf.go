//go:build !no_dubbo

package main

import (
	"context"
	"strconv"
	"strings"

	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	triple "dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"
	"dubbo.apache.org/dubbo-go/v3/server"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// protobufMethod takes the number of a request and returns its path, both as a StringValue.
const protobufMethod = "Call"

// protobufInterface returns the name of the Java interface of a service, such as shop.Order.
func protobufInterface(service string) string {
	return "shop." + strings.ToUpper(service[:1]) + service[1:]
}

// ProtobufProvider is the dubbo-go service of the wire protobuf.
type ProtobufProvider struct{ process *process }

// Call does the work of a request.
func (s *ProtobufProvider) Call(ctx context.Context, request *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
	work, err := strconv.ParseInt(request.GetValue(), 10, 64)
	if err != nil {
		return nil, err
	}
	path, err := s.process.work(ctx, work)
	return wrapperspb.String(path), err
}

func registerProtobuf(srv *server.Server, p *process) error {
	provider, name := &ProtobufProvider{p}, protobufInterface(p.Name)
	return srv.Register(provider, &common.ServiceInfo{InterfaceName: name, ServiceType: provider, Methods: []common.MethodInfo{{
		Name: protobufMethod, Type: constant.CallUnary,
		ReqInitFunc: func() any { return new(wrapperspb.StringValue) },
		MethodFunc: func(ctx context.Context, args []any, _ any) (any, error) {
			reply, err := provider.Call(ctx, args[0].(*wrapperspb.StringValue))
			return triple.NewResponse(reply), err
		},
	}}}, server.WithInterface(name))
}

func dialProtobuf(dialer *client.Client, service string) (call, error) {
	name := protobufInterface(service)
	conn, err := dialer.DialWithInfo(name, &client.ClientInfo{InterfaceName: name, MethodNames: []string{protobufMethod}})
	return func(ctx context.Context, work int64) (string, error) {
		reply := new(wrapperspb.StringValue)
		err := conn.CallUnary(ctx, []any{wrapperspb.String(strconv.FormatInt(work, 10))}, reply, protobufMethod)
		return reply.GetValue(), err
	}, err
}
