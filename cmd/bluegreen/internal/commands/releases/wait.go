package releases

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// waitInterval is the time between two attempts of a command that waits for another release.
const waitInterval = 2 * time.Second

// isInUse reports whether an error goes away when another release ends.
func isInUse(err error) bool {
	isConflict := errors.Is(err, sdk.ErrConflict) && !errors.Is(err, release.ErrOvertaken)
	return errors.Is(err, record.ErrRuns) || isConflict || isClaimed(err)
}

// isClaimed reports whether the release of another channel has caused an error.
func isClaimed(err error) bool {
	rule, isRefused := errors.AsType[*transition.RuleError](err)
	return isRefused && rule.Rule == transition.RuleS3
}

// obstacle is why a command cannot begin now.
type obstacle struct {
	status.Contention

	refusal error
	next    string // the advice; "" if the refusal has one
	// isBrief means that it ends within a minute or two, so the command waits even without --wait.
	isBrief bool
}

// key returns a text that changes when the operator should be told again.
func (o *obstacle) key() string {
	parts := []string{fmt.Sprint(len(o.Waiting), o.isBrief), o.next}
	for i := range o.Holders {
		h := &o.Holders[i]
		if parts = append(parts, h.Channel, h.Release); h.IsStalled() {
			parts = append(parts, string(h.Status))
		}
	}
	if len(o.Holders) == 0 {
		parts = append(parts, o.refusal.Error())
	}
	return strings.Join(parts, "\n")
}

// waiting is the wait of one command for other releases.
type waiting struct {
	client   *session.Client
	store    *store.Store
	deadline time.Time
	logged   string // the key of the last obstacle in the log
}

func newWaiting(client *session.Client, s *store.Store, limit time.Duration) *waiting {
	return &waiting{client: client, store: s, deadline: time.Now().Add(limit)}
}

func (w *waiting) hasTimeLeft() bool { return time.Now().Before(w.deadline) }

// outlasts reports whether an error is an outage of Nacos, and the command may wait for its end.
func (w *waiting) outlasts(err error) bool {
	return errors.Is(err, documents.ErrUnavailable) && w.hasTimeLeft()
}

// pauseFor logs an obstacle and blocks until the next attempt. It returns the refusal when the time of --wait is over.
func (w *waiting) pauseFor(ctx context.Context, o *obstacle) error {
	limit, interval := "", waitInterval
	if !o.isBrief {
		limit, interval = " until "+message.Stamp(w.deadline)+" at the latest", min(interval, time.Until(w.deadline))
	}
	if w.client.IsDryRun || interval <= 0 {
		return w.explain(ctx, o)
	}
	if key := o.key(); key != w.logged {
		w.logged = key
		w.client.Out.Logf("waiting%s: %v\n", limit, w.explain(ctx, o))
		w.client.Activity.Set("waiting: "+o.refusal.Error(), 0)
	}
	if !pause.For(ctx, interval) {
		return w.explainInterruption(ctx, ctx.Err())
	}
	return nil
}

// explainInterruption replaces the error of a command that was interrupted in its wait. It returns other errors as they are.
func (w *waiting) explainInterruption(ctx context.Context, err error) error {
	if err == nil || ctx.Err() == nil || w.logged == "" {
		return err
	}
	return fmt.Errorf("the command was stopped while it waited for its turn: %w", context.Cause(ctx))
}

// explain returns the refusal with the releases in the way, the waiting jobs and the next command.
func (w *waiting) explain(ctx context.Context, o *obstacle) error {
	var lines strings.Builder
	status.AddForecasts(ctx, w.store, o.Holders)
	printer.WriteContention(&lines, &o.Contention)
	printer.WriteFact(&lines, "next", o.next)
	return fmt.Errorf("%w%s", o.refusal, strings.TrimSuffix("\n"+lines.String(), "\n"))
}

func findStalled(holders []status.Holder) *status.Holder {
	if i := slices.IndexFunc(holders, func(h status.Holder) bool { return h.IsStalled() }); i >= 0 {
		return &holders[i]
	}
	return nil
}

// isRollingBack reports whether there are releases in the way, and each is rolling back by itself.
func isRollingBack(holders []status.Holder) bool {
	return len(holders) > 0 && !slices.ContainsFunc(holders, func(h status.Holder) bool { return h.IsStalled() || !h.Record.IsInOwnRollback() })
}

// adviseToEnd returns the command that takes a release out of the way.
func adviseToEnd(h *status.Holder) string {
	if h.Record == nil {
		return fmt.Sprintf("bluegreen finish %s (when its operator is done)", h.Channel)
	}
	return fmt.Sprintf("bluegreen rollback %s %s (ends that release with its old code)", h.Channel, h.Release)
}
