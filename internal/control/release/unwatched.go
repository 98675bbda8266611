package release

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/baseline"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// This file keeps users off new code that nobody has accepted and nothing watches. Package record has the conditions.

// WithSuspensionAtEnd makes the last runner take the share from unaccepted code when [Runner.Run] is cancelled, or returns
// for [WithFailFast]. It is for a process that does not come back by itself.
func WithSuspensionAtEnd() Option { return optionFunc(func(r *Runner) { r.suspendsAtEnd = true }) }

// The time limits of a suspension.
const (
	// lastSuspensionTimeout applies after a signal. CI systems kill a cancelled job after 7 s or more.
	lastSuspensionTimeout = 5 * time.Second
	suspensionTimeout     = time.Minute
	// publishReserve is the part of both that the opening of a drained colour leaves for the publish and its hook.
	publishReserve = 2 * time.Second
)

// suspendIfStopped suspends a release that has just failed, if nobody is going to look at it. It reports whether it has
// changed the release.
func (s *session) suspendIfStopped(ctx context.Context, rec *record.Record) bool {
	if rec.State.Status != record.Failed || s.runner.controller != nil || s.triedRevision == rec.Revision {
		return false
	}
	s.triedRevision = rec.Revision
	isLastRunner := func() bool { return s.runner.suspendsAtEnd && s.runner.failsFast && s.Lease.IsOnlyRunner(ctx) }
	return (rec.HasUnansweredQuestion() || isLastRunner()) && s.suspend(ctx, rec, suspensionTimeout)
}

// suspendAtEnd suspends the release if no other runner is left. The heartbeat of this one must be gone, so that the last
// of several runners that end together sees none.
func (s *session) suspendAtEnd(ctx context.Context, last *record.Record) {
	limit := suspensionTimeout
	if ctx.Err() != nil {
		ctx, limit = context.WithoutCancel(ctx), lastSuspensionTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	rec, err := s.Load(ctx, last.Channel, nil)
	switch {
	case err != nil, isAnotherRelease(last, rec), !s.Lease.IsOnlyRunner(ctx):
	case rec.State.Status == record.Aborting:
		s.beginStoredAbort(ctx, rec)
	case rec.ReturnsOnTrial():
		s.interruptTrial(ctx, rec.WithMeasurementsOf(s.memory.Response))
	case s.suspend(ctx, rec, limit):
		s.enter(rec)
	}
}

// beginStoredAbort takes the share from the new code if the runner ends between the decision to abort and its first
// publish. The next runner does the rest of the abort.
func (s *session) beginStoredAbort(ctx context.Context, rec *record.Record) {
	ch, err := s.Rules(ctx, rec.Channel)
	if err != nil || !rec.State.Deployed || rec.HasPassedVerification() || !ch.IsActive() || ch.StageOf(rec.First()) <= sdk.Registered {
		return
	}
	if st, _ := s.readFleetInTime(ctx, rec, ch); len(rec.ServicesWithoutOldCode(st)) == 0 {
		s.reportFailedSuspension(rec, s.publishSuspension(ctx, rec, ch))
	}
}

// interruptTrial takes the share from a returning colour that has not passed its trial. The release stays in its step, and
// the next runner publishes that share again.
func (s *session) interruptTrial(ctx context.Context, rec *record.Record) {
	ch, err := s.Rules(ctx, rec.Channel)
	if err != nil || rec.Step().Kind != plan.Share || ch.Share.Of(rec.First()) == 0 || ch.Release.ByHand {
		return
	}
	if st, recent := s.readFleetInTime(ctx, rec, ch); rec.CanSecondColorServe(st, recent, clock.Now()) {
		s.reportFailedSuspension(rec, s.publishSuspension(ctx, rec, ch))
	}
}

// suspend stores a suspension in rec and publishes it, if users would not fare worse for it. It completes one that is only
// stored. It reports whether it has changed the release.
func (s *session) suspend(ctx context.Context, rec *record.Record, limit time.Duration) (isChanged bool) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	ch, err := s.Rules(ctx, rec.Channel)
	if err != nil || !rec.HasNewCodeWork(ch) {
		return false
	}
	st, recent := s.readFleetInTime(ctx, rec, ch)
	if !rec.WithMeasurementsOf(s.memory.Response).MayLeaveNewCode(st, recent, clock.Now()) {
		return false
	}
	if isChanged = !rec.IsSuspended(); isChanged {
		if err = s.Apply(ctx, rec, rec.Suspension()); err != nil {
			isChanged = errors.Is(err, sdk.ErrConflict)
		}
	}
	if err == nil {
		err = s.publishSuspension(ctx, rec, ch)
	}
	s.reportFailedSuspension(rec, err)
	return isChanged
}

