package stopphase

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	pollInterval = 20 * time.Millisecond
	flushDelay   = 200 * time.Millisecond // a handler returns before its response is written
)

// Requests counts running requests for which their server does not wait when it stops.
type Requests struct {
	running           atomic.Int64
	isUsed, isClosing atomic.Bool
}

// Begin counts a request until End, and reports whether Wait was called.
func (r *Requests) Begin() (isClosing bool) {
	r.isUsed.Store(true)
	r.running.Add(1)
	return r.isClosing.Load()
}

// End ends a request.
func (r *Requests) End() { r.running.Add(-1) }

// Wait blocks until no request runs and the last response is sent, or until ctx ends.
func (r *Requests) Wait(ctx context.Context) error {
	r.isClosing.Store(true)
	for r.running.Load() > 0 {
		if !pause.For(ctx, pollInterval) {
			return fmt.Errorf("%d requests are still running: %w", r.running.Load(), context.Cause(ctx))
		}
	}
	if r.isUsed.Load() {
		pause.For(ctx, flushDelay)
	}
	return nil
}
