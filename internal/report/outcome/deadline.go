package outcome

import (
	"context"
	"time"
)

// deadlineMargin is how much earlier than its server a caller may notice a deadline. It then cancels the call.
const deadlineMargin = 100 * time.Millisecond

// HasTimedOut reports whether the caller of an incoming call has given up because of its deadline.
func HasTimedOut(ctx context.Context) bool {
	if ctx.Err() == nil {
		return false
	}
	deadline, ok := ctx.Deadline()
	return ok && time.Until(deadline) < deadlineMargin
}
