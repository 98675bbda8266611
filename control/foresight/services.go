package foresight

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/control/plan"
)

// serviceRisks returns the risks of the services that a plan names or its channel has.
func serviceRisks(p *plan.Plan, e Estate) (found []Risk) {
	ch := e.Channel
	all := slices.Concat(ch.Services, slices.DeleteFunc(slices.Clone(p.Add), ch.Has))
	if most := p.Caps.Services; most > 0 && len(all) > most {
		found = append(found, Risk{"caps.services", fmt.Sprintf("the channel has %d services, at most %d are allowed: apply refuses", len(all), most), ""})
	}
	for _, service := range all {
		if owner := e.Owners[service]; owner != "" && owner != ch.Name {
			found = append(found, Risk{
				"channel", fmt.Sprintf("service %s is in a release of channel %s: apply refuses", service, owner),
				"wait for that release with apply --wait 1h, or take the service out of one channel",
			})
		}
	}
	for _, list := range []struct {
		field    string
		services []string
	}{{"deploy.services", p.Deploy.Services}, {"remove", p.Remove}} {
		for _, service := range list.services {
			if !slices.Contains(all, service) {
				found = append(found, Risk{list.field, fmt.Sprintf("%s is not in the channel (%s): apply refuses", service, strings.Join(ch.Services, ", ")), ""})
			}
		}
	}
	for _, name := range sortedKeys(p.Replicas) {
		if service, _, _ := strings.Cut(name, "/"); !slices.Contains(all, service) {
			found = append(found, Risk{"replicas." + name, fmt.Sprintf("service %s is not in the channel (%s)", service, strings.Join(ch.Services, ", ")), ""})
		}
	}
	return found
}
