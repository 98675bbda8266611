package record

import (
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

var (
	textSkipsLoadTest = message.Declare("skips.outage", "skips the baseline and the load test: it deploys %s, which is down")
	textSkipsRamp     = message.Declare("skips.ramp", "skips the ramp: a service is down in the old code, so the new code gets all traffic at once")
)

// skippedSafetySteps returns [Change.Skipped] for an input in the present state.
func (r *Record) skippedSafetySteps(in Input) message.Message {
	if in != Done || r.State.Status != Running || r.State.route() != forward {
		return message.Message{}
	}
	switch step := r.Step(); {
	case step.Kind == plan.Activate:
		return message.Join(response.SkippedByPlan(r.plan), r.skippedByFix())
	case step.Kind == plan.Close && step.Phase == plan.Draining:
		return r.paceOfDrain().SkippedByTraffic()
	case step.Kind == plan.Open && step.Phase == plan.Ramping && r.Facts.SkipsRamp:
		return message.Join(textSkipsRamp.New(), response.SkippedWithFix(r.healthyChanges()))
	}
	return message.Message{}
}

// skippedByFix names the steps that a release skips because users are waiting for it.
func (r *Record) skippedByFix() message.Message {
	switch {
	case r.Replaces != nil:
		return response.SkippedByReplacement(r.Replaces.Release)
	case r.MendsOutage():
		mended := selectServices(slices.Sorted(maps.Keys(r.Facts.Down)), r.DeploysService)
		return message.Join(textSkipsLoadTest.New(strings.Join(mended, ", ")), response.MaySkipWithFix(r.healthyChanges()))
	}
	return message.Message{}
}

// healthyChanges returns the services that the release changes, and that were not down when it began.
func (r *Record) healthyChanges() []string {
	return selectServices(r.KnownServices(), func(service string) bool {
		_, wasDown := r.Facts.Down[service]
		return !wasDown && r.ChangesService(service) && !r.ChangeOf(service).IsRemoved
	})
}

// paceOfDrain returns the pace with which the first drain has begun. Traffic that is reported during the drain comes
// too late for the load test.
func (r *Record) paceOfDrain() response.Pace {
	wantsLoadTest := r.WatchPhase() == response.FirstDrain && len(r.plan.Drain.Steps) == 0 && len(r.Overrides) == 0
	hasHadLoadTest := slices.ContainsFunc(r.Log, func(c Change) bool { return c.Event.Kind == response.LoadTest })
	if wantsLoadTest && !hasHadLoadTest {
		return response.Pace{Plan: r.plan}
	}
	return r.watch.Pace(r.plan)
}
