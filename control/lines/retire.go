package lines

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// Retire removes a version set permanently. First it waits until no process has units on the set,
// and no process that has disappeared may have left some. If this takes longer than wait, Retire
// removes nothing, and the error is a [*HeldError] that names these processes.
//
// over contains the operator's knowledge about units of processes that have disappeared. The
// history records it.
func (l *Lines) Retire(ctx context.Context, name, set string, wait time.Duration, over Over) (*line.Line, error) {
	step := retire(set)
	began, said, quiet := time.Now(), "", "" // quiet: the document for which the last check found no units
	for {
		now, text, err := l.load(ctx, name)
		if err != nil {
			return nil, err
		}
		all, err := l.Processes(ctx, now)
		if err != nil {
			return now, err
		}
		all = slices.DeleteFunc(all, func(p Process) bool { return over.covers(&p, time.Now()) })
		next, err := step.apply(now, highest(all), l.store.Sign(step.what+over.String()))
		if err != nil || next == now {
			return now, err
		}
		holds, after, rest := holding(all, now, set), time.Since(began), l.cfg.poll
		what := fmt.Sprintf("the last unit on %s to end", set)
		switch {
		case len(holds) > 0:
			said, quiet = l.waiting(now, what, holds, said), ""
			if after >= wait {
				return now, held(now, what, after, holds, nil)
			}
			rest = min(max(rest, after/20), slowPoll)
		case quiet != text: // a process that has just begun a unit may not have reported it yet
			quiet = text
			if rest, err = l.settle(ctx); err != nil {
				return now, err
			}
			l.cfg.tell(store.Settling{Channel: "line " + name, What: "before the second look", For: rest})
		default:
			if err := l.publish(ctx, next, text); err != nil {
				return now, err
			}
			return next, l.followed(ctx, next)
		}
		if !pause.For(ctx, rest) {
			return now, held(now, what, after, holds, context.Cause(ctx))
		}
	}
}

// slowPoll is the longest interval between two checks during a long wait.
const slowPoll = 10 * time.Second

// settle returns how long a process may take to send its first report.
func (l *Lines) settle(ctx context.Context) (time.Duration, error) {
	if l.cfg.settle >= 0 {
		return l.cfg.settle, nil
	}
	ix, err := l.store.Index(ctx)
	if err != nil {
		return 0, err
	}
	return ix.Settings.Jitter() + 2*time.Second, nil
}
