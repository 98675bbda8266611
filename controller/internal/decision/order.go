package decision

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// These limits of [History.Interruptions] keep a team that pushes often from blocking all others.
const (
	// leavesAfter is the interruption at which a service with a newer template leaves the release.
	leavesAfter = 2
	// waitsAfter is the number of interruptions after which even a revert waits for the release.
	waitsAfter = 3
)

// rank is the urgency of a change. A release contains the changes of one rank, and a higher rank interrupts it.
type rank int

const (
	rankOrdinary rank = iota
	rankRevert
	rankFix // of an outage
)

// rankOf returns the rank of a change of the service to a version.
func (s Service) rankOf(version string) rank {
	switch {
	case version == "":
		return rankOrdinary
	case s.isDown:
		return rankFix
	case version == s.Previous:
		return rankRevert
	}
	return rankOrdinary
}

// rank returns the rank of the change that the service waits for.
func (s Service) rank() rank { return s.rankOf(s.target) }

// ranksOf returns the lowest and the highest rank in a release that is not accepted yet. They differ if one of its
// services has gone down since it began, or if it has replaced a rollback.
func (t Table) ranksOf(p *Progress) (lowest, highest rank) {
	lowest = rankFix
	for _, s := range t.Select(func(s Service) bool { return s.IsMember }) {
		r := s.rankOf(p.New()[s.Name])
		lowest, highest = min(lowest, r), max(highest, r)
	}
	return lowest, highest
}

// nextChanges returns the changes of the next release. It alone defines the order of changes and adoptions.
func (s Situation) nextChanges(t Table) Table {
	changes := t.Select(Service.HasChange).prefer(func(c Service) bool { return c.Turn != v1alpha1.TurnLater })
	highest := rankOrdinary
	for _, c := range changes {
		highest = max(highest, c.rank())
	}
	changes = changes.Select(func(c Service) bool { return c.rank() == highest })
	switch {
	case len(changes) == 0:
		return nil
	case s.waitsForMembers() && (highest == rankOrdinary || changes[0].Turn == v1alpha1.TurnLater):
		return nil
	case highest == rankFix:
		return changes
	case highest == rankOrdinary && s.Memory.hasInterrupted(s.Last):
		// Other services get their turn only when no member is left. So each further replacement has fewer
		// services that can interrupt it.
		changes = changes.prefer(func(c Service) bool { return !c.isWithdrawn || c.Interruptions < leavesAfter })
		if members := changes.Select(func(c Service) bool { return c.IsMember }); len(members) > 0 {
			return members
		}
	}
	// A change that has failed before may fail again, so it takes no new change with it.
	if i := slices.IndexFunc(changes, func(c Service) bool { return c.Turn == v1alpha1.TurnAlone }); i >= 0 {
		return changes[i : i+1]
	}
	return changes.prefer(func(c Service) bool { return c.Turn == v1alpha1.TurnNext })
}

// waitsForMembers reports whether an adoption or a return has its turn. Both happen only between releases.
func (s Situation) waitsForMembers() bool { return s.IsChangingMembers && !s.Last.IsRunning() }

// overtakes reports whether the service has a change that interrupts a running release of the rank.
func (s Service) overtakes(running rank, p *Progress) bool {
	isHigher := s.rank() > running && s.Interruptions < waitsAfter
	if s.Turn == v1alpha1.TurnLater { // if the other release has come so far, the obstacle may be gone
		return s.HasChange() && isHigher && p.hasNewCodeShare() && !s.isReturning // its image may be gone for good
	}
	return s.HasChange() && (isHigher || s.rank() == rankFix)
}

// prefer returns the rows that meet a condition, or all rows if none does.
func (t Table) prefer(isPreferred func(Service) bool) Table {
	if preferred := t.Select(isPreferred); len(preferred) > 0 {
		return preferred
	}
	return t
}
