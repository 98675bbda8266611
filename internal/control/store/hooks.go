package store

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// hookState is the state that all runners of a store share. Create one with [newHookState].
type hookState struct {
	mu          iolock.Lock          // locked while hooks run; guards applied
	lastApplied map[string]Published // by channel: the last publish for which all hooks have succeeded
}

// newHookState returns the state of a store in which no hook has run.
func newHookState() *hookState { return &hookState{lastApplied: map[string]Published{}} }

// hookRunner calls the hooks of a store. Its methods are safe for concurrent use.
type hookRunner struct {
	Documents documents.Client
	Settings  *settings
	State     *hookState
}

// AfterPublish makes the proxy follow a publish: by the store's hooks, or else by those of another
// process. It does not wait for another process after a publish that keeps state, shares and stages.
func (s hookRunner) AfterPublish(ctx context.Context, p Published, hasChanged bool) {
	if len(s.Settings.Hooks) == 0 {
		if hasChanged {
			s.awaitHookOfOtherProcess(ctx, p)
		}
		return
	}
	s.State.mu.Lock()
	defer s.State.mu.Unlock()
	if p.Revision < s.State.lastApplied[p.Channel].Revision {
		return // Sync has set a newer split
	}
	for _, err := range s.callAllHooks(ctx, p) {
		s.Settings.Warn(p.Channel, textHookFailed.New(p.Revision, err))
	}
}

// callAllHooks calls all hooks, and records the split if they have succeeded. The caller must lock
// State.mu.
func (s hookRunner) callAllHooks(ctx context.Context, p Published) (errs []error) {
	for _, h := range s.Settings.Hooks {
		if err := callWithRecover(ctx, h, p); err != nil {
			errs = append(errs, err)
		}
	}
	if len(errs) > 0 || len(s.Settings.Hooks) == 0 {
		delete(s.State.lastApplied, p.Channel)
		return errs
	}
	s.State.lastApplied[p.Channel] = p
	if err := s.saveRecord(ctx, p); err != nil {
		s.Settings.Warn(p.Channel, textResultUnwritten.New(err))
	}
	return nil
}

// newPublishedEvent returns the event of a past publish.
func newPublishedEvent(ch *sdk.Channel) Published {
	return Published{Channel: ch.Name, Revision: ch.Revision, Step: "hook", State: ch.State, Share: ch.Share, Stage: ch.Stage, Drained: ch.DrainedColor()}
}

// callWithRecover calls a hook with its timeout, and returns a panic as an error.
func callWithRecover(ctx context.Context, h Hook, p Published) (err error) {
	ctx, cancel := context.WithTimeout(ctx, h.Timeout)
	defer cancel()
	defer func() {
		if x := recover(); x != nil {
			err = textPanic.NewError(x)
		}
	}()
	return h.Call(ctx, p)
}

// Sync calls the hooks with the document that load returns, unless they have applied its shares
// already. No hook runs between the load and these calls. Store.SyncHooks has the details.
func (s hookRunner) Sync(ctx context.Context, load func() (Doc, error)) (Doc, error) {
	if err := s.State.mu.LockContext(ctx); err != nil {
		return Doc{}, err
	}
	defer s.State.mu.Unlock()
	doc, err := load()
	if err != nil {
		return doc, err
	}
	p, last := newPublishedEvent(doc.Channel), s.State.lastApplied[doc.Name]
	isSame := p.State == last.State && p.Share == last.Share && p.Stage == last.Stage && p.Drained == last.Drained
	if p.Revision < last.Revision || isSame && !errors.Is(s.checkRecord(ctx, p), ErrProxyOutdated) {
		return doc, nil
	}
	return doc, errors.Join(s.callAllHooks(ctx, p)...)
}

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
	return optionFunc(func(c *settings) {
		c.Hooks = append(slices.Clip(c.Hooks), Hook{Timeout: limit, Call: f})
	})
}

// SyncHooks calls the hooks with the present rules of the channel, unless this store has done so
// and no other one has set another split since. Call it repeatedly to follow the publishes of other
// operators. Unlike an operation, it returns the errors of the hooks.
func (s *Store) SyncHooks(ctx context.Context, channel string) (Doc, error) {
	return s.newHookRunner().Sync(ctx, func() (Doc, error) { return s.Document(ctx, channel) })
}

// CheckHooks returns an error that wraps [ErrProxyOutdated] if a hook of any store has run for the
// channel before, but none has set its present split.
func (s *Store) CheckHooks(ctx context.Context, channel string) error {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return err
	}
	return s.newHookRunner().Check(ctx, doc.Channel)
}

// ForgetHooks records that no proxy follows the channel any more, until a hook runs again.
func (s *Store) ForgetHooks(ctx context.Context, channel string) error {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return err
	}
	return s.newHookRunner().forgetProxy(ctx, doc.Channel)
}
