package world

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
)

// This file has the nights without a person. The jobs of examples/pipeline/github-actions.yml run one after the other.

const (
	// gracePeriod is the time from the signal of a CI system until it kills the command.
	gracePeriod = 7 * time.Second
	// answerTime is the field waits.answer in the plan of a pipeline.
	answerTime = time.Minute
)

// The exit codes of a [Job] that its commands do not set.
const (
	Skipped = -1
	Killed  = 137
)

// pipelineKinds lists the events that only a pipeline has.
var pipelineKinds = []string{"cancel", "shutdown", "rerun", "commit"}

// Job has the exit codes of a job of the pipeline.
type Job struct {
	Apply    int
	Rollback int // with --if-faulty
}

// pipeline is a model of a CI system.
type pipeline struct {
	mu         sync.Mutex
	queue      []string // the code of each job that has not begun
	lastCode   string   // of the last job that was queued
	isShutDown bool     // the present job runs no further step
	jobs       []Job
}

func (s *Story) validatePipeline() error {
	switch {
	case !s.Pipeline && slices.ContainsFunc(pipelineKinds, s.hasEvent):
		return fmt.Errorf("story: the events %q need pipeline=true", pipelineKinds)
	case s.Pipeline && (s.Train == 0 || s.Unattended):
		return errors.New("story: with pipeline=true, add a setting such as train=5, and leave out unattended=true")
	}
	return nil
}

// enqueue adds a job for a code. For "", it repeats the last job.
func (p *pipeline) enqueue(code string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if code != "" {
		p.lastCode = code
	}
	p.queue = append(p.queue, p.lastCode)
}

// beginJob returns the code of the next job, or "".
func (p *pipeline) beginJob() (code string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.queue) > 0 {
		code, p.queue, p.isShutDown = p.queue[0], p.queue[1:], false
	}
	return code
}

// runPipeline runs jobs until no event is left, and the judge has seen how users fare after the last one.
func (w *world) runPipeline() {
	w.tasks.Go(w.judge.watchObstacles)
	w.pipeline.enqueue(newVersion)
	for idleSince := time.Now(); w.elapsed() < releaseLimit; time.Sleep(time.Second) {
		if code := w.pipeline.beginJob(); code != "" {
			w.runJob(code)
			idleSince = time.Now()
		} else if w.schedule.pendingEvents.Load() == 0 && time.Since(idleSince) > moveLimit+2*moveInterval {
			w.judge.checkMorning()
			return
		}
	}
	w.judge.breaks(stuck, "%s after %v", w.record.Load().State.StatusText(), releaseLimit)
}

// runJob releases a code of all services that the first plan of a train changes. The code is also the name of the release.
func (w *world) runJob(code string) {
	lines := w.firstLines()
	var versions []string
	for _, service := range slices.Sorted(maps.Keys(lines)) {
		lines[service] = code
		versions = append(versions, service+"="+w.label(service, code))
	}
	w.wishes.addPlan(lines)
	apply := w.startCommand("apply", w.writePlan("plan"), "--set", strings.Join(versions, ","), "--release", code, "--fail-fast", "--wait", "1h", "--replace")
	w.reach("start")
	job := Job{Apply: w.awaitStep(apply, code), Rollback: Skipped}
	for w.operator.absences.Load() > 0 { // the duration of kill-runner
		time.Sleep(time.Second)
	}
	var isShutDown bool
	withLock(&w.pipeline.mu, func() { isShutDown = w.pipeline.isShutDown })
	if job.Apply != 0 && !isShutDown {
		job.Rollback = w.awaitStep(w.startCommand("rollback", channelName, code, "--if-faulty", "--fail-fast"), code)
	}
	withLock(&w.pipeline.mu, func() { w.pipeline.jobs = append(w.pipeline.jobs, job) })
	w.reach("job-end")
}

// awaitStep returns the exit code of a command, and lets the judge see what it has left.
func (w *world) awaitStep(c *command, release string) (exitCode int) {
	select {
	case <-c.ctx.Done():
	case <-time.After(releaseLimit - w.elapsed()):
		c.kill()
	}
	exitCode = c.wait()
	w.judge.checkStep(c, release, exitCode)
	return exitCode
}

