package memnet

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/bluegreen-go/bluegreen/internal/system/network"
)

// Test runs f like [synctest.Test]. Meanwhile, package network uses a new [Network]. That affects the whole
// program, so the test must not be parallel.
func Test(t *testing.T, f func(*testing.T)) {
	t.Helper()
	t.Setenv("BLUEGREEN_NETWORK", "memory") // panics in a parallel test
	network.Simulated = new(Network)
	defer func() { network.Simulated = nil }()
	synctest.Test(t, f)
}

// Current returns the network of the running [Test].
func Current() *Network { return network.Simulated.(*Network) }

// Server is an HTTP server on the network of the running [Test]. Outside of one, it has a real socket.
type Server struct{ *httptest.Server }

// NewServer returns a server that has started. It closes with the test.
func NewServer(t testing.TB, handler http.Handler) *Server {
	t.Helper()
	s := NewUnstartedServer(t, handler)
	s.Start()
	return s
}

// NewUnstartedServer is like [NewServer], but leaves the start to the caller.
func NewUnstartedServer(t testing.TB, handler http.Handler) *Server {
	t.Helper()
	l, err := network.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{&httptest.Server{Listener: l, Config: &http.Server{Handler: handler}}} //nolint:gosec // tests set their own timeouts
	t.Cleanup(s.Close)
	return s
}

// Start starts the server. Its client then reaches all servers of the network.
func (s *Server) Start() {
	s.Server.Start()
	s.connectClient()
}

// StartTLS is like [Server.Start] with TLS.
func (s *Server) StartTLS() {
	s.Server.StartTLS()
	s.connectClient()
}

func (s *Server) connectClient() {
	s.Client().Transport.(*http.Transport).DialContext = func(ctx context.Context, _, address string) (net.Conn, error) {
		return network.Dial(ctx, address)
	}
}
