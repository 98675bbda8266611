package world

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	// waitLimit is the flag --wait of all commands in a day.
	waitLimit = time.Hour
	// commitInterval is the least time between the starts of two jobs of one service. It makes their order certain.
	commitInterval = 5 * time.Second
	// cutTime is long enough for a waiting job to lose its place.
	cutTime = 90 * time.Second
)

// dayJob is a job of examples/pipeline/github-actions.yml, with all its runs.
type dayJob struct {
	Push
	name, channel string
	versions      map[string]string
	result        DayJob

	isRunning    bool // from the start of a run to the end of its last step
	runs         int
	lastStart    time.Time
	isPaused     bool // a person will come back to it
	isFailing    bool // its version of its first service
	hasHadRemedy bool
	attendedAt   time.Time // when a command or a person last looked after its release
	failsSince   time.Time // zero if it has failed from the start
	lastFailure  time.Time

	// The judge keeps the other fields.

	cameAt      time.Time         // its place in the order of the commits
	beganAt     time.Time         // of its last release
	replaced    map[string]string // the versions in force at that time
	last        *record.Record    // that release; nil after another one has replaced it
	stands      bool              // its release has completed, and no person has rolled it back
	mayStand    bool              // another release has replaced it after the acceptance of its code
	isConvicted bool              // a gate has aborted it
}

func (job *dayJob) isRevert() bool { return job.versions[job.Services[0]] != job.name }

// The kinds of a [step].
const (
	stepApply    = "apply"
	stepRestore  = "rollback --if-faulty"
	stepRollback = "rollback" // by a person
)

// step is a command for a job that can deploy.
type step struct {
	*command
	kind, author string
	job          *dayJob

	// The judge keeps the other fields.

	hasBegun    bool      // it has changed a release, or its own release was unfinished at its start
	mustGoFirst bool      // it is a rollback, a revert or the fix of an outage
	mayGoFirst  bool      // the product may take it for one of these
	lastCut     time.Time // when it last had no Nacos
	excusedAt   time.Time // when it last had a reason to wait
}

func (s *step) String() string { return fmt.Sprintf("%s of %s by %s", s.kind, s.job.name, s.author) }

// addJob returns a job that releases a new version of the services.
func (o *office) addJob(p Push) *dayJob {
	job := &dayJob{Push: p, name: fmt.Sprint("v", len(o.jobs)+2), channel: o.channelFor(p.Services), versions: map[string]string{}}
	for _, service := range p.Services {
		job.versions[service] = job.name
	}
	_, job.isFailing = p.twist(twistBad)
	job.result = DayJob{Release: job.name}
	o.jobs = append(o.jobs, job)
	return job
}

// jobNamed returns the job of a release or of a new version, or nil.
func (o *office) jobNamed(name string) *dayJob {
	if i := slices.IndexFunc(o.jobs, func(job *dayJob) bool { return job.name == name }); i >= 0 {
		return o.jobs[i]
	}
	return nil
}

// releaseOf returns the release of a job if it is unfinished, or nil.
func (o *office) releaseOf(job *dayJob) *record.Record {
	if rec := o.records[job.channel]; rec != nil && rec.Release() == job.name && !rec.State.Over() {
		return rec
	}
	return nil
}

