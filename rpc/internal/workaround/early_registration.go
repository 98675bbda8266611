// Defect: dubbo-go v3.3.3 starts a server in the background and registers it at once. On a busy
// machine, callers can learn the address before the server listens there. Their calls are then
// refused, and a caller by application that cannot fetch the metadata drops the instance until the
// list changes again. If the port is in use, dubbo-go only logs that.
//
// Workaround: a registration waits until this process has the listening socket.
//
// Obsolete when: the protocols of dubbo-go return from Export only after their server listens, or with its error.

package workaround

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/system/ownsocket"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	listenTimeout     = 3 * time.Second        // after this time, a server that does not listen has failed
	listenDialTimeout = 500 * time.Millisecond // limit of one attempt to connect
)

// listenPollBackoff spaces the checks of a server that does not listen yet.
var listenPollBackoff = backoff.Policy{First: 5 * time.Millisecond, Max: 500 * time.Millisecond}

// Listeners finds out whether the servers of this process listen. It never binds their ports, because that could take
// a port from a server that is just starting. Its methods may be called concurrently.
type Listeners struct {
	sockets  sockets
	onChange func(failure error)
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc

	mu  sync.Mutex
	all []*listener
}

// sockets has the questions to the operating system. Tests replace them.
type sockets struct {
	isOwn   func(port int) (isOwn, isKnown bool)
	accepts func(ctx context.Context, address string) bool
	canBind func(host string) error
}

// listener is the state of one server. Listeners.mu guards it.
type listener struct {
	host        string
	port        int
	decided     chan struct{} // closed when isListening or failure is first set
	isListening bool
	failure     error
}

func (l *listener) address() string { return net.JoinHostPort(l.host, strconv.Itoa(l.port)) }

// NewListeners returns a watcher without servers. It calls onChange with the error when a server has failed, and
// with nil when one listens.
func NewListeners(onChange func(failure error)) *Listeners {
	w := &Listeners{sockets: sockets{ownsocket.IsListening, acceptsConnections, canBind}, onChange: onChange}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	return w
}

// Close ends all checks.
func (w *Listeners) Close() { w.cancel() }

// Expect watches a server until it listens, with one goroutine. It ignores a port that is known or invalid.
func (w *Listeners) Expect(host, port string) {
	number, err := strconv.Atoi(port)
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil || number <= 0 || slices.ContainsFunc(w.all, func(l *listener) bool { return l.port == number }) {
		return
	}
	l := &listener{host: host, port: number, decided: make(chan struct{})}
	w.all = append(w.all, l)
	go w.watch(l)
}

// Await blocks until each server listens or has failed.
func (w *Listeners) Await() {
	w.mu.Lock()
	all := slices.Clone(w.all)
	w.mu.Unlock()
	for _, l := range all {
		select {
		case <-l.decided:
		case <-w.ctx.Done():
		}
	}
}

// Failure returns the error of the first server that has failed, and still does not listen.
func (w *Listeners) Failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.all {
		if l.failure != nil {
			return l.failure
		}
	}
	return nil
}

// Err is like [Listeners.Failure], but also returns an error while a server is starting.
func (w *Listeners) Err() error {
	if err := w.Failure(); err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.all {
		if !l.isListening {
			return fmt.Errorf("the server on %s is starting", l.address())
		}
	}
	return nil
}

// watch continues after a failure, because a server on a busy machine may only be late.
func (w *Listeners) watch(l *listener) {
	decide := sync.OnceFunc(func() { close(l.decided) })
	update := func(failure error) {
		w.mu.Lock()
		l.isListening, l.failure = failure == nil, failure
		w.mu.Unlock()
		decide()
		w.onChange(failure)
	}
	began, hasFailed := time.Now(), false
	for delays := listenPollBackoff.Start(); ; {
		isLate := time.Since(began) >= listenTimeout
		isOwn, isKnown := w.sockets.isOwn(l.port)
		if isOwn || !isKnown && (isLate || w.sockets.accepts(w.ctx, l.address())) {
			update(nil)
			return
		}
		if isKnown && !hasFailed {
			if failure := w.diagnose(l, isLate); failure != nil && w.ctx.Err() == nil {
				hasFailed = true
				update(failure)
			}
		}
		if !pause.For(w.ctx, delays.Next()) {
			return
		}
	}
}

// diagnose returns why a server does not listen, or nil if it may still be starting.
func (w *Listeners) diagnose(l *listener, isLate bool) error {
	accepts := w.sockets.accepts(w.ctx, l.address())
	if isOwn, _ := w.sockets.isOwn(l.port); isOwn || !accepts && !isLate { // the server may have begun to listen since the last check
		return nil
	}
	if accepts {
		return fmt.Errorf("cannot listen on %s: address already in use by another process; give each process of a host its own port, and restart this one", l.address())
	}
	if err := w.sockets.canBind(l.host); err != nil {
		return fmt.Errorf("cannot listen on %s: %w; correct the address of the protocol", l.address(), err)
	}
	return fmt.Errorf("does not listen on %s; the log of dubbo-go has the error; if the port was in use at the start, restart this process", l.address())
}

// acceptsConnections opens a connection and closes it again.
func acceptsConnections(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, listenDialTimeout)
	defer cancel()
	c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err == nil {
		_ = c.Close()
	}
	return err == nil
}

// canBind tries the host with a free port.
func canBind(host string) error {
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return err
	}
	return l.Close()
}
