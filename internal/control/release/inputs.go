package release

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Get returns the channel's release. The error wraps [record.ErrNoRelease] if the channel never had one.
func (r *Runner) Get(ctx context.Context, channel string) (*record.Record, error) {
	return r.client().Load(ctx, channel, nil)
}

// Possible returns the result of the function [Possible] for the present state of the record's channel.
func (r *Runner) Possible(ctx context.Context, rec *record.Record) []record.Input {
	st, _ := r.store.Status(ctx, rec.Channel) // without it, the record alone decides
	return record.Possible(rec, st)
}

// Submit applies the input of an operator to a release. The error wraps [record.ErrIllegal] if the present
// state does not accept the input.
func (r *Runner) Submit(ctx context.Context, channel string, in record.Input, why string) (*record.Record, error) {
	if !slices.Contains(record.OperatorInputs, in) {
		return nil, textNoSuchCommand.NewError(in, record.ErrIllegal)
	}
	for {
		rec, displaced, err := r.loadForInput(ctx, channel)
		if err != nil {
			return nil, err
		}
		if isAnswered, err := answerAfterOwnRollback(rec, in); isAnswered {
			return rec, err
		}
		change := record.Change{Input: in, Why: message.Text(why)}
		if in == record.Rollback && r.isUnasked {
			if change.Event = rec.UnaskedRollbackEvent(); rec.IsInOwnRollback() && rec.State.Status != record.Failed {
				return rec, nil
			}
		}
		err = checkExpectedRevision(rec, r.expectedRevision, in)
		if err == nil {
			err = r.prepareInput(ctx, rec, in)
		}
		if err == nil && displaced != nil {
			err = r.addToArchive(ctx, displaced)
		}
		if err == nil && rec.State.Status == record.Completed {
			back := rec.Course() // only a rollback follows a completed release
			back.Back = true
			err = r.client().Fenced(rec).With(store.WithCourse(back)).Reserve(ctx, channel)
		}
		if err != nil {
			return rec, err
		}
		r.reader().RecordLaterOutages(ctx, rec)
		if err = r.client().Apply(ctx, rec, change); !errors.Is(err, sdk.ErrConflict) {
			return rec, err
		}
	}
}

// prepareInput returns an error if the release does not accept an input. It writes nothing.
func (r *Runner) prepareInput(ctx context.Context, rec *record.Record, in record.Input) error {
	if err := rec.CheckInput(in, nil); err != nil {
		return withPossibleCommands(err, rec.Channel, record.Offered(r.Possible(ctx, rec)))
	}
	switch in {
	case record.Abort:
		if rec.EndsWithAbort() {
			if st, err := r.client().Fenced(rec).Status(ctx, rec.Channel); err == nil { // without it, the end waits for all services
				rec.RecordDownOnWayBack(st)
			}
		}
		return r.reader().CheckAbortPossible(ctx, rec)
	case record.Retry:
		ch, err := r.client().Rules(ctx, rec.Channel)
		if err == nil {
			rec.RewindToLastShare(ch)
		}
		return err
	case record.Rollback:
		if r.abortsWithoutReports(ctx, rec) {
			return nil
		}
		st, err := r.client().Fenced(rec).Status(ctx, rec.Channel)
		if err != nil {
			return err
		}
		if err := rec.CheckInput(in, st); err != nil {
			return err
		}
		if rec.State.Status == record.Completed && len(st.HeldBy) > 0 { // first, because that release may be changing the versions
			return textServicesHeld.NewError(rec.Channel, record.ErrRuns, st.HeldBy[0])
		}
		if err := r.refuseDrift(ctx, rec, st); err != nil {
			return err
		}
		if rec.State.ReturnsFirstColor() || rec.State.RestoresSecondColor() { // the input continues these steps, as a retry does
			rec.RewindToLastShare(st.Channel)
		}
		rec.ChooseRollback(st)
		return r.prepareConfigRollback(ctx, rec)
	}
	return nil
}

// withPossibleCommands adds the possible commands to the refusal of an input.
func withPossibleCommands(err error, channel string, possible []record.Input) error {
	if len(possible) == 0 {
		return err
	}
	commands := make([]string, len(possible))
	for i, in := range possible {
		commands[i] = fmt.Sprintf("\"bluegreen %s %s\"", in, channel)
	}
	return textPossibleNow.NewError(err, strings.Join(commands, ", "))
}

