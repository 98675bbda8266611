package store

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/roster"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// scaleInDelay is how long no process of a colour must start or end before a deployment continues with
// fewer processes. Reports cannot tell a process that an autoscaler has removed from one that starts slowly.
const scaleInDelay = 90 * time.Second

// stability measures for how long a colour has had the same processes.
type stability struct {
	boots     []string
	changedAt time.Time
}

// observe records the present processes of a colour, and returns them.
func (s *stability) observe(r *roster.Roster, ch *sdk.Channel, color sdk.Color) []*fleet.Member {
	present := slices.DeleteFunc(r.Processes(), func(m *fleet.Member) bool {
		return m.Report.Leaving || !fleet.MatchColor(ch, color)(m.Report.Identity)
	})
	boots := make([]string, len(present))
	for i, m := range present {
		boots[i] = m.Report.Identity.Boot
	}
	if s.changedAt.IsZero() || !slices.Equal(boots, s.boots) {
		s.boots, s.changedAt = boots, time.Now()
	}
	return present
}

func (s *stability) duration() time.Duration { return time.Since(s.changedAt) }

// isScaledIn reports whether a service may continue with fewer processes than were drained. The loss of
// more than half of them needs an operator.
func (s *stability) isScaledIn(running, drained int) bool {
	return 2*running >= drained && s.duration() >= scaleInDelay
}

var (
	msgRestartsMayBeQueued = message.Declare("blocker.restarts-may-be-queued", "an interrupted deployment may still restart processes of %s; waiting until none has started or ended for %s")
	msgVersionIsUnchanged  = message.Declare("blocker.version-is-unchanged", "still has version %q, so its deployment may be queued; waiting until no process of %s has started or ended for %s; deploy.versions avoids this wait")
)

// QueuedRestarts describes the restarts that this deployment or an earlier one may still cause. The zero value means none.
type QueuedRestarts struct {
	// Limit is how long no process of the colour must start or end before the restarts count as cancelled.
	Limit time.Duration
	// Services, if set, ends that wait as soon as all their processes have started after ReplacedAt. Their
	// versions must tell the two deployments apart, unless both install the same code. A process that has started
	// with the colour's previous version ends the wait only if the deployment names that version.
	Services   []string
	ReplacedAt time.Time
	// OldBootIDs has the processes that ran before the later deployment, whatever their uptime suggests.
	OldBootIDs map[string]bool
	// UsualDuration is how long the later deployment takes, if its versions are those that processes may have anyway.
	// If it has returned before its restarts, an earlier restart may be that of a supervisor, and proves nothing.
	UsualDuration time.Duration
}

// areOvertaken reports whether the later deployment has restarted each process.
func (q QueuedRestarts) areOvertaken(present []*fleet.Member, now time.Time) bool {
	return len(q.Services) > 0 && !slices.ContainsFunc(present, func(m *fleet.Member) bool {
		id := m.Report.Identity
		return slices.Contains(q.Services, id.Service) && m.Role.RunsCode() && (q.OldBootIDs[id.Boot] || now.Add(-m.Uptime(now)).Before(q.ReplacedAt))
	})
}
