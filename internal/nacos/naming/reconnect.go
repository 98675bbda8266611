package naming

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"

	"github.com/bluegreen-go/bluegreen/internal/nacos/private"
)

// Each connection of nacos-sdk-go v2.3.6 reconnects in a loop of its own, about 35 times in the first
// minute of an outage. The library has no setting for that. The SDK needs several connections to the
// same servers, and together they would add to the load of a server that is already too slow.

const (
	activeCheckInterval    = time.Second            // between two checks of a connection that is not suspended
	suspendedCheckInterval = 200 * time.Millisecond // between two checks of a suspended one
	// maxSuspendDuration limits a suspension, in case the leading connection fails for a reason of its own.
	maxSuspendDuration = time.Minute
)

// reconnectGate suspends the reconnects of a connection. The library's loop ends while the status is
// SHUTDOWN, so reconnectGate sets that status and restores the previous one later.
type reconnectGate struct {
	mu             sync.Mutex
	isClosed       bool
	timer          *time.Timer
	suspendedAt    time.Time // zero: the connection is not suspended
	previousStatus int32     // the status before the suspension
}

// ReconnectOnlyWhenPeerConnected makes the client wait with its reconnects while isConnected returns false. That
// function reports the state of another connection to the same servers, which finds the end of an
// outage for both. Call ReconnectOnlyWhenPeerConnected at most once. It has no effect with an unknown version of
// nacos-sdk-go.
func (c *Client) ReconnectOnlyWhenPeerConnected(isConnected func() bool) {
	connection := private.ConnectionOf(c.Proxy)
	if connection == nil {
		return
	}
	g := &c.reconnectGate
	g.mu.Lock()
	defer g.mu.Unlock()
	g.timer = time.AfterFunc(activeCheckInterval, func() {
		mayReconnect := connection.IsRunning() || isConnected()
		g.mu.Lock()
		defer g.mu.Unlock()
		if !g.isClosed {
			g.timer.Reset(g.reconcile(connection, mayReconnect))
		}
	})
}

// reconcile suspends or resumes the reconnects, and returns the time until the next check.
func (g *reconnectGate) reconcile(connection *private.Connection, mayReconnect bool) time.Duration {
	status := connection.Status()
	switch now := atomic.LoadInt32(status); {
	case g.suspendedAt.IsZero():
		if mayReconnect || now == int32(rpc.RUNNING) || !atomic.CompareAndSwapInt32(status, now, int32(rpc.SHUTDOWN)) {
			return activeCheckInterval
		}
		g.suspendedAt, g.previousStatus = time.Now(), now
	case mayReconnect || time.Since(g.suspendedAt) >= maxSuspendDuration:
		g.suspendedAt = time.Time{}
		if atomic.CompareAndSwapInt32(status, int32(rpc.SHUTDOWN), g.previousStatus) { // an attempt in progress may have succeeded
			connection.RequestReconnect()
		}
		return activeCheckInterval
	}
	return suspendedCheckInterval
}

// close ends the checks, so that none of them revives a closed connection.
func (g *reconnectGate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isClosed = true; g.timer != nil {
		g.timer.Stop()
	}
}

// IsConnected reports whether a naming client has its gRPC connection. Unlike the client's own
// ServerHealthy, it sends no requests: that method tries the HTTP port three times in each call.
func IsConnected(client interface{ ServerHealthy() bool }) bool {
	if connection := private.ConnectionOf(client); connection != nil {
		return connection.IsRunning()
	}
	return client.ServerHealthy()
}

// IsConfigDisconnected reports whether a client from clients.NewConfigClient tries to reconnect.
func IsConfigDisconnected(client any) bool {
	connection := private.FindConfigConnection(client)
	return connection != nil && !connection.GetRpcClient().IsRunning()
}
