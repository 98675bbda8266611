package store

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/registry/jitter"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// findScope reads all reports once, to find the neighbours and the services that the release does not depend on. During
// a release it only adds callers and neighbours. The next publish records the result.
func (op *operation) findScope(ctx context.Context) {
	candidates := op.scope.Unrelated
	if !op.doc.IsActive() {
		candidates = slices.DeleteFunc(slices.Sorted(maps.Keys(op.store.listedServices(ctx))), op.doc.Has)
	}
	reports, err := op.store.readScope(ctx, reporting.Scope{})
	unreadable := reportread.Services(err)
	services := op.settings.extendServices(slices.Clone(op.doc.Services))
	op.scope = reporting.FindScope(services, candidates, unreadable, reports).WithNeighbors(services, reports, op.scope.Neighbors)
	if ignored := slices.DeleteFunc(unreadable, op.scope.Includes); len(ignored) > 0 {
		op.Warn(textForeignReportsUnreadable.New(strings.Join(ignored, ", ")))
	}
	if len(candidates) > 0 { // the release does not wait for these reports, so the next publish may come before they are all written
		op.scope.Jitter = sdk.Duration(jitter.Advise(op.scope.Processes*3/2, jitter.WritesPerSecond))
	}
}

// recordReporting writes into the next document how much the processes report.
func (op *operation) recordReporting(next *sdk.Channel) {
	switch {
	case !next.IsActive():
		if next.Reporting, next.Release.Trial = nil, sdk.Neutral; next.Release.Jitter > 0 {
			next.Release.Jitter = max(next.Release.Jitter, op.scope.Jitter) // all processes use it from now on
		}
	case op.hasReports:
		op.roster.WithLock(func(r *roster.Roster) {
			present, _ := r.PresentAndMissing()
			reports := make([]*sdk.Report, len(present))
			for i, m := range present {
				reports[i] = &m.Report
			}
			next.Reporting = reporting.Allot(next, reports, op.scope)
		})
	}
}

// readReports reads the reports in the scope, and the stored roster if [loadOperation] has left that out.
func (op *operation) readReports(ctx context.Context) ([]sdk.Report, error) {
	reports, err := op.store.ReadReports(ctx, op.scope)
	scope := op.store.excludeUnreadable(ctx, op.doc.Channel, op.scope, err)
	if op.isRosterIncomplete {
		stored, err := op.store.loadRoster(ctx, op.doc.Channel)
		if err != nil {
			return nil, err
		}
		op.isRosterIncomplete = false
		op.roster.WithLock(func(r *roster.Roster) { r.MergeStored(stored) })
	}
	op.roster.WithLock(func(r *roster.Roster) { r.KeepServices(scope.Includes) })
	return scope.Select(reports, err)
}

// urgentReadLimit is how long the first publish of an abort waits for the reports of a large channel.
const urgentReadLimit = 700 * time.Millisecond

// DownServices returns the services that have lost all processes of a colour, before an urgent publish. In a
// large channel, it first checks the services that it can read in a short time. It reads all reports only if one of
// them seems down, because a caller outside the channel may still reach that service.
func (op *operation) DownServices(ctx context.Context, color sdk.Color) (down []fleet.Blocker) {
	if reporting.IsLarge(op.doc.Channel) {
		if down = op.quickDownServices(ctx, color); len(down) == 0 {
			return nil
		}
	}
	if unreadable, _ := op.observeProcesses(ctx, nil); len(unreadable) == 0 {
		op.roster.WithLock(func(r *roster.Roster) { down = r.DownServiceBlockers(op.doc.Channel, color, op.RequiredProcesses) })
	}
	return down
}

func (op *operation) quickDownServices(ctx context.Context, color sdk.Color) []fleet.Blocker {
	ctx, cancel := context.WithTimeout(ctx, urgentReadLimit)
	defer cancel()
	reports, err := op.store.Agents(reportread.WithSelection(ctx, op.doc.Has))
	seen := fleet.NewRoster()
	seen.Observe(time.Now(), reports)
	return fleet.WithoutUnreadable(seen.DownServiceBlockers(op.doc.Channel, color, op.RequiredProcesses), err)
}
