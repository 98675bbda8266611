package preview

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textSkips       = message.Declare("skips.forecast", "the release %s")
	textSkipsIfDown = message.Declare("skips.if-down", "skips the baseline and the load test if it deploys a service that is down, and the ramp too if both colours are down (no report from a colour of %s)")
)

// addSkips says which safety steps the release would skip.
func (f *Forecast) addSkips(p *plan.Plan, e Estate) {
	skipped := message.Join(response.SkippedByPlan(p), paceOf(p, e).SkippedByTraffic(), skippedByFix(p, e))
	if !skipped.IsZero() {
		f.Skips = textSkips.New(skipped)
	}
}

// replacesRelease reports whether a new release would continue from an unfinished one.
func (e Estate) replacesRelease() bool {
	return e.Channel() != nil && e.Channel().IsActive()
}

// skippedByFix names the steps that the release would skip because users are waiting for it.
func skippedByFix(p *plan.Plan, e Estate) message.Message {
	if e.Channel() == nil {
		return message.Message{}
	}
	if e.replacesRelease() {
		return response.SkippedByReplacement(e.Channel().Release.ID)
	}
	count := fleet.CountProcesses(fleet.ListProcesses(e.Reports))
	silent := slices.DeleteFunc(slices.Clone(e.Channel().Services), func(service string) bool {
		runsOn := func(c sdk.Color) bool {
			return count[fleet.ServiceColorKey(sdk.Identity{Service: service, Color: c})] > 0
		}
		return runsOn(sdk.Blue) && runsOn(sdk.Green) || slices.Contains(p.Add, service)
	})
	if len(silent) == 0 {
		return message.Message{}
	}
	skipped, changed := textSkipsIfDown.New(strings.Join(silent, ", ")), changedServices(p, e)
	isSilent := func(service string) bool { return slices.Contains(silent, service) }
	if !slices.ContainsFunc(changed, isSilent) {
		return skipped
	}
	healthy := slices.DeleteFunc(changed, func(service string) bool { return isSilent(service) || slices.Contains(p.Remove, service) })
	return message.Join(skipped, response.MaySkipWithFix(healthy))
}
