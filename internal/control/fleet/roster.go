package fleet

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Roster has the expected processes: those that have reported since the release began. A process
// that disappears without a successor is missing and blocks the release, because it may have lost
// only its connection to the backend and still send calls. A Roster is not safe for concurrent
// use.
type Roster struct {
	members         map[string]*Member // by boot id
	removedBootIDs  map[string]bool    // boot ids that are forgotten for good
	registeredHosts map[string]int     // see [Roster.SetRegisteredHosts]

	observedAt    time.Time // of the last reports
	graceRevision int64     // see [Roster.isGracePeriodOver]
	graceBeganAt  time.Time
}

// Member is a process of a [Roster].
type Member struct {
	Report sdk.Report // the last report
	// AbsentSince is when the reports first lacked the process; zero while it reports.
	AbsentSince time.Time
	// Role is set only in the results of [Roster.Processes] and [ListProcesses].
	Role Role

	reportReceivedAt   time.Time // when Report arrived, by the local clock
	firstSeen          time.Time
	lastSeen           time.Time
	isReporting        bool
	mayDisappear       bool             // may disappear: certified as drained, or declared dead
	convergedRevisions map[string]int64 // channel → highest revision at which the process has converged

	hasMissedGracePeriod bool // see [Member.isBlockerWaived]
}

// Uptime returns the least time that a process has been up. It adds the time that the process
// measured until its last report and the time since then by the local clock. So a difference
// between the two clocks has no effect.
func (m *Member) Uptime(now time.Time) time.Duration {
	return max(0, m.Report.At.Sub(m.Report.Identity.Start)) + now.Sub(m.reportReceivedAt)
}

// NewRoster returns an empty roster.
func NewRoster() *Roster {
	return &Roster{members: map[string]*Member{}, removedBootIDs: map[string]bool{}}
}

// Reset starts a release. Processes that do not report now are not expected.
func (r *Roster) Reset() {
	maps.DeleteFunc(r.members, func(_ string, m *Member) bool { return !m.isReporting })
	r.removedBootIDs, r.registeredHosts = map[string]bool{}, nil
}

// KeepServices forgets the processes of all services that are not wanted.
func (r *Roster) KeepServices(isWanted func(service string) bool) {
	maps.DeleteFunc(r.members, func(_ string, m *Member) bool { return !isWanted(m.Report.Identity.Service) })
}

// Observe updates the members from the current reports. An older report does not replace a newer
// one.
func (r *Roster) Observe(now time.Time, reports []sdk.Report) {
	r.observedAt = now
	for _, m := range r.members {
		m.isReporting = false
	}
	hasNewGuard := map[string]bool{} // by service and colour, for those with a guard
	for _, rep := range reports {
		m := r.members[rep.Identity.Boot]
		if isGuard(&rep) && !rep.Leaving {
			key := ServiceColorKey(rep.Identity)
			hasNewGuard[key] = hasNewGuard[key] || m == nil
		}
		if m == nil {
			m = &Member{firstSeen: now, convergedRevisions: map[string]int64{}}
			r.members[rep.Identity.Boot] = m
		}
		m.isReporting, m.lastSeen = true, now
		if m.reportReceivedAt.IsZero() || rep.Seq > m.Report.Seq {
			m.reportReceivedAt = now
		}
		if rep.Seq >= m.Report.Seq {
			m.Report = rep
		}
		for _, c := range rep.Channels {
			m.convergedRevisions[c.Channel] = max(m.convergedRevisions[c.Channel], c.Converged)
		}
	}
	for _, m := range r.members {
		if m.isReporting {
			m.AbsentSince = time.Time{}
		} else if m.AbsentSince.IsZero() {
			m.AbsentSince = now
		}
	}
	r.excuseReplacedGuards(hasNewGuard)
}

