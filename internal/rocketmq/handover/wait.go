package handover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/barrier"
)

// HeldError is returned by a step that waited until its timeout. It contains the blockers.
type HeldError struct {
	What  string // condition that the step waited for
	After time.Duration
	Holds []Hold
	Cause error // error of the last check, or why the context ended; nil if neither applies
}

// maxBlockersInText is the maximum number of blockers in the text of an error.
const maxBlockersInText = 20

// Error implements error.
func (e *HeldError) Error() string {
	return barrier.ErrorText(fmt.Sprintf("waited %s for %s", e.After.Round(time.Millisecond), e.What), e.Cause, e.Holds, maxBlockersInText)
}

// Unwrap returns the cause.
func (e *HeldError) Unwrap() error { return e.Cause }

// await calls check until it returns no blockers. It tolerates errors of check until the timeout,
// because Nacos or a broker may become available again.
func (h *Handover) await(ctx context.Context, what string, check func(context.Context) ([]Hold, error)) error {
	limited, cancel := context.WithTimeout(ctx, h.cfg.timeout)
	defer cancel()
	last := Waiting{What: what} // keeps the blockers of the last successful check
	b := barrier.Barrier[Hold]{
		Limit: h.cfg.timeout, Interval: barrier.FixedInterval[Hold](h.cfg.pollInterval),
		Check: func(ctx context.Context) ([]Hold, error) {
			blockers, err := check(ctx)
			if last.Err = err; err != nil && !isPermanent(err) {
				return []Hold{{Detail: message.OfError(err)}}, nil
			}
			last.Holds = blockers
			return blockers, err
		},
		Blocked: func(barrier.State[Hold]) error { h.cfg.emit(last); return nil },
	}
	if h.cfg.isDryRun {
		b.Limit = 0
	}
	end, err := b.Wait(limited)
	if err != nil || len(end.Blockers) == 0 || h.cfg.isDryRun {
		return err
	}
	return &HeldError{What: what, After: end.After, Holds: last.Holds, Cause: cmp.Or(context.Cause(ctx), last.Err)}
}

// maxConcurrentReads is the maximum number of subscriptions that are read from the brokers at the same time.
const maxConcurrentReads = 8

// readGroups reads the groups of each subscription from the brokers. A subscription whose topic is missing has none.
func (h *Handover) readGroups(ctx context.Context, items []subscription) ([][]Group, error) {
	all := make([][]Group, len(items))
	var reads errgroup.Group
	reads.SetLimit(maxConcurrentReads)
	for i, it := range items {
		reads.Go(func() error {
			groups, err := h.broker.Look(ctx, it.key)
			if err == nil {
				all[i] = groups
			} else if !errors.Is(err, remoting.ErrNoTopic) {
				return fmt.Errorf("%s: %w", it.key, err)
			}
			return nil
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	return all, nil
}
