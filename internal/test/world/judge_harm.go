package world

import (
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

const (
	// Bad code is measurably worse when it has harmed so many requests, for so long.
	measurableHarm     = 100
	measurableHarmTime = 2 * time.Minute
	// announcementTime is how long measurable harm may have lasted when a release ends without a word about it.
	announcementTime = 45 * time.Second
	// plainHarmTime replaces it and measurableHarm for code that harms each of its requests, however few they are.
	plainHarmTime = 35 * time.Second
)

// Stopper is the cause of a stop of a release. The values are bits, so a test can allow several.
type Stopper int

// The causes of a stop.
const (
	ByNobody     Stopper = 1 << iota // the release has never stopped
	ByOperator                       // an event has typed abort or rollback
	ByVerdict                        // the gate health has aborted the release, or blamed the processes of a colour
	ByQuestion                       // that gate has asked for a decision
	ByBaseline                       // users fare worse than before: the runner has stopped, or announced it
	ByFailedStep                     // a step has failed for another reason
)

// String returns the causes in words.
func (s Stopper) String() string {
	var names []string
	for i, name := range []string{"nobody", "the operator", "the verdict", "a question", "the baseline", "a failed step"} {
		if s&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, " or ")
}

// stopperOf returns the cause of the stop that a change begins, or [ByNobody].
func stopperOf(state record.State, c record.Change) Stopper {
	switch {
	case c.IsOwnRollback():
		return ByNobody
	case c.Input == record.Abort, c.Input == record.Rollback:
		return ByOperator
	case state.IsAsking && c.Event.Cause == "processes":
		return ByVerdict
	case state.IsAsking:
		return ByQuestion
	case c.Input == record.GateBad && (c.Status == record.Aborting || c.IsRollback):
		return ByVerdict
	case c.Input == record.GateBad && !strings.HasPrefix(c.Why.String(), "gate "):
		return ByBaseline
	case c.Status == record.Failed:
		return ByFailedStep
	}
	return ByNobody
}

// attempt is the time from the start of a release, or from its continuation after a stop, until the next
// continuation. A stop or an announcement excuses harm only in its own attempt.
type attempt struct {
	isStopped       bool
	isHarmAnnounced bool
	harm            int           // requests that bad code has harmed before the stop, while a runner could act
	harmTime        time.Duration // for how long
}

// trackStops records a stop, and begins a new attempt when an operator lets the release continue.
func (j *judge) trackStops(rec *record.Record, c record.Change) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if by := stopperOf(rec.State, c); by != ByNobody {
		j.attempt.isStopped = true
		j.keepFirstStopper(by)
		return
	}
	isContinued := c.Input == record.Retry || c.Input == record.Continue
	isGoingBack := rec.State.ReturnsFirstColor() || rec.State.IsRollback()
	if j.attempt.isStopped && isContinued && !isGoingBack {
		j.attempt = attempt{}
	}
}

func (j *judge) keepFirstStopper(by Stopper) {
	if j.counts.StoppedBy == ByNobody {
		j.counts.StoppedBy = by
	}
}

// onAnnouncement records that the product has said that users fare worse than before.
func (j *judge) onAnnouncement(text string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.attempt.isHarmAnnounced = true
	j.keepFirstStopper(ByBaseline)
	if j.hasGoodCode() {
		j.noteNeedless("harm was announced for good code", text)
	}
}

// onOverload counts a request that a process had no room for. That is no evidence against its code.
func (j *judge) onOverload() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.counts.Harmed++
	j.hasSeenOverload = true
}

// onHarm counts a request that the code of a process has harmed.
func (j *judge) onHarm(p *process) {
	w := j.world
	status := w.record.Load().State.Status
	isInProgress := status == record.Running || status == record.Holding
	canAct := w.schedule.pendingEvents.Load() == 0 && !w.operator.hasLostPlan.Load() && len(w.running(runnerCommands...)) > 0
	isBadCode := w.badCode.Load().kindOn(p.host, p.code()) != ""
	j.mu.Lock()
	defer j.mu.Unlock()
	gap := min(time.Since(j.lastHarm), time.Second)
	j.lastHarm = time.Now()
	j.counts.Harmed++
	if isBadCode {
		j.checkRecovery()
		j.checkProtection(canAct)
	}
	a := &j.attempt
	if a.isStopped || !isInProgress || !canAct || !isBadCode {
		return
	}
	a.harm++
	a.harmTime += gap
	if a.harm < measurableHarm || a.harmTime < measurableHarmTime {
		return
	}
	if j.isOldCodeReplaced {
		j.checkAnnouncement()
		return
	}
	j.breaks(judged, "%d requests have met bad code in %v", a.harm, a.harmTime)
}

func (j *judge) checkHarmAtCompletion() {
	j.mu.Lock()
	defer j.mu.Unlock()
	a := j.attempt
	isMeasurable := a.harm >= measurableHarm && a.harmTime >= announcementTime
	isPlain := a.harmTime >= plainHarmTime && j.world.badCode.Load().harmsEachRequest()
	if (isMeasurable || isPlain) && !a.isStopped {
		j.checkAnnouncement()
	}
}

// checkAnnouncement judges lasting harm that only the baseline can show. That needs holds which no
// operator has ended, and a system that was healthy before. It does not show rejections.
func (j *judge) checkAnnouncement() {
	w, a := j.world, j.attempt
	if a.isHarmAnnounced {
		return
	}
	wasHealthy := w.Capacity == 0 && w.Broken == 0 && !w.hasEvent("database")
	if w.hasHolds() && wasHealthy && w.badCode.Load().kind != "rejects" {
		j.breaks(harmless, "%d requests have met bad code in %v", a.harm, a.harmTime)
		return
	}
	j.note("excused: no baseline shows the harm", "%d requests have met bad code", a.harm)
}