// excuseReplacedGuards lets a guard disappear when another one reports for its instances, from any host. A guard has no
// work of its own. A stored roster does not say which process is a guard, so there only a new guard replaces a process.
func (r *Roster) excuseReplacedGuards(hasNewGuard map[string]bool) {
	if len(hasNewGuard) == 0 {
		return
	}
	for _, m := range r.members {
		isNew, hasGuard := hasNewGuard[ServiceColorKey(m.Report.Identity)]
		isOnlyStored := m.lastSeen.IsZero()
		if !m.isReporting && (hasGuard && isGuard(&m.Report) || isNew && isOnlyStored) {
			m.mayDisappear = true
		}
	}
}

// LastDisappearance returns when the last missing process disappeared; zero if none is missing.
func (r *Roster) LastDisappearance() (at time.Time) {
	_, missing := r.PresentAndMissing()
	for _, m := range missing {
		if m.AbsentSince.After(at) {
			at = m.AbsentSince
		}
	}
	return at
}

// DisappearedBootIDs returns the boot ids of members that are not in the reports, without those that are
// excused or have shut down cleanly.
func (r *Roster) DisappearedBootIDs(reports []sdk.Report) (boots []string) {
	there := map[string]bool{}
	for i := range reports {
		there[reports[i].Identity.Boot] = true
	}
	for boot, m := range r.members {
		if !there[boot] && !m.mayDisappear && !m.Report.Leaving {
			boots = append(boots, boot)
		}
	}
	return boots
}

// MarkCleanShutdown marks processes that have shut down cleanly. They do not count as missing after their
// reports end.
func (r *Roster) MarkCleanShutdown(boots []string) {
	for _, boot := range boots {
		if m := r.members[boot]; m != nil && !m.isReporting {
			m.Report.Leaving = true
		}
	}
}

// AllowDeadToDisappear lets processes that were declared dead disappear. A process that reports is not dead.
func (r *Roster) AllowDeadToDisappear(isDead func(boot string) bool) {
	for boot, m := range r.members {
		if !m.isReporting && isDead(boot) {
			m.mayDisappear = true
		}
	}
}

// AllowToDisappear lets matching processes disappear.
func (r *Roster) AllowToDisappear(match func(sdk.Identity) bool) {
	for _, m := range r.members {
		if match(m.Report.Identity) {
			m.mayDisappear = true
		}
	}
}

// ExpectAgain ends the excuse of matching processes that report. It forgets the other matching
// processes.
func (r *Roster) ExpectAgain(match func(sdk.Identity) bool) {
	for boot, m := range r.members {
		if !match(m.Report.Identity) {
			continue
		}
		if !m.isReporting {
			delete(r.members, boot)
			r.removedBootIDs[boot] = true
			continue
		}
		m.mayDisappear = false
	}
}

// sortedMembers returns the members in a stable order.
func (r *Roster) sortedMembers() []*Member {
	return slices.SortedFunc(maps.Values(r.members), func(a, b *Member) int {
		x, y := a.Report.Identity, b.Report.Identity
		return cmp.Or(cmp.Compare(x.Service, y.Service), cmp.Compare(x.Color, y.Color), cmp.Compare(x.Boot, y.Boot))
	})
}

// PresentAndMissing returns the members that report now, and the missing ones. A member is not missing if
// it is excused, has shut down cleanly, or was replaced.
func (r *Roster) PresentAndMissing() (present, missing []*Member) {
	all := r.sortedMembers()
	for _, m := range all {
		switch {
		case m.isReporting:
			present = append(present, m)
		case !m.mayDisappear && !m.Report.Leaving:
			missing = append(missing, m)
		}
	}
	return present, withoutReplaced(missing, all)
}

// withoutReplaced returns the lost members that have no successor among all members. A successor replaces only one
// member. It need not run any more: if it is lost too, it needs a successor of its own.
func withoutReplaced(lost, all []*Member) []*Member {
	if len(lost) == 0 {
		return nil
	}
	unused, isReplaced := slices.Clone(all), map[*Member]bool{}
	// The member that was lost last has the fewest possible successors, so it chooses first.
	for _, gone := range slices.SortedStableFunc(slices.Values(lost), byLatestLoss) {
		if i := slices.IndexFunc(unused, gone.isFollowedBy); i >= 0 {
			unused, isReplaced[gone] = slices.Delete(unused, i, i+1), true
		}
	}
	return slices.DeleteFunc(lost, func(m *Member) bool { return isReplaced[m] })
}

