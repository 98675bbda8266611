package rpc

import (
	"context"
	"sync/atomic"

	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/result"
	triple "dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// healthFilter is a filter of dubbo-go's health service. It answers checks with NOT_SERVING once the process
// stops.
//
// It does not change the status in watches. dubbo-go's callers watch each provider, and those without the SDK would
// then ignore the address for 30 s, see [Installed.stop]. The stop of a test ends the watches, because the export of the
// service waits for them.
type healthFilter struct {
	passResponse
	isStopping *atomic.Bool
	test       context.Context // ends with the App of a test
}

// Invoke implements dubbo-go's filter.Filter.
func (f *healthFilter) Invoke(ctx context.Context, invoker base.Invoker, inv base.Invocation) result.Result {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(f.test, cancel)()
	res := invoker.Invoke(ctx, inv)
	if !f.isStopping.Load() || res == nil {
		return res
	}
	if response, ok := res.Result().(*triple.Response); ok && response != nil {
		setNotServing(response.Msg)
	}
	return res
}

// setNotServing changes the status of a health response. It uses reflection because the package of the message
// registers the same protobuf names as grpc-go's, and a program that links both panics at its start.
func setNotServing(response any) {
	const notServing = 2
	message, ok := response.(proto.Message)
	if !ok {
		return
	}
	fields := message.ProtoReflect()
	if status := fields.Descriptor().Fields().ByName("status"); status != nil && status.Kind() == protoreflect.EnumKind {
		fields.Set(status, protoreflect.ValueOfEnum(notServing))
	}
}
