package store

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/store/certificate"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// setDeadline withdraws the colour in the next document. It keeps a deadline that is already published.
func setDeadline(op *operation, next *sdk.Channel, color sdk.Color) {
	now := time.Now()
	next.Drains = transition.WithDrain(next, color, sdk.Drain{By: op.settings.Author, Since: now, Deadline: now.Add(op.settings.AbortLimit)})
}

// withdrawal is the drain of a colour that has a deadline. Several operations may run the same one: each
// accepts the publishes of the others.
type withdrawal struct {
	*drain
	deadline time.Time       // by the local clock
	openWork []fleet.Blocker // the blockers of the last check that count only until the deadline
}

func (d *drain) newWithdrawal() *withdrawal {
	left := min(time.Until(d.op.doc.Drains.Of(d.color).Deadline), d.op.doc.TimeToDeadline(d.color))
	if d.op.settings.Force {
		left = min(left, d.op.settings.Timeout)
	}
	return &withdrawal{drain: d, deadline: time.Now().Add(left)}
}

// awaitWithdrawalInForce waits until all processes have converged; for those of the withdrawn colour only
// until the deadline. It publishes nothing.
func (d *drain) awaitWithdrawalInForce(ctx context.Context) error {
	op, w, doc := d.op, d.newWithdrawal(), toFleetDocument(d.op.doc)
	for elapsed := op.store.Documents().StartStopwatch(); ; {
		err := op.Await(ctx, waitConverged.New(), op.settings.Timeout-elapsed(), func(r *roster.Roster) []fleet.Blocker {
			waived := doc
			waived.Channel = doc.Clone()
			waived.Waived = op.waiveFaultyServices(r, op.isInterchangeable).Waived
			found := certificate.CheckWithdrawalConverged(r.Roster, waived, d.color, op.RequiredProcesses)
			if w.openWork = found.UntilDeadline; time.Now().Before(w.deadline) {
				return fleet.SortBlockers(slices.Concat(found.Firm, found.UntilDeadline))
			}
			return fleet.SortBlockers(found.Firm)
		})
		if err == nil {
			break
		}
		if err := w.acceptOtherPublish(ctx, err); err != nil {
			return err
		}
	}
	if len(w.openWork) > 0 {
		op.Warn(textStopUnconfirmed.New(fleet.DescribeAll(w.openWork)))
	}
	return nil
}

// maxBrokerWait limits the search for consumers without the SDK, because users may wait for the old code.
const maxBrokerWait = 3 * time.Second

// FinishWithdrawal takes a withdrawn colour out and certifies it. It waits for the colour until the
// published deadline, and for all other processes within the store's limit.
func (d *drain) FinishWithdrawal(ctx context.Context) (*Certificate, error) {
	op, w := d.op, d.newWithdrawal()
	earlier := w.currentCertificate(ctx)
	if err := w.takeOutByDeadline(ctx); err != nil {
		return nil, err
	}
	out := toFleetDocument(op.doc)
	listing, cancel := context.WithTimeout(ctx, maxBrokerWait)
	d.uncoveredWork = findUncoveredWork(listing, op, d.color)
	cancel()
	quiet, err := w.awaitQuiet(ctx, earlier != nil)
	if err != nil {
		return nil, err
	}
	if c := w.currentCertificate(ctx); c != nil && (earlier == nil || !c.At.Equal(earlier.At)) {
		return c, nil // another operation was faster, and a deployment may already rely on its certificate
	}
	op.roster.WithLock(func(r *roster.Roster) {
		w.abandon(certificate.UnknownWorkBlockers(r.Roster, out, d.color))
		d.finishing = fleet.SortBlockers(certificate.FinishingJobBlockers(r.Roster, out.Channel, d.color))
	})
	if len(d.finishing) > 0 {
		op.Warn(textRunsFinish.New(fleet.DescribeAll(d.finishing)))
	}
	if earlier != nil {
		w.abandon(earlier.Abandoned)
	}
	return d.issueCertificate(ctx, out.Revision, quiet)
}

// currentCertificate returns the valid certificate of the colour, or nil if there is none or it cannot be
// read.
func (w *withdrawal) currentCertificate(ctx context.Context) *Certificate {
	if c, err := checkCertificate(ctx, w.op.store, w.op.doc, w.color, nil); err == nil && c != nil && c.Drained {
		return c
	}
	return nil
}

