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

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
)

// state is the way in which the proxy handles connections.
type state int

const (
	stateForward   state = iota // forwards all data
	stateReset                  // resets all existing and new connections
	stateBlackhole              // keeps connections open but forwards no data
)

// Proxy listens on one or more loopback ports and forwards each to a separate target. All its ports
// share one state. Its methods may be called concurrently.
type Proxy struct {
	listeners []net.Listener
	wg        sync.WaitGroup

	mu           sync.Mutex
	state        state
	stateChanged chan struct{} // closed and replaced after each change of state
	conns        map[net.Conn]struct{}
	isClosed     bool
}

// Route is one port of a proxy. If Listen is empty or has port 0, the proxy uses any free port.
type Route struct{ ListenAddr, TargetAddr string }

// Start starts a proxy that listens on all routes.
func Start(routes ...Route) (*Proxy, error) {
	p := newProxy()
	for _, r := range routes {
		l, err := net.Listen("tcp", r.ListenAddr)
		if err != nil {
			p.Close()
			return nil, fmt.Errorf("proxy: failed to listen on %q: %w", r.ListenAddr, err)
		}
		p.addRoute(l, r.TargetAddr)
	}
	return p, nil
}

func newProxy() *Proxy {
	return &Proxy{stateChanged: make(chan struct{}), conns: map[net.Conn]struct{}{}}
}

func (p *Proxy) addRoute(l net.Listener, target string) {
	p.listeners = append(p.listeners, l)
	p.wg.Add(1)
	go p.acceptLoop(l, target)
}

// grpcPortOffset is the difference between Nacos' gRPC port and its HTTP port.
const grpcPortOffset = 1000

// StartForNacos starts a proxy for a Nacos server, with its HTTP port and the gRPC port, which is 1000
// higher. Clients derive the second port from the first. The proxy uses a free pair of ports.
func StartForNacos(targetHost string, httpPort int) (*Proxy, int, error) {
	http, grpc, err := freeport.ListenPair(grpcPortOffset)
	if err != nil {
		return nil, 0, fmt.Errorf("proxy: %w", err)
	}
	p := newProxy()
	p.addRoute(http, joinHostPort(targetHost, httpPort))
	p.addRoute(grpc, joinHostPort(targetHost, httpPort+grpcPortOffset))
	return p, http.Addr().(*net.TCPAddr).Port, nil
}

func joinHostPort(host string, port int) string { return net.JoinHostPort(host, fmt.Sprint(port)) }

// Addr returns the address on which route i listens.
func (p *Proxy) Addr(i int) string { return p.listeners[i].Addr().String() }

// Cut resets all existing and new connections until Resume, like a peer that has closed them.
func (p *Proxy) Cut() {
	p.setState(stateReset)
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		resetConn(c)
	}
}

// Blackhole keeps connections open and forwards no data until Resume, like a network that drops
// packets. Data that was written in this time arrives after Resume.
func (p *Proxy) Blackhole() { p.setState(stateBlackhole) }

// Resume forwards data again. Connections that Cut has reset remain closed.
func (p *Proxy) Resume() { p.setState(stateForward) }

// Close closes all connections and waits for all goroutines.
func (p *Proxy) Close() {
	p.mu.Lock()
	if !p.isClosed {
		p.isClosed = true
		close(p.stateChanged)
		p.stateChanged = make(chan struct{})
	}
	for c := range p.conns {
		resetConn(c)
	}
	p.mu.Unlock()
	for _, l := range p.listeners {
		_ = l.Close()
	}
	p.wg.Wait()
}

func (p *Proxy) setState(s state) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state = s
	close(p.stateChanged)
	p.stateChanged = make(chan struct{})
}

func (p *Proxy) acceptLoop(l net.Listener, target string) {
	defer p.wg.Done()
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		if !p.trackConn(c) {
			resetConn(c)
			continue
		}
		p.wg.Add(1)
		go p.serveConn(c, target)
	}
}

// trackConn stores a connection. It returns false if the proxy currently refuses connections.
func (p *Proxy) trackConn(c net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isClosed || p.state == stateReset {
		return false
	}
	p.conns[c] = struct{}{}
	return true
}

func (p *Proxy) untrackConn(c net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.conns, c)
}

func (p *Proxy) serveConn(client net.Conn, target string) {
	defer p.wg.Done()
	defer p.untrackConn(client)
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	server, err := (&net.Dialer{}).DialContext(ctx, "tcp", target)
	cancel()
	if err != nil || !p.trackConn(server) {
		resetConn(client)
		if err == nil {
			resetConn(server)
		}
		return
	}
	defer p.untrackConn(server)
	done := make(chan struct{})
	go func() {
		defer close(done)
		p.copyData(server, client)
	}()
	p.copyData(client, server)
	<-done
	_ = client.Close()
	_ = server.Close()
}

// copyData copies data in one direction. At the end of the data it closes the writing side of dst, so
// that half-closed connections work. After an error it resets both connections.
func (p *Proxy) copyData(dst, src net.Conn) {
	buf := make([]byte, 32<<10)
	for {
		n, err := src.Read(buf)
		if n > 0 {
			if !p.awaitForwarding() {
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
	resetConn(src)
	resetConn(dst)
}

// awaitForwarding blocks while the state is blackhole. It returns false if the connection must be
// closed.
func (p *Proxy) awaitForwarding() bool {
	for {
		p.mu.Lock()
		s, changed, closed := p.state, p.stateChanged, p.isClosed
		p.mu.Unlock()
		switch {
		case closed || s == stateReset:
			return false
		case s == stateForward:
			return true
		}
		<-changed
	}
}

// resetConn closes a connection with a TCP reset, like a lost peer.
func resetConn(c net.Conn) {
	if tcp, ok := c.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = c.Close()
}
