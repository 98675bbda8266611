// Defect: dubbo-go v3.3.2 starts a server in the background and registers it at once. On a busy
// machine, callers can learn the address before the server listens there. Their calls are then
// refused, and a caller by application that cannot fetch the metadata drops the instance until the
// list changes again.
//
// Workaround: a registration waits until the server listens.
//
// Obsolete when: the protocols of dubbo-go return from Export only after their server listens.

package workaround

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/pause"
)

// Limits of ListenWaiter.Await.
const (
	listenTimeout      = 3 * time.Second        // maximum wait, for all addresses together
	listenPollInterval = 5 * time.Millisecond   // between two attempts to connect
	listenDialTimeout  = 500 * time.Millisecond // limit of one attempt
)

// ListenWaiter delays registrations until the servers listen. It stores the addresses that a
// registration has already waited for: the services of a process share an address, and an address
// that refuses connections delays only the first registration.
type ListenWaiter struct {
	Log              *slog.Logger
	awaitedAddresses sync.Map // addresses

	connect func(ctx context.Context, address string) error // nil: connectTCP
}

// Await blocks until the addresses of a service accept connections, or until listenTimeout. It waits
// only while an address refuses connections. An address that does not respond at all may still be
// reachable for other hosts, for example behind a NAT.
func (l *ListenWaiter) Await(service string, addresses ...string) {
	ctx, cancel := context.WithTimeout(context.Background(), listenTimeout)
	defer cancel()
	for _, address := range addresses {
		if _, known := l.awaitedAddresses.LoadOrStore(address, true); known {
			continue
		}
		if err := l.awaitAddress(ctx, address); err != nil {
			l.Log.Warn("bluegreen: registering an address on which nothing listens", "service", service, "address", address, "error", err)
		}
	}
}

// awaitAddress connects to the address until the connection is no longer refused. It returns the
// last refusal if ctx ends first.
func (l *ListenWaiter) awaitAddress(ctx context.Context, address string) (refusal error) {
	connect := l.connect
	if connect == nil {
		connect = connectTCP
	}
	for {
		attempt, cancel := context.WithTimeout(ctx, listenDialTimeout)
		err := connect(attempt, address)
		cancel()
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil, refusal != nil && os.IsTimeout(err): // no time left
			return refusal
		case !errors.Is(err, syscall.ECONNREFUSED):
			return nil
		}
		refusal = err
		pause.For(ctx, listenPollInterval)
	}
}

// connectTCP opens a connection and closes it again.
func connectTCP(ctx context.Context, address string) error {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err == nil {
		_ = c.Close()
	}
	return err
}
