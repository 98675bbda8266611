package world

import (
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	reactionTime = 20 * time.Second // of a person
	maxRetries   = 2
	releaseLimit = time.Hour // after it, the release is stuck
)

// operator is a person who follows the emergency page.
type operator struct {
	absences      atomic.Int64 // events during which the person does nothing else
	wantsRollback atomic.Bool
	hasReplaced   atomic.Bool
	hasLostData   atomic.Bool
	hasLostPlan   atomic.Bool // the rest of the release is manual work
	retries       int

	mu       sync.Mutex
	commands []*command
}

// release applies the plan, and attends to it until it is over.
func (w *world) release() {
	o := &w.operator
	w.startCommand("apply", w.writePlan(newVersion))
	w.reach("start")
	revision, since := int64(0), time.Now()
	for ; w.elapsed() < releaseLimit; time.Sleep(time.Second) {
		rec := w.record.Load()
		if w.Unattended && (rec.State.Over() || needsPerson(rec.State.Status)) {
			return
		}
		if last := lastLoggedRevision(rec); last != revision || o.absences.Load() > 0 {
			revision, since = last, time.Now()
		}
		if time.Since(since) < reactionTime {
			continue
		}
		if since = time.Now(); !w.isFinal(rec) {
			w.react(rec)
		} else if w.timeline.pendingEvents.Load() == 0 {
			return
		}
	}
	state := w.record.Load().State
	w.judge.breaks(stuck, "%s after %v: %s", state.StatusText(), releaseLimit, state.Why)
	w.command("get", channelName)
}

// lastLoggedRevision returns the last change that a person sees. Further attempts of a blocked abort are not logged.
func lastLoggedRevision(rec *run.Record) int64 {
	if len(rec.Log) == 0 {
		return 0
	}
	return rec.Log[len(rec.Log)-1].Revision
}

func needsPerson(s run.Status) bool {
	return slices.Contains([]run.Status{run.Waiting, run.Failed, run.Aborted}, s)
}

func (w *world) isFinal(rec *run.Record) bool {
	isAccepted := rec.State.Status == run.Completed && !w.operator.wantsRollback.Load() && !w.isReleaseBad()
	return isAccepted || rec.State.Status == run.GivenUp || w.operator.hasLostPlan.Load()
}

// isReleaseBad reports whether the present release has bad code.
func (w *world) isReleaseBad() bool {
	return w.badCode.Load() != nil && w.rules.Load().Release.ID != fixVersion
}

// react types the command for a release that has not changed for a while.
func (w *world) react(rec *run.Record) {
	o, status := &w.operator, rec.State.Status
	hasRunner := len(w.running(runnerCommands...)) > 0
	switch {
	case status == "":
		if !hasRunner {
			w.startCommand("apply", w.writePlan(newVersion))
		}
	case o.wantsRollback.Load():
		if len(w.running("rollback")) == 0 || status == run.Failed {
			w.rollBack()
		}
	case status == run.Aborted, status == run.Completed, needsPerson(status) && w.isReleaseBad():
		w.rollBack()
	case status == run.Aborting && strings.Contains(rec.State.Why, "the abort is blocked"):
		w.judge.note("an abort was blocked", "%s", rec.State.Why)
		w.rollBack()
	case !hasRunner:
		w.startCommand("run", channelName)
	case status == run.Waiting:
		w.startCommand("promote", channelName)
	case w.timeline.pendingEvents.Load() > 0: // the cause must end first
	case status == run.Paused:
		w.startCommand("resume", channelName)
	case status == run.Failed && o.retries < maxRetries:
		o.retries++
		w.declareDead(rec.State.Why)
		w.startCommand("retry", channelName)
	case status == run.Failed:
		w.judge.note("retries failed", "%s", rec.State.Why)
		w.rollBack()
	}
}

// declareDead confirms the end of the processes that a failure names.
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
		w.startCommand("apply", "--replace", w.writePlan(fixVersion))
		pause.For(w.ctx, reactionTime)
	}
}

func (w *world) zeroAndLift(e Event) {
	w.command("zero", channelName, "blue", "--note", "an alert")
	pause.For(w.ctx, e.For)
	w.command("lift", channelName, "--note", "a false alarm")
}

func (w *world) killRunners(e Event) {
	for _, c := range w.running(runnerCommands...) {
		c.link.kill()
		c.exit()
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
	defer withLock(&w.nacos.mu, func() { o.hasLostPlan.Store(w.nacos.stored[key{sdk.Group, run.Prefix + channelName}] == "") })
	for range 5 {
		if w.command(args...) || !pause.For(w.ctx, time.Minute) {
			return
		}
	}
	w.judge.breaks(stuck, "%s does not bring the documents back", args[0])
}
