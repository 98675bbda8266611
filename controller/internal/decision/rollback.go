package decision

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// LimitRollback returns the progress of a rollback that changes only the services of its release. Other releases
// are returned unchanged. p and ch may be nil.
//
// A plan has the version of every service. After its release, services may have been adopted, have left the
// channel, or have got another version by deploy-now. The old and the new code of the result have those changes.
func (p *Progress) LimitRollback(colors sdk.PerColor[Code], ch *sdk.Channel) *Progress {
	if !p.IsRunning() || !p.State.RestoresSecondColor() || ch == nil {
		return p
	}
	limited, limitedPlan := *p, *p.Plan
	from, to := maps.Clone(p.Old()), maps.Clone(p.New())
	limited.Plan, limitedPlan.Deploy.Controller = &limitedPlan, &plan.Controller{Name: p.Plan.Deploy.Controller.Name, From: from, To: to}
	// The first colour may still have the code of a replaced release.
	first, second := colors.Of(p.Plan.First), colors.Of(p.Plan.First.Other())
	for _, service := range servicesOf(from, to, first, second) {
		isInChannel := ch.Has(service) && from[service] != "" // the runner lists an added service again for its rollback
		switch version := second[service]; {
		case to[service] != "" && !isInChannel && first[service] == "" && version == "": // it has left the channel
			delete(from, service)
			delete(to, service)
		case p.changes(service), slices.Contains(p.Plan.Remove, service):
		case version != "":
			limited.hasOutdatedPlan = limited.hasOutdatedPlan || from[service] != "" && from[service] != version
			from[service], to[service] = version, version
		case from[service] == "" && ch.Has(service): // a user has deleted one colour of an adopted service
			from[service], to[service] = first[service], first[service]
		}
	}
	return &limited
}

// servicesOf returns the services that any of the codes has, sorted.
func servicesOf(codes ...Code) (all []string) {
	for _, code := range codes {
		all = slices.AppendSeq(all, maps.Keys(code))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// rejectionOf returns the rejection of a version, whether a template has that version or not. If the version runs,
// a release has replaced its rollback.
func (m Memory) rejectionOf(service, version string) (v1alpha1.RejectedChange, bool) {
	for _, c := range slices.Concat(m.Rejected, m.RejectedEarlier) {
		if c.Service == service && c.Version == version {
			return c, true
		}
	}
	return v1alpha1.RejectedChange{}, false
}

// targetOf returns the version that a release must give a service. While a rejected version runs, that is the kept
// version, unless the template has new code.
func (m Memory) targetOf(s Service) (version string, isReturning bool) {
	c, isRejected := m.rejectionOf(s.Name, s.Running)
	if !isRejected || c.KeptVersion == s.Running {
		return s.Wanted, false
	}
	if s.Wanted == c.KeptVersion {
		return s.Wanted, s.Rejection == nil
	}
	if s.Rejection != nil || s.Wanted == s.Running {
		return c.KeptVersion, true
	}
	return s.Wanted, false
}

// awaitsReturnOf reports whether a service has yet to get its kept version.
func (s Situation) awaitsReturnOf(service string) bool {
	row, _ := s.Table().Find(service)
	return row.isReturning
}

// reject returns the memory with the changes of a release that is taken back. That release may have begun with a
// version that is rejected itself.
func (m Memory) reject(p *Progress, blame Blame) Memory {
	m.Rejected = m.Rejected.With(p, blame)
	m.RejectedEarlier = slices.DeleteFunc(slices.Clone(m.RejectedEarlier), func(c v1alpha1.RejectedChange) bool { return slices.Contains(m.Rejected, c) })
	for i, c := range m.Rejected {
		running, isRejected := m.rejectionOf(c.Service, c.KeptVersion)
		switch {
		case c.Release != p.Plan.Release || !isRejected:
		case c.Version != running.KeptVersion:
			m.Rejected[i].KeptVersion = running.KeptVersion
		case c.Cause == "" || c.Cause == c.Service: // the return is taken back, and must not begin again
			for _, list := range []Rejections{m.Rejected, m.RejectedEarlier} {
				if j := slices.Index(list, running); j >= 0 {
					list[j].KeptVersion = running.Version
				}
			}
		}
	}
	return m
}

// BeforeRelease returns the memory for a release of the code next. The rollback for a revert rejects nothing by itself.
// If the release replaces one that has failed, BeforeRelease rejects the reverted versions, so that their services
// keep returning to the old ones.
func (m Memory) BeforeRelease(next Code, last *Progress, reason string) Memory {
	if !m.hasInterrupted(last) || !last.State.RestoresSecondColor() || last.State.Status != record.Failed {
		return m
	}
	pushedAgain := slices.DeleteFunc(last.Members(), func(service string) bool { return next[service] == last.Old()[service] })
	if len(pushedAgain) == len(last.Members()) {
		return m
	}
	return m.reject(last, Blame{Reason: reason, Unconnected: pushedAgain})
}
