package store

import (
	"context"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Observation is the result of one read of the reports.
type Observation struct {
	Reports    []sdk.Report
	Unreadable error // why some or all reports are missing; there are no faults then
	View       fleet.View
	Faults     []fleet.Blocker
}

func observe(ctx context.Context, op *operation) Observation {
	op.observeProcesses(ctx, nil)
	o := Observation{Reports: op.reports, Unreadable: op.unreadable}
	op.roster.WithLock(func(r *roster.Roster) {
		o.View = op.View(r)
		if o.Unreadable == nil {
			o.Faults = findFaults(op.store, r, op.doc.Channel)
		}
	})
	o.Faults = slices.DeleteFunc(o.Faults, func(f fleet.Blocker) bool {
		return f.Kind == fleet.KindDown && o.View.Service(f.Service, f.Color).Presence != fleet.Down
	})
	return o
}

// saveTimeout limits the write of [Store.Observe], so that a backend that cannot write does not hold back its result.
const saveTimeout = 3 * time.Second

// Observe returns the results of [Store.ChannelReports] and [Store.TrackProcesses] from one read of the reports, and
// the processes that may be reconnecting. It stores the roster at most every 5 s, and waits at most 3 s for that.
func (s *Store) Observe(ctx context.Context, channel string) (Observation, error) {
	op, err := loadOperation(ctx, s, channel)
	if err != nil {
		return Observation{}, err
	}
	o := observe(ctx, op)
	ctx, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()
	op.trySaveRoster(ctx, false)
	return o, nil
}

// TrackProcesses adds the processes that report now to the stored roster of the channel's release.
// Operations do this while they wait. Call it between them, so that a process which starts and
// loses its connection in that time is expected later. It returns the faults of the processes, see
// [Status.Faults]. A colour is not down while its processes may only be reconnecting.
func (s *Store) TrackProcesses(ctx context.Context, channel string) (faults []fleet.Blocker, err error) {
	op, err := loadOperation(ctx, s, channel)
	if err != nil || !op.doc.IsActive() {
		return nil, err
	}
	faults = observe(ctx, op).Faults
	op.trySaveRoster(ctx, true)
	return faults, nil
}

// CompleteReports returns the reports of [Store.ChannelReports], for a judgement about the channel's
// release. It returns an error while expected processes may only be reconnecting: during an outage
// of the backend and for 45 s after it, for 45 s after a process has disappeared, and while no
// process reports at all.
func (s *Store) CompleteReports(ctx context.Context, channel string) ([]sdk.Report, error) {
	op, err := loadOperation(ctx, s, channel)
	if err != nil {
		return nil, err
	}
	var reports []sdk.Report
	blockers, _ := op.observeProcesses(ctx, nil)
	op.roster.WithLock(func(r *roster.Roster) {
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

// findFaults returns the reasons why the colours must not get more work, in any direction of the release: services
// without a process in Nacos, services that their callers bypass, and processes with another version than the release expects.
func findFaults(s *Store, r *roster.Roster, ch *sdk.Channel) []fleet.Blocker {
	snapshot := s.settings.newSnapshot(ch, r.Roster)
	snapshot.IsWayBack = false
	return preflight.Run(snapshot, preflight.Share).Blockers()
}
