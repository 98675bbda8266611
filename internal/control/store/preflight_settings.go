package store

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// newSnapshot returns the snapshot of one channel with what the options and the roster know. The caller holds the
// lock of the roster until it has run the checks.
func (s *settings) newSnapshot(ch *sdk.Channel, r *fleet.Roster) *preflight.Snapshot {
	snapshot := &preflight.Snapshot{
		Now: time.Now(), Channels: []*preflight.Channel{{Channel: ch, Added: s.AddedOrRemovedServices, Roster: r}},
		IsWayBack: s.IsWayBack(ch), Need: s.RequiredProcesses, IsUnchanged: s.IsUnchanged,
	}
	if s.Course != nil {
		snapshot.Changes, snapshot.MayHaveNewCode, snapshot.OptionalReferences = s.Course.Changes, s.Course.MayHaveNewCode, s.Course.OptionalReferences
	}
	for waiver, isGranted := range map[preflight.Waiver]bool{
		preflight.Forced: s.Force, preflight.AllowsNeutral: s.AllowNeutral, preflight.AllowsMixedVersions: s.AllowMixedVersions, preflight.ByHand: s.Fence == 0,
		preflight.Urgent: s.Course != nil && s.Course.IsUrgent,
	} {
		if isGranted {
			snapshot.Waivers |= waiver
		}
	}
	present, _ := r.PresentAndMissing()
	snapshot.Reports = make([]sdk.Report, len(present))
	for i, m := range present {
		snapshot.Reports[i] = m.Report
	}
	return snapshot
}

// IsWayBack reports whether the steps on a channel return to the old code.
func (s *settings) IsWayBack(ch *sdk.Channel) bool {
	if s.Course == nil {
		return ch.Release.Back
	}
	return s.Course.Back || s.Course.RestoresOldCode
}
