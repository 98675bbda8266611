package response

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/finding"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/retest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A comparison is the experiment that gives the old code a share again, after the new code has got all requests.

// isOldCodeIdle reports whether the new code has all requests, and no experiment is about to change that.
func (d *decider) isOldCodeIdle() bool {
	return !d.state.Mode().SuspendsStep() && d.Share.Of(d.second()) == 0
}

// compare begins a comparison, unless recent ones have had no result.
func (d *decider) compare(c Condition) Action {
	if c == BystanderSuffers {
		return d.compareBystander()
	}
	if d.Now.Sub(d.state.Attempts.FailuresEnd) >= experimentMemory {
		d.state.Attempts.Comparisons = 0
	}
	isHarm := c == WorseThanBaseline
	switch {
	case !d.isOldCodeIdle():
		if isHarm && d.state.Mode() == Following { // the harm blocks the full load
			return d.notify()
		}
	case !isHarm && d.Findings.First(finding.WorseThanEarlier).Symptom == finding.Slowness:
		return d.compareDurations()
	case d.state.Attempts.Comparisons >= maxAttempts:
		return d.judgeRelapse(c)
	case d.Coverage.IsCompared && d.mayChangeShare():
		return d.beginComparison(Code, isHarm && d.harm().Symptom == finding.Slowness)
	case isHarm:
		return d.notify()
	}
	return Action{}
}

// compareDurations handles mild slowness, which does not interrupt the drain of the old code.
func (d *decider) compareDurations() Action {
	if d.Step.IsLastToAbort() && d.Moment != Before {
		return Action{}
	}
	if d.Now.Sub(d.state.Attempts.SlownessEnd) < experimentMemory || !d.mayChangeShare() {
		return Action{}
	}
	return d.beginComparison(Slowness, true)
}

// beginComparison gives the old code a small share, so that a fault that needs load remains.
func (d *decider) beginComparison(suspect Cause, needsEqualLoad bool) Action {
	percent := retest.ForFailures
	if needsEqualLoad {
		percent = retest.ForSlowness
	} else if d.Load.Traffic > 0 && d.Load.Traffic < retest.LowTraffic {
		percent = retest.ForLowTraffic
	}
	share := sdk.Both(100-percent).With(d.second(), percent)
	return d.experiment(suspect, share, textCompare.New())
}

// judgeRelapse handles harm that has ended in each comparison, and has returned with the full load each time.
func (d *decider) judgeRelapse(c Condition) Action {
	if c == WorseThanEarlier {
		if d.harm().Exists() { // the baseline decides if the harm lasts
			return Action{}
		}
		return d.ask(textRelapse.New())
	}
	if d.awaitsCulprit() {
		return Action{}
	}
	isPrompt := d.harm().Since.Sub(d.state.Attempts.FailuresEnd) < relapseTime
	blamesCode := isPrompt && d.isLoadCarried()
	if blamesCode && !d.IsByHand {
		return d.convict(textRelapseConvicts.New(d.describeHarm()))
	}
	return d.askAboutHarm(Unknown, textDetail.New(textRelapse.New(), d.describeHarm()))
}

func (a *Attempts) countComparison(now time.Time) {
	a.Comparisons++
	a.FailuresEnd = now
}
