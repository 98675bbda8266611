package world

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The promises about the versions of a [Day]. judge_day_order.go has those about waiting.
const (
	onlyNamed   = "a command changed a service that it has not named"
	keepsPause  = "a job ended a pause"
	delivers    = "a command exited 0 without its result"
	newestStays = "a service is not on its newest version"
	admits      = "a command was refused without a reason"
)

// The exit codes of a command that has changed nothing.
const exitRefused, exitOvertaken = 4, 5

// checkDeployment judges a deployment. from is the command that has asked for it.
func (o *office) checkDeployment(from any, d *record.Deployment) {
	i := slices.IndexFunc(o.steps, func(s *step) bool { return s.command == from })
	if i < 0 {
		o.world.judge.breaks(onlyNamed, "no apply or rollback that runs has asked for the deployment of %v", d.Versions)
		return
	}
	for _, service := range d.Services {
		if s := o.steps[i]; s.job.versions[service] == "" {
			o.world.judge.breaks(onlyNamed, "%v deploys %s %s on %s", s, service, d.Versions[service], d.Color)
		}
	}
}

// checkChange judges a change of a job's release. by is nil if no step has made it.
func (o *office) checkChange(job *dayJob, rec *record.Record, c record.Change, by *step, wasUnfinished bool) {
	switch {
	case c.Input == record.Begin && by != nil:
		o.checkBeginning(by, wasUnfinished)
	case c.Input == record.GateBad:
		job.isConvicted = c.Status == record.Aborting || job.isConvicted && !c.IsRollback
	case c.Input == record.Rollback && by != nil && by.kind == stepRollback:
		job.stands, job.mayStand = false, false
	case c.Status == record.Completed:
		job.stands = true
	}
	if by != nil && by.job == job {
		by.hasBegun = true
	} else if by != nil {
		o.checkTakeover(by, job)
	}
	job.last = rec
	if rec.State.Over() && c.Revision == rec.Revision {
		o.checkVersions(job.Services, "after the release "+job.name)
	}
}

// checkBeginning judges a step that has stored a new release.
func (o *office) checkBeginning(s *step, replaces bool) {
	job := s.job
	if job.isConvicted {
		o.world.judge.breaks(refuses, "%v", s)
	}
	if !replaces {
		o.checkOrder(s)
	}
	for _, other := range o.jobs {
		if replaces && other != job && other.channel == job.channel && other.last != nil && !other.last.State.Over() {
			o.checkTakeover(s, other)
			other.mayStand, other.last = other.last.HasPassedVerification(), nil
		}
	}
	if undone := o.newestJobs(job.Services[0]); job.isRevert() && len(undone) > 0 { // the jobs that it has passed are still newer
		job.cameAt = undone[0].cameAt.Add(1)
	} else if !job.stands { // the repetition of a job that was taken back counts as a new commit
		job.cameAt = s.startedAt
	}
	job.beganAt, job.replaced = time.Now(), maps.Clone(o.inForce)
}

// checkTakeover judges a step that changes or replaces the release of another job.
func (o *office) checkTakeover(s *step, other *dayJob) {
	if other.last == nil {
		return
	}
	state := other.last.State
	if state.Status == record.Paused || state.Status == record.Waiting {
		o.world.judge.breaks(keepsPause, "%v takes over %s, which is %s", s, other.name, state.StatusText())
	}
	for _, service := range other.Services {
		if state.Deployed && s.job.versions[service] == "" && other.versions[service] != other.replaced[service] {
			o.world.judge.breaks(onlyNamed, "%v takes over %s, which changes %s", s, other.name, service)
		}
	}
}

