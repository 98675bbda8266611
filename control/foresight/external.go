package foresight

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/message"
	"github.com/bluegreen-go/bluegreen/control/plan"
)

// Texts about services without the SDK.
var (
	riskRefused           = message.Declare("risk.refused", "%s: apply will refuse the plan")
	riskExternalConsumers = message.Declare("risk.external-consumers", "%s consumes messages without the SDK, as consumer group %s: its new code does so from its deployment on, without a ramp and also after an abort")
	riskExternalWork      = message.Declare("risk.external-work", "%s has no SDK: if it has consumers or timers, its new code runs them from its deployment on, and also after an abort")
	remedyPauseByHook     = message.Declare("remedy.pause-by-hook", "let the service pause this work, as docs/java.md shows")
	remedyNameBrokers     = message.Declare("remedy.name-brokers", "with NAMESRV_ADDR, the preview names its consumers in RocketMQ")
)

// externalServiceRisks returns the guards that are not ready, and the work of deployed services that no release can stop.
func externalServiceRisks(p *plan.Plan, e Estate) (found []Risk) {
	for _, o := range e.OldDubbo {
		text, remedy := o.Obstacle()
		if !e.Channel.IsActive() { // apply accepts a fix for a release that has begun
			text = riskRefused.New(text)
		}
		found = append(found, newRisk("channel", text, remedy))
	}
	for _, s := range e.External {
		if text, remedy := s.Obstacle(e.Channel.Name); !text.IsZero() {
			found = append(found, newRisk("channel", riskRefused.New(text), remedy))
		}
		switch {
		case !p.Deploys(s.Name) || s.LacksGuard:
		case len(s.ConsumerGroups) > 0:
			found = append(found, newRisk("deploy", riskExternalConsumers.New(s.Name, strings.Join(s.ConsumerGroups, ", ")), remedyPauseByHook.New()))
		case s.HasAllConsumers:
			found = append(found, newRisk("deploy", riskExternalWork.New(s.Name), remedyPauseByHook.New()))
		default:
			found = append(found, newRisk("deploy", riskExternalWork.New(s.Name), remedyPauseByHook.New(), remedyNameBrokers.New()))
		}
	}
	return found
}
