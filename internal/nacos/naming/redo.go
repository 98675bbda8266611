package naming

import (
	"reflect"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client/naming_grpc"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"
)

// AwaitRedo blocks until a new client has handled its first connect. The client comes from
// clients.NewNamingClient or naming_grpc.NewNamingGrpcProxy.
//
// After each connect, nacos-sdk-go v2.3.5 repeats all registrations in the background. If that
// goroutine is late, it restores a value that the caller has already replaced. The library has no
// signal for its end, so AwaitRedo queues events without an effect behind the connect.
func AwaitRedo(client any) {
	if !isKnownVersion {
		return
	}
	proxy, ok := client.(*naming_grpc.NamingGrpcProxy)
	if !ok {
		proxy = field[*naming_grpc.NamingGrpcProxy](field[any](client, "serviceProxy"), "grpcClientProxy")
	}
	connection := field[rpc.IRpcClient](proxy, "rpcClient").GetRpcClient()
	if !connection.IsRunning() {
		return
	}
	events := field[chan rpc.ConnectionEvent](connection, "eventChan")
	for range cap(events) + 1 {
		events <- rpc.ConnectionEvent{}
	}
}

// field returns an unexported field of the struct behind a pointer.
func field[T any](pointer any, name string) T {
	f := reflect.ValueOf(pointer).Elem().FieldByName(name)
	value, _ := reflect.TypeAssert[T](reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem())
	return value
}
