package processes

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Track adds the processes that report now to the stored roster of the channel's release.
// store.Store.TrackProcesses has the details.
func Track(ctx context.Context, s *storage.Client, channel string) (faults []fleet.Blocker, err error) {
	op, err := operation.Load(ctx, s, channel)
	if err != nil || !op.Doc.IsActive() {
		return nil, err
	}
	if unreadable, _ := op.ObserveProcesses(ctx, nil); len(unreadable) == 0 {
		op.Roster.WithLock(func(r *roster.Roster) {
			mayReturn := findReconnecting(op, r)
			faults = slices.DeleteFunc(FindFaults(op.Storage, r, op.Doc.Channel, sdk.Colors[:]...), func(f fleet.Blocker) bool {
				return f.Kind == fleet.KindDown && slices.ContainsFunc(mayReturn, func(b fleet.Blocker) bool { return b.Service == f.Service && b.Color == f.Color })
			})
		})
	}
	op.TrySaveRoster(ctx, true)
	return faults, nil
}

// ReadCompleteReports returns the newest report of every process, for a judgement about the channel's
// release. store.Store.ReadCompleteReports has the details.
func ReadCompleteReports(ctx context.Context, s *storage.Client, channel string) ([]sdk.Report, error) {
	op, err := operation.Load(ctx, s, channel)
	if err != nil {
		return nil, err
	}
	var reports []sdk.Report
	blockers, _ := op.ObserveProcesses(ctx, nil)
	op.Roster.WithLock(func(r *roster.Roster) {
		present, _ := r.PresentAndMissing()
		for _, m := range present {
			reports = append(reports, m.Report)
		}
		if len(blockers) == 0 {
			blockers = findReconnecting(op, r)
		}
	})
	if len(blockers) > 0 {
		return nil, fmt.Errorf("the reports are incomplete: %s", fleet.Summarize(blockers))
	}
	return reports, nil
}

// findReconnecting returns the missing processes that may report again in a moment.
func findReconnecting(op *operation.Operation, r *roster.Roster) (blockers []fleet.Blocker) {
	present, missing := r.PresentAndMissing()
	isOutage := op.IsOutage()
	for _, m := range fleet.WithoutWaived(op.Doc.Channel, missing) {
		if isOutage || len(present) == 0 || time.Since(m.AbsentSince) < documents.ReconnectTime {
			blockers = append(blockers, fleet.NewBlocker(m.Report.Identity, fleet.KindMissing))
		}
	}
	return blockers
}

// FindFaults returns the reasons why the colours must not get more work: services without a process,
// and processes with another version than the release expects.
func FindFaults(s *storage.Client, r *roster.Roster, ch *sdk.Channel, colors ...sdk.Color) (blockers []fleet.Blocker) {
	for _, c := range colors {
		blockers = append(blockers, fleet.SortBlockers(r.DownServiceBlockers(ch, c, s.Settings.RequiredProcesses))...)
		if !s.Settings.AllowMixedVersions {
			blockers = append(blockers, fleet.SortBlockers(r.WrongVersionBlockers(ch, c))...)
			blockers = append(blockers, fleet.SortBlockers(r.WrongConfigBlockers(ch, c))...)
		}
	}
	return blockers
}
