package documents

import (
	"context"
	"time"
)

// noticeableDelay is longer than a reconnect to another server.
const noticeableDelay = 2 * time.Second

type delayObserverKey struct{}

// WithDelayObserver returns a context whose requests call observe after each failed attempt, once they
// have failed for 2 s or for good. The calls may be concurrent.
func WithDelayObserver(ctx context.Context, observe func(cause error)) context.Context {
	return context.WithValue(ctx, delayObserverKey{}, observe)
}

func reportDelay(ctx context.Context, cause error) {
	if observe, _ := ctx.Value(delayObserverKey{}).(func(error)); observe != nil {
		observe(cause)
	}
}
