//go:build !no_dubbo

package main

import (
	"context"
	"os"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"
	"dubbo.apache.org/dubbo-go/v3/server"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// JavaProvider offers [script.JavaInterface].
type JavaProvider struct{ process *process }

// Order does the work of a request.
func (s *JavaProvider) Order(ctx context.Context, _ *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
	path, err := s.process.work(ctx, 0)
	return wrapperspb.String(os.Getenv("BLUE_GREEN_COLOR") + " " + path), err
}

// registerForJava does what the code from protoc-gen-go-triple does.
func registerForJava(srv *server.Server, p *process) error {
	provider := &JavaProvider{p}
	return srv.Register(provider, &common.ServiceInfo{InterfaceName: script.JavaInterface, ServiceType: provider, Methods: []common.MethodInfo{{
		Name:        script.JavaMethod,
		Type:        constant.CallUnary,
		ReqInitFunc: func() any { return new(wrapperspb.StringValue) },
		MethodFunc: func(ctx context.Context, _ []any, _ any) (any, error) {
			reply, err := provider.Order(ctx, nil)
			return triple_protocol.NewResponse(reply), err
		},
	}}}, server.WithInterface(script.JavaInterface))
}
