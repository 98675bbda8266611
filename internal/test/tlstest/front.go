package tlstest

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strconv"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
)

// FrontNacos opens TLS ports that forward to the HTTP port of a Nacos and to its gRPC port, which
// is 1000 higher. It returns the new HTTP port. The ports are closed when the test ends.
func FrontNacos(t testing.TB, cfg *tls.Config, host string, port int) int {
	t.Helper()
	return frontNacos(t, host, port, func(l net.Listener) net.Listener { return tls.NewListener(l, cfg) })
}

// FrontNacosStrictly is like [FrontNacos], but fails the test if a client sends anything without TLS.
func FrontNacosStrictly(t testing.TB, cfg *tls.Config, host string, port int) int {
	t.Helper()
	return frontNacos(t, host, port, func(l net.Listener) net.Listener { return strictListener{tls.NewListener(l, cfg), t} })
}

type strictListener struct {
	net.Listener
	t testing.TB
}

// Accept implements net.Listener.
func (l strictListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return strictConn{c, l.t}, nil
}

type strictConn struct {
	net.Conn
	t testing.TB
}

// Read implements net.Conn.
func (c strictConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if plain, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		c.t.Errorf("a client has sent %q without TLS", plain.RecordHeader)
	}
	return n, err
}

func frontNacos(t testing.TB, host string, port int, secure func(net.Listener) net.Listener) int {
	t.Helper()
	http, grpc, err := freeport.ListenPair(grpcOffset)
	if err != nil {
		t.Fatal(err)
	}
	forward(t, secure(http), net.JoinHostPort(host, strconv.Itoa(port)))
	forward(t, secure(grpc), net.JoinHostPort(host, strconv.Itoa(port+grpcOffset)))
	return http.Addr().(*net.TCPAddr).Port
}

const grpcOffset = 1000

// forward forwards each connection to the target until the test ends.
func forward(t testing.TB, l net.Listener, target string) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	open, closed := map[net.Conn]bool{}, false
	keep := func(c net.Conn) bool {
		mu.Lock()
		defer mu.Unlock()
		open[c] = true
		return !closed
	}
	wg.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", target)
			if err != nil || !keep(in) || !keep(out) {
				_ = in.Close()
				if out != nil {
					_ = out.Close()
				}
				continue
			}
			for _, way := range [][2]net.Conn{{in, out}, {out, in}} {
				wg.Go(func() {
					_, _ = io.Copy(way[0], way[1])
					_ = way[0].Close()
					_ = way[1].Close()
				})
			}
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		mu.Lock()
		closed = true
		for c := range open {
			_ = c.Close()
		}
		mu.Unlock()
		wg.Wait()
	})
}
