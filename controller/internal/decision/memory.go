package decision

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxRejectedEarlier limits [Memory.RejectedEarlier], so that the status fits into its object. The oldest go first.
const maxRejectedEarlier = 100

// Memory is what decisions need and neither Nacos nor the Deployments show. The status of the Channel stores it.
// Its methods return a changed copy.
type Memory struct {
	// Rejected has the rejected changes that were in the templates at the last call of [Memory.Collect].
	// RejectedEarlier has those that have left the templates, and apply again if they return.
	Rejected, RejectedEarlier Rejections
	History                   map[string]History // by service
	// RevertedRelease names a release that was taken back, and of which Rejected has no change.
	RevertedRelease string
	// InterruptedRelease names a release that the controller has taken back because templates have changed.
	// That says nothing about its code, so it rejects none.
	InterruptedRelease string
}

// Follow returns the memory after the latest changes of the last release. If that was taken back, Follow rejects its
// changes, and calls blame once to learn why.
func (m Memory) Follow(last *Progress, blame func() Blame) Memory {
	switch {
	case last == nil || last.State.IsAbandoned:
	case !last.IsTakenBack(): // an operator may have retried it
		m.RevertedRelease, m.InterruptedRelease = "", ""
		m = m.forget(func(c v1alpha1.RejectedChange) bool { return c.Release == last.Plan.Release })
	case !m.hasInterrupted(last) && m.RevertedRelease != last.Plan.Release && !m.Rejected.hasRelease(last.Plan.Release):
		m = m.reject(last, blame())
	}
	if !last.isAccepted() {
		return m
	}
	for _, c := range m.Rejected {
		if IsRefusedRemoval(c) { // the accepted code may no longer need the service
			m = m.editHistory([]string{c.Service}, func(h *History) { h.Turn = v1alpha1.TurnAlone })
		}
	}
	return m.forget(func(c v1alpha1.RejectedChange) bool {
		return last.changes(c.Service) && last.New()[c.Service] != c.KeptVersion || IsRefusedRemoval(c)
	})
}

// FollowColors forgets the rejections of the services that have got another version without a release of the
// controller. Call it only between releases.
func (m Memory) FollowColors(running sdk.PerColor[Code]) Memory {
	return m.forget(func(c v1alpha1.RejectedChange) bool {
		version := running.Blue[c.Service]
		if _, isRejected := m.rejectionOf(c.Service, version); isRejected && version == m.History[c.Service].Running {
			return false // the version has stayed, because its rollback was replaced
		}
		return version == running.Green[c.Service] && (version == c.Version || version != "" && version != c.KeptVersion)
	})
}

func (m Memory) forget(hasEnded func(v1alpha1.RejectedChange) bool) Memory {
	m.Rejected = slices.DeleteFunc(slices.Clone(m.Rejected), hasEnded)
	m.RejectedEarlier = slices.DeleteFunc(slices.Clone(m.RejectedEarlier), hasEnded)
	return m
}

// hasInterrupted reports whether the controller has taken the release back because templates have changed.
func (m Memory) hasInterrupted(p *Progress) bool {
	return p.IsTakenBack() && m.InterruptedRelease == p.Plan.Release
}

// Collect returns the memory for the templates of the situation. Call it when these have stopped changing. A change
// that was rejected for the fault of another service is forgotten when either template changes.
func (m Memory) Collect(s Situation) Memory {
	all := slices.Concat(m.RejectedEarlier, m.Rejected)
	m.Rejected = m.RejectionsIn(s.Templates, s.Invalid)
	m.RejectedEarlier = slices.DeleteFunc(all, func(c v1alpha1.RejectedChange) bool {
		return slices.Contains(m.Rejected, c) || c.Version == "" && !s.awaitsReturnOf(c.Service) || c.Cause != "" && c.Cause != c.Service
	})
	m.RejectedEarlier = m.RejectedEarlier[max(0, len(m.RejectedEarlier)-maxRejectedEarlier):]
	if s.Last.IsTakenBack() && !m.Rejected.hasRelease(s.Last.Plan.Release) {
		m.RevertedRelease = s.Last.Plan.Release
	}
	return m
}

// RejectionsIn returns the rejections that apply to the templates. An invalid template keeps the rejection that it has.
// A rejection for the fault of another service applies only while the template of that service is rejected too.
func (m Memory) RejectionsIn(templates Code, invalid []string) Rejections {
	present := slices.DeleteFunc(slices.Concat(m.Rejected, m.RejectedEarlier), func(c v1alpha1.RejectedChange) bool {
		if slices.Contains(invalid, c.Service) {
			return !slices.Contains(m.Rejected, c)
		}
		return templates[c.Service] != c.Version
	})
	return slices.DeleteFunc(slices.Clone(present), func(c v1alpha1.RejectedChange) bool {
		cause, _ := present.Find(c.Cause)
		return c.Cause != "" && cause.Release != c.Release
	})
}

// Retry forgets all rejections and failures. The code in the templates is then released again.
func (m Memory) Retry(last *Progress) Memory {
	m.Rejected, m.RejectedEarlier = nil, nil
	if last.IsTakenBack() {
		m.RevertedRelease = last.Plan.Release
	}
	return m.editHistory(slices.Collect(maps.Keys(m.History)), func(h *History) { h.Turn = "" })
}

// Remember returns the memory with the history of each service in the table, and of no other.
func (m Memory) Remember(t Table) Memory {
	m.History = map[string]History{}
	for _, s := range t {
		m.History[s.Name] = s.History
	}
	return m
}

// After returns the memory for the time after a decision about the last release. It calls blame for each of
// [Decision.Faulty].
func (m Memory) After(d Decision, last *Progress, blame func(service string) Blame) Memory {
	for _, service := range d.Faulty {
		b := blame(service)
		if last.New()[service] == "" { // the service stays, and the other changes work next to it
			b.Unconnected = last.Members()
		}
		// Each of the other faulty services gets a rejection with itself as the cause.
		b.Unconnected = slices.DeleteFunc(slices.Concat(b.Unconnected, d.Faulty), func(other string) bool { return other == service })
		m = m.reject(last, b)
	}
	if len(d.Postponed) > 0 {
		m.RevertedRelease = last.Plan.Release
	}
	if len(d.Interrupters) > 0 {
		m.InterruptedRelease = last.Plan.Release
	}
	return m.editHistory(d.Postponed, func(h *History) { h.Turn = v1alpha1.TurnLater }).editHistory(d.Interrupters, func(h *History) {
		h.Interruptions++
		h.endPostponement()
	})
}

// editHistory changes the history of those services that have one.
func (m Memory) editHistory(services []string, edit func(*History)) Memory {
	m.History = maps.Clone(m.History)
	for _, name := range services {
		if h, isKnown := m.History[name]; isKnown {
			edit(&h)
			m.History[name] = h
		}
	}
	return m
}
