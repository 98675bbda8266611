// Package clock has the waits and times that all parts of the runner share.
package clock

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// OutageTimeout is how long a runner waits for unreadable reports.
const OutageTimeout = 10 * time.Minute

// Now returns the time as documents store it.
func Now() time.Time { return time.Now().UTC().Truncate(time.Millisecond) }

// Sleep waits for the time d. It returns the cause if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	if pause.For(ctx, d) {
		return nil
	}
	return context.Cause(ctx)
}

// OrDefault returns d if it is above 0.
func OrDefault(d, otherwise time.Duration) time.Duration {
	if d <= 0 {
		return otherwise
	}
	return d
}
