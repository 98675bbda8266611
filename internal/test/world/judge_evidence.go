package world

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// busyCalls is a number of calls to the old code in a ramp, of which the new code gets some unless a rule keeps them.
const busyCalls = 200

// evidence is what the present release has shown of its new code. The lock of the judge guards it.
type evidence struct {
	hasWorked map[string]string // the last version that has worked on blue, by service; also in a replaced release
	oldCalls  int               // while both colours had a share in the ramp
	hasWord   bool              // a person has let the release continue
	// unprotectedSince is when bad code began to harm requests in the open question while the old code stood idle.
	unprotectedSince time.Time
	unprotectedHarm  int
}

// trackEvidence follows a change of the release.
func (j *judge) trackEvidence(rec *record.Record, c record.Change) {
	j.mu.Lock()
	defer j.mu.Unlock()
	switch c.Input {
	case "begin":
		if j.evidence = (evidence{hasWorked: j.evidence.hasWorked}); rec.Replaces == nil {
			j.evidence.hasWorked = nil
		}
	case record.Continue, record.Override:
		j.evidence.hasWord = true
	}
	if !rec.State.IsAsking {
		j.evidence.unprotectedSince, j.evidence.unprotectedHarm = time.Time{}, 0
	}
}

// countEvidence counts work of a process in the channel. It needs the lock.
func (j *judge) countEvidence(kind string, p *process) {
	e, rec := &j.evidence, j.world.record.Load()
	switch {
	case rec.ParsedPlan() == nil, !rec.State.Deployed:
	case p.host.color == sdk.Blue:
		if e.hasWorked == nil {
			e.hasWorked = map[string]string{}
		}
		e.hasWorked[p.host.service] = j.world.label(p.host.service, p.version)
	case kind == "call" && rec.Step().Phase == plan.Ramping && j.world.rules.Load().Share.Blue > 0:
		e.oldCalls++
	}
}

// isMovingForward reports whether the runner, and not an operator or a way back, decides on the present step.
func isMovingForward(rec *record.Record, phase plan.Phase) bool {
	if rec.ParsedPlan() == nil || rec.State.Over() || rec.State.IsRollback() || rec.State.ReturnsFirstColor() {
		return false
	}
	return rec.First() == sdk.Blue && rec.Step().Phase == phase
}

// checkShareEvidence judges a publish that gives the new code more users. It needs the lock.
func (j *judge) checkShareEvidence(before, now *sdk.Channel) {
	rec, e := j.world.record.Load(), j.evidence
	hasBothCodes := isMovingForward(rec, plan.Ramping) || isMovingForward(rec, plan.Verifying)
	if !hasBothCodes || now.Release.ByHand || verdict.Part(now.Share, sdk.Blue) <= verdict.Part(before.Share, sdk.Blue) {
		return
	}
	if now.Share.Green == 0 && len(e.hasWorked) == 0 && e.oldCalls >= busyCalls && !e.hasWord {
		j.breaks(proven, "the new code gets all users, and has had none of %d calls", e.oldCalls)
	}
	if last := rec.Log[len(rec.Log)-1]; rec.State.IsAsking && last.Event.Kind == "move" {
		j.breaks(guarded, "the runner gives the new code more users during a question: %v", last)
	}
}

// checkTrials judges the deployment that replaces the old code. It needs the lock.
func (j *judge) checkTrials() {
	rec := j.world.record.Load()
	if !isMovingForward(rec, plan.Redeploying) || j.evidence.hasWord {
		return
	}
	if isUrgent := rec.Facts.IsRevert || len(rec.Facts.Down) > 0; isUrgent {
		return
	}
	p := rec.ParsedPlan()
	if p.Idle || p.Health() == nil {
		return
	}
	for service, version := range p.Deploy.Versions {
		isDeclared := slices.Contains(p.Health().Expect, service+" untried")
		if version != rec.Facts.Before[service] && !isDeclared && j.evidence.hasWorked[service] != version {
			j.breaks(proven, "the old code of %s is replaced, and its new code has done no work", service)
		}
	}
}

// checkProtection judges a request that bad code has harmed. It needs the lock.
func (j *judge) checkProtection(canAct bool) {
	w, e := j.world, &j.evidence
	rec, rules := w.record.Load(), w.rules.Load()
	isOldCodeIdle := isMovingForward(rec, plan.Verifying) && rules.Share.Green == 0 && !rules.Release.ByHand
	if !rec.State.IsAsking || !isOldCodeIdle || !canAct || !w.badCode.Load().harmsEachRequest() {
		e.unprotectedSince, e.unprotectedHarm = time.Time{}, 0
		return
	}
	if e.unprotectedHarm++; e.unprotectedSince.IsZero() {
		e.unprotectedSince = time.Now()
	}
	if lasted := time.Since(e.unprotectedSince); e.unprotectedHarm >= measurableHarm && lasted >= measurableHarmTime {
		j.breaks(guarded, "%d requests have met bad code in %v, while the old code stood idle", e.unprotectedHarm, lasted)
	}
}
