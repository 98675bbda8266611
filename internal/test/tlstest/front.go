package tlstest

import (
	"crypto/tls"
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
	http, grpc, err := freeport.ListenPair(grpcOffset)
	if err != nil {
		t.Fatal(err)
	}
	forward(t, tls.NewListener(http, cfg), net.JoinHostPort(host, strconv.Itoa(port)))
	forward(t, tls.NewListener(grpc, cfg), net.JoinHostPort(host, strconv.Itoa(port+grpcOffset)))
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