// takeOutByDeadline takes the colour out when its work has ended, at the latest at the deadline. After an outage
// it also waits for callers that are reconnecting: they may still send new requests to the colour.
func (w *withdrawal) takeOutByDeadline(ctx context.Context) error {
	op := w.op
	if op.doc.Stage.Of(w.color) == sdk.Out {
		return nil
	}
	limit := time.Until(w.deadline)
	if op.isOutage() && !op.settings.Force {
		limit = max(limit, time.Second) // it begins to count when the time to reconnect is over
	}
	if err := w.await(ctx, waitEndOfWork.New(message.Color(w.color)), limit); err != nil && !isTimeout(err) {
		return err
	}
	if w.abandon(w.openWork); len(w.openWork) > 0 {
		op.Warn(textWorkAtDeadline.New(message.Color(w.color)))
	}
	for attempt := 1; op.doc.Stage.Of(w.color) != sdk.Out; attempt++ {
		err := w.takeOutWhenOtherColorServes(ctx)
		if attempt < documents.MaxAttempts {
			err = w.acceptOtherPublish(ctx, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// takeOutWhenOtherColorServes takes the colour out. If a missing process prevents the proof that the other colour
// serves, a rollback first waits until that process is back or ignored.
func (w *withdrawal) takeOutWhenOtherColorServes(ctx context.Context) error {
	err := w.takeOut(ctx, noteAbortOut)
	left := w.op.timeLeftToReconnect()
	if refusal, ok := errors.AsType[*transition.RuleError](err); !ok || refusal.Rule != transition.RuleS2 || left <= 0 {
		return err
	}
	if err := w.await(ctx, waitConverged.New(), left+time.Second); err != nil && !isTimeout(err) { // the last read must begin after that time
		return err
	}
	if w.op.doc.Stage.Of(w.color) == sdk.Out { // another operation was faster
		return nil
	}
	return w.takeOut(ctx, noteAbortOut)
}

// maxDefaultQuietTime keeps callers with long timeouts from delaying the way back.
const maxDefaultQuietTime = 4 * time.Second

// awaitQuiet waits until no work has started on the colour for the quiet time, which it returns. After the
// deadline, the quiet time does not start again.
func (w *withdrawal) awaitQuiet(ctx context.Context, wasCertified bool) (time.Duration, error) {
	op, color := w.op, w.color
	if err := w.awaitIdle(ctx); err != nil {
		return 0, err
	}
	for {
		var before map[string]certificate.StartCounts
		op.roster.WithLock(func(r *roster.Roster) {
			before = certificate.CollectStartCounts(r.Roster, op.doc.Name, color, fleet.MatchColor(op.doc.Channel, color))
		})
		if wasCertified || len(before) == 0 {
			w.abandon(w.openWork)
			return 0, nil
		}
		quiet := op.settings.QuietTime
		if !op.settings.IsQuietTimeSet {
			quiet = min(quiet, op.maxCallTransitTime(), maxDefaultQuietTime)
		}
		started, err := w.observeQuietTime(ctx, quiet, before)
		if err != nil {
			return 0, err
		}
		if len(started) == 0 || !time.Now().Before(w.deadline) {
			w.abandon(slices.Concat(w.openWork, started))
			return quiet, nil
		}
		op.settings.emit(Restarted{Channel: op.doc.Name, What: waitQuietTime.New(message.Color(color)), Why: started})
		if !pause.For(ctx, op.settings.PollInterval) {
			return 0, context.Cause(ctx)
		}
	}
}

// observeQuietTime returns the work that starts on the colour within the time, and its instances that stay
// enabled.
func (w *withdrawal) observeQuietTime(ctx context.Context, quiet time.Duration, before map[string]certificate.StartCounts) (blockers []fleet.Blocker, err error) {
	op := w.op
	if err := op.Delay(ctx, msgQuietTime.New(message.Color(w.color)), quiet); err != nil {
		return nil, err
	}
	if err := w.probe(ctx); err != nil {
		return nil, err
	}
	if err := w.awaitIdle(ctx); err != nil {
		return nil, err
	}
	if err := op.ReadRegistry(ctx); err != nil {
		return nil, err
	}
	op.roster.WithLock(func(r *roster.Roster) {
		blockers = append(certificate.StartedWorkBlockers(r.Roster, op.doc.Channel, w.color, before), certificate.UnreportedInstanceBlockers(r.Roster, op.doc.Channel, w.color)...)
	})
	return fleet.SortBlockers(blockers), nil
}

// awaitIdle waits until all processes have converged and the colour, which is out, has no work.
func (w *withdrawal) awaitIdle(ctx context.Context) error {
	op, limit := w.op, max(w.op.settings.Timeout, time.Until(w.deadline))
	if len(op.forcedWaits) > 0 {
		limit = 0
	}
	err := w.await(ctx, waitConverged.New(), limit)
	if failed, ok := errors.AsType[*WaitError](err); ok && failed.Cause == nil && op.settings.Force {
		op.forcedWaits = append(op.forcedWaits, fmt.Sprintf("converged at revision %d: %s", op.doc.Revision, fleet.Summarize(failed.Holds)))
		return nil
	}
	return err
}

// maxReportWait limits how long the reports of the colour are awaited after the deadline. Without this
// wait, a certificate would list healthy processes as abandoned.
const maxReportWait = 2 * time.Second

// await waits until the current document has no blockers, and asks for new reports from time to time.
// Later revisions do not restart the wait.
func (w *withdrawal) await(ctx context.Context, what message.Message, limit time.Duration) error {
	op, doc, began := w.op, toFleetDocument(w.op.doc), time.Now()
	isBehind := func(b fleet.Blocker) bool { return b.Kind == fleet.KindBehind }
	findBlockers := func(r *roster.Roster) []fleet.Blocker {
		found := certificate.CheckWithdrawal(r.Roster, doc, w.color, op.RequiredProcesses)
		w.openWork = found.UntilDeadline
		if time.Now().Before(w.deadline) || time.Since(began) < min(limit, maxReportWait) && slices.ContainsFunc(w.openWork, isBehind) {
			return fleet.SortBlockers(slices.Concat(found.Firm, found.UntilDeadline))
		}
		return fleet.SortBlockers(found.Firm)
	}
	elapsed := op.store.Documents().StartStopwatch()
	intervals := backoff.Policy{First: firstRefreshInterval(op), Max: maxRefreshInterval}.Start()
	for {
		err := op.withoutForce().Await(ctx, what, min(intervals.Next(), limit-elapsed()), findBlockers)
		failed, ok := errors.AsType[*WaitError](err)
		switch {
		case !ok:
			return err
		case failed.Cause != nil:
			err = w.acceptOtherPublish(ctx, err)
		case elapsed() >= limit:
			failed.After = elapsed() // not only the last interval
			return err
		case slices.ContainsFunc(failed.Holds, mayBeOutdated):
			err = w.probe(ctx)
		default:
			err = nil
		}
		if err != nil {
			return err
		}
	}
}

// mayBeOutdated reports whether a blocker can end without a new report of its process.
func mayBeOutdated(b fleet.Blocker) bool {
	return b.Kind == fleet.KindBusy || b.Kind == fleet.KindBlind || b.Kind == certificate.KindUndrained
}

// probe makes all processes report again. A publish of another operation has the same effect.
func (w *withdrawal) probe(ctx context.Context) error {
	next, err := transition.RequestReports(w.op.doc.Channel)
	return w.acceptOtherPublish(ctx, w.op.Publish(ctx, next, err, noteProbeCounters.New(message.Color(w.color))))
}

// acceptOtherPublish continues with the newest document after a conflict, if the colour is still withdrawn
// with the same deadline. Otherwise it returns cause.
func (w *withdrawal) acceptOtherPublish(ctx context.Context, cause error) error {
	if !errors.Is(cause, sdk.ErrConflict) {
		return cause
	}
	was := w.op.doc.Drains.Of(w.color).Deadline
	if err := w.op.reloadDocument(ctx); err != nil {
		return err
	}
	if doc := w.op.doc; !doc.IsWithdrawn(w.color) || !doc.Drains.Of(w.color).Deadline.Equal(was) {
		return cause
	}
	return nil
}

// abandon adds blockers to the certificate. An earlier entry of the same process and kind stays.
func (w *withdrawal) abandon(blockers []fleet.Blocker) {
	key := func(b fleet.Blocker) [3]string { return [3]string{b.Service, b.Boot, string(b.Kind)} }
	isListed := map[[3]string]bool{}
	for _, b := range w.abandoned {
		isListed[key(b)] = true
	}
	for _, b := range blockers {
		if !isListed[key(b)] {
			w.abandoned = append(w.abandoned, b)
		}
	}
}

// maxAbandonedInCertificate keeps the certificate of a large fleet small.
const maxAbandonedInCertificate = 100

// recordAbandonedWork completes the certificate of a withdrawn colour.
func (d *drain) recordAbandonedWork(c *Certificate) {
	hasWork := map[string]bool{}
	for _, b := range d.abandoned {
		hasWork[b.Boot] = true
	}
	for i := range c.Roster {
		c.Roster[i].Abandoned = hasWork[c.Roster[i].Boot]
	}
	listed := min(len(d.abandoned), maxAbandonedInCertificate)
	c.Deadline, c.Finishing = d.op.doc.Drains.Of(d.color).Deadline, d.finishing[:min(len(d.finishing), maxAbandonedInCertificate)]
	c.Abandoned, c.MoreAbandoned = fleet.SortBlockers(d.abandoned)[:listed], len(d.abandoned)-listed
}
