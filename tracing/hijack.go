package tracing

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/process/background"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// hijackedConns contains the connections that handlers have taken over, such as WebSockets.
// [http.Server.Shutdown] does not wait for them, so the client's Shutdown does. A drain waits only for their
// handlers, so a withdrawn process closes the others itself.
type hijackedConns struct {
	once           sync.Once // registers the shutdown hook with the first connection
	mu             sync.Mutex
	conns          []*hijackedConn
	pruneThreshold int         // length of conns at which closed ones are removed
	closeTimer     *time.Timer // nil: the colour is not withdrawn
	isStopped      bool
	otherColor     otherColorState
}

// hijackedConn is the connection of a request that asks for an upgrade.
type hijackedConn struct {
	net.Conn
	path               string
	hasHandlerReturned atomic.Bool
}

const (
	minPruneThreshold     = 64
	hijackedPollInterval  = 100 * time.Millisecond
	hijackedCloseInterval = time.Second // for handlers that return after the first round
	maxSocketPaths        = 4
)

func (t *Tracer) trackHijackedConn(conn *hijackedConn) {
	k := &t.process.hijackedConns
	k.once.Do(func() {
		t.client.OnShutdown(sdk.StopConnections, "hijacked HTTP connections", t.awaitHijackedConnsClosed)
		if t.client.Identity().Color != sdk.Neutral {
			t.client.AddPart(background.SocketsSection, socketsPart{t})
		}
	})
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.conns = append(k.conns, conn); len(k.conns) >= max(k.pruneThreshold, minPruneThreshold) {
		k.removeClosed()
		k.pruneThreshold = 2 * len(k.conns)
	}
}

// countOpen returns the number of open connections.
func (k *hijackedConns) countOpen() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.removeClosed()
	return len(k.conns)
}

func (k *hijackedConns) removeClosed() {
	open := k.conns[:0]
	for _, c := range k.conns {
		if !isClosed(c.Conn) {
			open = append(open, c)
		}
	}
	clear(k.conns[len(open):])
	k.conns = open
}

// isClosed reports whether this process has closed the connection. It checks the socket and does
// not wrap the connection, because programs may depend on its type.
func isClosed(conn net.Conn) bool {
	for {
		inner, ok := conn.(interface{ NetConn() net.Conn }) // TLS
		if !ok {
			break
		}
		conn = inner.NetConn()
	}
	socket, ok := conn.(syscall.Conn)
	if !ok {
		return true // the state is unknown: do not wait
	}
	raw, err := socket.SyscallConn()
	if err == nil {
		err = raw.Control(func(uintptr) {})
	}
	return errors.Is(err, net.ErrClosed) || errors.Is(err, syscall.EINVAL)
}

// awaitHijackedConnsClosed blocks until the connections are closed or ctx ends. Connections that are still
// open then end with the process. This is not an error, because many of them never end by
// themselves.
func (t *Tracer) awaitHijackedConnsClosed(ctx context.Context) error {
	defer t.process.hijackedConns.stop()
	tick := time.NewTicker(hijackedPollInterval)
	defer tick.Stop()
	for t.process.hijackedConns.countOpen() > 0 {
		select {
		case <-ctx.Done():
			t.client.Logger().Warn("bluegreen: stopping while hijacked HTTP connections are still open", "connections", t.process.hijackedConns.countOpen())
			return nil
		case <-tick.C:
		}
	}
	return nil
}

// trackUpgrade returns a writer that records the connection if the handler takes it over. The connection is nil for a
// request that asks for no upgrade.
func (t *Tracer) trackUpgrade(w http.ResponseWriter, r *http.Request) (http.ResponseWriter, *hijackedConn) {
	if r.Header["Upgrade"] == nil {
		return w, nil
	}
	conn := &hijackedConn{path: fmt.Sprintf("%.100s", r.URL.EscapedPath())}
	return (&response{writer: w, onHijack: func(c net.Conn) {
		conn.Conn = c
		t.trackHijackedConn(conn)
	}}).withInterfaces(), conn
}

// endHandler records that no drain waits for the connection any more. c may be nil.
func (c *hijackedConn) endHandler() {
	if c != nil {
		c.hasHandlerReturned.Store(true)
	}
}
