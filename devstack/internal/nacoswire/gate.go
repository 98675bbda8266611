package nacoswire

import (
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
)

// grpcOffset is the difference between the gRPC port and the HTTP port. Clients that dubbo-go
// creates do not support another one.
const grpcOffset = 1000

// controlledListener is a listener that can refuse new connections and close accepted ones while it keeps its
// port.
type controlledListener struct {
	net.Listener

	mu         sync.Mutex
	isRefusing bool
	conns      map[string]*controlledConn // by remote address
}

type controlledConn struct {
	net.Conn
	listener       *controlledListener
	closeOnce      sync.Once
	closeErr       error
	discardsWrites atomic.Bool
}

func newControlledListener(l net.Listener) *controlledListener {
	return &controlledListener{Listener: l, conns: map[string]*controlledConn{}}
}

// Accept returns the next connection that is not refused.
func (g *controlledListener) Accept() (net.Conn, error) {
	for {
		c, err := g.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if gc := g.trackConn(c); gc != nil {
			return gc, nil
		}
		resetConnection(c)
	}
}

func (g *controlledListener) trackConn(c net.Conn) *controlledConn {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isRefusing {
		return nil
	}
	gc := &controlledConn{Conn: c, listener: g}
	g.conns[c.RemoteAddr().String()] = gc
	return gc
}

// setRefusing refuses new connections while on is true.
func (g *controlledListener) setRefusing(on bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.isRefusing = on
}

// discardWrites makes all current connections discard their output.
func (g *controlledListener) discardWrites() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, c := range g.conns {
		c.discardsWrites.Store(true)
	}
}

// Write sends p, unless the connection is muted.
func (c *controlledConn) Write(p []byte) (int, error) {
	if c.discardsWrites.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// closeConnections resets the connections from the given remote address. An empty address stands for all
// connections.
func (g *controlledListener) closeConnections(remote string) {
	g.mu.Lock()
	var victims []*controlledConn
	for addr, c := range g.conns {
		if remote == "" || addr == remote {
			victims = append(victims, c)
		}
	}
	g.mu.Unlock()
	for _, c := range victims {
		resetConnection(c.Conn)
		_ = c.Close()
	}
}

// Close closes the connection once and removes it from the gate.
func (c *controlledConn) Close() error {
	c.closeOnce.Do(func() {
		c.listener.mu.Lock()
		addr := c.RemoteAddr().String()
		if c.listener.conns[addr] == c {
			delete(c.listener.conns, addr)
		}
		c.listener.mu.Unlock()
		c.closeErr = c.Conn.Close()
	})
	return c.closeErr
}

// resetConnection closes a connection as if the server was killed.
func resetConnection(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = c.Close()
}

// listenHTTPAndGRPC opens the HTTP and the gRPC listener. An empty address selects any free pair of ports
// on loopback.
func listenHTTPAndGRPC(addr string) (httpGate, grpcGate *controlledListener, err error) {
	if addr != "" {
		return listenOnAddr(addr)
	}
	h, g, err := freeport.ListenPair(grpcOffset)
	if err != nil {
		return nil, nil, err
	}
	return newControlledListener(h), newControlledListener(g), nil
}

func listenOnAddr(addr string) (httpGate, grpcGate *controlledListener, err error) {
	host, portText, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, nil, fmt.Errorf("address %q: %w", addr, err)
	}
	if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return nil, nil, fmt.Errorf("address %q: use a loopback address, because the server has no access control", addr)
	}
	port, err := strconv.Atoi(portText)
	if err != nil || port < 1 || port+grpcOffset > 65535 {
		return nil, nil, fmt.Errorf("address %q: the port must be between 1 and %d", addr, 65535-grpcOffset)
	}
	h, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, nil, fmt.Errorf("listen for HTTP: %w", err)
	}
	g, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port+grpcOffset)))
	if err != nil {
		_ = h.Close()
		return nil, nil, fmt.Errorf("listen for gRPC: %w", err)
	}
	return newControlledListener(h), newControlledListener(g), nil
}
