package world

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// rollbackLimit covers a takeover, the deadline of a drain, and a slow deployment of code that hangs.
const rollbackLimit = 5 * time.Minute

// hasGoodCode reports whether nothing in the services is a reason to stop the release.
func (j *judge) hasGoodCode() bool {
	hasGoodFeed := j.world.Feed != feedHeavy && j.world.Feed != feedRare
	hasBadCode := j.world.badCode.Load() != nil || j.world.hasEvent("spoil")
	return hasGoodFeed && !hasBadCode && j.world.Code == nil && j.world.Capacity == 0 && !j.world.hasDecay()
}

func (j *judge) isOrderly() bool {
	return j.hasGoodCode() && j.world.Broken == 0 && !j.hasSeenFault.Load()
}

// onChange judges a change of the release.
func (j *judge) onChange(rec *record.Record, c record.Change) {
	if c.Status == record.Aborting || rec.State.IsRollback() {
		j.hasTurnedBack.Store(true)
	}
	if c.Status == record.Aborted {
		withLock(&j.mu, func() { j.counts.Abort = cmp.Or(j.counts.Abort, rec.State) })
	}
	if j.world.Train > 0 {
		j.trackWishes(rec, c)
	}
	if j.world.Pipeline {
		j.trackNight(rec, c)
	}
	j.trackStops(rec, c)
	j.trackEvidence(rec, c)
	j.trackMoves(rec, c)
	j.checkCause(rec, c)
	switch {
	case c.Input == record.Fail && rec.State.IsRollback():
		j.note("rollback had to be repeated", "%v", c)
	case c.Status == record.Completed:
		j.checkHarmAtCompletion()
		j.checkWorkAtCompletion()
	case !j.hasGoodCode():
	case c.Input == record.Suspend, c.Event.Kind == "unanswered": // both follow a stop that is judged already
	case c.Status == record.Failed && changes[j.world.Differs].isRefused && asksForMigration(c.Why.String()):
	case c.Status == record.Failed && !rec.State.Deployed && j.world.Gate == gateBehindLock:
	case c.Input == record.GateBad && c.Status == record.Aborting:
		j.noteNeedless("good code was aborted", c.String())
	case rec.State.IsAsking && j.world.DeclaresNothing && strings.Contains(c.Why.String(), " untried"):
	case rec.State.IsAsking && j.world.Rule != "" && strings.Contains(c.Why.String(), "entry rule"):
	case rec.State.IsAsking:
		j.noteNeedless("good code needed a person", c.String())
	case c.Status == record.Failed && strings.Contains(c.Why.String(), "gate headroom") && j.world.fleet.hasUnequalColors():
		j.note("excused: a colour was too small for all traffic", "%v", c)
	case c.Status == record.Failed && j.isOrderly():
		j.breaks(unattended, "%v", c)
	case c.Status == record.Failed:
		j.note("good code needed a person", "%v", c)
	}
}

// noteNeedless counts a verdict against good code. A single one breaks no promise, but [maxRates] limits them.
func (j *judge) noteNeedless(kind, example string) {
	j.note(kind, "%s", example)
	if j.isOrderly() {
		j.note(kind+" without a fault", "%s", example)
	}
}

// onGreenWithdrawn checks that a rollback leaves users on the new code only if the old code cannot serve.
func (j *judge) onGreenWithdrawn(before *sdk.Channel) {
	w := j.world
	hasNewCode := func(h *host) bool { return h.color == sdk.Blue && h.installed.Load() == newVersion }
	mayLackOldCode := j.isOldCodeReplaced || before.StageOf(sdk.Green) == sdk.Out || w.Deploy == deployNothing ||
		slices.ContainsFunc([]string{"kill", "stop", "lose", "scale-in", "cut", "cut-color", "zone", "flap", "replace"}, w.hasEvent)
	if !mayLackOldCode && slices.ContainsFunc(w.fleet.find(""), hasNewCode) {
		j.breaks(quick, "blue gets all traffic with the new code, although green runs the old code")
	}
}

// watchRollback checks that the new code loses its calls in time. The time begins again after each event.
func (j *judge) watchRollback() {
	w := j.world
	for since := time.Now(); pause.For(w.ctx, time.Second); {
		if w.schedule.pendingEvents.Load() > 0 || w.operator.hasReplaced.Load() || w.deployer.hasFailed.Load() {
			since = time.Now()
		}
		withLock(&j.mu, func() {
			if w.appliedAt.Add(j.counts.LastNewCall).Sub(since) > rollbackLimit {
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
	var hasNewCode bool
	if w.Train > 0 {
		j.checkFinalVersions(state)
		hasNewCode = w.fleet.installedOn(group{w.lastService(), sdk.Blue}) == newVersion
	} else {
		hasNewCode = slices.Contains(j.checkFinalCode(rules, state), newVersion)
	}
	if w.badCode.Load() == nil || !hasNewCode {
		for _, work := range w.workloads {
			work.judgeEnd()
		}
	}
}

// checkFinalCode checks that all services have one code, and returns the possible ones.
func (j *judge) checkFinalCode(rules *sdk.Channel, state record.State) []string {
	w := j.world
	want := []string{oldVersion}
	if state.Status == record.Completed {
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
	return want
}
