package release

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/clock"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// UnattendedError reports that no living process runs a release. The release makes no progress
// until an operator starts a process.
type UnattendedError struct {
	Channel, Release string
	// Last is the newest heartbeat; nil if all processes have exited cleanly, or if none has run the release.
	Last *lease.Heartbeat
	// Controller is the name in the plan's deploy.controller; "" if any process may run the release.
	Controller string

	isAborted bool // a runner would only wait for an operator
	isNew     bool // the release has just begun, so its runner may have no heartbeat yet
}

// Texts of an [UnattendedError].
var (
	textNoRunner        = message.Declare("runner.none", "no process runs release %s")
	textRunnerDead      = message.Declare("runner.dead", "no process runs release %s (last heartbeat: %s, %s)")
	hintCheckController = message.Declare("runner.check-controller", "check that the controller of %s is running")
	hintStartRunner     = message.Declare("runner.start-command", "to continue it: bluegreen run %s")
	hintAfterAbort      = message.Declare("runner.after-abort", "to end it: bluegreen rollback %s; to try again: retry, then run")
)

// Error returns the reason and the command that continues the release.
func (e *UnattendedError) Error() string { return e.Message().String() }

// Message returns the text of the error in the form that the panel translates.
func (e *UnattendedError) Message() message.Message {
	reason := textNoRunner.New(e.Release)
	if e.Last != nil {
		reason = textRunnerDead.New(e.Release, e.Last.By, message.Stamp(e.Last.At))
	}
	if e.Controller != "" {
		return message.Join(reason, hintCheckController.New(e.Controller))
	}
	if e.isAborted {
		return message.Join(reason, hintAfterAbort.New(e.Channel))
	}
	return message.Join(reason, hintStartRunner.New(e.Channel))
}

// Attended returns an [UnattendedError] if the process that ran the release is dead or has exited,
// and no other process has taken over. It returns nil if the release is over, or if it has just begun and has
// no heartbeat yet. At the first read of a store, the age of a heartbeat depends on the clocks of both processes.
func (r *Runner) Attended(ctx context.Context, rec *record.Record) error {
	return unlessNew(r.checkHasRunner(ctx, rec, isHeartbeatRecent))
}

// unlessNew returns nil for the [UnattendedError] of a release that has just begun.
func unlessNew(err error) error {
	if unattended, ok := errors.AsType[*UnattendedError](err); ok && unattended.isNew {
		return nil
	}
	return err
}

// HasRunner reports whether a process with a recent heartbeat runs the release.
func (r *Runner) HasRunner(ctx context.Context, rec *record.Record) (bool, error) {
	err := r.checkHasRunner(ctx, rec, isHeartbeatRecent)
	if _, unattended := errors.AsType[*UnattendedError](err); unattended {
		return false, nil
	}
	return err == nil, err
}

func isHeartbeatRecent(h *lease.Heartbeat) bool { return time.Since(h.At) <= lease.HeartbeatTimeout }

func (r *Runner) checkHasRunner(ctx context.Context, rec *record.Record, lives func(*lease.Heartbeat) bool) error {
	if rec.State.Over() {
		return nil
	}
	d, err := lease.Load(ctx, r.store, rec.Channel)
	if err != nil {
		return err
	}
	return checkListHasRunner(d, rec, lives)
}

func checkListHasRunner(d *lease.List, rec *record.Record, lives func(*lease.Heartbeat) bool) error {
	unattended := &UnattendedError{Channel: rec.Channel, Release: rec.Release(), isAborted: rec.State.Status == record.Aborted}
	if c := rec.ParsedPlan().Deploy.Controller; c != nil {
		unattended.Controller = c.Name
	}
	if d.Release != rec.Release() {
		unattended.isNew = time.Since(rec.Since) <= lease.HeartbeatTimeout
		return unattended
	}
	for i := range d.Runners {
		if lives(&d.Runners[i]) {
			return nil
		}
	}
	unattended.Last = d.NewestHeartbeat()
	return unattended
}

// inputReadTimeout is how long a living runner may take to read the input of an operator.
const inputReadTimeout = 10 * time.Second

// AwaitTaken blocks until a process has read the present state of the release, which an operator
// has changed with [Runner.Submit]. It returns an [UnattendedError] if no process reads it.
func (r *Runner) AwaitTaken(ctx context.Context, rec *record.Record) error {
	for began := time.Now(); ; {
		err := r.checkHasRunner(ctx, rec, func(h *lease.Heartbeat) bool { return h.Revision >= rec.Revision })
		_, isUnattended := errors.AsType[*UnattendedError](err)
		if !isUnattended || time.Since(began) >= inputReadTimeout {
			return err
		}
		if now, err := r.Get(ctx, rec.Channel); err == nil && now.Revision > rec.Revision {
			return nil
		}
		if err := clock.Sleep(ctx, min(r.pollInterval, time.Second)); err != nil {
			return err
		}
	}
}

// interruptionTimeout limits the reads of an interrupted runner, and then its messages. CI systems kill a
// cancelled job after about ten seconds.
const interruptionTimeout = 3 * time.Second

// AnnounceInterruption returns a text for the operator after the context of [Runner.Run] has ended: where the
// traffic is, whether another process watches it, and how to go on. If no runner is left, it also tells the
// receivers of the plan. It works although ctx has ended.
func (r *Runner) AnnounceInterruption(ctx context.Context, channel string) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), interruptionTimeout)
	defer cancel()
	rec, err := r.Get(ctx, channel)
	if err != nil {
		return fmt.Sprintf("the state of the release is unknown, and it may be left without a runner: %v\nnext: bluegreen status %s", err, channel)
	}
	in := timeline.Input{Now: time.Now(), IsUnattended: true}
	if ch, err := r.client().Rules(ctx, channel); err == nil {
		in.Status = &store.Status{Channel: ch}
	}
	t := timeline.Of(rec, in)
	state := fmt.Sprintf("release %s is %s", rec.Release(), t.State)
	if rec.State.Over() {
		return state
	}
	state += " at " + t.Position()
	traffic := cmp.Or(t.Traffic.String(), "the traffic split is unknown")
	if hasRunner, _ := r.HasRunner(ctx, rec); hasRunner || r.isRunByController(rec) { // after an error, a needless message is better than none
		return fmt.Sprintf("%s; %s\nanother process continues the release", state, traffic)
	}
	why, warning := "the last runner was interrupted: no process runs the release, so nothing watches the traffic", "nothing watches the traffic now\n"
	if in.Status != nil && rec.IsSuspended() && !rec.HasNewCodeWork(in.Status.Channel) {
		why, warning = "the last runner was interrupted, and has given all requests to the old code", ""
	}
	r.newNotifier(r.client()).Unattended(rec, why+"; "+traffic, t, interruptionTimeout)
	return fmt.Sprintf("%s; %s\n%snext: %s", state, traffic, warning, t.Next.Text(channel))
}
