package web

import (
	"context"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/view"
)

// fact is the result of a function that an option supplies.
type fact[T any] struct {
	connected bool // the option is set
	known     bool // the function has returned
	at        time.Time
	value     T
	problem   string
}

// ready reports whether the value is final: the function has returned, or there is none.
func (f fact[T]) ready() bool { return !f.connected || f.known }

// reader calls a function from the options in the background. These functions query brokers and
// Prometheus, and the poller must not wait for them.
type reader[T any] struct {
	read func(context.Context) (T, error) // nil: the option is not set
	done func()                           // called after the first result that a page waits for

	mu   sync.Mutex
	last fact[T]
	busy bool
	next time.Time // the next call begins at this time or later
}

func newReader[T any](read func(context.Context) (T, error), done func()) *reader[T] {
	return &reader[T]{read: read, done: done, last: fact[T]{connected: read != nil}}
}

// latest returns the last result. While a page needs the subject, it also starts the next call in
// work, if that is due. Without such a page, it forgets the result.
func (r *reader[T]) latest(ctx context.Context, work *sync.WaitGroup, isWanted bool) fact[T] {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.read == nil:
	case !isWanted:
		r.last, r.next = fact[T]{connected: true}, time.Time{}
	case !r.busy && !time.Now().Before(r.next):
		r.busy = true
		work.Go(func() { r.refresh(ctx) })
	}
	return r.last
}

func (r *reader[T]) refresh(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, roundLimit)
	defer cancel()
	now := fact[T]{connected: true, known: true, at: time.Now()}
	var err error
	if now.value, err = r.read(ctx); err != nil {
		now.problem = view.Line(err)
	}
	r.mu.Lock()
	isFirst := !r.last.known
	r.busy, r.last, r.next = false, now, now.at.Add(max(askEvery, (pauseFactor+1)*time.Since(now.at)))
	r.mu.Unlock()
	if isFirst {
		r.done()
	}
}
