// Package network opens TCP connections and listeners. Tests replace them with internal/test/memnet.
package network

import (
	"context"
	"net"
)

// Model is a simulated network.
type Model interface {
	Dial(ctx context.Context, address string) (net.Conn, error)
	Listen(address string) (net.Listener, error)
}

// Simulated replaces the real network unless it is nil. Only tests set it, while nothing uses the network.
var Simulated Model

// Dial connects to host:port.
func Dial(ctx context.Context, address string) (net.Conn, error) {
	if Simulated != nil {
		return Simulated.Dial(ctx, address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// Listen accepts connections at host:port.
func Listen(address string) (net.Listener, error) {
	if Simulated != nil {
		return Simulated.Listen(address)
	}
	return net.Listen("tcp", address)
}

// processModel is a [Model] with several processes, each of which has its own host.
type processModel interface {
	ListenAs(boot, address string) (net.Listener, error)
}

// ListenAs is like [Listen] for code that cannot know the simulated host of its process. boot identifies the process.
func ListenAs(boot, address string) (net.Listener, error) {
	if m, ok := Simulated.(processModel); ok {
		return m.ListenAs(boot, address)
	}
	return Listen(address)
}
