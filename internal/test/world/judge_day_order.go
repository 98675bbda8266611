package world

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

// The promises about the waiting in a [Day].
const (
	urgentFirst = "a way back waited behind a job that had not begun"
	inOrder     = "a job began before an earlier one"
	prompt      = "a job waited for nothing"
)

const (
	// arrivalTime is how long a command may need until the others know of it.
	arrivalTime = 5 * time.Second
	// startTime is how long a command may need to begin once nothing is in its way.
	startTime = 20 * time.Second
	// silenceTime is how long a killed job may keep its place.
	silenceTime = time.Minute
	// countingTime is how long a service must fail until its reports show that.
	countingTime = time.Minute
	// failureMemory is how long the reports of a service may show its failures.
	failureMemory = 5 * time.Minute
)

// onStart decides whether a step must go first.
func (o *office) onStart(s *step) {
	job := s.job
	s.excusedAt, s.hasBegun = time.Now(), o.releaseOf(job) != nil
	if job.cameAt.IsZero() {
		job.cameAt = s.startedAt
	}
	if s.kind != stepApply {
		s.mustGoFirst, s.mayGoFirst = s.kind == stepRollback, true
		return
	}
	for _, service := range job.Services {
		present := o.jobNamed(o.inForce[service])
		reverts := present != nil && present.replaced[service] == job.versions[service]
		s.mayGoFirst = s.mayGoFirst || reverts || o.hasFailedLately(service)
		// During a release of the service, a revert may become outdated.
		s.mustGoFirst = s.mustGoFirst || job.isRevert() && reverts && !o.isBeingReleased(service) || o.showsOutage(service)
	}
	s.mayGoFirst = s.mayGoFirst || job.isRevert()
}

// showsOutage reports whether the reports show that a service fails. Processes count failures only while a release holds them.
func (o *office) showsOutage(service string) bool {
	version := o.inForce[service]
	if !o.fails(service, version) || time.Since(o.jobNamed(version).failsSince) < countingTime || o.isBeingReleased(service) {
		return false
	}
	return o.cannotRun(service, version) || slices.ContainsFunc(o.unfinished(), func(rec *record.Record) bool {
		return slices.Contains(o.channels()[rec.Channel], service) && time.Since(rec.Began) > countingTime
	})
}

// hasFailedLately reports whether calls of a service have failed, by its own fault or by that of its callee.
func (o *office) hasFailedLately(service string) bool {
	return slices.ContainsFunc(o.jobs, func(job *dayJob) bool {
		isCause := job.Services[0] == service || slices.Contains(o.world.calleesOf(service), job.Services[0])
		return isCause && time.Since(job.lastFailure) < failureMemory
	})
}

// waitingSteps returns the steps that have not begun, in the order of their start.
func (o *office) waitingSteps() []*step {
	return slices.DeleteFunc(slices.Clone(o.steps), func(s *step) bool {
		return s.hasBegun || s.kind == stepRestore || s.isSignalled.Load() || s.isKilled.Load() || time.Since(s.lastCut) < startTime
	})
}

// overlap reports whether two channels have a common service, so that only one of them can have a release.
func overlap(a, b string) bool { return a == b || a == jointChannel || b == jointChannel }

// checkOrder judges a step that begins a release in a free channel.
func (o *office) checkOrder(s *step) {
	for _, other := range o.waitingSteps() {
		keepsOrder := other.mustGoFirst && other.job.channel == s.job.channel // among those that go first
		if other == s || s.mayGoFirst && !keepsOrder || !overlap(s.job.channel, other.job.channel) {
			continue
		}
		hasLetPass := time.Since(o.stopSeen) < startTime && !haveCommonName(s.job.Services, other.job.Services)
		switch {
		case hasLetPass, s.mayGoFirst && other.kind != stepRollback && s.startedAt.Sub(other.startedAt) < arrivalTime:
		case other.mustGoFirst && time.Since(other.startedAt) > arrivalTime:
			o.world.judge.breaks(urgentFirst, "%v begins while %v has waited for %v", s, other, time.Since(other.startedAt))
		case s.startedAt.Sub(other.startedAt) >= arrivalTime:
			o.world.judge.breaks(inOrder, "%v begins while %v has waited for %v", s, other, time.Since(other.startedAt))
		}
	}
}

// checkWaits checks that each waiting step has a reason to wait.
func (o *office) checkWaits() {
	for _, s := range o.steps {
		if !s.link.isUp.Load() {
			s.lastCut, s.excusedAt, o.stopSeen = time.Now(), time.Now(), time.Now()
		}
	}
	releases, waiting := o.unfinished(), o.waitingSteps()
	if slices.ContainsFunc(releases, o.isStopped) {
		o.stopSeen = time.Now()
	}
	for _, s := range waiting {
		isInWay := func(rec *record.Record) bool { return overlap(rec.Channel, s.job.channel) }
		isAhead := func(other *step) bool {
			hasPriority := other.mayGoFirst || !s.mustGoFirst && other.startedAt.Sub(s.startedAt) < arrivalTime
			return other != s && hasPriority && o.holdsUp(other, s)
		}
		switch idle := time.Since(s.excusedAt); {
		case slices.ContainsFunc(releases, isInWay), slices.ContainsFunc(waiting, isAhead):
			s.excusedAt = time.Now()
		case s.mustGoFirst && idle > startTime && !o.mayBeBehindSilentJob(s):
			o.world.judge.breaks(urgentFirst, "no release has been in the way of %v for %v", s, idle)
		case idle > startTime+silenceTime:
			o.world.judge.breaks(prompt, "nothing has been in the way of %v for %v", s, idle)
		}
	}
}

// mayBeBehindSilentJob reports whether a job of the same channel that may go first has lately lost Nacos or its life.
func (o *office) mayBeBehindSilentJob(s *step) bool {
	return s.kind == stepApply && time.Since(o.silenced[s.job.channel]) < startTime+silenceTime
}

// holdsUp reports whether a waiting step may hold up one that is behind it.
func (o *office) holdsUp(ahead, behind *step) bool {
	waitsForPerson := slices.ContainsFunc(o.unfinished(), func(rec *record.Record) bool {
		return overlap(rec.Channel, ahead.job.channel) && isHalted(rec)
	})
	if waitsForPerson {
		return haveCommonName(ahead.job.Services, behind.job.Services)
	}
	return overlap(ahead.job.channel, behind.job.channel)
}

// isStopped reports whether an unfinished release needs a person, or has no runner.
func (o *office) isStopped(rec *record.Record) bool {
	return isHalted(rec) || !o.hasStep(o.jobNamed(rec.Release()))
}

func isHalted(rec *record.Record) bool {
	return needsPerson(rec.State.Status) || rec.State.Status == record.Paused
}
