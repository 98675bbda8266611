package record

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// WithoutCurrentServices returns the calls without the services whose processes all work with the wanted version.
func (r *Record) WithoutCurrentServices(calls []Deployment, st *store.Status) (needed []Deployment) {
	for _, d := range calls {
		current := selectServices(r.ProofForSkipping(d).ByVersion, func(service string) bool {
			return worksWithVersion(st, service, d.Color, d.Versions[service])
		})
		d.Services = Without(d.Services, current)
		d.Add = Without(d.Add, current)
		d.Versions = r.versionsOf(d.Services, r.Code.Of(d.Color).Wants)
		needed = append(needed, d)
	}
	return needed
}

// worksWithVersion reports whether a drained colour has all its processes of a service, with the version, and none hangs.
func worksWithVersion(st *store.Status, service string, color sdk.Color, version string) bool {
	i := slices.IndexFunc(st.Certificates, func(c *store.Certificate) bool { return c.Color == color })
	if i < 0 || !st.Unreadable.IsZero() {
		return false
	}
	cert := st.Certificates[i]
	count := 0
	for i := range st.Processes {
		p := &st.Processes[i]
		if p.Service != service || p.Color != color || !showsVersion(p) {
			continue
		}
		if p.Version != version || hangs(p, cert) {
			return false
		}
		count++
	}
	return count >= max(1, cert.Processes[service])
}

// hangs reports whether an abort has given up waiting for a process, and the process has not recovered since.
func hangs(p *store.Process, cert *store.Certificate) bool {
	if !slices.ContainsFunc(cert.Roster, func(e store.Evidence) bool { return e.Boot == p.Boot && e.Abandoned }) {
		return false
	}
	hasWork := p.InFlight.Of(p.Color) > 0 || slices.ContainsFunc(p.Work, func(w sdk.Work) bool { return w.Running > 0 })
	return hasWork || p.Revision < cert.Out
}

// proofOfCode returns what shows, without a restart, that a process has the code that a call installs.
func (r *Record) proofOfCode(d Deployment) fleet.Proof {
	proof := fleet.Proof{ByVersion: selectServices(d.Services, func(service string) bool { return r.isProvenByVersion(service, d) })}
	proof.UntouchedUntil = r.untouchedUntil(d.Color)
	proof.ByAge = selectServices(d.Services, func(service string) bool { return d.Restore || !r.DeploysService(service) })
	return proof
}

// isProvenByVersion reports whether each process of a service that reports the version of a call has its code.
func (r *Record) isProvenByVersion(service string, d Deployment) bool {
	if !r.ListsVersions() {
		return d.Restore && r.ChangeOf(service).hasDistinctVersions() && !slices.Contains(r.Code.Of(d.Color).Unknown, service)
	}
	if slices.ContainsFunc(r.Facts.Config, func(c ConfigChange) bool { return slices.Contains(c.Restart, service) }) {
		return false // a version does not show which content the process has read
	}
	_, isListed := r.plan.Deploy.Versions[service]
	replaced, wasChanged := r.Facts.Inherited.Changes[service]
	return isListed || !wasChanged || replaced.isDistinct() // a replaced script may have built other code under one version
}

// ProofForSkipping returns the proof by which a call leaves out services, and its batches leave out processes.
func (r *Record) ProofForSkipping(d Deployment) fleet.Proof {
	hasFailedOnItsHosts := !d.Restore && r.HasRejectedSecondColor()
	if hasFailedOnItsHosts {
		return fleet.Proof{}
	}
	proof := r.proofOfCode(d)
	isUncontested := func(service string) bool { return !r.isContested(service, d.Color) }
	proof.ByVersion = selectServices(proof.ByVersion, isUncontested)
	proof.ByAge = selectServices(proof.ByAge, isUncontested)
	return proof
}

// isContested reports whether an interrupted deployment may have requested another version of a service. The
// deployer must then be called whatever runs: only it can cancel that request.
func (r *Record) isContested(service string, color sdk.Color) bool {
	code := r.Code.Of(color)
	if !code.IsInterrupted {
		return false
	}
	hasTurnedBack := slices.ContainsFunc(r.Log, func(c Change) bool { return slices.Contains([]Input{GiveUp, Rollback, Witness}, c.Input) })
	return hasTurnedBack && r.DeploysService(service) || slices.Contains(r.Facts.Inherited.Contested, service)
}

// untouchedUntil returns a time until which each process of a colour has started with the old code; zero if none is known.
func (r *Record) untouchedUntil(color sdk.Color) time.Time {
	if r.Replaces != nil && color == r.First() {
		return r.Facts.Inherited.UntouchedUntil
	}
	return r.Began
}

// minQueueTime is the least time for which the restarts of an interrupted deployment count as queued.
const minQueueTime = time.Minute

// QueueTime returns how long no process must start or end before queued restarts count as cancelled.
func (r *Record) QueueTime() time.Duration {
	return min(max(minQueueTime, r.LongestDeployment()), r.plan.Deploy.Timeout/2)
}

// QueuedRestarts returns how one call of the deployer rules out queued restarts: those of an interrupted
// deployment, and its own if an earlier call or a supervisor has restarted the processes. An operator and a controller
// know themselves when a deployment has ended.
func (r *Record) QueuedRestarts(d Deployment, began time.Time, oldBootIDs map[string]bool) (q store.QueuedRestarts) {
	p := r.plan.Deploy
	isInterrupted := r.Code.Of(d.Color).IsInterrupted
	knowsItsEnd := p.Manual || p.Controller != nil
	if knowsItsEnd || !isInterrupted && len(d.Services) == 0 {
		return q
	}
	q.Limit = r.QueueTime()
	isToldByVersion := p.Version != "" || r.ListsVersions()
	if d.Restore && !r.ListsVersions() {
		isToldByVersion = !slices.ContainsFunc(d.Services, func(service string) bool { return !r.ChangeOf(service).hasDistinctVersions() })
	}
	switch {
	case !isInterrupted && p.Batches != nil: // each batch has waited for the processes that it names
		q.Services = d.Services
	case !isInterrupted || isToldByVersion:
		q.Services = d.Services
		q.ReplacedAt = began
		q.OldBootIDs = oldBootIDs
	}
	if isInterrupted && d.Restore { // a process that the interrupted deployment has not reached has the old version anyway
		q.UsualDuration = r.LongestDeployment()
	}
	return q
}

// LongestDeployment returns the longest time that a complete deployment of the first colour has taken; 0 if there was none.
func (r *Record) LongestDeployment() (longest time.Duration) {
	step := StepEvent(plan.Step{Kind: plan.DeployTo, Color: r.First()})
	for i, c := range r.Log {
		if i > 0 && c.Event == step && c.Input == Done && r.Log[i-1].Status == Running {
			longest = max(longest, c.At.Sub(r.Log[i-1].At))
		}
	}
	return longest
}

// DeploymentTime returns [Record.LongestDeployment], or else the time from the earlier releases; 0 if there is none.
// A reload of documents says nothing about a deployment of code. The record may be nil.
func (r *Record) DeploymentTime() time.Duration {
	switch {
	case r == nil:
		return 0
	case r.plan.IsConfigOnly(), r.LongestDeployment() == 0:
		return r.Facts.UsualDeployment
	}
	return r.LongestDeployment()
}

// InheritDeploymentTime keeps the time of a deployment for the forecast. last is the previous release, or nil.
func (r *Record) InheritDeploymentTime(last *Record) { r.Facts.UsualDeployment = last.DeploymentTime() }
