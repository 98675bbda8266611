// Package fatal lets any part of the SDK end the process with a cause. The client's Run then stops the process in the
// usual order, and returns the cause.
package fatal

import (
	"context"
	"log/slog"
	"sync"
)

// Client is the client of the SDK.
type Client interface {
	Shared(key any, create func() any) any
	Logger() *slog.Logger
}

type state struct {
	ctx     context.Context
	cancel  context.CancelCauseFunc
	endOnce sync.Once
}

type sharedKey struct{}

func stateOf(client Client) *state {
	return client.Shared(sharedKey{}, func() any {
		s := &state{}
		s.ctx, s.cancel = context.WithCancelCause(context.Background())
		return s
	}).(*state)
}

// End logs the cause, and ends the result of [Context] with it. Only the first call has an effect. The log comes first,
// because a framework may exit before the program can print the error.
func End(client Client, cause error) {
	s := stateOf(client)
	s.endOnce.Do(func() {
		client.Logger().Error("bluegreen: this process cannot run, and must end", "error", cause)
		s.cancel(cause)
	})
}

// Context returns a context that [End] cancels.
func Context(client Client) context.Context { return stateOf(client).ctx }
