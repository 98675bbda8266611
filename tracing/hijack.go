package tracing

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// hijackedConns contains the connections that handlers have taken over, such as WebSockets.
// [http.Server.Shutdown] does not wait for them, so the client's Shutdown does.
type hijackedConns struct {
	once           sync.Once // registers the shutdown hook with the first connection
	mu             sync.Mutex
	conns          []net.Conn
	pruneThreshold int // length of conns at which closed ones are removed
}

const (
	minPruneThreshold    = 64
	hijackedPollInterval = 100 * time.Millisecond
)

func (t *Tracer) trackHijackedConn(conn net.Conn) {
	k := t.hijackedConns
	k.once.Do(func() {
		t.client.OnShutdown(sdk.StopConnections, "hijacked HTTP connections", t.awaitHijackedConnsClosed)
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
		if !isClosed(c) {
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
	tick := time.NewTicker(hijackedPollInterval)
	defer tick.Stop()
	for t.hijackedConns.countOpen() > 0 {
		select {
		case <-ctx.Done():
			t.client.Logger().Warn("bluegreen: stopping while hijacked HTTP connections are still open", "connections", t.hijackedConns.countOpen())
			return nil
		case <-tick.C:
		}
	}
	return nil
}

// trackUpgrade returns a writer that records the connection if the handler takes it over.
func (t *Tracer) trackUpgrade(w http.ResponseWriter, r *http.Request) http.ResponseWriter {
	if r.Header["Upgrade"] == nil {
		return w
	}
	return (&response{writer: w, onHijack: t.trackHijackedConn}).withInterfaces()
}
