package naming

import (
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"

	"github.com/bluegreen-go/bluegreen/internal/nacos/private"
)

// AwaitFirstConnect blocks until a new client has handled its first connect. The client comes from
// clients.NewNamingClient or naming_grpc.NewNamingGrpcProxy.
//
// After each connect, nacos-sdk-go v2.3.6 repeats all registrations in the background. If that
// goroutine is late, it restores a value that the caller has already replaced. The library has no
// signal for its end, so AwaitFirstConnect queues events without an effect behind the connect.
func AwaitFirstConnect(client any) { awaitEvents(client) }

// AwaitRedo blocks while the client repeats its registrations after a reconnect. A busy server may apply such a
// request after a newer one, so call AwaitRedo before a registration. It returns when the client is closed.
func (c *Client) AwaitRedo() { awaitEvents(c.Proxy) }

// OnReconnect calls f after each reconnect, when the client has tried to repeat its registrations. f must not
// block. It has no effect with an unknown version of nacos-sdk-go.
func (c *Client) OnReconnect(f func()) {
	if connection := private.ConnectionOf(c.Proxy); connection != nil {
		connection.RegisterConnectionListener(connectListener(f))
	}
}

type connectListener func()

func (f connectListener) OnConnected() { f() }
func (connectListener) OnDisConnect()  {}

func awaitEvents(client any) {
	connection := private.ConnectionOf(client)
	if connection == nil || !connection.IsRunning() { // the library panics at an event before its first connection
		return
	}
	events, closed := connection.Events(), connection.Context().Done()
	for range cap(events) + 1 {
		select {
		case events <- rpc.ConnectionEvent{}:
		case <-closed:
		}
	}
}
