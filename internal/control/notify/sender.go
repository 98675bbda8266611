package notify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// The limits of a [Sender].
const (
	// QueueSize is the number of messages that can wait for one URL. If the queue is full, new
	// messages are dropped, because each URL gets its messages in order.
	QueueSize = 256
	// Attempts is the maximum number of attempts for a message.
	Attempts = 6
	// RequestLimit is the timeout of one attempt.
	RequestLimit = 5 * time.Second
)

// retryBackoff has the delays between the attempts for a message.
var retryBackoff = backoff.Policy{First: time.Second, Max: 30 * time.Second}

// Sender sends messages to all receivers in a plan. Its methods are safe for concurrent use. Create
// one with [Open].
type Sender struct {
	client    *http.Client
	onFailure func(m Message, host string, err error)
	isAllowed func(*plan.Notify) bool
	receivers []*receiver
	stop      context.CancelCauseFunc
	workers   sync.WaitGroup

	mu     sync.RWMutex
	closed bool
}

// Option configures a [Sender].
type Option interface{ apply(*Sender) }

type optionFunc func(*Sender)

func (f optionFunc) apply(s *Sender) { f(s) }

// WithTransport sets the transport for requests. The default is a copy of [http.DefaultTransport].
func WithTransport(t http.RoundTripper) Option {
	return optionFunc(func(s *Sender) { s.client.Transport = t })
}

// WithFailed sets a function that is called with each message that could not be sent. Calls can be
// concurrent. The function gets the host instead of the URL, because the path of the URL is often
// secret.
func WithFailed(f func(m Message, host string, err error)) Option {
	return optionFunc(func(s *Sender) { s.onFailure = f })
}

// WithFilter sets a function that decides for each message whether a receiver may get it. Calls can be concurrent.
func WithFilter(isAllowed func(to *plan.Notify) bool) Option {
	return optionFunc(func(s *Sender) { s.isAllowed = isAllowed })
}

// Open starts a sender. lookup returns the value of an environment variable, like [os.LookupEnv].
// If variables are not set, the error names them, and the sender omits the receivers that need
// them. Therefore no message is sent unsigned if it should be signed.
func Open(to []plan.Notify, lookup func(name string) (string, bool), opts ...Option) (*Sender, error) {
	ctx, stop := context.WithCancelCause(context.Background())
	s := &Sender{
		stop: stop, onFailure: func(Message, string, error) {}, isAllowed: func(*plan.Notify) bool { return true },
		client: &http.Client{Timeout: RequestLimit},
	}
	for _, o := range opts {
		o.apply(s)
	}
	if t, ok := http.DefaultTransport.(*http.Transport); ok && s.client.Transport == nil {
		s.client.Transport = t.Clone() // so that Close closes only the sender's own connections
	}
	var err error
	s.receivers, err = newReceivers(to, lookup)
	for _, h := range s.receivers {
		s.workers.Go(func() { s.sendQueuedMessages(ctx, h) })
	}
	return s, err
}

// Check returns the error that [Open] would return. It sends nothing.
func Check(to []plan.Notify, lookup func(name string) (string, bool)) error {
	_, err := newReceivers(to, lookup)
	return err
}

// newReceivers returns the receivers that are complete, and an error that names the others.
func newReceivers(to []plan.Notify, lookup func(string) (string, bool)) (hooks []*receiver, _ error) {
	var problems []error
	for i := range to {
		if h, err := newReceiver(to[i], lookup); err != nil {
			problems = append(problems, fmt.Errorf("notify[%d].%w", i, err))
		} else {
			hooks = append(hooks, h)
		}
	}
	return hooks, errors.Join(problems...)
}

var (
	errQueueFull   = errors.New("the queue of this receiver is full")
	errRateLimited = errors.New("message skipped because of the chat's rate limit: remove step-begun and step-ended from events")
	errClosed      = errors.New("the sender was closed before the message could be sent")
)

// Send puts a message into the queue of each receiver that wants the event.
func (s *Sender) Send(m Message) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, h := range s.receivers {
		if !h.Wants(m.Event) || !s.isAllowed(&h.Notify) {
			continue
		}
		if s.closed {
			s.onFailure(m, h.url.Host, errClosed)
			continue
		}
		select {
		case h.queue <- m:
		default:
			s.onFailure(m, h.url.Host, errQueueFull)
		}
	}
}

// Close sends the queued messages until ctx ends, and reports the remaining ones as failed. It
// returns after all goroutines have ended. It can be called more than once.
func (s *Sender) Close(ctx context.Context) {
	s.mu.Lock()
	if !s.closed {
		s.closed = true
		for _, h := range s.receivers {
			close(h.queue)
		}
	}
	s.mu.Unlock()
	all := make(chan struct{})
	go func() { s.workers.Wait(); close(all) }()
	select {
	case <-all:
	case <-ctx.Done():
	}
	s.stop(errClosed)
	<-all
	s.client.CloseIdleConnections()
}

func (s *Sender) sendQueuedMessages(ctx context.Context, h *receiver) {
	for m := range h.queue {
		if err := s.deliver(ctx, h, m); err != nil {
			s.onFailure(m, h.url.Host, err)
		}
	}
}

// deliver sends a message and retries until the server accepts it or a retry cannot help.
func (s *Sender) deliver(ctx context.Context, h *receiver, m Message) error {
	if h.shouldSkipForRateLimit(m, time.Now()) {
		return errRateLimited
	}
	delays := retryBackoff.Start()
	for i := 1; ; i++ {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		answer, err := h.post(ctx, s.client, m)
		if err == nil {
			return nil
		}
		if answer != "" {
			err = fmt.Errorf("%w; response: %s", err, answer)
		}
		if _, isPermanent := errors.AsType[permanentError](err); isPermanent {
			return err
		}
		if i == Attempts {
			return fmt.Errorf("after %d attempts: %w", i, err)
		}
		if !pause.For(ctx, delays.Next()) {
			return errors.Join(context.Cause(ctx), err)
		}
	}
}
