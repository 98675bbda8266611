package presence

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/system/network"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	// firstAnswerTime is how long a provider counts as [Asked] without any answer. A provider that stops serves for half a
	// second after its callers have learnt of that. So no call fails if a firewall drops the question.
	firstAnswerTime = 250 * time.Millisecond
	// maxSilence is the longest time between two heartbeats of a provider that is [Serving].
	maxSilence = heartbeatInterval + MaxCheckTime + time.Second
	// giveUpTime is how long a caller keeps asking a provider that is [Silent].
	giveUpTime = 5 * time.Minute
)

// State is what a caller knows about a provider.
type State int32

// The states.
const (
	Gone    State = iota // it has ended, wants no calls, or reaches the registry; this state is final
	Asked                // its first answer is not due yet
	Serving              // it wants calls, and has lost the registry
	Silent               // it hangs, or the caller cannot reach it
)

// Watcher asks providers for one process, with one connection for each. Its methods may be called concurrently.
type Watcher struct {
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu        sync.Mutex
	inquiries map[Endpoint]*inquiry
}

// inquiry is the connection to one provider.
type inquiry struct {
	endpoint Endpoint
	cancel   context.CancelFunc
	state    atomic.Int32
	watches  map[*Watch]bool // guarded by Watcher.mu
}

// Watch follows the state of one provider. A nil Watch is [Gone].
type Watch struct {
	watcher  *Watcher
	inquiry  *inquiry
	onChange func()
}

// NewWatcher returns a watcher without connections.
func NewWatcher() *Watcher {
	w := &Watcher{inquiries: map[Endpoint]*inquiry{}}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	return w
}

// Watch asks a provider until [Watch.Stop]. It calls onChange in a new goroutine after each change of the state. It
// returns nil after [Watcher.Close].
func (w *Watcher) Watch(e Endpoint, onChange func()) *Watch {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.IsClosed() {
		return nil
	}
	q := w.inquiries[e]
	if q == nil || State(q.state.Load()) == Gone {
		ctx, cancel := context.WithCancel(w.ctx)
		q = &inquiry{endpoint: e, cancel: cancel, watches: map[*Watch]bool{}}
		q.state.Store(int32(Asked))
		w.inquiries[e] = q
		w.running.Go(func() { w.ask(ctx, q) })
	}
	watch := &Watch{w, q, onChange}
	q.watches[watch] = true
	return watch
}

// Probe opens a connection to a provider and closes it without a question. It calls done with the result in a new
// goroutine, unless the watcher is closed before.
func (w *Watcher) Probe(e Endpoint, done func(error)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.IsClosed() {
		return
	}
	w.running.Go(func() {
		ctx, cancel := context.WithTimeout(w.ctx, maxSilence)
		defer cancel()
		conn, err := network.Dial(ctx, e.address)
		if err == nil {
			_ = conn.Close()
		}
		if !w.IsClosed() {
			done(err)
		}
	})
}

// Close closes all connections, and waits for their goroutines. The watches keep their last state.
func (w *Watcher) Close() {
	w.mu.Lock()
	w.cancel()
	w.mu.Unlock()
	w.running.Wait()
}

// IsClosed reports whether Close was called.
func (w *Watcher) IsClosed() bool { return w.ctx.Err() != nil }

// State returns the present state.
func (watch *Watch) State() State {
	if watch == nil {
		return Gone
	}
	return State(watch.inquiry.state.Load())
}

// Stop ends the watch. It does not block.
func (watch *Watch) Stop() {
	if watch == nil {
		return
	}
	w, q := watch.watcher, watch.inquiry
	w.mu.Lock()
	defer w.mu.Unlock()
	if delete(q.watches, watch); len(q.watches) > 0 {
		return
	}
	q.cancel()
	if w.inquiries[q.endpoint] == q {
		delete(w.inquiries, q.endpoint)
	}
}

func (w *Watcher) setState(ctx context.Context, q *inquiry, s State) {
	w.mu.Lock()
	defer w.mu.Unlock()
	old := State(q.state.Load())
	if ctx.Err() != nil || old == s || old == Gone {
		return
	}
	q.state.Store(int32(s))
	for watch := range q.watches {
		go watch.onChange()
	}
}

// ask follows a provider until it is gone or ctx ends. It connects again after a silence or a broken connection.
func (w *Watcher) ask(ctx context.Context, q *inquiry) {
	overdue := time.AfterFunc(firstAnswerTime, func() { w.setState(ctx, q, Silent) })
	defer overdue.Stop()
	for heardAt := time.Now(); time.Since(heardAt) < giveUpTime; {
		err := listen(ctx, q.endpoint, func() { overdue.Stop() }, func() {
			heardAt = time.Now()
			w.setState(ctx, q, Serving)
		})
		if isFinal(err) {
			break
		}
		if w.setState(ctx, q, Silent); !pause.For(ctx, heartbeatInterval) {
			return
		}
	}
	w.setState(ctx, q, Gone)
}

var errOtherServer = errors.New("another server has the port")

// isFinal reports whether an error is an answer of the provider's host. Other errors may come from the network.
func isFinal(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, errOtherServer) || errors.Is(err, syscall.ECONNREFUSED)
}

// listen connects to a provider and reads its heartbeats. It returns why they have ended.
func listen(ctx context.Context, e Endpoint, onGreeting, onHeartbeat func()) error {
	dialing, cancel := context.WithTimeout(ctx, maxSilence)
	conn, err := network.Dial(dialing, e.address)
	if cancel(); err != nil {
		return err
	}
	closeConn := func() { _ = conn.Close() }
	defer closeConn()
	defer context.AfterFunc(ctx, closeConn)()
	send(conn, requestPrefix+e.token+"\n") // after an error, the read fails too
	if err := expect(conn, greeting); err != nil {
		return err
	}
	for onGreeting(); ; onHeartbeat() {
		if err := expect(conn, string(heartbeat)); err != nil {
			return err
		}
	}
}

func expect(conn net.Conn, text string) error {
	_ = conn.SetReadDeadline(time.Now().Add(maxSilence)) // the read fails too
	got := make([]byte, len(text))
	if _, err := io.ReadFull(conn, got); err != nil {
		return err
	}
	if string(got) != text {
		return errOtherServer
	}
	return nil
}
