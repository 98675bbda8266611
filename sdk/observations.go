package sdk

import (
	"cmp"
	"slices"
	"strings"
)

// maxUncoloredInstances is the maximum number of instances of one service in a report.
const maxUncoloredInstances = 4

// collectObservations collects the observations of all parts and keeps those about services of channels, in a
// fixed order.
func (c *Client) collectObservations(parts []namedPart, rules *Rules) Sights {
	var seen Sights
	for _, p := range parts {
		if o, ok := p.part.(Observer); ok {
			c.callSafely("part "+p.name, func() {
				s := o.Observe()
				seen.Uncoloured = append(seen.Uncoloured, s.Uncoloured...)
				seen.Shared = append(seen.Shared, s.Shared...)
			})
		}
	}
	return seen.onlyChannelServices(rules)
}

// onlyChannelServices returns only the observations about services that a channel names.
func (s Sights) onlyChannelServices(rules *Rules) Sights {
	if len(s.Uncoloured) == 0 && len(s.Shared) == 0 {
		return Sights{}
	}
	named := map[string]bool{}
	for _, ch := range rules.Channels() {
		for _, service := range ch.Services {
			named[service] = true
		}
	}
	var kept Sights
	instances := slices.SortedFunc(slices.Values(s.Uncoloured), func(a, b Sighting) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Address, b.Address))
	})
	of := map[string]int{}
	for _, x := range slices.Compact(instances) {
		if of[x.Service]++; named[x.Service] && of[x.Service] <= maxUncoloredInstances {
			kept.Uncoloured = append(kept.Uncoloured, x)
		}
	}
	for _, group := range s.Shared {
		services := slices.DeleteFunc(strings.Split(group, ","), func(service string) bool { return !named[service] })
		if len(services) > 1 {
			kept.Shared = append(kept.Shared, strings.Join(services, ","))
		}
	}
	slices.Sort(kept.Shared)
	kept.Shared = slices.Compact(kept.Shared)
	return kept
}

// hasReportableChange reports whether s contains a change that is worth a report: other services, not only
// other instances. The instances change too often to report each change.
func (s Sights) hasReportableChange(was Sights) bool {
	return !slices.Equal(s.Shared, was.Shared) || !slices.Equal(s.servicesWithUncoloredInstances(), was.servicesWithUncoloredInstances())
}

// servicesWithUncoloredInstances returns the services that have visible instances without a colour.
func (s Sights) servicesWithUncoloredInstances() []string {
	var services []string
	for _, x := range s.Uncoloured {
		services = append(services, x.Service)
	}
	return slices.Compact(services)
}
