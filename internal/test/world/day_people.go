package world

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	alertTime     = 90 * time.Second // from the start of an outage until its team acts
	abandonedTime = 3 * time.Minute  // until a team rolls back a release that its job has left unfinished
	pauseTime     = 3 * time.Minute
)

// callPeople starts the work of a team whose service fails, or whose job has left a release unfinished.
func (o *office) callPeople() {
	for _, service := range o.services() {
		if version := o.inForce[service]; o.fails(service, version) && !o.mending[service] {
			o.mending[service] = true
			o.startTask(func() { o.mendOutage(service, version) })
		}
	}
	for _, rec := range o.unfinished() {
		job := o.jobNamed(rec.Release())
		switch {
		case job == nil:
		case job.isPaused || o.hasStep(job):
			job.attendedAt = time.Now()
		case time.Since(job.attendedAt) > abandonedTime:
			job.attendedAt = time.Now()
			o.startTask(func() { o.runStep(job, stepRollback, "rollback", job.channel, job.name, "--fail-fast") })
		}
	}
}

func (o *office) hasStep(job *dayJob) bool {
	return slices.ContainsFunc(o.steps, func(s *step) bool { return s.job == job })
}

// isBeingReleased reports whether an unfinished release names the service.
func (o *office) isBeingReleased(service string) bool {
	return slices.ContainsFunc(o.jobs, func(job *dayJob) bool { return job.versions[service] != "" && o.releaseOf(job) != nil })
}

// mendOutage applies the remedy for a version that is in force and fails. If an earlier remedy has not helped, the team
// releases a fix.
func (o *office) mendOutage(service, version string) {
	defer withLock(&o.mu, func() { o.mending[service] = false })
	if !pause.For(o.world.ctx, alertTime) {
		return
	}
	var bad, next *dayJob
	var selection []string
	withLock(&o.mu, func() {
		if bad = o.jobNamed(version); o.inForce[service] != version {
			return
		}
		remedy, hasRemedy := bad.twist(remedies...)
		switch {
		case !hasRemedy || bad.hasHadRemedy || remedy.Kind == twistFix:
			next = o.addJob(Push{Services: []string{service}})
		case remedy.Kind == twistRevert:
			next = o.addJob(Push{Services: []string{service}})
			next.versions[service] = bad.replaced[service]
		case remedy.Kind == twistRollbackService && !o.isBeingReleased(service):
			selection = []string{"--service", service}
		default:
			selection = []string{bad.channel, bad.name}
		}
		bad.hasHadRemedy = true
	})
	if next != nil {
		o.runJob(next)
	} else if selection != nil {
		o.runStep(bad, stepRollback, slices.Concat([]string{"rollback"}, selection, []string{"--fail-fast", "--wait", waitLimit.String()})...)
	}
}

// pauseRelease pauses the release of a job for a time. If the job has ended meanwhile, the person runs it again.
func (o *office) pauseRelease(job *dayJob) {
	var isUnfinished, isRunning bool
	read := func() { isUnfinished, isRunning = o.releaseOf(job) != nil, job.isRunning }
	if withLock(&o.mu, read); !isUnfinished || !o.world.command("pause", job.channel, "--note", "acceptance test") {
		return
	}
	withLock(&o.mu, func() { job.isPaused = true })
	pause.For(o.world.ctx, pauseTime)
	if withLock(&o.mu, func() { job.isPaused = false; read() }); isUnfinished && o.world.command("resume", job.channel) && !isRunning {
		o.runJob(job)
	}
}
