package elasticjob

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"
)

// zkConnection is a connection to ZooKeeper that can be closed without delay.
type zkConnection struct {
	*zk.Conn
	events          <-chan zk.Event // closed when the client has ended
	tls             *tls.Config
	responseTimeout time.Duration // timeout for a response

	mu      sync.Mutex
	netConn net.Conn
	closed  bool
	err     error // why the last dial failed
}

// connect connects to ZooKeeper and waits for a session. It fails if ctx ends or the session
// timeout expires first.
func connect(ctx context.Context, cfg *Config, event func(zk.Event)) (*zkConnection, error) {
	l := &zkConnection{tls: cfg.TLS, responseTimeout: cfg.SessionTimeout}
	up := make(chan struct{})
	var once sync.Once
	conn, ended, err := zk.Connect(cfg.Servers, cfg.SessionTimeout,
		zk.WithDialer(l.dial), zk.WithHostProvider(&hostProvider{}), zk.WithLogger(logger{cfg.Logger}), zk.WithLogInfo(false),
		zk.WithEventCallback(func(e zk.Event) {
			if e.State == zk.StateHasSession {
				once.Do(func() { close(up) })
			}
			event(e)
		}))
	if err != nil {
		return nil, fmt.Errorf("elasticjob: connect to ZooKeeper at %v: %w", cfg.Servers, err)
	}
	l.Conn, l.events = conn, ended
	ctx, cancel := context.WithTimeout(ctx, cfg.SessionTimeout)
	defer cancel()
	select {
	case <-up:
	case <-ctx.Done():
		l.mu.Lock()
		err := errors.Join(context.Cause(ctx), l.err)
		l.mu.Unlock()
		return nil, errors.Join(fmt.Errorf("elasticjob: cannot open a session with ZooKeeper at %v: %w", cfg.Servers, err), l.close(context.WithoutCancel(ctx)))
	}
	if cfg.Digest != "" {
		if err := conn.AddAuth("digest", []byte(cfg.Digest)); err != nil {
			return nil, errors.Join(fmt.Errorf("elasticjob: log in to ZooKeeper: %w", err), l.close(context.WithoutCancel(ctx)))
		}
	}
	return l, nil
}

// dial opens the network connections of the ZooKeeper client.
func (l *zkConnection) dial(network, address string, timeout time.Duration) (net.Conn, error) {
	dialer := &net.Dialer{Timeout: timeout}
	var c net.Conn
	var err error
	if l.tls != nil {
		c, err = tls.DialWithDialer(dialer, network, address, l.tls)
	} else {
		c, err = dialer.Dial(network, address)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.err = err
	if err != nil {
		return nil, err
	}
	if l.closed {
		return nil, errors.Join(net.ErrClosed, c.Close())
	}
	l.netConn = timeoutConn{c, l.responseTimeout}
	return l.netConn, nil
}

// close ends the session and waits for the client's goroutines, until ctx ends.
func (l *zkConnection) close(ctx context.Context) error {
	l.Close()
	l.mu.Lock()
	l.closed = true
	if l.netConn != nil {
		_ = l.netConn.Close() // the client may be waiting for a response that never comes
	}
	l.mu.Unlock()
	for {
		select {
		case _, more := <-l.events:
			if !more {
				return nil
			}
		case <-ctx.Done():
			return fmt.Errorf("elasticjob: close the connection to ZooKeeper: %w", context.Cause(ctx))
		}
	}
}

// timeoutConn limits the time for a response. While it creates a session, the ZooKeeper client would
// wait ten times as long.
type timeoutConn struct {
	net.Conn
	readTimeout time.Duration
}

// SetReadDeadline implements [net.Conn].
func (p timeoutConn) SetReadDeadline(t time.Time) error {
	if latest := time.Now().Add(p.readTimeout); t.After(latest) {
		t = latest
	}
	return p.Conn.SetReadDeadline(t)
}

// hostProvider returns the servers by name, in turn. The host provider of the client would resolve their
// addresses only once.
type hostProvider struct {
	mu           sync.Mutex
	hosts        []string
	nextIndex    int
	attemptCount int // since the last connection
}

// Init implements [zk.HostProvider].
func (h *hostProvider) Init(names []string) error {
	h.hosts = names
	return nil
}

// Len implements [zk.HostProvider].
func (h *hostProvider) Len() int { return len(h.hosts) }

// Next implements [zk.HostProvider].
func (h *hostProvider) Next() (name string, all bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	name = h.hosts[h.nextIndex%len(h.hosts)]
	h.nextIndex++
	h.attemptCount++
	return name, h.attemptCount > len(h.hosts)
}

// Connected implements [zk.HostProvider].
func (h *hostProvider) Connected() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.attemptCount = 0
}

// logger writes the messages of the ZooKeeper client to the log, at level debug.
type logger struct{ *slog.Logger }

// Printf implements [zk.Logger].
func (l logger) Printf(format string, args ...any) {
	l.Debug("bluegreen: ZooKeeper client: " + fmt.Sprintf(format, args...))
}