// reportFailedSuspension tells people of an error, which may be nil. After a conflict, another process is in charge.
func (s *session) reportFailedSuspension(rec *record.Record, err error) {
	if err != nil && !errors.Is(err, sdk.ErrConflict) {
		s.Log.Warn(fmt.Sprintf("release: failed to take the share from %s; check the traffic with \"bluegreen status %s\"", rec.First(), rec.Channel), "error", err)
		s.Notifier.FailedMove(rec, sdk.Both(1).With(rec.First(), 0), err)
	}
}

// publishSuspension gives the old code all work. If that colour is drained already, callers get as much time to discover it
// as ctx leaves.
func (s *session) publishSuspension(ctx context.Context, rec *record.Record, ch *sdk.Channel) error {
	fenced := s.Fenced(rec)
	if old := rec.First().Other(); ch.StageOf(old) == sdk.Out {
		deadline, _ := ctx.Deadline()
		opening, cancel := context.WithDeadline(ctx, deadline.Add(-publishReserve))
		defer cancel()
		if _, err := fenced.OpenDeployed(opening, rec.Channel, old, store.Deployment{IsUnchanged: true}); err != nil && opening.Err() == nil {
			return err
		}
	}
	return fenced.Suspend(ctx, rec.Channel, rec.First())
}

// readFleetInTime is like [Runner.readFleet], but leaves most of the time of ctx for the move. If the read takes longer, as in a
// large channel, it returns the rules without processes, and the requests of the last snapshot.
func (s *session) readFleetInTime(ctx context.Context, rec *record.Record, ch *sdk.Channel) (*store.Status, baseline.Counts) {
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithTimeout(ctx, time.Until(deadline)/3)
	defer cancel()
	if st, recent, err := s.runner.readFleet(ctx, rec); err == nil && ctx.Err() == nil {
		return st, recent
	}
	return &store.Status{Channel: ch}, baseline.Sum(ch, s.counts, clock.Now())
}

// readFleet returns the processes of a release, and their newest requests.
func (r *Runner) readFleet(ctx context.Context, rec *record.Record) (*store.Status, baseline.Counts, error) {
	st, err := r.client().Fenced(rec).Status(ctx, rec.Channel)
	if err != nil {
		return nil, baseline.Counts{}, err
	}
	reports, _ := r.store.ChannelReports(ctx, st.Channel) // the readable ones show how users fare
	return st, baseline.Sum(st.Channel, counts.Read(rec.Channel, reports), clock.Now()), nil
}

// IsFaulty reports whether a program may roll a release back: [record.Record.IsFaulty] is true, or its last runner has left it
// before anybody has accepted the new code.
func (r *Runner) IsFaulty(ctx context.Context, rec *record.Record) bool {
	if rec.IsFaulty() {
		return true
	}
	_, isUnattended := errors.AsType[*UnattendedError](r.Attended(ctx, rec))
	if !isUnattended || rec.State.Status == record.Failed {
		return false
	}
	st, recent, err := r.readFleet(ctx, rec)
	return err == nil && rec.MayLeaveNewCode(st, recent, clock.Now())
}