// cancelJob sends a signal to the command of the present job, and kills it after the grace period.
func (w *world) cancelJob(Event) {
	for _, c := range w.running(runnerCommands...) {
		c.cancel()
	}
}

// shutDown cancels the present job, whose host then runs no further step.
func (w *world) shutDown(e Event) {
	withLock(&w.pipeline.mu, func() { w.pipeline.isShutDown = true })
	w.cancelJob(e)
}

// DrawNight returns the story of a seed: a pipeline with good or bad code. Most nights also have a job that is cut short.
// Some have a further job, a fault outside the release, or a runner with a wrong clock or a disturbed output.
func DrawNight(seed uint64) Story {
	r := rand.New(rand.NewPCG(seed, 40))
	s := defaultStory()
	s.Pipeline, s.Train, s.Processes, s.Rate = true, minTrain, oneOf(r, 1, 1, 1, 2), oneOf(r, 4., 6)
	s.Deploy = oneOf(r, deployAtOnce, deployAtOnce, deployAtOnce, deployEarly, deploySlowly, deployInBatches)
	s.Work = oneOf(r, nil, nil, nil, []string{"jobs"}, []string{"messages"})
	s.ForbidsWitness = r.IntN(4) > 0
	add := func(kind, target string, lasts time.Duration, at string) {
		s.Events = append(s.Events, Event{kind, target, lasts, at, time.Duration(r.IntN(oneOf(r, 1, 300, 3000, 20000))) * ms})
	}
	seconds := func(values ...time.Duration) time.Duration { return oneOf(r, values...) * time.Second }
	moments := []string{drawMoment(r), drawMoment(r), "share-blue", "drain-green", "out-green"}
	switch r.IntN(8) {
	case 0, 1, 2:
		add("bad", oneOf(r, "order-", "stock-")+oneOf(r, badKinds...), 0, oneOf(r, "start", "start", "share-blue", "drain-green"))
		moments = []string{drawMoment(r), "share-blue", "aborting", "aborted", "restore-blue", "trial", "returned"}
	case 3:
		add("stale", oneOf(r, "pay", tailName(1))+oneOf(r, "-blue", "-blue", "-green"), 0, oneOf(r, "open-blue", "share-blue"))
	case 4:
		s.DeclaresNothing = true
		moments = append(moments, "waiting", "failed")
	}
	at, cut := oneOf(r, moments...), oneOf(r, "", "cancel", "cancel", "cancel", "shutdown", "kill-runner")
	switch cut {
	case "cancel", "shutdown":
		add(cut, "", 0, at)
	case "kill-runner":
		add(cut, "", seconds(0, 60), at)
	}
	if r.IntN(3) == 0 {
		kind := oneOf(r, "database", "rush", "outage", "slow", "read-only", "kill", "fail-deploy")
		target := map[string]string{"database": "50", "rush": "150", "kill": oneOf(r, "stock", "pay") + oneOf(r, "-blue", "-green")}[kind]
		add(kind, target, seconds(10, 40), oneOf(r, at, oneOf(r, moments...)))
	}
	if r.IntN(2) == 0 || cut == "shutdown" {
		add(oneOf(r, "rerun", "commit"), "", 0, oneOf(r, "job-end", "job-end", at))
	}
	if r.IntN(6) == 0 { // it meets the rollback of the first job, or the next job
		s.Events = append(s.Events, Event{Kind: "cancel", At: oneOf(r, at, "job-end"), Delay: time.Duration(8+r.IntN(90)) * time.Second})
	}
	if r.IntN(4) == 0 {
		s.RunnerClock = seconds(-3600, -40, 40, 3600)
	}
	if r.IntN(4) == 0 {
		add(oneOf(r, "block-output", "block-output", "break-output"), "", seconds(0, 60), oneOf(r, "start", "share-blue", at))
	}
	return s
}
