package release

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// rollBackIfDue stores the rollback of a release that a gate has just aborted. It reports whether the release has changed.
// It decides once: an operator who has been called must not find that the runner deploys after all.
func (s *session) rollBackIfDue(ctx context.Context, rec *record.Record) bool {
	if rec.State.Status != record.Aborted || !rec.IsOwnRollbackDue() || s.triedRevision == rec.Revision {
		return false
	}
	s.triedRevision = rec.Revision
	err := s.storeOwnRollback(ctx, new(*rec))
	if err != nil && !errors.Is(err, sdk.ErrConflict) && ctx.Err() == nil {
		s.Log.Warn(fmt.Sprintf("release: the rollback needs an operator, because %v", err), "channel", rec.Channel)
		return false
	}
	return true
}

func (s *session) storeOwnRollback(ctx context.Context, rec *record.Record) error {
	if err := s.CheckMayDeploy(rec); err != nil {
		return err
	}
	st, err := s.Fenced(rec).Status(ctx, rec.Channel)
	if err != nil {
		return err
	}
	rec.ChooseRollback(st)
	if obstacle := rec.ObstacleToOwnRollback(st); !obstacle.IsZero() {
		return message.Error(obstacle, nil)
	}
	if err := s.runner.prepareConfigRollback(ctx, rec); err != nil {
		return err
	}
	return s.Apply(ctx, rec, record.OwnRollback())
}

// ErrRollingBack is wrapped by the error for a release that can begin as soon as the last one has rolled back by itself.
// That error also wraps [record.ErrRuns].
var ErrRollingBack = message.Declare("release.rolls-back-by-itself", "it is rolling back by itself, and the next release can begin after that").NewError()

var (
	textAwaitsRollback  = message.Declare("run.awaits-rollback", "channel %s: %w: %s; %w")
	textRetryRolledBack = message.Declare("run.retry-rolled-back",
		"channel %s: retry: %w: release %s has gone back to the old code; to release the same versions again: bluegreen apply FILE %s")
)

// checkNotRollingBack returns [ErrRollingBack] while a runner executes the own rollback of a release, which may be nil.
func (r *Runner) checkNotRollingBack(ctx context.Context, last *record.Record) error {
	if last == nil || !last.IsInOwnRollback() || last.State.Status != record.Running || r.Attended(ctx, last) != nil {
		return nil
	}
	return textAwaitsRollback.NewError(last.Channel, record.ErrRuns, last.Release(), ErrRollingBack)
}

// explainConflict returns [ErrRollingBack] in place of a conflict with the start of an own rollback, and err otherwise.
func (r *Runner) explainConflict(ctx context.Context, channel string, err error) error {
	if !errors.Is(err, sdk.ErrConflict) {
		return err
	}
	last, _ := r.client().Load(ctx, channel, nil) // without it, the conflict stays
	return cmp.Or(r.checkNotRollingBack(ctx, last), err)
}

// answerAfterOwnRollback returns the result of a command that expects an aborted release, and comes after its own rollback
// has begun. isAnswered is false if the release must take the input.
func answerAfterOwnRollback(rec *record.Record, in record.Input) (isAnswered bool, err error) {
	switch {
	case !rec.HasOwnRollback():
		return false, nil
	case in == record.Abort, in == record.GiveUp: // they ask for less than the runner does
		return true, nil
	case in == record.Retry && rec.State.Status != record.Failed:
		return true, textRetryRolledBack.NewError(rec.Channel, record.ErrIllegal, rec.Release(), rec.RepeatFlags())
	}
	return false, nil
}
