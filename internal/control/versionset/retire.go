package versionset

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/barrier"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// Retire removes a version set permanently. First it waits until no process has units on the set,
// and no process that has disappeared may have left some. If this takes longer than wait, Retire
// removes nothing, and the error is a [*HeldError] that names these processes.
//
// over contains the operator's knowledge about units of processes that have disappeared. The
// history records it.
func (l *Lines) Retire(ctx context.Context, name, set string, wait time.Duration, over Over) (*line.Line, error) {
	step, what, began := newRetireStep(set), message.Text(fmt.Sprintf("the last unit of work on version set %s to end", set)), time.Now()
	var now, next *line.Line
	var text, quiet string // quiet: the document for which the previous check found no units
	b := barrier.Barrier[fleet.Blocker]{
		Interval: func(waitState) time.Duration {
			return min(max(l.cfg.pollInterval, time.Since(began)/20), maxPollInterval)
		},
		Check: func(ctx context.Context) (_ []fleet.Blocker, err error) {
			if now, text, err = l.loadSeries(ctx, name); err != nil {
				return nil, err
			}
			all, err := l.Processes(ctx, now)
			if err != nil {
				return nil, err
			}
			all = slices.DeleteFunc(all, func(p Process) bool { return over.declaresUnitsEnded(&p, time.Now()) })
			if next, err = step.apply(now, highestRevision(all), l.store.Sign(step.description+over.String())); err != nil || next == now {
				return nil, err
			}
			return retireBlockers(all, now, set), nil
		},
		Blocked: func(s waitState) error { quiet = ""; l.emitBlockersIfChanged(now, what, s); return nil },
	}
	for {
		b.Limit = wait - time.Since(began)
		switch end, err := b.Wait(ctx); {
		case err != nil || next == now:
			return now, err
		case len(end.Blockers) > 0:
			return now, newWaitError(now, what, time.Since(began), end.Blockers, end.Cause)
		case quiet == text:
			if err := l.publishDocument(ctx, next, text); err != nil {
				return now, err
			}
			return next, l.awaitConverged(ctx, next)
		}
		quiet = text // a process that has just begun a unit may not have reported it yet
		delay, err := l.firstReportDelay(ctx)
		if err != nil {
			return now, err
		}
		l.cfg.emitEvent(store.Settling{Channel: "line " + name, What: message.Text("delay before the second check"), For: delay})
		if !pause.For(ctx, delay) {
			return now, newWaitError(now, what, time.Since(began), nil, context.Cause(ctx))
		}
	}
}

// maxPollInterval is the longest interval between two checks during a long wait.
const maxPollInterval = 10 * time.Second

// firstReportDelay returns how long a process may take to send its first report.
func (l *Lines) firstReportDelay(ctx context.Context) (time.Duration, error) {
	if l.cfg.firstReportDelay >= 0 {
		return l.cfg.firstReportDelay, nil
	}
	ix, err := l.store.Index(ctx)
	if err != nil {
		return 0, err
	}
	return ix.Settings.Jitter() + 2*time.Second, nil
}
