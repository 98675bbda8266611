package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store/internal/hooks"
	"github.com/bluegreen-go/bluegreen/control/store/internal/settings"
)

// WithHook adds a function that runs after each publish of a channel. It is for systems that must
// follow the share, such as the weights of a proxy at the edge. The goroutine that runs the
// operation calls it when the document is in force. The context of f ends after the limit, or
// with the operation.
//
// A hook cannot stop an operation. An error or a panic of f becomes a [Warned] event. The publish
// remains, because processes follow it already, and the operation continues.
//
// A hook must set the state that the event describes, whatever the state was before. Then the
// next call corrects a call that is missing because the operator's machine failed.
//
// The backend records the split that a hook has set last. After a publish of a store without hooks,
// that store waits up to 10 s for [Store.SyncHooks] in another process, and then emits a warning.
func WithHook(limit time.Duration, f func(ctx context.Context, p Published) error) Option {
	return optionFunc(func(c *settings.Settings) {
		c.Hooks = append(slices.Clip(c.Hooks), settings.Hook{Timeout: limit, Call: f})
	})
}

// ErrHookBehind means that a hook has set a split for the channel before, but not the present one.
var ErrHookBehind = hooks.ErrProxyOutdated

// SyncHooks calls the hooks with the present rules of the channel, unless this store has done so
// and no other one has set another split since. Call it repeatedly to follow the publishes of other
// operators. Unlike an operation, it returns the errors of the hooks.
func (s *Store) SyncHooks(ctx context.Context, channel string) (Doc, error) {
	return s.storage.Hooks().Sync(ctx, func() (Doc, error) { return s.Document(ctx, channel) })
}

// CheckHooks returns an error that wraps [ErrHookBehind] if a hook of any store has run for the
// channel before, but none has set its present split.
func (s *Store) CheckHooks(ctx context.Context, channel string) error {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return err
	}
	return s.storage.Hooks().Check(ctx, doc.Channel)
}

// ForgetHooks records that no proxy follows the channel any more, until a hook runs again.
func (s *Store) ForgetHooks(ctx context.Context, channel string) error {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return err
	}
	return s.storage.Hooks().ForgetProxy(ctx, doc.Channel)
}
