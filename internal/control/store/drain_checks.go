package store

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func matchAnyProcess(sdk.Identity) bool { return true }

// drainCheck is a round of reports without work of a colour in flight.
type drainCheck struct {
	checkedAt   time.Time
	startCounts map[string]certificate.StartCounts
}

// recordFirstDrainCheck records the last reports as the first drain check, if they show no work of the
// colour in flight. All processes must follow a document in which the colour gets no new requests.
// An earlier round stays valid if no work has started since, so the time between the rounds can
// overlap the move of consumer groups and jobs.
func (d *drain) recordFirstDrainCheck() {
	op, color := d.op, d.color
	op.roster.WithLock(func(r *roster.Roster) {
		first, name := d.firstCheck, op.doc.Name
		switch {
		case len(r.RoutedInFlightBlockers(name, color))+len(op.forcedWaits) > 0:
			d.firstCheck = nil
		case first == nil || len(certificate.NewRoutedWorkBlockers(r.Roster, name, color, first.startCounts)) > 0:
			d.firstCheck = &drainCheck{time.Now(), certificate.CollectStartCounts(r.Roster, name, color, matchAnyProcess)}
		}
	})
}

// timeUntilSecondDrainCheck returns the remaining time between the drain checks.
func (d *drain) timeUntilSecondDrainCheck() time.Duration {
	op := d.op
	if d.firstCheck == nil {
		return op.maxCallTransitTime()
	}
	return op.maxCallTransitTime() - time.Since(d.firstCheck.checkedAt).Truncate(100*time.Millisecond)
}

// awaitTwoDrainChecks waits until two rounds of new reports show no work of the colour in flight, and no
// work has started between them. The time of WithSettle passes between the rounds.
//
// Stray requests do not count: callers without the SDK send them until the colour is out. The
// certificate waits for them after that.
func (d *drain) awaitTwoDrainChecks(ctx context.Context, limit time.Duration) error {
	op, color := d.op, d.color
	elapsed := op.store.Documents().StartStopwatch()
	name := op.doc.Name
	for {
		if err := awaitNoRequestsInFlight(ctx, op, color, limit-elapsed()); err != nil {
			return err
		}
		var before map[string]certificate.StartCounts
		op.roster.WithLock(func(r *roster.Roster) {
			before = certificate.CollectStartCounts(r.Roster, name, color, matchAnyProcess)
		})
		d.recordFirstDrainCheck()
		if err := op.Delay(ctx, msgBetweenDrainChecks.New(), d.timeUntilSecondDrainCheck()); err != nil {
			return err
		}
		if err := op.requestNewReports(ctx, noteProbeZero.New(message.Color(color))); err != nil {
			return err
		}
		var blockers []fleet.Blocker
		op.roster.WithLock(func(r *roster.Roster) {
			blockers = append(fleet.SortBlockers(r.RoutedInFlightBlockers(name, color)), fleet.SortBlockers(certificate.NewRoutedWorkBlockers(r.Roster, name, color, before))...)
		})
		if len(blockers) == 0 {
			d.checksEndedAt, d.countsAtSecondCheck = time.Now(), before
		}
		if len(blockers) == 0 || len(op.forcedWaits) > 0 {
			return nil
		}
		d.firstCheck = nil
		op.settings.emit(Restarted{Channel: name, What: waitDrainCheck.New(message.Color(color)), Why: blockers})
		if elapsed() >= limit && !op.settings.Force {
			return &WaitError{Channel: name, What: waitFinishWork.New(message.Color(color)), Revision: op.doc.Revision, After: elapsed(), Holds: blockers}
		}
	}
}

// A process reports only its first changes within a revision by itself, so its last report may show
// work that has ended. These are the limits of the wait before all processes are asked again.
const (
	minRefreshInterval = time.Second
	maxRefreshInterval = 15 * time.Second
)

// firstRefreshInterval leaves room for the random delay of the reports, so that a large fleet is
// asked rarely.
func firstRefreshInterval(op *operation) time.Duration {
	jitter := time.Duration(op.doc.Release.Jitter)
	if jitter == 0 { // the settings for all processes apply
		return maxRefreshInterval
	}
	return min(minRefreshInterval+3*jitter, maxRefreshInterval)
}

// awaitNoRequestsInFlight waits until no process has work of the colour in flight. It asks for new
// reports when the current ones may be outdated.
func awaitNoRequestsInFlight(ctx context.Context, op *operation, color sdk.Color, limit time.Duration) error {
	elapsed := op.store.Documents().StartStopwatch()
	intervals := backoff.Policy{First: firstRefreshInterval(op), Max: maxRefreshInterval}.Start()
	for {
		wait := min(intervals.Next(), limit-elapsed())
		isLast := wait >= limit-elapsed()
		sub := op
		if !isLast {
			sub = op.withoutForce()
		}
		err := sub.Await(ctx, waitSilent.New(message.Color(color)), wait, func(r *roster.Roster) []fleet.Blocker {
			return append(fleet.SortBlockers(r.ConvergenceBlockers(toFleetDocument(op.doc), op.RequiredProcesses)), fleet.SortBlockers(r.RoutedInFlightBlockers(op.doc.Name, color))...)
		})
		w, isWait := errors.AsType[*WaitError](err)
		if isWait {
			w.After = elapsed() // not only the last interval
		}
		if err == nil || isLast || !isWait || w.Cause != nil {
			return err
		}
		next, stepErr := transition.RequestReports(op.doc.Channel)
		if err := op.Publish(ctx, next, stepErr, noteProbeCounters.New(message.Color(color))); err != nil {
			return err
		}
	}
}
