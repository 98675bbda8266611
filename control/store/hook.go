package store

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// hook is called after each publish.
type hook struct {
	limit time.Duration
	call  func(context.Context, Published) error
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
	return optionFunc(func(c *config) {
		c.hooks = append(slices.Clip(c.hooks), hook{limit, f})
	})
}

// runHooks makes the proxy follow a publish: by the store's hooks, or else by those of another
// process.
func (s *Store) runHooks(ctx context.Context, p Published) {
	if len(s.cfg.hooks) == 0 {
		s.awaitOtherHook(ctx, p)
		return
	}
	s.shared.hooking.Lock()
	defer s.shared.hooking.Unlock()
	if p.Revision < s.shared.hooked[p.Channel].Revision {
		return // SyncHooks has set a newer split
	}
	for _, err := range s.callHooks(ctx, p) {
		s.emit(Warned{p.Channel, fmt.Sprintf("the hook after revision %d failed, the publish stands: %v", p.Revision, err)})
	}
}

// callHooks calls all hooks, and records the split if they have succeeded. The caller holds
// s.shared.hooking.
func (s *Store) callHooks(ctx context.Context, p Published) (errs []error) {
	for _, h := range s.cfg.hooks {
		if err := h.run(ctx, p); err != nil {
			errs = append(errs, err)
		}
	}
	if len(errs) > 0 || len(s.cfg.hooks) == 0 {
		delete(s.shared.hooked, p.Channel)
		return errs
	}
	s.shared.hooked[p.Channel] = p
	if err := s.recordHook(ctx, p); err != nil {
		s.emit(Warned{p.Channel, "other commands cannot see that the hook has run: " + err.Error()})
	}
	return nil
}

func (h hook) run(ctx context.Context, p Published) (err error) {
	ctx, cancel := context.WithTimeout(ctx, h.limit)
	defer cancel()
	defer func() {
		if x := recover(); x != nil {
			err = fmt.Errorf("panic: %v", x)
		}
	}()
	return h.call(ctx, p)
}
