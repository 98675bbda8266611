//go:build !no_dubbo

package main

import (
	"context"
	"errors"

	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	triple "dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

const (
	loginFilterName = "login"
	streamMethod    = "Follow"
)

// loginFilter is a filter of the application. It has the faults that end a call before its handler.
type loginFilter struct{ process *process }

// Invoke implements filter.Filter.
func (f loginFilter) Invoke(ctx context.Context, next base.Invoker, inv base.Invocation) result.Result {
	fault := f.process.fault()
	if fault != script.FailsInFilter && fault != script.RefusesInFilter {
		return next.Invoke(ctx, inv)
	}
	work := workOf(inv)
	if work%2 == 0 {
		return next.Invoke(ctx, inv)
	}
	f.process.record(script.Spoiled, work)
	if fault == script.RefusesInFilter {
		return &result.RPCResult{}
	}
	return &result.RPCResult{Err: triple.NewError(triple.CodeInternal, errBadCode)}
}

// OnResponse implements filter.Filter.
func (loginFilter) OnResponse(_ context.Context, res result.Result, _ base.Invoker, _ base.Invocation) result.Result {
	return res
}

// workOf returns the number of the request in a call of any wire.
func workOf(inv base.Invocation) int64 {
	if message, ok := inv.Arguments()[0].(*wrapperspb.Int64Value); ok {
		return message.GetValue()
	}
	work, _ := inv.Arguments()[0].(int64)
	return work
}

// streamService describes a service with one server stream, as generated code does.
func streamService(name string, p *process) *common.ServiceInfo {
	return &common.ServiceInfo{InterfaceName: name, Methods: []common.MethodInfo{{
		Name: streamMethod, Type: constant.CallServerStream,
		ReqInitFunc:    func() any { return new(wrapperspb.Int64Value) },
		StreamInitFunc: func(stream any) any { return stream },
		MethodFunc: func(ctx context.Context, args []any, _ any) (any, error) {
			path, err := p.work(ctx, args[0].(*wrapperspb.Int64Value).GetValue())
			if err != nil {
				return nil, err
			}
			return nil, args[1].(*triple.ServerStream).Send(wrapperspb.String(path))
		},
	}}}
}

// dialStream returns a call that reads one stream to its end.
func dialStream(dialer *client.Client, name string) (call, error) {
	conn, err := dialer.DialWithInfo(name, &client.ClientInfo{InterfaceName: name, MethodNames: []string{streamMethod}})
	return func(ctx context.Context, work int64) (string, error) {
		opened, err := conn.CallServerStream(ctx, wrapperspb.Int64(work), streamMethod)
		if err != nil {
			return "", err
		}
		stream := opened.(*triple.ServerStreamForClient)
		var path string
		for message := new(wrapperspb.StringValue); stream.Receive(message); {
			path = message.GetValue()
		}
		return path, errors.Join(stream.Err(), stream.Close())
	}, err
}
