package response

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// The preview and the log of a release say in the same words which safety steps it skips, and why.

var (
	textAddedSteps     = message.Declare("skips.added-steps", "skips the baseline, the load test and the watches after the ramp: %s")
	textGateOff        = message.Declare("skips.gate-off", "the health gate is off")
	textShortHolds     = message.Declare("skips.short-holds", "they need a ramp with hold: auto, or with a hold of at least %s")
	textLowTraffic     = message.Declare("skips.low-traffic", "they run only while a service reports at least one request a second")
	textShortDrain     = message.Declare("skips.short-drain", "skips the load test: drain.steps replaces it, and a drain.hold below %s is too short to show an overload")
	textShortBalance   = message.Declare("skips.short-balance", "skips the trial of the second colour: balance.steps replaces it, and a balance.hold below %s is too short to show a fault")
	textSkipsWithFix   = message.Declare("skips.with-fix", "these healthy services skip the ramp together with the fix: %s")
	textMaySkipWithFix = message.Declare("skips.may-skip-with-fix", "if both colours are down, these healthy services skip the ramp together with the fix: %s; to ramp them, release the fix alone first")
	textReplacement    = message.Declare("skips.replacement", "skips the baseline and the load test: it continues from the unfinished release %s")
)

// SkippedByPlan names the safety steps that a plan leaves out at any traffic. It is zero if there are none.
func SkippedByPlan(p *plan.Plan) (skipped message.Message) {
	switch {
	case p.Health() == nil:
		return textAddedSteps.New(textGateOff.New())
	case !allowsHolds(p):
		return textAddedSteps.New(textShortHolds.New(briefHold))
	}
	isTooShort := func(r plan.Ramp) bool { return len(r.Steps) > 0 && !r.Manual && r.Hold < briefHold }
	if isTooShort(p.Drain) {
		skipped = textShortDrain.New(briefHold)
	}
	if isTooShort(p.Balance) {
		skipped = message.Join(skipped, textShortBalance.New(briefHold))
	}
	return skipped
}

// SkippedByTraffic names the safety steps that the plan allows, and that lack requests. It is zero if there are none.
func (p Pace) SkippedByTraffic() message.Message {
	if p.AddsHolds() || !allowsHolds(p.Plan) {
		return message.Message{}
	}
	return textAddedSteps.New(textLowTraffic.New())
}

// SkippedByReplacement names the safety steps that a release skips if it replaces an unfinished one.
func SkippedByReplacement(replaced string) message.Message { return textReplacement.New(replaced) }

// SkippedWithFix names the healthy services whose new code gets all traffic at once, because the same release mends an
// outage. It is zero if there are none.
func SkippedWithFix(healthy []string) message.Message {
	return aboutServices(textSkipsWithFix, healthy)
}

// MaySkipWithFix is like [SkippedWithFix], for the time before the runner knows whether the old code stays down.
func MaySkipWithFix(healthy []string) message.Message {
	return aboutServices(textMaySkipWithFix, healthy)
}

func aboutServices(text message.Format, services []string) message.Message {
	if len(services) == 0 {
		return message.Message{}
	}
	return text.New(strings.Join(services, ", "))
}

func allowsHolds(p *plan.Plan) bool { return Pace{Plan: p, Traffic: MinTraffic}.AddsHolds() }
