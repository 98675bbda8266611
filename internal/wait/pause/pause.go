// Package pause waits for a time or a change, but no longer than until a context ends.
package pause

import (
	"context"
	"time"
)

// For waits for the time d. It returns false if ctx ends first. If d is not above 0, it returns at
// once.
func For(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-t.C:
		return true
	}
}

// Until waits for a change. If limit is not 0, it waits no longer than this.
func Until(ctx context.Context, change <-chan struct{}, limit time.Duration) {
	var late <-chan time.Time
	if limit != 0 {
		t := time.NewTimer(limit)
		defer t.Stop()
		late = t.C
	}
	select {
	case <-ctx.Done():
	case <-change:
	case <-late:
	}
}
