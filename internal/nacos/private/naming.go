package private

import (
	"context"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client/naming_grpc"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"
)

// Proxy returns the gRPC layer of a client from clients.NewNamingClient, or the client itself if it
// is that layer. It also accepts the wrappers of this package, and returns nil for other types.
func Proxy(client any) *naming_grpc.NamingGrpcProxy {
	if !isKnownVersion() {
		return nil
	}
	if wrapper, ok := client.(interface {
		grpcProxy() *naming_grpc.NamingGrpcProxy
	}); ok {
		return wrapper.grpcProxy()
	}
	if c, ok := client.(*naming_client.NamingClient); ok && c != nil {
		if delegate, ok := readField[any](c, "serviceProxy").(*naming_client.NamingProxyDelegate); ok {
			return readField[*naming_grpc.NamingGrpcProxy](delegate, "grpcClientProxy")
		}
	}
	proxy, _ := client.(*naming_grpc.NamingGrpcProxy)
	return proxy
}

// Connection is the gRPC connection of a naming client, with its private state.
type Connection struct{ *rpc.RpcClient }

// ConnectionOf returns the connection of a naming client, or nil if [Proxy] returns nil.
func ConnectionOf(client any) *Connection {
	proxy := Proxy(client)
	if proxy == nil {
		return nil
	}
	return &Connection{readField[rpc.IRpcClient](proxy, "rpcClient").GetRpcClient()}
}

// Context returns the context that ends when the client is closed.
func (c *Connection) Context() context.Context { return readField[context.Context](c.RpcClient, "ctx") }

// Events returns the channel in which connects and disconnects wait to be handled.
func (c *Connection) Events() chan rpc.ConnectionEvent {
	return readField[chan rpc.ConnectionEvent](c.RpcClient, "eventChan")
}

// Reconnects returns the channel in which requests to reconnect wait.
func (c *Connection) Reconnects() chan rpc.ReconnectContext {
	return readField[chan rpc.ReconnectContext](c.RpcClient, "reconnectionChan")
}

// Status returns the address of the connection's rpc.RpcClientStatus. Use it with sync/atomic.
func (c *Connection) Status() *int32 {
	return (*int32)(fieldOf(c.RpcClient, "rpcClientStatus").UnsafePointer())
}

// RequestReconnect starts the library's reconnect loop, as after a failed request. The library then
// keeps a connection that passes a health check.
func (c *Connection) RequestReconnect() {
	var request rpc.ReconnectContext
	fieldOf(&request, "onRequestFail").Elem().SetBool(true)
	select {
	case c.Reconnects() <- request:
	default: // another request waits
	}
}
