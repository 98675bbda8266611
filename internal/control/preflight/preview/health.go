package preview

import (
	"cmp"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/reporting"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// forecastFaultDetection says what the gate health can detect in the changed services during the ramp, and
// returns the risks of that gate.
func forecastFaultDetection(p *plan.Plan, e Estate) (detects message.Message, found []Risk) {
	h := p.Health()
	if h == nil {
		return detects, []Risk{newRisk("gates", riskHealthOff.New(), remedyEnableHealth.New())}
	}
	if e.Channel() == nil {
		return detects, nil
	}
	for _, service := range sortedKeys(h.Services) {
		if !e.Channel().Has(service) && !slices.Contains(reporting.ReadReach(e.Reports).From(e.Channel().Services...), service) {
			found = append(found, newRisk("gates", riskToleranceForUnknownService.New(service), remedyCheckServiceName.New()))
		}
	}
	if e.Traffic == nil {
		return detects, found
	}
	measured := slices.DeleteFunc(changedServices(p, e), func(service string) bool { return slices.Contains(e.assumedServices, service) })
	var limits []detectionLimit
	var none []string
	for _, service := range measured {
		rate := e.Traffic[service]
		if least := verdict.Detectable(p, service, rate, len(e.Channel().Services)); least > 0 {
			limits = append(limits, detectionLimit{service, rate, least})
		} else {
			none = append(none, service)
		}
	}
	switch {
	case len(none) == 0:
	case busiestRate(e) == 0, len(none) == len(e.Channel().Services):
		found = append(found, newRisk("ramp", riskTooLittleTraffic.New(), remedyMoreTraffic.New()))
	default:
		found = append(found, newRisk("ramp", riskTooLittleServiceTraffic.New(value.Or(none...)), remedyMoreTraffic.New()))
	}
	if detects = describeLimits(limits); !detects.IsZero() && p.Ramp.MaxHold > 0 {
		detects = detectionTextLongestHolds.New(detects)
	}
	return detects, found
}

// describeLimits names the lowest and the highest limit; zero if there is none.
func describeLimits(limits []detectionLimit) message.Message {
	if len(limits) == 0 {
		return message.Message{}
	}
	byRate := func(x, y detectionLimit) int { return cmp.Compare(x.minFailureRate, y.minFailureRate) }
	best, worst := slices.MinFunc(limits, byRate), slices.MaxFunc(limits, byRate)
	if worst.minFailureRate > best.minFailureRate {
		return detectionTextTwoServices.New(best.describe(), worst.describe())
	}
	return detectionTextOneService.New(best.describe())
}

// changedServices returns the services of the channel that the plan may change. A listed version that all processes
// of a service run is no change.
func changedServices(p *plan.Plan, e Estate) []string {
	return slices.DeleteFunc(slices.Clone(e.Channel().Services), func(service string) bool {
		wanted, isListed := p.Deploy.Versions[service]
		var running []string
		for i := range e.Reports {
			if id := &e.Reports[i].Identity; id.Service == service && id.Lane == "" {
				running = append(running, id.Version)
			}
		}
		keepsVersion := isListed && slices.Equal(slices.Compact(running), []string{wanted})
		return len(p.Config) == 0 && (keepsVersion || !p.Deploys(service))
	})
}

// detectionLimit is the lowest part of failed requests that a ramp detects in a service.
type detectionLimit struct {
	service                           string
	requestsPerSecond, minFailureRate float64
}

func (d detectionLimit) describe() message.Message {
	return detectionTextFailureRate.New(100*d.minFailureRate, d.service, formatRate(d.requestsPerSecond))
}
