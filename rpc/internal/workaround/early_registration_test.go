package workaround

import (
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/freeport"
)

// unheard returns a local address without a listener.
func unheard(t *testing.T) *net.TCPAddr {
	t.Helper()
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: freeport.New(t)}
}

// listen starts to listen at the address.
func listen(t *testing.T, addr *net.TCPAddr) {
	t.Helper()
	l, err := net.ListenTCP("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
}

func TestARegistrationWaitsForItsServers(t *testing.T) {
	service, metadata := unheard(t), unheard(t)
	var log strings.Builder
	done := make(chan struct{})
	go func() {
		defer close(done)
		l := &Listening{Log: slog.New(slog.NewTextHandler(&log, nil))}
		l.Await("stock", service.String(), metadata.String())
	}()
	for _, addr := range []*net.TCPAddr{service, metadata} {
		select {
		case <-done:
			t.Fatalf("registered before anybody listens on %v", addr)
		case <-time.After(50 * time.Millisecond):
		}
		listen(t, addr)
	}
	<-done
	if log.Len() > 0 {
		t.Errorf("said %s", log.String())
	}
}

func TestARegistrationDoesNotWaitForEver(t *testing.T) {
	addr := unheard(t)
	var log strings.Builder
	start := time.Now()
	l := &Listening{Log: slog.New(slog.NewTextHandler(&log, nil))}
	l.Await("stock", addr.String())
	if took := time.Since(start); took < listenLimit || !strings.Contains(log.String(), addr.String()) {
		t.Errorf("after %v, said %q", took, log.String())
	}
	start = time.Now()
	l.Await("stock", addr.String()) // for the next service at the same address
	if took := time.Since(start); took >= listenLimit {
		t.Errorf("waited %v again", took)
	}
}