// checkExit judges the exit code of a step.
func (o *office) checkExit(s *step, exitCode int) {
	j, job := &o.world.judge, s.job
	cut, isCut := job.twist(twistCut)
	switch {
	case s.isLate.Load():
		j.breaks(punctual, "%v still ran after %v", s, gracePeriod)
	case s.kind == stepRestore:
	case exitCode == 0 && s.kind == stepApply && !o.isInForce(job):
		j.breaks(delivers, "%v has ended while these versions are in force: %v", s, o.inForce)
	case exitCode == 0 && s.kind == stepRollback && o.isInstalled(job):
		j.breaks(delivers, "%v has left its version", s)
	case exitCode == 0, s.hasBegun, s.isSignalled.Load(), s.isKilled.Load(), time.Since(s.startedAt) >= waitLimit:
	case isCut && cut.Delay < arrivalTime && !s.lastCut.IsZero(): // it has lost Nacos before it began to wait
	case !o.mayRefuse(s, exitCode):
		j.breaks(admits, "%v exits %d while these versions are in force: %v", s, exitCode, o.inForce)
	}
}

// mayRefuse reports whether a step that has changed nothing has a reason for its exit code.
func (o *office) mayRefuse(s *step, exitCode int) bool {
	job := s.job
	if s.kind == stepRollback {
		return exitCode == exitRefused && (!job.stands || !o.isInForce(job))
	}
	hasSuccessor := slices.ContainsFunc(o.jobs, func(other *dayJob) bool {
		return (other.stands || other.mayStand) && other.cameAt.After(job.cameAt) && haveCommonName(other.Services, job.Services)
	})
	switch exitCode {
	case exitRefused:
		return job.isConvicted || job.stands && hasSuccessor || o.isInForce(job) || o.isAbortBlocked(job.channel)
	case exitOvertaken:
		return hasSuccessor
	}
	return false
}

// isAbortBlocked reports whether the release of a channel cannot be aborted, and so not replaced, because the old code of
// one of its services is down.
func (o *office) isAbortBlocked(channel string) bool {
	rec := o.records[channel]
	return rec != nil && rec.State.Status == record.Aborting && slices.ContainsFunc(o.channels()[channel], func(service string) bool {
		return o.cannotRun(service, o.inForce[service])
	})
}

// isInForce reports whether all versions of a job are in force.
func (o *office) isInForce(job *dayJob) bool {
	return !slices.ContainsFunc(job.Services, func(service string) bool { return o.inForce[service] != job.versions[service] })
}

// isInstalled reports whether a colour has a version that the release of a job has brought.
func (o *office) isInstalled(job *dayJob) bool {
	return slices.ContainsFunc(o.world.fleet.all(), func(h *host) bool {
		version := h.installed.Load()
		return version == job.versions[h.service] && version != job.replaced[h.service]
	})
}

// newestJobs returns the jobs of a service that stand or may stand, the newest first.
func (o *office) newestJobs(service string) []*dayJob {
	jobs := slices.DeleteFunc(slices.Clone(o.jobs), func(job *dayJob) bool { return job.versions[service] == "" || !job.stands && !job.mayStand })
	slices.SortStableFunc(jobs, func(a, b *dayJob) int { return b.cameAt.Compare(a.cameAt) })
	return jobs
}

// newestVersions returns the version of the newest job that stands for a service, after those of newer jobs that may stand.
func (o *office) newestVersions(service string) (versions []string) {
	for _, job := range o.newestJobs(service) {
		if versions = append(versions, job.versions[service]); job.stands {
			return versions
		}
	}
	return append(versions, oldVersion)
}

// checkVersions checks that both colours of each service have its newest version that was not taken back.
func (o *office) checkVersions(services []string, when string) {
	fleet := &o.world.fleet
	for _, service := range services {
		blue, green := fleet.installedOn(group{service, sdk.Blue}), fleet.installedOn(group{service, sdk.Green})
		if want := o.newestVersions(service); blue != green || !slices.Contains(want, blue) {
			o.world.judge.breaks(newestStays, "%s, %s has %s on blue and %s on green; want one of %v", when, service, blue, green, want)
		}
	}
}

// checkEvening checks that each host serves with the right version.
func (o *office) checkEvening() {
	o.checkVersions(o.services(), "in the evening")
	for _, h := range o.world.fleet.all() {
		if p := h.process.Load(); !p.isServing() || p.version != h.installed.Load() {
			o.world.judge.breaks(wrongEnd, "%s does not serve with %v", h.name, h.installed.Load())
		}
	}
}
