// Package memnet is a TCP network in memory, for tests on the virtual clock of testing/synctest.
//
// Connections have buffers, deadlines and a half close, and return the errors of
// Linux. An address without a listener refuses connections; [Network.Reset] and [Network.Silence] are the other faults.
//
// A goroutine that waits for the network while it holds a sync.Mutex can stop the virtual clock.
package memnet

import (
	"context"
	"net"
	"net/netip"
	"os"
	"sync"
	"syscall"
	"time"
)

// firstFreePort is the lowest port that the network chooses itself.
const firstFreePort = 32768

// Network has listeners and connections. Addresses are IP:port. The zero value is an empty network.
// Its methods may be called concurrently.
type Network struct {
	// Latency is the time that data takes; connecting and closing take none. Set it before the first use.
	Latency time.Duration

	mu        sync.Mutex
	listeners map[netip.AddrPort]*listener
	conns     map[*conn]bool // the ends that are not closed
	portCount uint16
}

// Listen accepts connections at an address. With port 0, it chooses a free port.
func (n *Network) Listen(address string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: err}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if at.Port() == 0 {
		at = n.chooseAddress(at.Addr())
	}
	if n.listeners[at] != nil {
		return nil, newError("listen", at, syscall.EADDRINUSE)
	}
	if n.listeners == nil {
		n.listeners = map[netip.AddrPort]*listener{}
		n.conns = map[*conn]bool{}
	}
	l := &listener{network: n, address: at, changed: sync.NewCond(&n.mu)}
	n.listeners[at] = l
	return l, nil
}

func (n *Network) chooseAddress(ip netip.Addr) netip.AddrPort {
	for {
		at := netip.AddrPortFrom(ip, firstFreePort+n.portCount%firstFreePort)
		n.portCount++
		if n.listeners[at] == nil {
			return at
		}
	}
}

// Dial connects from 127.0.0.1 to an address. It does not wait for the listener's Accept.
func (n *Network) Dial(ctx context.Context, address string) (net.Conn, error) {
	return n.DialFrom(ctx, "127.0.0.1", address)
}

// DialFrom is like [Network.Dial] for a caller with another IP address. It panics if that is invalid.
func (n *Network) DialFrom(ctx context.Context, ip, address string) (net.Conn, error) {
	to, err := netip.ParseAddrPort(address)
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[to]
	if l == nil {
		return nil, newError("dial", to, syscall.ECONNREFUSED)
	}
	client, server := newConnection(n, n.chooseAddress(netip.MustParseAddr(ip)), to)
	n.conns[client] = true
	n.conns[server] = true
	l.backlog = append(l.backlog, server)
	l.changed.Signal()
	return client, nil
}

// Reset breaks the open connections of a target, which is an IP or an IP:port. Both ends can read the
// data that has arrived, and then get ECONNRESET. New connections work.
func (n *Network) Reset(target string) { n.forEachConn(target, (*conn).reset) }

// Silence makes the open connections of a target lose all further data, and their close, as after a firewall
// has lost its table. The target is an IP or an IP:port. New connections work.
func (n *Network) Silence(target string) {
	n.forEachConn(target, func(c *conn) { c.isSilent = true })
}

// forEachConn calls f with the lock of each end at the target, or connected to it.
func (n *Network) forEachConn(target string, f func(*conn)) {
	isTarget := func(at netip.AddrPort) bool { return at.String() == target || at.Addr().String() == target }
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		if isTarget(c.address) || isTarget(c.peer.address) {
			c.mu.Lock()
			f(c)
			c.mu.Unlock()
		}
	}
}

func (n *Network) forget(c *conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.conns, c)
}

func newError(op string, at netip.AddrPort, cause error) error {
	if errno, ok := cause.(syscall.Errno); ok { //nolint:errorlint // the callers wrap nothing
		cause = os.NewSyscallError(op, errno)
	}
	return &net.OpError{Op: op, Net: "tcp", Addr: net.TCPAddrFromAddrPort(at), Err: cause}
}

// listener implements [net.Listener]. The lock of its network guards it.
type listener struct {
	network  *Network
	address  netip.AddrPort
	changed  *sync.Cond
	backlog  []*conn
	isClosed bool
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.address) }

func (l *listener) Accept() (net.Conn, error) {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	for len(l.backlog) == 0 {
		if l.isClosed {
			return nil, newError("accept", l.address, net.ErrClosed)
		}
		l.changed.Wait()
	}
	c := l.backlog[0]
	l.backlog = l.backlog[1:]
	return c, nil
}

// Close frees the address, and resets the connections that Accept has not returned.
func (l *listener) Close() error {
	l.network.mu.Lock()
	defer l.network.mu.Unlock()
	if l.isClosed {
		return newError("close", l.address, net.ErrClosed)
	}
	l.isClosed = true
	delete(l.network.listeners, l.address)
	for _, c := range l.backlog {
		c.mu.Lock()
		c.reset()
		c.mu.Unlock()
		delete(l.network.conns, c)
	}
	l.backlog = nil
	l.changed.Broadcast()
	return nil
}
