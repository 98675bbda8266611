package world

import (
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	reactionTime = 20 * time.Second // of a person
	retryWindow  = 10 * time.Minute // from the first failed step; a later failure causes a rollback
	releaseLimit = time.Hour        // after it, the release is stuck
)

// retryDelays has the time from a failed step to each retry. The operator does not know when the cause ends.
var retryDelays = []time.Duration{reactionTime, time.Minute, 2 * time.Minute}

// operator is a person who follows the next action of the timeline. The person knows the state of the release, the output of
// the product and the own commands, but neither the events nor whether the code is bad.
type operator struct {
	absences      atomic.Int64 // events during which the person does nothing else
	interventions atomic.Int64 // series of own commands that are not complete, such as pause and resume
	announcedAt   atomic.Pointer[time.Time]
	wantsRollback atomic.Bool
	hasReplaced   atomic.Bool
	hasLostData   atomic.Bool
	hasLostPlan   atomic.Bool // the rest of the release is manual work
	hasMigrated   bool
	retries       int
	firstFailure  time.Time

	mu       sync.Mutex
	commands []*command
}

// onAnnouncement records when the product first says that users fare worse than before.
func (o *operator) onAnnouncement() { o.announcedAt.CompareAndSwap(nil, new(time.Now())) }

// isAlarmed reports whether an announcement of harm still needs a rollback. After a fix, the person knows its cause.
func (o *operator) isAlarmed() bool {
	return o.announcedAt.Load() != nil && !o.wantsRollback.Load() && !o.hasReplaced.Load() && !o.hasLostPlan.Load()
}

// release applies the plan, and attends to it until it is over.
func (w *world) release() {
	if w.FollowsAdvice {
		w.followAdvice()
		return
	}
	if w.Pipeline {
		w.runPipeline()
		return
	}
	o := &w.operator
	apply := []string{"apply", w.writePlan(newVersion)}
	if w.FailsFast {
		apply = append(apply, "--fail-fast")
	}
	w.startCommand(apply...)
	w.reach("start")
	revision, since, lastWithoutQuestion := int64(0), time.Now(), time.Now()
	for ; w.elapsed() < releaseLimit; time.Sleep(time.Second) {
		rec := w.record.Load()
		if w.hasReached(w.Until) || w.Unattended && (rec.State.Over() || w.awaitsPerson(rec)) {
			return
		}
		if !rec.State.IsAsking {
			lastWithoutQuestion = time.Now()
		}
		isPresent := o.absences.Load() == 0 && (!rec.State.IsAsking || time.Since(lastWithoutQuestion) >= w.IgnoresQuestions)
		if isPresent && !w.Unattended && o.isAlarmed() && time.Since(*o.announcedAt.Load()) >= reactionTime {
			w.rollBack()
			since = time.Now()
		}
		if last := lastLoggedRevision(rec); last != revision || !isPresent {
			revision, since = last, time.Now()
		}
		if time.Since(since) < reactionTime {
			continue
		}
		if since = time.Now(); !o.isDone(rec) {
			w.react(rec)
		} else if w.schedule.pendingEvents.Load() == 0 { // the story is over
			return
		}
	}
	state := w.record.Load().State
	w.judge.breaks(stuck, "%s after %v: %s", state.StatusText(), releaseLimit, state.Why)
	w.command("get", channelName)
}

// lastLoggedRevision returns the last change that a person sees. Further attempts of a blocked abort are not logged.
func lastLoggedRevision(rec *record.Record) int64 {
	if len(rec.Log) == 0 {
		return 0
	}
	return rec.Log[len(rec.Log)-1].Revision
}

func needsPerson(s record.Status) bool {
	return slices.Contains([]record.Status{record.Waiting, record.Failed, record.Aborted}, s)
}

// awaitsPerson reports whether a release has stopped. A runner that rolls back by itself passes the status aborted.
func (w *world) awaitsPerson(rec *record.Record) bool {
	isPassing := rec.State.Status == record.Aborted && (w.Train > 0 || w.hasNeighborhood()) && time.Since(rec.Since) < reactionTime
	return needsPerson(rec.State.Status) && !isPassing
}

func (o *operator) isDone(rec *record.Record) bool {
	isAccepted := rec.State.Status == record.Completed && !o.wantsRollback.Load() && !o.isAlarmed()
	return isAccepted || rec.State.Status == record.GivenUp || o.hasLostPlan.Load()
}

