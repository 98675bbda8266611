package private

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"sync/atomic"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/cache"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client/naming_cache"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client/naming_grpc"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client/naming_proxy"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/nacos_server"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"

	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
)

// namingClientFields is the number of fields of a naming client. [WithProxy] would leave a further one empty.
const namingClientFields = 7

// checkShape checks each unexported field that this package uses in a naming client. The package of config
// clients is left out, because it would link the SDK of a cloud provider into every service.
func checkShape() error {
	client := reflect.TypeFor[naming_client.NamingClient]()
	proxy := reflect.TypeFor[naming_grpc.NamingGrpcProxy]()
	connection := reflect.TypeFor[rpc.RpcClient]()
	if client.NumField() != namingClientFields {
		return fmt.Errorf("%v has %d fields instead of %d", client, client.NumField(), namingClientFields)
	}
	if status := reflect.TypeFor[rpc.RpcClientStatus](); status.Kind() != reflect.Int32 {
		return fmt.Errorf("%v is not an int32", status)
	}
	return cmp.Or(
		libversion.CheckField[context.Context](client, "ctx"),
		libversion.CheckField[naming_proxy.INamingProxy](client, "serviceProxy"),
		libversion.CheckField[*naming_cache.ServiceInfoHolder](client, "serviceInfoHolder"),
		libversion.CheckField[*naming_grpc.NamingGrpcProxy](reflect.TypeFor[naming_client.NamingProxyDelegate](), "grpcClientProxy"),
		libversion.CheckField[rpc.IRpcClient](proxy, "rpcClient"),
		libversion.CheckField[constant.ClientConfig](proxy, "clientConfig"),
		libversion.CheckField[*nacos_server.NacosServer](proxy, "nacosServer"),
		libversion.CheckField[*naming_cache.ServiceInfoHolder](proxy, "serviceInfoHolder"),
		libversion.CheckField[*naming_grpc.ConnectionEventListener](proxy, "eventListener"),
		libversion.CheckField[cache.ConcurrentMap](proxy, "eventListener", "registeredInstanceCached"),
		libversion.CheckField[cache.ConcurrentMap](proxy, "eventListener", "subscribes"),
		libversion.CheckField[context.Context](connection, "ctx"),
		libversion.CheckField[chan rpc.ConnectionEvent](connection, "eventChan"),
		libversion.CheckField[chan rpc.ReconnectContext](connection, "reconnectionChan"),
		libversion.CheckField[rpc.RpcClientStatus](connection, "rpcClientStatus"),
		libversion.CheckField[atomic.Value](connection, "connectionEventListeners"),
		libversion.CheckField[bool](reflect.TypeFor[rpc.ReconnectContext](), "onRequestFail"),
	)
}

// An equal shape does not prove equal locking. Check these reasons for each new version of the library:
//
//   - Only constructors write the layers, settings and context of a client, and the SDK only reads them.
//   - Events, reconnects, listeners and remembered requests are channels, atomic.Value and ConcurrentMap.
//   - The SDK accesses the status of a connection atomically, as the library does to change it.
