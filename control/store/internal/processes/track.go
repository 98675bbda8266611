package processes

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/control/internal/setup"
	"github.com/bluegreen-go/bluegreen/control/store/internal/operation"
	"github.com/bluegreen-go/bluegreen/control/store/internal/storage"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Observation is the result of one read of the reports.
type Observation struct {
	Reports    []sdk.Report
	Unreadable error // why some or all reports are missing; there are no faults then
	View       fleet.View
	Faults     []fleet.Blocker
}

func observe(ctx context.Context, op *operation.Operation) Observation {
	op.ObserveProcesses(ctx, nil)
	o := Observation{Reports: op.Reports, Unreadable: op.Unreadable}
	op.Roster.WithLock(func(r *roster.Roster) {
		o.View = op.View(r)
		if o.Unreadable == nil {
			o.Faults = FindFaults(op.Storage, r, op.Doc.Channel)
		}
	})
	o.Faults = slices.DeleteFunc(o.Faults, func(f fleet.Blocker) bool {
		return f.Kind == fleet.KindDown && o.View.Service(f.Service, f.Color).Presence != fleet.Down
	})
	return o
}

// saveTimeout limits the write of [Observe], so that a backend that cannot write does not hold back its result.
const saveTimeout = 3 * time.Second

// Observe reads the reports once, and updates the roster. store.Store.Observe has the details.
func Observe(ctx context.Context, s *storage.Client, channel string) (Observation, error) {
	op, err := operation.Load(ctx, s, channel)
	if err != nil {
		return Observation{}, err
	}
	o := observe(ctx, op)
	ctx, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()
	op.TrySaveRoster(ctx, false)
	return o, nil
}

// Track adds the processes that report now to the stored roster of the channel's release.
// store.Store.TrackProcesses has the details.
func Track(ctx context.Context, s *storage.Client, channel string) (faults []fleet.Blocker, err error) {
	op, err := operation.Load(ctx, s, channel)
	if err != nil || !op.Doc.IsActive() {
		return nil, err
	}
	faults = observe(ctx, op).Faults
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
			blockers = op.View(r).Reconnecting()
		}
	})
	if len(blockers) > 0 {
		return nil, textIncompleteReports.NewError(fleet.DescribeAll(blockers))
	}
	return reports, nil
}

// FindFaults returns the reasons why the colours must not get more work, in any direction of the release: services
// without a process in Nacos, services that their callers bypass, and processes with another version than the release expects.
func FindFaults(s *storage.Client, r *roster.Roster, ch *sdk.Channel) []fleet.Blocker {
	snapshot := s.Settings.NewSnapshot(ch, r.Roster)
	snapshot.IsWayBack = false
	return setup.Run(snapshot, setup.Share).Blockers()
}
