package fleet

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// waiverGracePeriod is how long a waived process may take to follow a revision, in addition to the
// random delays of its registry write and its report. Code that still works therefore leaves in good
// order, and code that does not work cannot stop a release.
const waiverGracePeriod = 2 * time.Second

// isGracePeriodOver reports whether waived processes have had their time to follow the document. The
// time begins with the first question about its revision.
func (r *Roster) isGracePeriodOver(ch *sdk.Channel) bool {
	if r.graceRevision != ch.Revision {
		r.graceRevision, r.graceBeganAt = ch.Revision, r.observedAt
	}
	jitter := cmp.Or(time.Duration(ch.Release.Jitter), sdk.DefaultJitter)
	return r.observedAt.Sub(r.graceBeganAt) >= waiverGracePeriod+2*jitter
}

// MatchWaived returns a function that matches the processes of [sdk.Channel.Waived].
func MatchWaived(ch *sdk.Channel) func(sdk.Identity) bool {
	return func(id sdk.Identity) bool { return ch.IsWaived(id.Service, id.Color) }
}

// isBlockerWaived reports whether a wait continues without a member that has not converged. A waived
// process that has missed one grace period gets no further one until it has converged again.
func (m *Member) isBlockerWaived(ch *sdk.Channel, isGracePeriodOver bool) bool {
	if MatchWaived(ch)(m.Report.Identity) {
		m.hasMissedGracePeriod = m.hasMissedGracePeriod || isGracePeriodOver
		return m.hasMissedGracePeriod
	}
	return isGracePeriodOver && waitsOnlyForWaived(ch, &m.Report)
}

// waitsOnlyForWaived reports whether a process follows the document, and only its view of waived
// services differs from it.
func waitsOnlyForWaived(ch *sdk.Channel, rep *sdk.Report) bool {
	c, _ := rep.Of(ch.Name)
	isAboutOthers := func(reason sdk.Blocker) bool {
		return !slices.ContainsFunc(sdk.Colors[:], func(color sdk.Color) bool {
			service, ok := wiretext.ServiceOf(reason, color)
			return ok && ch.IsWaived(service, color)
		})
	}
	return c.Revision == ch.Revision && len(c.Blind) > 0 && !slices.ContainsFunc(ReportedReasons(&c), isAboutOthers)
}

// WithoutWaived removes the waived processes from the members, in place.
func WithoutWaived(ch *sdk.Channel, members []*Member) []*Member {
	return slices.DeleteFunc(members, func(m *Member) bool { return MatchWaived(ch)(m.Report.Identity) })
}

// ExcuseMissing ends the wait for the matching processes that do not report.
func (r *Roster) ExcuseMissing(match func(*Member) bool) {
	r.AllowDeadToDisappear(func(boot string) bool { return match(r.members[boot]) })
}