// runJob runs the steps of a job once. Only the first run has the twists of the push.
func (o *office) runJob(job *dayJob) {
	hasBegun, isFirst := o.beginRun(job)
	for ; !hasBegun; hasBegun, isFirst = o.beginRun(job) {
		if !pause.For(o.world.ctx, time.Second) {
			return
		}
	}
	apply := o.startApply(job)
	goesOn := true
	if t, isFound := job.twist(interruptions...); isFound && isFirst && pause.For(apply.ctx, t.Delay) {
		goesOn = o.interrupt(apply, t.Kind)
	}
	if o.awaitStep(apply) != 0 && goesOn {
		o.runStep(job, stepRestore, "rollback", job.channel, job.name, "--if-faulty", "--fail-fast")
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	job.isRunning = false
	if t, repeats := job.twist(twistRepeat); repeats && isFirst {
		o.schedule(t.Delay, func() { o.runJob(job) })
	}
}

// interrupt reports whether the job runs its next step.
func (o *office) interrupt(s *step, kind string) bool {
	o.world.logf("EVENT %s: %v", kind, s)
	withLock(&o.mu, func() {
		if s.mayGoFirst && (kind == twistKill || kind == twistCut) {
			o.silenced[s.job.channel] = time.Now()
		}
	})
	switch kind {
	case twistKill:
		s.kill()
	case twistCut:
		o.world.tasks.Go(func() { s.link.cut(cutTime) })
	default:
		s.cancel()
	}
	return kind == twistCancel || kind == twistCut
}

// beginRun counts a run of a job, unless it must start later.
func (o *office) beginRun(job *dayJob) (hasBegun, isFirst bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	isTooClose := func(other *dayJob) bool {
		return time.Since(other.lastStart) < commitInterval && haveCommonName(other.Services, job.Services)
	}
	if job.isRunning || slices.ContainsFunc(o.jobs, isTooClose) {
		return false, false
	}
	job.isRunning, job.lastStart = true, time.Now()
	job.runs++
	return true, job.runs == 1
}

func (o *office) startApply(job *dayJob) *step {
	var versions []string
	for _, service := range job.Services {
		versions = append(versions, service+"="+job.versions[service])
	}
	return o.startStep(job, stepApply, "apply", filepath.Join(o.world.dir, job.channel+".yaml"),
		"--set", strings.Join(versions, ","), "--release", job.name, "--fail-fast", "--wait", waitLimit.String(), "--replace")
}

// startStep starts a command with an author of its own, by which the judge recognises its changes. The caller must not
// hold the lock.
func (o *office) startStep(job *dayJob, kind string, args ...string) *step {
	s := &step{kind: kind, author: fmt.Sprint(teamOf(job.Services[0]), "#", o.authors.Add(1)), job: job}
	s.command = o.world.startCommand(append(args, "--by", s.author)...)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.onStart(s)
	o.steps = append(o.steps, s)
	return s
}

// awaitStep blocks until a step has ended, and returns its exit code.
func (o *office) awaitStep(s *step) int {
	exitCode := s.wait()
	o.mu.Lock()
	defer o.mu.Unlock()
	o.steps = without(o.steps, s)
	if s.kind != stepRestore {
		s.job.result.ExitCodes = append(s.job.result.ExitCodes, exitCode)
	}
	if s.kind == stepApply && s.job.runs == 1 && !s.hasBegun {
		s.job.result.Wait = time.Since(s.startedAt)
	}
	o.checkExit(s, exitCode)
	return exitCode
}

func (o *office) runStep(job *dayJob, kind string, args ...string) {
	o.awaitStep(o.startStep(job, kind, args...))
}

// onChange follows a change of a release. wasUnfinished describes the release of the channel before it.
func (o *office) onChange(rec *record.Record, c record.Change, wasUnfinished bool) {
	job := o.jobNamed(rec.Release())
	if job == nil {
		o.world.judge.breaks(onlyNamed, "no job has asked for the release %s", rec.Release())
		return
	}
	if c.Input == record.Begin && job.beganAt.IsZero() {
		job.result.Wait = time.Since(job.cameAt)
		if t, pauses := job.twist(twistPause); pauses {
			o.schedule(t.Delay, func() { o.pauseRelease(job) })
		}
	}
	if c.Status == record.Completed || c.Status == record.GivenUp {
		job.result.Took = cmp.Or(job.result.Took, time.Since(job.beganAt))
	}
	if t, failsLate := job.twist(remedies...); failsLate && c.Status == record.Completed {
		o.schedule(t.Delay, func() { o.beginFault(job) })
	}
	var by *step // nil for pause and resume
	if i := slices.IndexFunc(o.steps, func(s *step) bool { return s.author == c.By }); i >= 0 {
		by = o.steps[i]
	}
	o.checkChange(job, rec, c, by, wasUnfinished)
}

func (o *office) beginFault(job *dayJob) {
	o.world.logf("EVENT %s %s begins to fail", job.Services[0], job.name)
	withLock(&o.mu, func() { job.isFailing, job.failsSince = true, time.Now() })
	for _, h := range o.world.fleet.find(job.Services[0] + "-") {
		if p := h.process.Load(); o.isDown(h.service, p.version) {
			p.crash()
		}
	}
}

// isDown is [office.cannotRun] for the supervisor of a host. o may be nil. The caller must not hold the lock.
func (o *office) isDown(service, version string) (is bool) {
	if o != nil {
		withLock(&o.mu, func() {
			if is = o.cannotRun(service, version); is {
				o.jobNamed(version).lastFailure = time.Now()
			}
		})
	}
	return is
}

func (o *office) cannotRun(service, version string) bool {
	if !o.fails(service, version) {
		return false
	}
	_, isDown := o.jobNamed(version).twist(twistDown)
	return isDown
}

func haveCommonName(a, b []string) bool {
	return slices.ContainsFunc(a, func(name string) bool { return slices.Contains(b, name) })
}
