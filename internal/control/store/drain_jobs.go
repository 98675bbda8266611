package store

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxJobRefreshInterval keeps a run of hours from filling the history with probes. A process usually
// reports the end of its runs without one.
const maxJobRefreshInterval = time.Minute

// awaitRunningJobs waits without a limit until the colour has finished its runs: a run may take hours,
// and that is no fault. The wait ends early if a process with a run stops answering. A forced drain does
// not wait here.
func (d *drain) awaitRunningJobs(ctx context.Context) error {
	op := d.op
	var running []fleet.Blocker
	findRuns := func(r *roster.Roster) []fleet.Blocker {
		running = fleet.SortBlockers(certificate.RunningJobBlockers(r.Roster, op.doc.Channel, d.color))
		return running
	}
	op.roster.WithLock(func(r *roster.Roster) { findRuns(r) })
	intervals := backoff.Policy{First: firstRefreshInterval(op), Max: maxJobRefreshInterval}.Start()
	for began, hasWarned := time.Now(), false; len(running) > 0 && !op.settings.Force; {
		if err := op.Await(ctx, waitJobRuns.New(message.Color(d.color)), intervals.Next(), findRuns); !isTimeout(err) {
			return err
		}
		if !hasWarned && time.Since(began) >= op.settings.Timeout {
			hasWarned = true
			op.Warn(textWaitsForJobs.New(fleet.DescribeAll(running), op.doc.Name, d.color))
		}
		if err := op.requestNewReports(ctx, noteProbeCounters.New(message.Color(d.color))); err != nil {
			return err
		}
	}
	return nil
}

// awaitFinishingJobs waits without a limit for the runs that an abort lets finish in the services, or in all services
// if there is none. Their processes report the end by themselves.
func awaitFinishingJobs(ctx context.Context, op *operation, color sdk.Color, services []string) error {
	for {
		err := op.withoutForce().Await(ctx, waitJobRuns.New(message.Color(color)), maxJobRefreshInterval, func(r *roster.Roster) []fleet.Blocker {
			return slices.DeleteFunc(fleet.SortBlockers(certificate.FinishingJobBlockers(r.Roster, op.doc.Channel, color)), func(b fleet.Blocker) bool {
				return op.settings.Force || len(services) > 0 && !slices.Contains(services, b.Service)
			})
		})
		switch {
		case errors.Is(err, sdk.ErrConflict): // such as zero, which ends the runs
			if err := op.reloadDocument(ctx); err != nil {
				return err
			}
		case !isTimeout(err):
			return err
		}
	}
}

// isTimeout reports whether a wait has ended only because of its limit.
func isTimeout(err error) bool {
	w, ok := errors.AsType[*WaitError](err)
	return ok && w.Cause == nil
}
