package observe

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/monitor"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
)

// pace tells the gate which requests the present step waits for.
func (o *Observer) pace(state monitor.State) compare.Pace {
	p, step := o.record.ParsedPlan(), o.record.Step()
	isFinal, isBefore, held := o.need(state) == verdict.Final, o.moment == response.Before, time.Since(o.publishedAt)
	pace := compare.Pace{
		NextPart:    o.nextPart(state),
		Earlier:     o.record.Facts.Inherited.Evidence,
		JudgesQuiet: p.Ramp.MaxHold > 0 && isFinal,
		MayWait:     isBefore && isFinal && held < o.record.LongestWaitForRequests(),
	}
	if isBefore && step.Phase == plan.Verifying && step.Kind == plan.Share && !state.Mode().HasOwnShare() {
		pace.RampEnd = o.record.Since
	}
	if isFinal {
		pace.NeedsTrial = o.undeclaredTrials(state)
	}
	if wait := o.record.LongestWaitForJobs(); isBefore && isFinal && held < wait {
		pace.JobsDueBy = o.publishedAt.Add(wait)
	}
	return pace
}

// undeclaredTrials returns the services that need a trial, unless the plan or an operator has accepted that they are untried.
func (o *Observer) undeclaredTrials(state monitor.State) map[string]bool {
	declared := slices.Concat(state.Accepted, o.record.ParsedPlan().Health().Expect)
	needed := map[string]bool{}
	for _, service := range o.record.ServicesNeedingTrial() {
		needed[service] = !slices.Contains(declared, service+" "+string(verdict.Untried))
	}
	return needed
}

// nextPart returns the part of the requests that the new code gets after the present hold, or 0 if the share is not held.
func (o *Observer) nextPart(state monitor.State) float64 {
	rec := o.record
	switch isApproaching := state.Mode() == response.Approaching; {
	case rec.Step().Phase != plan.Ramping:
		return 0
	case isApproaching && len(state.Approach.Left) > 0:
		return ramp.PartOf(state.Approach.Left[0], rec.First())
	case isApproaching:
		return ramp.PartOf(rec.Step().Share, rec.First())
	case o.moment == response.Holding:
		later := rec.Machine().Steps(rec.State)[rec.State.At+1:]
		return ramp.PartOf(slices.DeleteFunc(slices.Clone(later), rec.SkipsStep)[0].Share, rec.First())
	}
	return 0
}
