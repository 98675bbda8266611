package preview

import (
	"slices"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var riskRefused = message.Declare("risk.refused", "%s: apply will refuse the plan")

// setupRisks returns the findings of the checks of the set-up.
func setupRisks(p *plan.Plan, e Estate) (found []Risk) {
	for _, f := range preflight.Run(e.snapshot(p), preflight.Plan) {
		if f.Effect == preflight.Refuse {
			f.Text = riskRefused.New(f.Text)
		}
		risk := newRisk(f.Field, f.Text, f.Remedy)
		risk.Code = f.Code
		found = append(found, risk)
	}
	return found
}

// snapshot returns the estate in the form that the checks use.
func (e Estate) snapshot(p *plan.Plan) *preflight.Snapshot {
	var s preflight.Snapshot
	var c preflight.Channel
	if e.Setup != nil {
		s, c = *e.Setup, *e.Setup.Channels[0]
	}
	s.Plan, s.Deploys, s.Index, s.Coverage, s.LostContexts = p, p.Deploys, &sdk.Index{Owners: e.Owners}, e.Coverage, e.LostContexts
	s.IsWayBack, s.Channels = false, nil
	s.Waivers = preflight.Urgent // only the runner knows whether a release is urgent, so its preview announces these refusals
	if s.Reports = e.Reports; len(s.Reports) == 0 {
		s.Reports = e.reportsFromCounts()
	}
	c.Channel, c.Added, c.External, c.OldDubbo = e.Channel, slices.Concat(p.Add, p.Remove), e.External, e.OldDubbo
	s.Need = func(service string, color sdk.Color) int { return requiredProcesses(p, service, color) }
	if e.ListedAddresses != nil {
		c.ListedAddresses = e.ListedAddresses
	}
	if c.Roster == nil && len(s.Reports) > 0 {
		c.Roster = fleet.NewRoster()
		c.Roster.Observe(e.Now, s.Reports)
	}
	if e.Channel != nil {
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

// reportsFromCounts returns an empty report for each counted process, for a caller that has no reports.
func (e Estate) reportsFromCounts() (reports []sdk.Report) {
	add := func(service string, color sdk.Color, count int) {
		for range count {
			reports = append(reports, sdk.Report{Identity: sdk.Identity{Service: service, Color: color, Boot: strconv.Itoa(len(reports))}})
		}
	}
	for _, service := range sortedKeys(e.Processes) {
		add(service, sdk.Blue, e.Processes[service].Blue)
		add(service, sdk.Green, e.Processes[service].Green)
	}
	for _, service := range sortedKeys(e.Neutral) {
		add(service, sdk.Neutral, e.Neutral[service])
	}
	return reports
}

// UnevenTopicRisk returns the risk of a consumer group in which some processes do not subscribe to a
// topic. [Look] does not know the subscriptions, so its caller adds this risk.
func UnevenTopicRisk(service, group, topic string, unsubscribed, processes int) Risk {
	return newRisk("", riskInconsistentSubscription.New(service, unsubscribed, processes, group, topic))
}
