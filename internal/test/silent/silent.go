// Package silent is a listener whose connections can die without being closed, as after a firewall has
// lost its table.
package silent

import (
	"net"
	"sync/atomic"
	"testing"
)

// Listener listens on the loopback interface. Its methods may be called concurrently.
type Listener struct {
	net.Listener
	generation atomic.Int64
}

// Listen returns a listener that is closed with the test.
func Listen(t testing.TB) *Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return &Listener{Listener: l}
}

// Silence drops everything that the server writes to the open connections. New connections work.
func (l *Listener) Silence() { l.generation.Add(1) }

// Accept implements [net.Listener].
func (l *Listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &conn{c, l, l.generation.Load()}, nil
}

type conn struct {
	net.Conn
	listener   *Listener
	generation int64
}

func (c *conn) Write(p []byte) (int, error) {
	if c.generation != c.listener.generation.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}
