// Package proxy provides a TCP proxy for a real server. Tests use it to cut the network of a client
// without changing the server or the host.
package proxy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/freeport"
)

// state is the way in which the proxy handles connections.
type state int

const (
	forward   state = iota // forwards all data
	cut                    // resets all existing and new connections
	blackhole              // keeps connections open but forwards no data
)

// Proxy listens on one or more loopback ports and forwards each to a separate target. All its ports
// share one state. Its methods may be called concurrently.
type Proxy struct {
	listeners []net.Listener
	wg        sync.WaitGroup

	mu      sync.Mutex
	state   state
	changed chan struct{} // closed and replaced after each change of state
	conns   map[net.Conn]struct{}
	closed  bool
}

// Route is one port of a proxy. If Listen is empty or has port 0, the proxy uses any free port.
type Route struct{ Listen, Target string }

// Start starts a proxy that listens on all routes.
func Start(routes ...Route) (*Proxy, error) {
	p := start()
	for _, r := range routes {
		l, err := net.Listen("tcp", r.Listen)
		if err != nil {
			p.Close()
			return nil, fmt.Errorf("proxy: listen on %q: %w", r.Listen, err)
		}
		p.route(l, r.Target)
	}
	return p, nil
}

func start() *Proxy { return &Proxy{changed: make(chan struct{}), conns: map[net.Conn]struct{}{}} }

func (p *Proxy) route(l net.Listener, target string) {
	p.listeners = append(p.listeners, l)
	p.wg.Add(1)
	go p.accept(l, target)
}

// grpcOffset is the difference between Nacos' gRPC port and its HTTP port.
const grpcOffset = 1000

// StartPair starts a proxy for a Nacos server, with its HTTP port and the gRPC port, which is 1000
// higher. Clients derive the second port from the first. The proxy uses a free pair of ports.
func StartPair(targetHost string, httpPort int) (*Proxy, int, error) {
	http, grpc, err := freeport.ListenPair(grpcOffset)
	if err != nil {
		return nil, 0, fmt.Errorf("proxy: %w", err)
	}
	p := start()
	p.route(http, addr(targetHost, httpPort))
	p.route(grpc, addr(targetHost, httpPort+grpcOffset))
	return p, http.Addr().(*net.TCPAddr).Port, nil
}

func addr(host string, port int) string { return net.JoinHostPort(host, fmt.Sprint(port)) }

// Addr returns the address on which route i listens.
func (p *Proxy) Addr(i int) string { return p.listeners[i].Addr().String() }

// Cut resets all existing and new connections until Resume, like a peer that has closed them.
func (p *Proxy) Cut() {
	p.set(cut)
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		reset(c)
	}
}

// Blackhole keeps connections open and forwards no data until Resume, like a network that drops
// packets. Data that was written in this time arrives after Resume.
func (p *Proxy) Blackhole() { p.set(blackhole) }

// Resume forwards data again. Connections that Cut has reset remain closed.
func (p *Proxy) Resume() { p.set(forward) }

// Close closes all connections and waits for all goroutines.
func (p *Proxy) Close() {
	p.mu.Lock()
	if !p.closed {
		p.closed = true
		close(p.changed)
		p.changed = make(chan struct{})
	}
	for c := range p.conns {
		reset(c)
	}
	p.mu.Unlock()
	for _, l := range p.listeners {
		_ = l.Close()
	}
	p.wg.Wait()
}

func (p *Proxy) set(s state) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state = s
	close(p.changed)
	p.changed = make(chan struct{})
}

func (p *Proxy) accept(l net.Listener, target string) {
	defer p.wg.Done()
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		if !p.track(c) {
			reset(c)
			continue
		}
		p.wg.Add(1)
		go p.serve(c, target)
	}
}

// track stores a connection. It returns false if the proxy currently refuses connections.
func (p *Proxy) track(c net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || p.state == cut {
		return false
	}
	p.conns[c] = struct{}{}
	return true
}

func (p *Proxy) forget(c net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.conns, c)
}

func (p *Proxy) serve(client net.Conn, target string) {
	defer p.wg.Done()
	defer p.forget(client)
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	server, err := (&net.Dialer{}).DialContext(ctx, "tcp", target)
	cancel()
	if err != nil || !p.track(server) {
		reset(client)
		if err == nil {
			reset(server)
		}
		return
	}
	defer p.forget(server)
	done := make(chan struct{})
	go func() {
		defer close(done)
		p.pass(server, client)
	}()
	p.pass(client, server)
	<-done
	_ = client.Close()
	_ = server.Close()
}

// pass copies data in one direction. At the end of the data it closes the writing side of dst, so
// that half-closed connections work. After an error it resets both connections.
func (p *Proxy) pass(dst, src net.Conn) {
	buf := make([]byte, 32<<10)
	for {
		n, err := src.Read(buf)
		if n > 0 {
			if !p.wait() {
				break
			}
			if _, werr := dst.Write(buf[:n]); werr != nil {
				break
			}
		}
		if errors.Is(err, io.EOF) {
			if half, ok := dst.(*net.TCPConn); ok && half.CloseWrite() == nil {
				return
			}
		}
		if err != nil {
			break
		}
	}
	reset(src)
	reset(dst)
}

// wait blocks while the state is blackhole. It returns false if the connection must be closed.
func (p *Proxy) wait() bool {
	for {
		p.mu.Lock()
		s, changed, closed := p.state, p.changed, p.closed
		p.mu.Unlock()
		switch {
		case closed || s == cut:
			return false
		case s == forward:
			return true
		}
		<-changed
	}
}

// reset closes a connection with a TCP reset, like a lost peer.
func reset(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = c.Close()
}
