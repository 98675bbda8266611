package nacoswire

import (
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/internal/freeport"
)

// grpcOffset is the difference between the gRPC port and the HTTP port. Clients that dubbo-go
// creates do not support another one.
const grpcOffset = 1000

// gate is a listener that can refuse new connections and close accepted ones while it keeps its
// port.
type gate struct {
	net.Listener

	mu     sync.Mutex
	closed bool
	conns  map[string]*gatedConn // by remote address
}

type gatedConn struct {
	net.Conn
	gate    *gate
	once    sync.Once
	err     error
	isMuted atomic.Bool
}

func newGate(l net.Listener) *gate { return &gate{Listener: l, conns: map[string]*gatedConn{}} }

// Accept returns the next connection that is not refused.
func (g *gate) Accept() (net.Conn, error) {
	for {
		c, err := g.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if gc := g.admit(c); gc != nil {
			return gc, nil
		}
		reset(c)
	}
}

func (g *gate) admit(c net.Conn) *gatedConn {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return nil
	}
	gc := &gatedConn{Conn: c, gate: g}
	g.conns[c.RemoteAddr().String()] = gc
	return gc
}

// refuse refuses new connections while on is true.
func (g *gate) refuse(on bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.closed = on
}

// mute makes all current connections discard their output.
func (g *gate) mute() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, c := range g.conns {
		c.isMuted.Store(true)
	}
}

// Write sends p, unless the connection is muted.
func (c *gatedConn) Write(p []byte) (int, error) {
	if c.isMuted.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// cut resets the connections from the given remote address. An empty address stands for all
// connections.
func (g *gate) cut(remote string) {
	g.mu.Lock()
	var victims []*gatedConn
	for addr, c := range g.conns {
		if remote == "" || addr == remote {
			victims = append(victims, c)
		}
	}
	g.mu.Unlock()
	for _, c := range victims {
		reset(c.Conn)
		_ = c.Close()
	}
}

// Close closes the connection once and removes it from the gate.
func (c *gatedConn) Close() error {
	c.once.Do(func() {
		c.gate.mu.Lock()
		addr := c.RemoteAddr().String()
		if c.gate.conns[addr] == c {
			delete(c.gate.conns, addr)
		}
		c.gate.mu.Unlock()
		c.err = c.Conn.Close()
	})
	return c.err
}

// reset closes a connection as if the server was killed.
func reset(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = c.Close()
}

// listenPair opens the HTTP and the gRPC listener. An empty address selects any free pair of ports
// on loopback.
func listenPair(addr string) (httpGate, grpcGate *gate, err error) {
	if addr != "" {
		return listenAt(addr)
	}
	h, g, err := freeport.ListenPair(grpcOffset)
	if err != nil {
		return nil, nil, err
	}
	return newGate(h), newGate(g), nil
}

func listenAt(addr string) (httpGate, grpcGate *gate, err error) {
	host, portText, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, nil, fmt.Errorf("address %q: %w", addr, err)
	}
	if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return nil, nil, fmt.Errorf("address %q: only loopback addresses are served, there is no access control", addr)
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
	return newGate(h), newGate(g), nil
}
