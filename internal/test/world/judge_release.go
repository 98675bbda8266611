package world

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	// Bad code is measurably worse when it has harmed so many requests, for so long.
	measurableHarm     = 100
	measurableHarmTime = 2 * time.Minute
	// announcementTime is how long measurable harm may have lasted when a release ends without a word about it.
	announcementTime = 45 * time.Second
	// plainHarmTime replaces it and measurableHarm for code that harms each of its requests, however few they are.
	plainHarmTime = 35 * time.Second
	// rollbackLimit covers a takeover, the deadline of a drain, and a slow deployment of code that hangs.
	rollbackLimit = 5 * time.Minute
)

// hasGoodCode reports whether nothing in the services is a reason to stop the release.
func (j *judge) hasGoodCode() bool {
	return j.world.badCode.Load() == nil && j.world.Code == nil && j.world.Capacity == 0
}

func (j *judge) isOrderly() bool { return j.hasGoodCode() && !j.hasSeenFault.Load() }

// onChange judges a change of the release.
func (j *judge) onChange(rec *run.Record, c run.Change) {
	if c.Status == run.Aborting || rec.State.IsRollback() {
		j.hasTurnedBack.Store(true)
	}
	if needsPerson(c.Status) {
		j.hasToldPeople.Store(true)
	}
	j.onOutput([]byte(c.Health))
	switch {
	case c.Input == run.Fail && rec.State.IsRollback():
		j.note("rollback had to be repeated", "%v", c)
	case c.Status == run.Completed:
		j.checkHarmAtCompletion()
	case !j.hasGoodCode():
	case c.Input == run.GateBad && c.Status == run.Aborting:
		j.onNeedlessVerdict("good code was aborted", c)
	case rec.State.IsAsking:
		j.onNeedlessVerdict("good code needed a person", c)
	case c.Status == run.Failed && strings.Contains(c.Why, "gate headroom") && j.world.fleet.hasUnequalColors():
		j.note("excused: a colour was too small for all traffic", "%v", c)
	case c.Status == run.Failed && j.isOrderly():
		j.breaks(unattended, "%v", c)
	case c.Status == run.Failed:
		j.note("good code needed a person", "%v", c)
	}
}

// onNeedlessVerdict counts a verdict against good code. A single one breaks no promise: the gate may err in 1 % of releases.
func (j *judge) onNeedlessVerdict(kind string, c run.Change) {
	if j.isOrderly() {
		kind += " without a fault"
	}
	j.note(kind, "%v", c)
}

// onOverload counts a request that a process had no room for. That is no evidence against its code.
func (j *judge) onOverload() { withLock(&j.mu, func() { j.counts.Harmed++ }) }

// onHarm counts a request that the code of a process has harmed.
func (j *judge) onHarm(p *process) {
	w := j.world
	status := w.record.Load().State.Status
	isUnnoticed := (status == run.Running || status == run.Holding) && !j.hasTurnedBack.Load()
	canAct := w.timeline.pendingEvents.Load() == 0 && !w.operator.hasLostPlan.Load() && len(w.running(runnerCommands...)) > 0
	j.mu.Lock()
	defer j.mu.Unlock()
	gap := min(time.Since(j.lastHarm), time.Second)
	j.counts.Harmed++
	if j.lastHarm = time.Now(); !isUnnoticed || !canAct || w.badCode.Load().kindOn(p.host, p.code()) == "" {
		return
	}
	j.unnoticedHarm, j.unnoticedHarmTime = j.unnoticedHarm+1, j.unnoticedHarmTime+gap
	if j.unnoticedHarm < measurableHarm || j.unnoticedHarmTime < measurableHarmTime {
		return
	}
	if j.isOldCodeReplaced || j.hasToldPeople.Load() {
		j.onUnannouncedHarm()
	} else {
		j.breaks(judged, "%d requests have met bad code in %v", j.unnoticedHarm, j.unnoticedHarmTime)
	}
}

func (j *judge) onOutput(text []byte) {
	if bytes.Contains(text, []byte("worse than before")) {
		j.hasToldPeople.Store(true)
	}
}

