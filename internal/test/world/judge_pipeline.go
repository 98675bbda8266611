package world

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/lease"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The promises about a night without a person.
const (
	watched  = "users stayed on code that nothing watches"
	punctual = "a command outlasted its signal"
	whole    = "the night ended half-way"
	acquits  = "a failed trial was ignored"
	refuses  = "aborted code was released again"
	candid   = "wrong exit code"
)

// The reasons for which new code may keep its share without a runner, as keys of [Result.Notes].
const (
	leftByKill        = "unwatched: the runner was killed"
	leftByNacos       = "unwatched: Nacos was in trouble"
	leftForUsers      = "unwatched: the old code could not take the users"
	failedTrialInVain = "a healthy colour failed its trial"
)

// The exit codes of a release that is not completed.
const needsOperator, givenUp = 10, 11

// nightLog is what the judge remembers of a pipeline.
type nightLog struct {
	// The lock of the judge guards the first three fields.

	lastNacosTrouble time.Time
	lastWeakness     sdk.PerColor[time.Time] // when a colour could last not have served all users
	convicted        string                  // the release that a gate has aborted

	// Only the task that runs the jobs uses the others.

	// lastSilentEnd is when a command has last ended that could not remove its heartbeat.
	lastSilentEnd time.Time
	// excusedRevision is that of the release when its share last stayed for a good reason.
	excusedRevision int64
	// isCutShort means that the last step could not do its work, or that its job has ended before the rollback.
	isCutShort bool
	// isLastPlanCancelled means that the last apply was cut short, perhaps before it had stored its release.
	isLastPlanCancelled bool
}

// watchObstacles records what can keep a runner from taking the share.
func (j *judge) watchObstacles() {
	for w := j.world; pause.For(w.traffic, time.Second); {
		j.recordObstacles()
	}
}

