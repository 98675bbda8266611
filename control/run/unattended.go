package run

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
)

// UnattendedError reports that no living process runs a release. The release makes no progress
// until an operator starts a process.
type UnattendedError struct {
	Channel, Release string
	// Last is the newest heartbeat; nil if all processes have exited cleanly.
	Last *Heartbeat
	// Unknown means that no process with heartbeats has run the release. A process of an earlier
	// version, which writes no heartbeats, may run it.
	Unknown bool
	// Controller is the name in the plan's deploy.controller; "" if any process may run the release.
	Controller string

	isAborted bool // a runner would only wait for an operator
}

// Texts of an [UnattendedError].
var (
	textNoRunner        = message.Declare("runner.none", "no process runs release %s")
	textRunnerUnknown   = message.Declare("runner.unknown", "no process has a heartbeat for release %s, but a process of an earlier version may run it")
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
	switch {
	case e.Unknown:
		reason = textRunnerUnknown.New(e.Release)
	case e.Last != nil:
		reason = textRunnerDead.New(e.Release, e.Last.By, e.Last.At.Format(time.RFC3339))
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
// and no other process has taken over. It returns nil if the release is over, or if a process of an
// earlier version may run it. The age of a heartbeat is measured with the clock of this process.
func (r *Runner) Attended(ctx context.Context, rec *Record) error {
	err := r.checkHasRunner(ctx, rec, isHeartbeatRecent)
	if unattended, ok := errors.AsType[*UnattendedError](err); ok && unattended.Unknown {
		return nil
	}
	return err
}

// HasRunner reports whether a process with a recent heartbeat runs the release. Processes of earlier
// versions have no heartbeat.
func (r *Runner) HasRunner(ctx context.Context, rec *Record) (bool, error) {
	err := r.checkHasRunner(ctx, rec, isHeartbeatRecent)
	if _, unattended := errors.AsType[*UnattendedError](err); unattended {
		return false, nil
	}
	return err == nil, err
}

func isHeartbeatRecent(h *Heartbeat) bool { return time.Since(h.At) <= heartbeatTimeout }

func (r *Runner) checkHasRunner(ctx context.Context, rec *Record, lives func(*Heartbeat) bool) error {
	if rec.State.Over() {
		return nil
	}
	d, err := r.loadRunners(ctx, rec.Channel)
	if err != nil {
		return err
	}
	unattended := &UnattendedError{Channel: rec.Channel, Release: rec.Release(), Unknown: d.Release != rec.Release(), isAborted: rec.State.Status == Aborted}
	if c := rec.plan.Deploy.Controller; c != nil {
		unattended.Controller = c.Name
	}
	if !unattended.Unknown {
		for i := range d.Runners {
			if lives(&d.Runners[i]) {
				return nil
			}
		}
		unattended.Last = d.newestHeartbeat()
	}
	return unattended
}

// inputReadTimeout is how long a living runner may take to read the input of an operator.
const inputReadTimeout = 10 * time.Second

// AwaitTaken blocks until a process has read the present state of the release, which an operator
// has changed with [Runner.Submit]. It returns an [UnattendedError] if no process reads it.
func (r *Runner) AwaitTaken(ctx context.Context, rec *Record) error {
	for began := time.Now(); ; {
		err := r.checkHasRunner(ctx, rec, func(h *Heartbeat) bool { return h.Revision >= rec.Revision })
		unattended, isUnattended := errors.AsType[*UnattendedError](err)
		if !isUnattended || unattended.Unknown || time.Since(began) >= inputReadTimeout {
			return err
		}
		if now, err := r.Get(ctx, rec.Channel); err == nil && now.Revision > rec.Revision {
			return nil
		}
		if err := sleep(ctx, min(r.pollInterval, time.Second)); err != nil {
			return err
		}
	}
}