// abortsWithoutReports reports whether a rollback begins its abort before it reads the processes, because that
// would take long. If the old code turns out to be gone, [session.rerouteRollback] deploys it.
func (r *Runner) abortsWithoutReports(ctx context.Context, rec *record.Record) bool {
	if phase := rec.Step().Phase; phase != plan.Ramping && phase != plan.Verifying || rec.State.SkipsDelays() {
		return false
	}
	ch, err := r.client().Rules(ctx, rec.Channel)
	isLarge := err == nil && reporting.IsLarge(ch)
	return isLarge && ch.Share.Of(rec.First()) > 0 && ch.StageOf(rec.First().Other()) != sdk.Out
}

// MovedError reports that an input was refused because it was decided on an earlier revision of the
// release, see [WithDecidedOn].
type MovedError struct {
	Channel string
	At      int64           // the revision that the decision was based on
	Since   []record.Change // the changes after it, as far as the log contains them
}

// Error lists the changes since the decision.
func (e *MovedError) Error() string {
	texts := make([]string, len(e.Since))
	for i, c := range e.Since {
		texts[i] = c.String()
	}
	return fmt.Sprintf("release of %s has changed since revision %d: %s", e.Channel, e.At, strings.Join(texts, "; "))
}

// checkExpectedRevision returns a [MovedError] if the input was decided on another revision than the record's.
// If at is 0, it accepts any revision.
func checkExpectedRevision(rec *record.Record, at int64, in record.Input) error {
	if at == 0 || at == rec.Revision {
		return nil
	}
	var since []record.Change
	for _, c := range rec.Log {
		if c.Revision > at {
			since = append(since, c)
		}
	}
	byItself := len(since) > 0 && !slices.ContainsFunc(since, func(c record.Change) bool {
		return !slices.Contains([]record.Input{record.Done, record.Elapsed, record.Fail, record.Shift}, c.Input)
	})
	if byItself && slices.Contains([]record.Input{record.Pause, record.Abort, record.Rollback}, in) { // they still mean the same one step later, and must not come too late
		return nil
	}
	return &MovedError{Channel: rec.Channel, At: at, Since: since}
}

// ErrNoReason is wrapped by the error for an override without a reason.
var ErrNoReason = message.Declare("run.reason-required", "an override needs a reason").NewError()

// Override disables a gate for the present step only. If the gate has already stopped the step, the
// step needs a [record.Retry] as well. The error wraps [ErrNoReason] if why is empty and [record.ErrIllegal] if
// the step has no such gate.
func (r *Runner) Override(ctx context.Context, channel, gate, why string) (*record.Record, error) {
	if strings.TrimSpace(why) == "" {
		return nil, message.AboutGate.NewError(gate, ErrNoReason)
	}
	for {
		rec, err := r.client().Load(ctx, channel, nil)
		if err != nil {
			return nil, err
		}
		if err := cmp.Or(checkExpectedRevision(rec, r.expectedRevision, record.Override), rec.CheckMayRun()); err != nil {
			return rec, err
		}
		if names := rec.Gates(); !slices.Contains(names, gate) {
			return nil, textNoSuchGate.NewError(record.Override, record.ErrIllegal, rec.Step(), gate, names)
		}
		if rec.IsOverridden(gate) {
			return rec, nil
		}
		rec.Overrides = append(rec.Overrides, record.Overridden{Gate: gate, By: r.author, Why: record.TruncateReason(why), At: clock.Now()})
		if err = r.client().Apply(ctx, rec, record.Change{Input: record.Override, Why: message.Text("gate " + gate + ": " + why)}); !errors.Is(err, sdk.ErrConflict) {
			return rec, err
		}
	}
}

// Abort aborts the channel's release and blocks until the abort is complete. Its first publish
// sends all new requests to the colour with the old code and does not wait for any process. Abort
// needs no other process that runs the release, and it continues an abort that is in progress. If
// it returns an error after the release has become aborting, the error describes the remaining
// work; call Abort again to finish it.
func (r *Runner) Abort(ctx context.Context, channel, why string) (*record.Record, error) {
	rec, err := r.Submit(ctx, channel, record.Abort, why)
	if rec != nil && errors.Is(err, record.ErrIllegal) && rec.State.Status == record.Aborting {
		err = nil
	}
	if err != nil || rec.HasOwnRollback() && rec.State.Status != record.Aborting {
		return rec, err
	}
	return r.finishAbort(ctx, rec)
}

