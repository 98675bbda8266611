package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// observeProcesses updates the roster from the current reports. Then it calls f under the roster's lock. It
// returns the blockers that f finds and the number of reports.
func (op *operation) observeProcesses(ctx context.Context, f func(*roster.Roster) []fleet.Blocker) (blockers []fleet.Blocker, processes int) {
	reports, err := op.readReports(ctx)
	var left []string
	op.reports = reports
	op.unreadable = err
	op.hasReports = err == nil
	if err == nil {
		var gone []string
		op.roster.WithLock(func(r *roster.Roster) { gone = r.UnexplainedAbsences(reports) })
		left = op.store.goodbyeCache().Read(ctx, op.store.backend, gone)
	}
	op.roster.WithLock(func(r *roster.Roster) {
		if err == nil || len(reports) > 0 {
			r.Observe(time.Now(), reports)
		}
		r.MarkCleanShutdown(left)
	})
	var unanswered []fleet.Blocker
	if err == nil && f != nil { // the first publish of an abort must not wait for the orchestrator
		unanswered = op.refreshInventory(ctx)
	}
	op.roster.WithLock(func(r *roster.Roster) {
		if err == nil {
			op.settings.recordDeaths(r)
		}
		r.AllowDeclaredDeadToDisappear(op.settings.DeadBootIDs)
		if err == nil && op.ignoresMissing() {
			op.excuseMissing(r)
		}
		if f != nil {
			blockers = append(f(r), unanswered...)
		}
	})
	if err != nil {
		blockers = append(fleet.WithoutUnreadable(blockers, err), fleet.Blocker{Kind: fleet.KindUnreadable, Detail: message.OfError(err)})
	}
	return blockers, len(reports)
}

// ignoresMissing reports whether waits continue without the missing processes. Just after an outage they do not:
// those processes are reconnecting, and may still send requests by older rules.
func (op *operation) ignoresMissing() bool {
	return op.settings.Course != nil && op.settings.Course.IgnoresMissing && !op.isOutage()
}

// excuseMissing ends the wait for lost processes, and for reconnecting ones as [operation.awaitsMissingSince] says.
func (op *operation) excuseMissing(r *roster.Roster) {
	view := op.View(r)
	r.ExcuseMissing(func(m *fleet.Member) bool {
		mayReturn := view.MayReconnect(op.awaitsMissingSince) && view.Process(m.AbsentSince).Liveness == fleet.Reconnecting
		// Waived processes block nothing. They stay missing, so that a certificate lists them.
		return !mayReturn && !op.doc.IsWaived(m.Report.Identity.Service, m.Report.Identity.Color)
	})
}

// timeLeftToReconnect returns how long the operation may still wait for a missing process that it ignores afterwards.
// It is not positive if there is no such process.
func (op *operation) timeLeftToReconnect() time.Duration {
	if !op.ignoresMissing() {
		return 0
	}
	var left time.Duration
	op.roster.WithLock(func(r *roster.Roster) {
		view := op.View(r)
		left = min(time.Until(view.ReconnectDeadline(op.awaitsMissingSince)), time.Until(view.Process(r.LastDisappearance()).Until))
	})
	return left
}

// View returns the present view of the fleet. The caller holds the lock of the roster.
func (op *operation) View(r *roster.Roster) fleet.View {
	return r.View(op.doc.Channel, op.store.Documents().State.OutageEnd(), time.Now())
}

// isOutage returns [fleet.View.IsOutage]. It needs no roster.
func (op *operation) isOutage() bool {
	return fleet.View{Now: time.Now(), OutageEnd: op.store.Documents().State.OutageEnd()}.IsOutage()
}

// noBlockers is a condition that is always met. With it, ObserveProcesses asks the orchestrator as for a wait.
func noBlockers(*roster.Roster) []fleet.Blocker { return nil }

// refreshInventory gets an answer that is newer than the disappearance of every missing process.
func (op *operation) refreshInventory(ctx context.Context) []fleet.Blocker {
	if op.settings.Inventory == nil {
		return nil
	}
	var newest time.Time
	op.roster.WithLock(func(r *roster.Roster) { newest = r.LastDisappearance() })
	if err := op.settings.Inventory.refresh(ctx, newest); err != nil {
		return []fleet.Blocker{{Kind: fleet.KindUnreadable, Detail: message.OfError(err)}}
	}
	return nil
}

// saveRoster stores the roster. An error must stop only the start of a release and
// Store.DeclareDead; other operations call TrySaveRoster.
func (op *operation) saveRoster(ctx context.Context, now bool) error {
	return op.roster.Save(ctx, op.store.Documents(), op.doc.Channel, now, op.Warn)
}

// trySaveRoster stores the roster like SaveRoster, but emits an event instead of returning an
// error.
func (op *operation) trySaveRoster(ctx context.Context, now bool) {
	err := op.saveRoster(ctx, now)
	if warned := op.roster.HasSaveFailed.Swap(err != nil); err != nil && !warned && ctx.Err() == nil {
		op.Warn(message.OfError(err))
	}
}

// compareColors compares the colours by the reports that the operation has read last. A missing process
// counts with its last report, and makes its service unknown if there is none.
func (op *operation) compareColors(ch *sdk.Channel) (c *difference.Comparison) {
	op.roster.WithLock(func(r *roster.Roster) {
		present, missing := r.PresentAndMissing()
		missing = fleet.WithoutWaived(ch, missing)
		var reports []sdk.Report
		isUnknown := map[string]bool{}
		for _, m := range slices.Concat(present, missing) {
			if m.Report.Seq > 0 || slices.Contains(present, m) {
				reports = append(reports, m.Report)
			} else {
				isUnknown[m.Report.Identity.Service] = true
			}
		}
		c = difference.Compare(ch, reports, func(service string, color sdk.Color) bool {
			return ch.IsWaived(service, color) || !isUnknown[service] && op.settings.mayHaveNoProcess(service, color)
		})
	})
	return c
}
