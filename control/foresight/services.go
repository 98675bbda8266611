package foresight

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/plan"
)

// serviceRisks returns the risks of the services that a plan names or its channel has.
func serviceRisks(p *plan.Plan, e Estate) (found []Risk) {
	ch := e.Channel
	all := slices.Concat(ch.Services, slices.DeleteFunc(slices.Clone(p.Add), ch.Has))
	if most := p.Caps.Services; most > 0 && len(all) > most {
		found = append(found, newRisk("caps.services", riskTooManyServices.New(len(all), most)))
	}
	for _, service := range all {
		if owner := e.Owners[service]; owner != "" && owner != ch.Name {
			found = append(found, newRisk("channel", riskServiceInOtherRelease.New(service, owner), remedyWaitOrRemoveService.New()))
		}
	}
	for _, list := range []struct {
		field    string
		services []string
	}{{"deploy.services", p.Deploy.Services}, {"remove", p.Remove}} {
		for _, service := range list.services {
			if !slices.Contains(all, service) {
				found = append(found, newRisk(list.field, riskUnknownService.New(service, strings.Join(ch.Services, ", "))))
			}
		}
	}
	for _, name := range sortedKeys(p.Replicas) {
		if service, _, _ := strings.Cut(name, "/"); !slices.Contains(all, service) {
			found = append(found, newRisk("replicas."+name, riskReplicasForUnknownService.New(service, strings.Join(ch.Services, ", "))))
		}
	}
	return found
}

// editRisks returns the instances that an edit in the Nacos console keeps from following the rules.
func editRisks(e Estate) (found []Risk) {
	if e.Channel.IsActive() {
		return nil
	}
	for _, edit := range fleet.FindEdits(e.Channel, e.Reports, e.ListedAddresses) {
		found = append(found, newRisk("", edit.Text, edit.Remedy))
	}
	return found
}

// uncheckedCodeRisks returns the deployed services whose external instances hide their version or their restart.
func uncheckedCodeRisks(p *plan.Plan, e Estate) (found []Risk) {
	processes := fleet.ListProcesses(e.Reports)
	for _, service := range slices.Concat(e.Channel.Services, slices.DeleteFunc(slices.Clone(p.Add), e.Channel.Has)) {
		if text, remedy := fleet.DescribeUncheckedCode(service, processes); p.Deploys(service) && !text.IsZero() {
			found = append(found, newRisk("deploy", text, remedy))
		}
	}
	return found
}

// UnevenTopicRisk returns the risk of a consumer group in which some processes do not subscribe to a
// topic. [Look] does not know the subscriptions, so its caller adds this risk.
func UnevenTopicRisk(service, group, topic string, unsubscribed, processes int) Risk {
	return newRisk("", riskInconsistentSubscription.New(service, unsubscribed, processes, group, topic))
}

// coverageRisks returns the work that the release does not control, apart from that of [lostContextRisks].
func coverageRisks(e Estate) (found []Risk) {
	for _, gap := range e.Coverage.Gaps {
		if !gap.IsLostContext() {
			found = append(found, newRisk("", gap.Text, gap.Remedy))
		}
	}
	return found
}

// maxLostContextRisks is the number of services that a preview names for calls without a request.
const maxLostContextRisks = 10

// lostContextRisks returns the services that make calls without a request. Any service may reach the
// channel through others, so those outside the channel count too.
func lostContextRisks(e Estate) (found []Risk) {
	for i, service := range sortedKeys(e.LostContexts) {
		if i == maxLostContextRisks {
			return append(found, newRisk("", riskMoreLostContexts.New(len(e.LostContexts)-i)))
		}
		found = append(found, newRisk("", fleet.MsgLostContext.New(service, strings.Join(e.LostContexts[service], ", ")), fleet.MsgPassContext.New()))
	}
	return found
}
