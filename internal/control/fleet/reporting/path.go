package reporting

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Path lists the services outside a channel whose releases can make its requests fail. Both lists are sorted.
type Path struct {
	// Services can harm the services of the channel: they get work from them, or give work to them or to their callees.
	Services []string `yaml:"services,omitempty"`
	// Siblings are the other services that its callers call directly. Their failures only reach the same users.
	Siblings []string `yaml:"siblings,omitempty"`
}

// maxPath limits each list of a [Path], which a release stores.
const maxPath = 200

// With returns the path with the services that the reports add to it. members are the services of the channel.
func (p Path) With(members []string, reports []sdk.Report) Path {
	reach := ReadReach(reports)
	senders := Reach{map[string][]string{}}
	for sender, receivers := range reach.receivers {
		for _, receiver := range receivers {
			senders.receivers[receiver] = append(senders.receivers[receiver], sender)
		}
	}
	callees := reach.From(members...)
	services := slices.Concat(p.Services, callees, senders.From(slices.Concat(members, callees)...))
	siblings := slices.Clone(p.Siblings)
	for _, caller := range senders.From(members...) {
		siblings = append(siblings, reach.receivers[caller]...)
	}
	return Path{listWithout(services, members), listWithout(siblings, slices.Concat(members, services))}
}

func listWithout(names, others []string) []string {
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(others, name) })
	slices.Sort(names)
	names = slices.Compact(names)
	return names[:min(len(names), maxPath)]
}
