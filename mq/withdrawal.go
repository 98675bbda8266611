package mq

import (
	"context"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// blockWhileWithdrawn keeps messages from aborted code until its member has left the group. A leave can
// begin late, and some drivers still receive messages during it.
func blockWhileWithdrawn(ctx context.Context, client *sdk.Client) error {
	for self := client.Identity().Caller(); processActiveChannel(client.Rules(), self).IsWithdrawn(self.Color); {
		if !pause.For(ctx, memberPollInterval) {
			return ctx.Err()
		}
	}
	return nil
}

// callUntilDeadline calls handler with a context that ends with work. A success after that does not count,
// because the handler may have skipped a part of its work. It does not allocate if ctx is derived from work.
func callUntilDeadline(ctx, work context.Context, handler func(context.Context) bool) bool {
	if ctx.Done() != work.Done() {
		limited, cancel := context.WithCancelCause(ctx)
		if ctx.Done() != nil {
			defer cancel(nil) // the parent would keep the context in memory
		}
		defer context.AfterFunc(work, func() { cancel(sdk.ErrWithdrawn) })()
		ctx = limited
	}
	return handler(ctx) && work.Err() == nil
}
