package state

import (
	"context"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Sources contains the functions that read other servers than Nacos. Each may be nil.
type Sources struct {
	Messages func(context.Context) ([]Subscription, error)
	Jobs     func(context.Context) ([]status.Job, error)
	Traffic  func(context.Context) (Traffic, error)
	Loads    func(context.Context) (map[string]sdk.PerColor[ServiceLoad], error)
}

// Result is the result of a function in [Sources].
type Result[T any] struct {
	IsConnected bool // the function is set
	HasData     bool // the function has returned
	ReadAt      time.Time
	Value       T
	Problem     error
}

// IsReady reports whether the value is final: the function has returned, or there is none.
func (f Result[T]) IsReady() bool { return !f.IsConnected || f.HasData }

// sourceCache calls a function in [Sources] in the background. These functions query brokers and
// Prometheus, and the poller must not wait for them.
type sourceCache[T any] struct {
	read          func(context.Context) (T, error) // nil: there is no such source
	onFirstResult func()                           // called after the first result that a page waits for

	mu         sync.Mutex
	lastResult Result[T]
	isReading  bool
	nextRead   time.Time // the next call begins at this time or later
}

func newSourceCache[T any](read func(context.Context) (T, error), done func()) *sourceCache[T] {
	return &sourceCache[T]{read: read, onFirstResult: done, lastResult: Result[T]{IsConnected: read != nil}}
}

// latestResult returns the last result. While a page needs the subject, it also starts the next call in
// work, if that is due. Without such a page, it forgets the result.
func (r *sourceCache[T]) latestResult(ctx context.Context, work *sync.WaitGroup, isWanted bool) Result[T] {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.read == nil:
	case !isWanted:
		r.lastResult, r.nextRead = Result[T]{IsConnected: true}, time.Time{}
	case !r.isReading && !time.Now().Before(r.nextRead):
		r.isReading = true
		work.Go(func() { r.refresh(ctx) })
	}
	return r.lastResult
}

func (r *sourceCache[T]) refresh(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	now := Result[T]{IsConnected: true, HasData: true, ReadAt: time.Now()}
	now.Value, now.Problem = r.read(ctx)
	r.mu.Lock()
	isFirst := !r.lastResult.HasData
	r.isReading, r.lastResult, r.nextRead = false, now, now.ReadAt.Add(max(minSourceInterval, (pollPauseFactor+1)*time.Since(now.ReadAt)))
	r.mu.Unlock()
	if isFirst {
		r.onFirstResult()
	}
}
