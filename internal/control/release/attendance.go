package release

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Attendance is what the heartbeats say about a release.
type Attendance struct {
	// Problem is the result of [Runner.Attended].
	Problem error
	// HasNoRunner means that [Runner.HasRunner] finds no process.
	HasNoRunner bool
	// Wait is the condition that a runner waits for, and WaitLeft the minimum time left. Wait is zero if no wait has a known end.
	Wait     message.Message
	WaitLeft time.Duration
	// Blocked is empty if the runner is dead.
	Blocked     timeline.Blocked
	Measurement lease.Measurement
}

// ReadAttendance reads the heartbeats of a release once. The result is zero if the release is over. If their
// document is damaged, the result has only that problem.
func (r *Runner) ReadAttendance(ctx context.Context, rec *record.Record) (Attendance, error) {
	if rec.State.Over() {
		return Attendance{}, nil
	}
	d, err := lease.Load(ctx, r.store, rec.Channel)
	if errors.Is(err, lease.ErrLost) {
		return Attendance{Problem: err}, nil
	} else if err != nil {
		return Attendance{}, err
	}
	missing := checkListHasRunner(d, rec, isHeartbeatRecent)
	a := Attendance{Problem: unlessNew(missing), HasNoRunner: missing != nil, Blocked: d.BlockedAt(rec.Revision, time.Now()), Measurement: d.MeasurementOf(rec)}
	a.Wait, a.WaitLeft = longestWait(d)
	return a, nil
}

func longestWait(d *lease.List) (what message.Message, left time.Duration) {
	if h := d.NewestHeartbeat(); h != nil && time.Since(h.At) > 2*lease.HeartbeatInterval && isHeartbeatRecent(h) {
		return timeline.SilentRunner.New(time.Since(h.At).Round(time.Second)), time.Until(h.At.Add(lease.HeartbeatTimeout))
	}
	for _, h := range d.Runners {
		if until := time.Until(h.Until); until > left {
			what, left = h.Wait, until
		}
	}
	return what, left
}
