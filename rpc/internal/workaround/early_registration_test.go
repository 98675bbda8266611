package workaround

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/freeport"
)

// newListenWaiter returns a ListenWaiter. Each address refuses connections for the given time.
func newListenWaiter(log *strings.Builder, refuses map[string]time.Duration) *ListenWaiter {
	began := time.Now()
	return &ListenWaiter{Log: slog.New(slog.NewTextHandler(log, nil)), connect: func(ctx context.Context, address string) error {
		if ctx.Err() == nil && time.Since(began) < refuses[address] {
			return syscall.ECONNREFUSED
		}
		return ctx.Err()
	}}
}

func TestARegistrationWaitsForItsServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		began := time.Now()
		newListenWaiter(&log, map[string]time.Duration{"service": time.Second, "metadata": 2 * time.Second}).Await("stock", "service", "metadata")
		if took := time.Since(began); took != 2*time.Second || log.Len() > 0 {
			t.Errorf("got a wait of %v and the log %q, want 2s and no log", took, log.String())
		}
	})
}

func TestARegistrationDoesNotWaitForEver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		began := time.Now()
		l := newListenWaiter(&log, map[string]time.Duration{"unused": time.Hour})
		l.Await("stock", "unused")
		l.Await("order", "unused") // a second service at the same address does not wait again
		if took := time.Since(began); took != listenTimeout || strings.Count(log.String(), "address=unused") != 1 {
			t.Errorf("got a wait of %v and the log %q, want %v and one warning", took, log.String(), listenTimeout)
		}
	})
}

func TestConnectTCP(t *testing.T) {
	addr := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: freeport.New(t)}
	if err := connectTCP(t.Context(), addr.String()); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("without a listener: got %v, want %v", err, syscall.ECONNREFUSED)
	}
	l, err := net.ListenTCP("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := connectTCP(t.Context(), addr.String()); err != nil {
		t.Errorf("with a listener: got %v, want no error", err)
	}
}