func byLatestLoss(a, b *Member) int {
	return cmp.Or(b.lastSeen.Compare(a.lastSeen), b.Report.Identity.Start.Compare(a.Report.Identity.Start))
}

// isFollowedBy reports whether next has the same service, colour and host, and was first seen after m had disappeared.
func (m *Member) isFollowedBy(next *Member) bool {
	old, id := &m.Report.Identity, &next.Report.Identity
	isSamePlace := id.Host == old.Host && id.Service == old.Service && id.Color == old.Color
	return isSamePlace && next.firstSeen.After(m.lastSeen) && id.Start.After(old.Start)
}

// LowestConvergedRevision returns the lowest revision at which an expected process of the colour has
// converged. It returns 0 if the colour has no such process, or if one of them has never
// converged. Waived services count as converged.
func (r *Roster) LowestConvergedRevision(ch *sdk.Channel, color sdk.Color) int64 {
	present, missing := r.PresentAndMissing()
	lowest := int64(0)
	if ch.Waived != nil && len(ch.Waived.Of(color)) > 0 {
		lowest = ch.Revision
	}
	for _, m := range append(present, missing...) {
		id := m.Report.Identity
		if id.Color != color || !ch.Has(id.Service) || ch.IsWaived(id.Service, color) || waitsOnlyForWaived(ch, &m.Report) {
			continue
		}
		at := m.convergedRevisions[ch.Name]
		if at == 0 {
			return 0
		}
		if lowest == 0 || at < lowest {
			lowest = at
		}
	}
	return lowest
}

// SetRegisteredHosts sets the result of the last read of the registry: the number of hosts with enabled
// instances, by service/colour (see [ServiceColorKey]).
func (r *Roster) SetRegisteredHosts(hosts map[string]int) { r.registeredHosts = hosts }

// RegisteredHosts returns the result of the last read of the registry. It returns nil if the registry
// was not read in this release.
func (r *Roster) RegisteredHosts() map[string]int { return r.registeredHosts }

// ServiceColorKey returns the service and colour of a process as service/colour.
func ServiceColorKey(id sdk.Identity) string { return id.Service + "/" + id.Color.String() }

// ExpectedProcess is an expected process in a stored roster.
type ExpectedProcess struct {
	sdk.Identity
	MayDisappear bool // the process may disappear
}

// Snapshot returns the present and the missing processes, for storage. [Roster.Restore] does not
// bring back the other members: they have shut down cleanly, were replaced, or were excused and have
// disappeared.
func (r *Roster) Snapshot() (expected []ExpectedProcess) {
	present, missing := r.PresentAndMissing()
	kept := map[string]bool{}
	for _, m := range slices.Concat(present, missing) {
		kept[m.Report.Identity.Boot] = true
		expected = append(expected, ExpectedProcess{m.Report.Identity, m.mayDisappear && m.isReporting})
	}
	for boot := range r.members {
		if kept[boot] {
			delete(r.removedBootIDs, boot)
		} else {
			r.removedBootIDs[boot] = true
		}
	}
	return expected
}

// Restore adds the processes of a snapshot, which another roster may have created. newer means
// that the excuses in the snapshot are newer than those of known members.
func (r *Roster) Restore(snapshot []ExpectedProcess, newer bool) {
	for _, p := range snapshot {
		m := r.members[p.Boot]
		if m == nil {
			if r.removedBootIDs[p.Boot] {
				continue
			}
			m = &Member{convergedRevisions: map[string]int64{}, mayDisappear: p.MayDisappear, Report: sdk.Report{Identity: p.Identity}}
			r.members[p.Boot] = m
		}
		if newer {
			m.mayDisappear = p.MayDisappear
		}
	}
}
