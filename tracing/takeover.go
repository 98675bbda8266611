package tracing

import (
	"bufio"
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// takeovers contains the connections that handlers have taken over, such as WebSockets.
// [http.Server.Shutdown] does not wait for them, so the client's Shutdown does.
type takeovers struct {
	once  sync.Once // registers the shutdown hook with the first connection
	mu    sync.Mutex
	conns []net.Conn
	prune int // length of conns at which closed ones are removed
}

const (
	takeoversPruned = 64
	takeoverPoll    = 100 * time.Millisecond
)

func (t *Tracer) takenOver(conn net.Conn) {
	k := t.takeovers
	k.once.Do(func() { t.client.OnShutdown(sdk.StopConnections, "connections taken over from HTTP", t.awaitTakeovers) })
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.conns = append(k.conns, conn); len(k.conns) >= max(k.prune, takeoversPruned) {
		k.removeClosed()
		k.prune = 2 * len(k.conns)
	}
}

// open returns the number of open connections.
func (k *takeovers) open() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.removeClosed()
	return len(k.conns)
}

func (k *takeovers) removeClosed() {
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

// awaitTakeovers blocks until the connections are closed or ctx ends. Connections that are still
// open then end with the process. This is not an error, because many of them never end by
// themselves.
func (t *Tracer) awaitTakeovers(ctx context.Context) error {
	tick := time.NewTicker(takeoverPoll)
	defer tick.Stop()
	for t.takeovers.open() > 0 {
		select {
		case <-ctx.Done():
			t.client.Logger().Warn("bluegreen: stopping with open connections that handlers have taken over", "connections", t.takeovers.open())
			return nil
		case <-tick.C:
		}
	}
	return nil
}

// upgradable records the connection if the handler takes it over.
type upgradable struct {
	http.ResponseWriter
	tracer *Tracer
}

// Hijack implements [http.Hijacker].
func (w upgradable) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, buf, err := http.NewResponseController(w.ResponseWriter).Hijack()
	if err == nil {
		w.tracer.takenOver(conn)
	}
	return conn, buf, err
}

// Flush implements [http.Flusher].
func (w upgradable) Flush() { _ = http.NewResponseController(w.ResponseWriter).Flush() }

// Unwrap implements the interface that [http.ResponseController] uses.
func (w upgradable) Unwrap() http.ResponseWriter { return w.ResponseWriter }