// finishAbort executes an [record.Abort] that the record has taken. If the release has not changed the
// channel yet, the abort ends the release.
func (r *Runner) finishAbort(ctx context.Context, rec *record.Record) (*record.Record, error) {
	s := r.newSession(rec.Channel)
	defer s.Notifier.Close()
	announce := func(*record.Record) {}
	if !r.isRunByController(rec) { // the variables that the plan of a controller names are those of the controller
		var finish func(*record.Record)
		announce, finish = s.Notifier.UnlessRunnerDoes(ctx, rec, s.Lease, r.pollInterval)
		defer func() { finish(rec) }()
	}
	defer s.Lease.StartHeartbeats(ctx)()
	s.reportedRevision = rec.Revision
	for began := rec.State; ; {
		s.enter(rec)
		announce(rec)
		if rec.State.Status != began.Status || rec.State.ReturnsFirstColor() != began.ReturnsFirstColor() || rec.State.Over() {
			return rec, nil
		}
		if r.controller != nil {
			if err := r.controller.Check(rec); err != nil {
				return rec, err
			}
		}
		err := s.attemptAbort(ctx)
		if err != nil {
			return rec, err
		}
		if rec, err = s.Load(ctx, rec.Channel, rec); err != nil {
			return rec, err
		}
	}
}

// attemptAbort does the work for the present state once. Unlike [session.executeState], it returns its failure.
func (s *session) attemptAbort(ctx context.Context) error {
	rec := s.record
	result := s.execute(ctx, s.UnwatchedWork(rec))
	switch in := result.Input; {
	case in == record.Reload:
		return context.Cause(ctx)
	case in == record.Fail, in == record.GateBad:
		if rec.State.Status == record.Aborting {
			_ = s.Apply(ctx, rec, s.newChange(result)) // the caller gets the failure in any case
		}
		return textReleaseStopped.NewError(rec.Channel, rec.State.Status.Message(), cmp.Or(result.Err, message.Error(result.Why, nil)))
	case in == record.AbortTooLate && !rec.State.SkipsDelays():
		return errors.Join(result.Err, s.Apply(ctx, rec, s.newChange(result)))
	}
	s.AddFacts(ctx, rec, result.Input)
	return ignoreConflict(s.Apply(ctx, rec, s.newChange(result)))
}

// AbortByHand takes all traffic from the result of [record.ColorToAbort], and returns its certificate. If the
// other colour is drained already, it is opened first.
func (r *Runner) AbortByHand(ctx context.Context, ch *sdk.Channel, color sdk.Color) (*store.Certificate, error) {
	s := r.store.With(store.WithCourse(store.Course{IsWaived: func(_ string, c sdk.Color) bool { return c == color }}))
	if ch.StageOf(color.Other()) == sdk.Out {
		if _, err := s.OpenDeployed(ctx, ch.Name, color.Other(), store.Deployment{IsUnchanged: true}); err != nil {
			return nil, err
		}
	}
	return s.Abort(ctx, ch.Name, color, false)
}

// Abandon ends the channel's release in any state, and calls [store.Store.Abandon]. It is for a
// [Controller] that has replaced the code of both colours without the steps of the release. An
// abandoned release cannot be rolled back. After an error, the caller must call Abandon again.
func (r *Runner) Abandon(ctx context.Context, channel, why string) error {
	rec, err := r.client().Load(ctx, channel, nil)
	if err != nil && !errors.Is(err, record.ErrNoRelease) {
		return err
	}
	if rec != nil && !rec.State.Over() {
		rec.Revision++
		rec.Since = clock.Now()
		why = record.TruncateReason(why)
		rec.Log = append(rec.Log, record.Change{Revision: rec.Revision, At: rec.Since, By: r.author, Input: record.Abandon, Why: message.Text(why), Step: rec.Step().String(), Event: record.StepEvent(rec.Step()), Status: record.GivenUp})
		if rec.State, _, err = rec.Next(record.Abandon); err != nil {
			return err
		}
		rec.State.Why = why
		rec.Code = sdk.Both(record.ColorCode{Runs: record.UnknownCode, Wants: record.UnknownCode})
		if err := r.client().Save(ctx, rec); err != nil {
			return err
		}
	}
	if _, err := r.store.Abandon(ctx, channel); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	return nil
}

// ReadDeadLetters adds the dead letters that the processes report now to [record.Record.Facts]. It stores nothing.
func (r *Runner) ReadDeadLetters(ctx context.Context, rec *record.Record) {
	r.reader().ReadDeadLetters(ctx, rec)
}
