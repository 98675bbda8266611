package handover

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/pause"
)

// HeldError is returned by a step that waited until its timeout. It contains the blockers.
type HeldError struct {
	What  string // condition that the step waited for
	After time.Duration
	Holds []Hold
	Cause error // error of the last check, or why the context ended; nil if neither applies
}

// mostHolds is the maximum number of blockers in the text of an error.
const mostHolds = 20

// Error implements error.
func (e *HeldError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "waited %s for %s", e.After.Round(time.Millisecond), e.What)
	if e.Cause != nil {
		fmt.Fprintf(&b, " (%v)", e.Cause)
	}
	for i, h := range e.Holds {
		if i == mostHolds {
			fmt.Fprintf(&b, "\n  and %d more", len(e.Holds)-i)
			break
		}
		b.WriteString("\n  " + h.String())
	}
	return b.String()
}

// Unwrap returns the cause.
func (e *HeldError) Unwrap() error { return e.Cause }

// await calls look until it returns no blockers. It tolerates errors of look until the timeout,
// because Nacos or a broker may become available again.
func (h *Handover) await(ctx context.Context, what string, look func(context.Context) ([]Hold, error)) error {
	began := time.Now()
	limit, cancel := context.WithTimeout(ctx, h.cfg.timeout)
	defer cancel()
	var holds []Hold
	for {
		now, err := look(limit)
		if err == nil {
			holds = now
			if len(holds) == 0 {
				return nil
			}
		} else if isFinal(err) {
			return err
		}
		h.cfg.tell(Waiting{What: what, Holds: holds, Err: err})
		if h.cfg.rehearsed {
			return nil
		}
		if !pause.For(limit, h.cfg.poll) {
			if ctx.Err() != nil {
				err = context.Cause(ctx)
			}
			return &HeldError{What: what, After: time.Since(began), Holds: holds, Cause: err}
		}
	}
}

// askers is the maximum number of subscriptions that are read from the brokers at the same time.
const askers = 8

// ask reads the groups of each subscription from the brokers.
func (h *Handover) ask(ctx context.Context, items []item) ([][]Group, error) {
	all, errs := make([][]Group, len(items)), make([]error, len(items))
	var wg sync.WaitGroup
	turns := make(chan struct{}, askers)
	for i, it := range items {
		wg.Go(func() {
			turns <- struct{}{}
			defer func() { <-turns }()
			all[i], errs[i] = h.broker.Look(ctx, it.sub)
		})
	}
	wg.Wait()
	for i, err := range errs {
		if err != nil {
			return nil, fmt.Errorf("%s: %w", items[i].sub, err)
		}
	}
	return all, nil
}