// react types the command for a release that has not changed for a while.
func (w *world) react(rec *record.Record) {
	o, status := &w.operator, rec.State.Status
	hasRunner := len(w.running(runnerCommands...)) > 0
	next := w.nextAction()
	switch {
	case status == "":
		if !hasRunner {
			w.startCommand("apply", w.writePlan(newVersion))
		}
	case o.wantsRollback.Load():
		if len(w.running("rollback")) == 0 || status == record.Failed {
			w.rollBack()
		}
	case next == record.Rollback, status == record.Completed:
		if status == record.Aborting {
			w.judge.note("an abort was blocked", "%s", rec.State.Why)
		}
		w.rollBack()
	case next == record.Continue:
		w.rollBack() // the person can neither add capacity nor mend hosts and databases
	case status == record.Failed && asksForMigration(rec.State.Why) && !o.hasMigrated:
		o.hasMigrated = w.migrate()
		w.startCommand("retry", channelName)
	case !hasRunner:
		w.startCommand("run", channelName)
	case o.interventions.Load() > 0:
		return
	case next == record.Resume:
		w.startCommand("resume", channelName)
	case next == record.Retry:
		w.retryOrRollBack(rec)
	}
}

// retryOrRollBack repeats a failed step a few times, with growing delays.
func (w *world) retryOrRollBack(rec *record.Record) {
	o := &w.operator
	if o.firstFailure.IsZero() {
		o.firstFailure = rec.Since
	}
	if o.retries == len(retryDelays) || rec.Since.Sub(o.firstFailure) > retryWindow {
		w.judge.note("retries failed", "%s", rec.State.Why)
		w.rollBack()
		return
	}
	if time.Since(rec.Since) < retryDelays[o.retries] {
		return
	}
	o.retries++
	w.declareDead(rec.State.Why)
	w.startCommand("retry", channelName)
}

// declareDead checks the host of each process that a failure names, and confirms its end, as the emergency page asks.
func (w *world) declareDead(failure string) {
	var boots []string
	withLock(&w.fleet.mu, func() { boots = slices.Clone(w.fleet.ended) })
	for _, boot := range boots {
		if strings.Contains(failure, boot) {
			w.command("agent", "dead", channelName, boot, "--reason", "it has ended")
		}
	}
}

func (w *world) rollBack() {
	if !w.operator.wantsRollback.Swap(true) {
		w.tasks.Go(w.judge.watchRollback)
	}
	w.startCommand("rollback", channelName)
}

func (w *world) replaceRelease(Event) {
	if !w.operator.hasReplaced.Swap(true) {
		w.reach("replace")
		w.startCommand("apply", "--replace", w.writePlan(fixVersion))
		pause.For(w.ctx, reactionTime)
	}
}

func (w *world) zeroAndLift(e Event) {
	w.operator.interventions.Add(1)
	defer w.operator.interventions.Add(-1)
	w.command("zero", channelName, "blue", "--note", "an alert")
	pause.For(w.ctx, e.For)
	w.command("lift", channelName, "--note", "a false alarm")
}

func (w *world) killRunners(e Event) {
	for _, c := range w.running(runnerCommands...) {
		c.kill()
	}
	w.raiseFor(&w.operator.absences, e.For)
}

// cutRunners parts the runners from Nacos. A person starts another one, so there are two when they return.
func (w *world) cutRunners(e Event) {
	var cuts sync.WaitGroup
	for _, c := range w.running(runnerCommands...) {
		cuts.Go(func() { c.link.cut(e.For) })
	}
	w.startCommand("run", channelName)
	cuts.Wait()
}

// loseDocuments restarts Nacos without its data. The target is the command that brings the rules back.
func (w *world) loseDocuments(e Event) {
	o, backup := &w.operator, filepath.Join(w.dir, "backup.json")
	if o.hasLostData.Swap(true) {
		return
	}
	o.absences.Add(1)
	defer o.absences.Add(-1)
	hasBackup := e.Target == "restore" && w.command("backup", backup)
	var original string
	withLock(&w.nacos.mu, func() {
		original = w.nacos.stored[configKey]
		clear(w.nacos.stored)
		clear(w.nacos.cached)
	})
	w.nacos.goDown(10 * time.Second)
	pause.For(w.ctx, time.Minute)
	withLock(&w.nacos.mu, func() { w.nacos.store(configKey, original) }) // by its owner
	args := []string{"repair", channelName}
	if hasBackup {
		args = []string{"restore", backup}
	}
	defer withLock(&w.nacos.mu, func() { o.hasLostPlan.Store(w.nacos.stored[key{sdk.Group, catalog.Release + channelName}] == "") })
	for range 5 {
		if w.command(args...) || !pause.For(w.ctx, time.Minute) {
			return
		}
	}
	w.judge.breaks(stuck, "%s does not bring the documents back", args[0])
}
