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
func WithHook(limit time.Duration, f func(ctx context.Context, p Published) error) Option {
	return optionFunc(func(c *config) {
		c.hooks = append(slices.Clip(c.hooks), hook{limit, f})
	})
}

func (s *Store) runHooks(ctx context.Context, p Published) {
	for _, h := range s.cfg.hooks {
		if err := h.run(ctx, p); err != nil {
			s.emit(Warned{p.Channel, fmt.Sprintf("the hook after revision %d failed, the publish stands: %v", p.Revision, err)})
		}
	}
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
