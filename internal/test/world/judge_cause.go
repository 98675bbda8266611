package world

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The wrong answers to the cause of harm, as keys of [Result.Misjudged].
const (
	blamedCode    = "an outside event aborted good code"
	neededPerson  = "an outside event needed a person"
	inventedLimit = "a limit of capacity was invented"
	ignoredLimit  = "a half that is too small kept its load"
	blamedHealthy = "a witness replaced the half that works"
	keptBadCode   = "users stayed on bad code"
)

const (
	// shortEvent is the longest outside event that a release must get over by itself.
	shortEvent = 2 * time.Minute
	// spareCapacity is the multiple of the usual requests that a colour of sufficient size can carry.
	spareCapacity = 2
	// RecoveryLimit is how long users may stay on code that has become bad, apart from two deployments.
	RecoveryLimit = 3 * time.Minute
)

// Deployment is the time from a call of the deployment system until the colour opens.
type Deployment struct {
	Color       sdk.Color
	From, Until time.Duration // Until is 0 while the colour is out
}

// TimeWithoutDeployments returns the time between two moments, without the first n deployments in it.
func (r Result) TimeWithoutDeployments(from, until time.Duration, n int) time.Duration {
	left := until - from
	for _, d := range r.Deployments {
		if d.Until == 0 {
			d.Until = until
		}
		if overlap := min(d.Until, until) - max(d.From, from); overlap > 0 && n > 0 {
			left -= overlap
			n--
		}
	}
	return left
}

// beginDeployment records a deployment, unless it is a further batch. It needs the lock.
func (j *judge) beginDeployment(color sdk.Color) {
	if !j.isCertified.Of(color) {
		j.counts.Deployments = append(j.counts.Deployments, Deployment{Color: color, From: j.world.elapsed()})
	}
}

// endDeployment records that a colour is open. It needs the lock.
func (j *judge) endDeployment(color sdk.Color) {
	for i, d := range j.counts.Deployments {
		if d.Color == color && d.Until == 0 {
			j.counts.Deployments[i].Until = j.world.elapsed()
		}
	}
}

// misjudge records a wrong answer to the cause of harm. Chance causes some of them, so those have a rate.
func (j *judge) misjudge(kind, format string, args ...any) {
	if _, hasRate := maxRates[kind]; hasRate {
		j.note(kind, format, args...)
	} else {
		j.breaks(kind, format, args...)
	}
	j.keepFirst(j.misjudged, "MISJUDGED", kind, fmt.Sprintf(format, args...))
}

// hasHolds reports whether the plan and the operator leave the runner time to watch all steps.
func (s *Story) hasHolds() bool { return s.Ramp != "quick" && !s.hasEvent("promote") }

// isSound reports whether the system would serve all users if no event happened.
func (s *Story) isSound() bool {
	hasCapacity := s.Capacity == 0 || s.Capacity*float64(s.Processes) >= spareCapacity*s.Rate
	return hasCapacity && s.Code == nil && s.RateAt == nil && s.Broken == 0 && s.Differs == "" && s.Rule == ""
}

// hasOnlyOutsideEvent reports whether one short outside event is the only possible cause of harm.
func (s *Story) hasOnlyOutsideEvent() bool {
	return s.isSound() && len(s.Events) == 1 && slices.Contains(outsideKinds, s.Events[0].Kind) && s.Events[0].For <= shortEvent
}

// hasOnlyBadCode reports whether the only possible cause of harm is new code that the baseline can show, on both colours.
func (s *Story) hasOnlyBadCode() bool {
	if !s.isSound() || len(s.Events) != 1 || s.Events[0].Kind != "bad" {
		return false
	}
	bad := parseBadCode(s.Events[0].Target)
	isOnOneColor := strings.Count(bad.hosts, "-") > 1
	return !isOnOneColor && bad.kind != "rejects" && bad.kind != "nostart" && !slices.Contains(slices.Concat(faintKinds, leavingKinds), bad.kind)
}

// hasOnlyFailingCode reports whether the only event is new code that fails all of its requests, in any phase and on any colour.
func (s *Story) hasOnlyFailingCode() bool {
	isAlone := s.isSound() && s.Unattended && len(s.Events) == 1 && s.Events[0].Kind == "bad"
	return isAlone && s.hasHolds() && parseBadCode(s.Events[0].Target).kind == "fails"
}

// needsPersonByPlan reports whether bad code runs on both colours, and the plan forbids the runner to deploy the old code.
// It needs the lock.
func (j *judge) needsPersonByPlan() bool {
	return !j.world.allowsWitness() && j.isOldCodeReplaced && j.world.hasEvent("bad")
}

// checkCause judges a change of the release in a story whose harm has one known cause.
func (j *judge) checkCause(rec *record.Record, c record.Change) {
	w, by := j.world, stopperOf(rec.State, c)
	if c.Input == record.Witness && len(w.Events) == 1 && w.hasEvent("stale") {
		j.misjudge(blamedHealthy, "%v", c)
	}
	if by == ByNobody || by == ByOperator {
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	isAbort := c.Status == record.Aborting
	if share := w.rules.Load().Share; by == ByQuestion && share.Blue != share.Green {
		j.checkCapacity()
	}
	switch {
	case j.needsPersonByPlan(), isAbort && w.mayAcquit():
	case by == ByQuestion && w.hasOnlyFailingCode():
		j.misjudge(keptBadCode, "the release asks about code that fails each request: %v", c)
	case isAbort && (w.hasOnlyOutsideEvent() || w.hasDecay() && !w.hasEvent("bad")):
		j.misjudge(blamedCode, "%v", c)
	case w.DeclaresNothing && strings.Contains(c.Why.String(), " untried"): // the plan causes that question
	case w.hasOnlyOutsideEvent():
		j.misjudge(neededPerson, "%v", c)
		if strings.Contains(c.Why.String(), "add capacity") && !j.hasSeenOverload {
			j.misjudge(inventedLimit, "%v", c)
		}
	case w.hasOnlyBadCode() && w.hasHolds() && j.isOldCodeReplaced && j.counts.FirstHarm > 0 && !isAbort && !j.hasTurnedBack.Load():
		j.misjudge(keptBadCode, "the release waits for a person: %v", c)
	}
}

// checkCapacity judges the start of a deployment, a lasting overload, or a question at unequal load. The load test must
// spare users all three if a half is plainly too small.
func (j *judge) checkCapacity() {
	const plainlyTooSmall, minRate = 0.7, 10
	w := j.world
	if carried := w.Capacity * float64(w.Processes); len(w.Events) == 0 && w.hasHolds() && w.Plan == "" && w.Rate >= minRate && carried > 0 && carried <= plainlyTooSmall*w.Rate {
		j.misjudge(ignoredLimit, "a half carries %.0f of %.0f requests a second", carried, w.Rate)
	}
}

// checkRecovery judges a request that bad code has harmed. It needs the lock.
func (j *judge) checkRecovery() {
	w := j.world
	if j.counts.FirstHarm == 0 {
		j.counts.FirstHarm = w.elapsed()
	}
	isLate := w.hasOnlyBadCode() && j.isOldCodeReplaced
	if !w.hasHolds() || j.needsPersonByPlan() || !isLate && !w.hasOnlyFailingCode() {
		return
	}
	if lasted := j.counts.TimeWithoutDeployments(j.counts.FirstHarm, w.elapsed(), 2); lasted > RecoveryLimit {
		j.misjudge(keptBadCode, "the harm has lasted %v and two deployments", lasted)
	}
}
