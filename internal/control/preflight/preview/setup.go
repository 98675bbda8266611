package preview

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var riskRefused = message.Declare("risk.refused", "%s: apply will refuse the plan")

// setupRisks returns the findings of the checks of the set-up.
func setupRisks(p *plan.Plan, e Estate) (found []Risk) {
	for _, f := range preflight.Run(e.snapshotFor(p), preflight.Plan) {
		if f.Effect == preflight.Refuse {
			f.Text = riskRefused.New(f.Text)
		}
		risk := newRisk(f.Field, f.Text, f.Remedy)
		risk.Code = f.Code
		found = append(found, risk)
	}
	return found
}

// snapshotFor returns the snapshot with what a plan adds to it.
func (e Estate) snapshotFor(p *plan.Plan) *preflight.Snapshot {
	s := e.Snapshot
	s.Plan, s.Deploys, s.IsWayBack = p, p.Deploys, false
	s.Waivers = preflight.Urgent // only the runner knows whether a release is urgent, so its preview announces these refusals
	s.Need = func(service string, color sdk.Color) int { return requiredProcesses(p, service, color) }
	if e.Channel() != nil {
		c := *s.Channels[0]
		c.Added = slices.Concat(p.Add, p.Remove)
		s.Channels, s.Changes = []*preflight.Channel{&c}, e.changes(p)
	}
	return &s
}

// changes returns a function that selects the services that the plan may change.
func (e Estate) changes(p *plan.Plan) func(service string) bool {
	changed := changedServices(p, e)
	return func(service string) bool { return slices.Contains(changed, service) }
}

// requiredProcesses returns the least number of processes with which a release begins.
func requiredProcesses(p *plan.Plan, service string, color sdk.Color) int {
	if slices.Contains(p.Add, service) || slices.Contains(p.Remove, service) {
		return 0
	}
	for _, name := range []string{service + "/" + color.String(), service} {
		if n, isSet := p.Replicas[name]; isSet {
			return n
		}
	}
	return 1
}

// UnevenTopicRisk returns the risk of a consumer group in which some processes do not subscribe to a
// topic. [Look] does not know the subscriptions, so its caller adds this risk.
func UnevenTopicRisk(service, group, topic string, unsubscribed, processes int) Risk {
	return newRisk("", riskInconsistentSubscription.New(service, unsubscribed, processes, group, topic))
}
