// Package grace gives an interrupted operation a limited time to clean up.
package grace

import (
	"context"
	"time"
)

// Extend returns a context that ends d after ctx, or d from now if ctx has already ended.
func Extend(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	extended, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(d, cancel) })
	return extended, func() {
		stop()
		cancel()
	}
}