func (j *judge) checkHarmAtCompletion() {
	j.mu.Lock()
	defer j.mu.Unlock()
	isMeasurable := j.unnoticedHarm >= measurableHarm && j.unnoticedHarmTime >= announcementTime
	isPlain := j.unnoticedHarmTime >= plainHarmTime && j.world.badCode.Load().harmsEachRequest()
	if (isMeasurable || isPlain) && !j.hasTurnedBack.Load() {
		j.onUnannouncedHarm()
	}
}

// onUnannouncedHarm judges lasting harm that only the baseline can show. That needs holds which no
// operator has ended, and a system that was healthy before. It does not show rejections.
func (j *judge) onUnannouncedHarm() {
	w := j.world
	hasHolds := w.Ramp != "quick" && !w.hasEvent("promote")
	wasHealthy := w.Capacity == 0 && !w.hasEvent("database")
	switch {
	case j.hasToldPeople.Load():
	case hasHolds && wasHealthy && w.badCode.Load().kind != "rejects":
		j.breaks(harmless, "%d requests have met bad code in %v", j.unnoticedHarm, j.unnoticedHarmTime)
	default:
		j.note("excused: no baseline shows the harm", "%d requests have met bad code", j.unnoticedHarm)
	}
}

// onGreenWithdrawn checks that a rollback leaves users on the new code only if the old code cannot serve.
func (j *judge) onGreenWithdrawn(before *sdk.Channel) {
	w := j.world
	hasNewCode := func(h *host) bool { return h.color == sdk.Blue && h.installed.Load() == newVersion }
	mayLackOldCode := j.isOldCodeReplaced || before.StageOf(sdk.Green) == sdk.Out || w.Deploy == deployNothing ||
		slices.ContainsFunc([]string{"kill", "stop", "lose", "scale-in", "cut", "flap", "replace"}, w.hasEvent)
	if !mayLackOldCode && slices.ContainsFunc(w.fleet.find(""), hasNewCode) {
		j.breaks(quick, "blue gets all traffic with the new code, although green runs the old code")
	}
}

// watchRollback checks that the new code loses its calls in time. The time begins again after each event.
func (j *judge) watchRollback() {
	w := j.world
	for since := time.Now(); pause.For(w.ctx, time.Second); {
		if w.timeline.pendingEvents.Load() > 0 || w.operator.hasReplaced.Load() || w.deployer.hasFailed.Load() {
			since = time.Now()
		}
		withLock(&j.mu, func() {
			if j.lastNewCode.Sub(since) > rollbackLimit {
				j.breaks(reversible, "the new code has calls %v after the command", rollbackLimit)
			}
		})
	}
}

// checkEnd checks that all processes serve with the code that the release claims.
func (j *judge) checkEnd() {
	w := j.world
	rules, state := w.rules.Load(), w.record.Load().State
	if rules.IsActive() {
		j.breaks(wrongEnd, "the channel is active after %s", state.StatusText())
	}
	want := []string{oldVersion}
	if state.Status == run.Completed {
		want = []string{rules.Release.ID}
	} else if w.operator.hasReplaced.Load() {
		want = append(want, newVersion) // the fix may have followed an accepted release
	}
	for _, h := range w.fleet.find("") {
		p := h.process.Load()
		if h.color == sdk.Neutral || w.badCode.Load().kindOn(h, h.installed.Load().(string)) != "" && slices.Contains(want, newVersion) {
			continue
		}
		listed := w.nacos.registry.List(h.service)
		switch {
		case !slices.ContainsFunc(listed, func(in model.Instance) bool { return in.Ip == h.ip }):
			j.breaks(wrongEnd, "the registry does not list %s after %s", h.name, state.StatusText())
		case !slices.Contains(want, p.code()):
			j.breaks(wrongEnd, "%v runs after %s; want %v", p, state.StatusText(), want)
		default:
			want = []string{p.code()}
		}
	}
	if w.badCode.Load() == nil || !slices.Contains(want, newVersion) {
		for _, work := range w.workloads {
			work.judgeEnd()
		}
	}
}
