// Package follow keeps a process up to date with documents in a source: the traffic rules, the
// history of consumer group migrations, and version sets.
//
// A [Follower] receives pushes, polls to detect lost pushes, and retries failed reads. [Next] and
// [Lag] decide whether a document replaces the last good one.
package follow

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
)

// PollInterval is the default time between two polls. A random delay of up to 10 % is added.
const PollInterval = 30 * time.Second

const (
	loadTimeout     = 10 * time.Second
	maxQueuedPushes = 16 // pushes of one document that wait to be applied; older ones are dropped
)

// Source provides documents. See sdk.Source.
type Source interface {
	Load(ctx context.Context, dataID string) (string, error)
	Watch(dataID string, changed func(content string)) (stop func(), err error)
}

// Config configures a [Follower]. In each round, [Follower.Run] calls Apply, Read and Done in this
// order, never concurrently.
type Config struct {
	Source Source
	Logger *slog.Logger
	// Interval returns the time until the next poll. If it is nil, [PollInterval] applies.
	Interval func() time.Duration
	// The backoff after a failed read starts at RetryFirst and doubles up to RetryMax.
	RetryFirst, RetryMax time.Duration

	// Apply receives the pushed contents by data ID, in the order of their arrival. It returns true
	// to request a poll. A round without pushes skips it.
	Apply func(pushed map[string][]string) (poll bool)
	// Read watches and loads documents. If poll is false, it loads only documents that are known
	// to be outdated. After an error, only polls call Read until it succeeds again.
	Read func(ctx context.Context, poll bool) error
	// Done ends a round. It receives the result of the newest Read, and may be nil.
	Done func(readErr error)
}

// Follower follows a set of documents. Only the functions of its [Config] may call Watch and
// Retain. Wake, Poll and Load may be called concurrently.
type Follower struct {
	cfg  Config
	wake wake.Signal

	mu              sync.Mutex
	queuedPushes    map[string][]string
	isPollRequested bool

	stopWatchByID map[string]func() // stop functions by data ID
	watchErrors   map[string]string // last logged error by data ID
}

// New returns a follower that does nothing until [Follower.Run].
func New(cfg Config) *Follower {
	if cfg.Interval == nil {
		cfg.Interval = func() time.Duration { return PollInterval + rand.N(PollInterval/10) }
	}
	return &Follower{cfg: cfg, wake: wake.NewSignal(), stopWatchByID: map[string]func(){}, watchErrors: map[string]string{}}
}

// Run begins with a poll and follows the documents until ctx ends. Then it stops all watches.
func (f *Follower) Run(ctx context.Context) {
	defer f.Retain(func(string) bool { return false })
	// A timer that is due at once can crash the race detector in tests with synctest: https://go.dev/issue/78156.
	f.wake.Notify()
	timer := time.NewTimer(PollInterval) // the first poll resets it
	defer timer.Stop()
	var err error
	delays := backoff.Policy{First: f.cfg.RetryFirst, Max: f.cfg.RetryMax}.Start()
	for poll := true; ; poll = false {
		select {
		case <-ctx.Done():
			return
		case <-f.wake:
		case <-timer.C:
			poll = true
		}
		if poll = f.applyPushes() || poll; poll || err == nil {
			switch err = f.cfg.Read(ctx, poll); {
			case ctx.Err() != nil:
				return
			case err != nil:
				timer.Reset(retryDelay(delays.Next(), err))
			case poll:
				timer.Reset(f.cfg.Interval())
				delays.Reset()
			}
		}
		if f.cfg.Done != nil {
			f.cfg.Done(err)
		}
	}
}

// repeatableError is a refusal of the server. It hits many processes in the same second.
type repeatableError interface {
	error
	IsRepeatable() bool
}

// retryDelay adds jitter to a delay after a refusal.
func retryDelay(delay time.Duration, err error) time.Duration {
	refused, isRefusal := errors.AsType[repeatableError](err)
	return backoff.Policy{First: delay, Max: delay, Jitter: isRefusal && refused.IsRepeatable()}.Delay(0)
}

// applyPushes applies the waiting pushes and reports whether a poll was requested.
func (f *Follower) applyPushes() (poll bool) {
	f.mu.Lock()
	pushed, poll := f.queuedPushes, f.isPollRequested
	f.queuedPushes, f.isPollRequested = nil, false
	f.mu.Unlock()
	return len(pushed) > 0 && f.cfg.Apply(pushed) || poll
}

// Wake requests a round. It does not block.
func (f *Follower) Wake() {
	f.wake.Notify()
}

// Poll requests a round with a poll, even during a backoff. It does not block.
func (f *Follower) Poll() {
	f.mu.Lock()
	f.isPollRequested = true
	f.mu.Unlock()
	f.Wake()
}

// Load reads a document, for at most 10 s.
func (f *Follower) Load(ctx context.Context, dataID string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	return f.cfg.Source.Load(ctx, dataID)
}

// Watch subscribes to the pushes of a document, unless it is watched already. If the source
// refuses, Watch logs the error once, and the next call tries again.
func (f *Follower) Watch(dataID string) {
	if f.stopWatchByID[dataID] != nil {
		return
	}
	stop, err := f.cfg.Source.Watch(dataID, func(content string) {
		f.mu.Lock()
		if f.queuedPushes == nil {
			f.queuedPushes = map[string][]string{}
		}
		waiting := f.queuedPushes[dataID]
		f.queuedPushes[dataID] = append(waiting[max(0, len(waiting)-maxQueuedPushes+1):], content)
		f.mu.Unlock()
		f.Wake()
	})
	if err == nil {
		delete(f.watchErrors, dataID)
		f.stopWatchByID[dataID] = stop
	} else if text := err.Error(); f.watchErrors[dataID] != text {
		f.watchErrors[dataID] = text
		f.cfg.Logger.Warn("bluegreen: cannot watch a document for changes", "document", dataID, "error", err)
	}
}

// Retain stops the watches of all documents for which keep returns false.
func (f *Follower) Retain(keep func(dataID string) bool) {
	for dataID, stop := range f.stopWatchByID {
		if !keep(dataID) {
			stop()
			delete(f.stopWatchByID, dataID)
		}
	}
}

// Go calls run in a new goroutine. stop cancels it and waits until it has returned, or until the
// context of stop ends.
func Go(run func(context.Context)) (stop func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		run(ctx)
	}()
	return func(ctx context.Context) error {
		cancel()
		select {
		case <-ended:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