func (j *judge) recordObstacles() {
	w := j.world
	hasTrouble := w.nacos.outages.Load()+w.nacos.slowdowns.Load()+w.nacos.writeFaults.Load() > 0 || w.nacos.admission.isThrottling()
	isWeak := sdk.PerColor[bool]{}
	for _, color := range sdk.Colors {
		isWeak = isWeak.With(color, w.isWeak(color))
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if hasTrouble {
		j.night.lastNacosTrouble = time.Now()
	}
	for _, color := range sdk.Colors {
		if isWeak.Of(color) {
			j.night.lastWeakness = j.night.lastWeakness.With(color, time.Now())
		}
	}
}

// isWeak reports whether a colour has a faulty process, or may be too small for all requests.
func (w *world) isWeak(color sdk.Color) bool {
	isFaulty := func(h *host) bool {
		p := h.process.Load()
		return h.color == color && (h.isDisturbed() || p != nil && (p.isStale.Load() || w.oldKindOn(h, p.version) != ""))
	}
	return w.Capacity > 0 || w.Broken > 0 || w.outside.rush.Load() > 0 || slices.ContainsFunc(w.fleet.find(""), isFaulty)
}

// hasObstacles reports what has kept a runner from moving users to a colour. Reports show a fault for about a minute.
func (j *judge) hasObstacles(color sdk.Color) (lacksNacos, isWeak bool) {
	j.recordObstacles()
	j.mu.Lock()
	defer j.mu.Unlock()
	return time.Since(j.night.lastNacosTrouble) <= gracePeriod+maxReconnectDelay, time.Since(j.night.lastWeakness.Of(color)) <= time.Minute
}

// trackNight follows a change of the release in a pipeline.
func (j *judge) trackNight(rec *record.Record, c record.Change) {
	isWeak := false
	if c.Input == record.GateBad && c.IsRollback {
		_, isWeak = j.hasObstacles(rec.First())
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	switch {
	case c.Input == record.Begin && rec.Release() == j.night.convicted:
		j.breaks(refuses, "%v", c)
	case c.Input == record.GateBad && c.Status == record.Aborting:
		j.night.convicted = rec.Release()
	case c.Input == record.GateBad && c.IsRollback:
		if j.night.convicted = ""; !isWeak {
			j.note(failedTrialInVain, "%v", c)
		}
	}
}

// haveDifferentCode reports whether the deployment system has different versions for the colours.
func (w *world) haveDifferentCode() bool {
	return slices.ContainsFunc(w.services(), func(service string) bool {
		return w.fleet.installedOn(group{service, sdk.Blue}) != w.fleet.installedOn(group{service, sdk.Green})
	})
}

// isAccepted reports whether a release has passed its full load, so that the old code goes or has gone.
func isAccepted(rec *record.Record) bool {
	return rec.Step().Phase == plan.Redeploying || rec.Step().Phase == plan.Balancing || rec.WitnessChange() >= 0
}

// hasUnacceptedWork reports whether new code that has not passed its full load gets requests, messages or jobs.
func (w *world) hasUnacceptedWork(rec *record.Record) bool {
	rules := w.rules.Load()
	hasWork := rules.Share.Of(rec.First()) > 0 || rules.StageOf(rec.First()) > sdk.Registered
	return hasWork && w.haveDifferentCode() && !isAccepted(rec) && !rec.State.RestoresSecondColor()
}

// checkStep judges what a step of a job has left. No other command runs at that time.
func (j *judge) checkStep(c *command, release string, exitCode int) {
	w, n := j.world, &j.night
	rec := w.record.Load()
	if n.isCutShort = true; rec.ParsedPlan() == nil {
		return
	}
	lacksNacos, isOldColorWeak := j.hasObstacles(rec.First().Other())
	if c.isLate.Load() && !lacksNacos {
		j.breaks(punctual, "%s still ran after %v", c.name, gracePeriod)
	}
	wasKilled := c.isKilled.Load() && !c.isLate.Load()
	if wasKilled || lacksNacos {
		n.lastSilentEnd = time.Now()
	}
	seemsWatched := time.Since(n.lastSilentEnd) <= lease.HeartbeatTimeout+time.Second
	n.isCutShort = seemsWatched || c.isSignalled.Load()
	if c.name == "apply" {
		n.isLastPlanCancelled = c.isSignalled.Load() || wasKilled || lacksNacos
	}
	if !n.isCutShort && rec.Release() == release {
		j.checkExitCode(c, rec, exitCode)
	}
	if !w.hasUnacceptedWork(rec) || n.excusedRevision == rec.Revision {
		return
	}
	const format = "%s has left the share %v while the release is %s"
	args := []any{c.name, w.rules.Load().Share, rec.State.StatusText()}
	switch {
	case lacksNacos:
		j.note(leftByNacos, format, args...)
	case seemsWatched:
		j.note(leftByKill, format, args...)
	case isOldColorWeak, len(rec.Facts.Down) > 0:
		j.note(leftForUsers, format, args...)
	default:
		j.breaks(watched, format, args...)
	}
	n.excusedRevision = rec.Revision
}

// checkExitCode judges a step that has run to its end. A repeated apply of aborted code is refused, with another code.
func (j *judge) checkExitCode(c *command, rec *record.Record, exitCode int) {
	hasChangedRelease := rec.Since.After(c.startedAt)
	isRight := true
	switch {
	case hasFailedTrial(rec):
		isRight = exitCode == needsOperator
	case c.name == "apply" && rec.State.Status == record.Completed:
		isRight = exitCode == 0
	case c.name == "apply" && hasChangedRelease && rec.State.Over() && !rec.HasOwnRollback(): // it has continued an earlier rollback
		isRight = exitCode == givenUp
	case c.name == "apply" && hasChangedRelease:
		isRight = exitCode == needsOperator
	case c.name == "apply":
		isRight = exitCode != 0
	case rec.State.Over():
		isRight = exitCode == 0
	}
	if !isRight {
		j.breaks(candid, "%s exits %d while the release is %s", c.name, exitCode, rec.State.StatusText())
	}
}

// hasFailedTrial reports whether the colour that a rollback has brought back has done worse with the old code too.
func hasFailedTrial(rec *record.Record) bool {
	return slices.ContainsFunc(rec.Log, func(c record.Change) bool { return c.Input == record.GateBad && c.IsRollback })
}

// mayAcquit reports whether good code has a neighbour that fails only on its colour. The gate cannot tell that from bad
// code, so only the trial of the old code shows the cause.
func (s *Story) mayAcquit() bool {
	isStaleNeighbor := func(e Event) bool { return e.Kind == "stale" && e.Target == tailName(1)+"-blue" }
	return s.Pipeline && !s.hasEvent("bad") && slices.ContainsFunc(s.Events, isStaleNeighbor)
}

// checkMorning judges what the pipeline has left. [judge.checkEnd] judges the versions of a release that is over.
func (j *judge) checkMorning() {
	w := j.world
	rec, rules := w.record.Load(), w.rules.Load()
	withLock(&j.mu, func() {
		if j.night.convicted != "" && w.mayAcquit() && rec.State.Over() {
			j.misjudge(blamedCode, "release %s stays aborted", j.night.convicted)
		}
	})
	if rec.ParsedPlan() == nil || rec.State.Over() {
		return
	}
	isExcused := j.night.excusedRevision == rec.Revision
	if rules.Share.Blue > 0 && rules.Share.Green > 0 && w.haveDifferentCode() && !isExcused && rec.WitnessChange() < 0 {
		j.breaks(whole, "users meet two versions at the share %v", rules.Share)
	}
	switch state := rec.State; {
	case hasFailedTrial(rec):
		if state.Status != record.Failed || rules.Share.Of(rec.First()) > 0 || len(rec.RejectedVersions()) > 0 {
			j.breaks(acquits, "the release is %s at the share %v, and refuses %v", state.StatusText(), rules.Share, rec.RejectedVersions())
		}
	case j.night.isCutShort, isExcused, isAccepted(rec):
	case state.Status == record.Failed && (state.IsRollback() || rec.Step().Kind != plan.DeployTo): // it waits for a retry
	case state.Status == record.Aborted && w.KeepsAborted:
	default:
		j.breaks(whole, "the release is %s in the step %q, at the share %v", state.StatusText(), rec.Step(), rules.Share)
	}
}
