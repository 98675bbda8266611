package fleet

import (
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ExternalService is a service of a channel whose instances have a colour and no SDK.
type ExternalService struct {
	Name       string
	LacksGuard bool
	// ForeignRules lists the routing rules of Dubbo that its guard needs, but that a user has written.
	ForeignRules []string
	// Hosts has the IP addresses of the instances that its guard lists.
	Hosts map[string]bool
	// ConsumerGroups lists the groups with a consumer on one of the hosts. It is complete if HasAllConsumers is set.
	ConsumerGroups  []string
	HasAllConsumers bool
}

// GuardedServices returns the services of the channel for which a guard reports, without their consumers. It also
// returns the services without any report, which may lack their guard.
func GuardedServices(ch *sdk.Channel, reports []sdk.Report) (guarded []ExternalService, unreported []string) {
	processes := ListProcesses(reports)
	for _, name := range ch.Services {
		s := ExternalService{Name: name, Hosts: map[string]bool{}}
		isReported, isGuarded := false, false
		for _, m := range processes {
			if m.Report.Identity.Service != name || m.Report.Leaving {
				continue
			}
			isReported = true
			isGuarded = isGuarded || isGuard(&m.Report)
			if m.Role == RoleInstance {
				s.Hosts[m.Report.Identity.Host] = true
			}
		}
		switch {
		case isGuarded:
			s.ForeignRules = findForeignRules(name, reports)
			guarded = append(guarded, s)
		case !isReported:
			unreported = append(unreported, name)
		}
	}
	return guarded, unreported
}

// isGuard reports whether a report comes from registry guard, in any version.
func isGuard(rep *sdk.Report) bool { return slices.Contains(rep.Caps, instancelist.Section) }

func findForeignRules(service string, reports []sdk.Report) (rules []string) {
	for i := range reports {
		if reports[i].Identity.Service != service {
			continue
		}
		pages, _ := sdk.ReadSections[instancelist.Page](&reports[i], instancelist.Section) // unreadable counts as absent
		for _, p := range pages {
			rules = append(rules, p.ForeignRules...)
		}
	}
	slices.Sort(rules)
	return slices.Compact(rules)
}

// HostConsumer is a member of a consumer group.
type HostConsumer struct{ Group, ID string }

// ConsumersOnHosts returns the consumers that run on the hosts, sorted by group. An ID begins with the host and "@".
func ConsumersOnHosts(idsByGroup map[string][]string, hosts map[string]bool) (found []HostConsumer) {
	for _, group := range slices.Sorted(maps.Keys(idsByGroup)) {
		for _, id := range idsByGroup[group] {
			if host, _, _ := strings.Cut(id, "@"); host != "" && hosts[host] {
				found = append(found, HostConsumer{group, id})
			}
		}
	}
	return found
}

// GroupsOf returns the groups of a result of [ConsumersOnHosts], each one once.
func GroupsOf(consumers []HostConsumer) (groups []string) {
	for _, c := range consumers {
		groups = append(groups, c.Group)
	}
	return slices.Compact(groups)
}

// Texts about external services that keep a release from beginning.
var (
	msgNoGuard     = message.Declare("external.no-guard", "service %s has instances without the SDK, and no guard reports for them")
	msgStartGuard  = message.Declare("external.start-guard", "run bluegreen registry guard --channel %s")
	msgForeignRule = message.Declare("external.foreign-rule", "the guard of %s cannot keep its calls on their colour, because the routing rule %s has conditions of a user")
	msgMoveRule    = message.Declare("external.move-rule", "move these conditions to the rules of the called interfaces, then delete the rule")
)

// Obstacle says why no release of the channel can begin, and how to change that. It returns zero messages if the service is ready.
func (s ExternalService) Obstacle(channel string) (text, remedy message.Message) {
	switch {
	case s.LacksGuard:
		return msgNoGuard.New(s.Name), msgStartGuard.New(channel)
	case len(s.ForeignRules) > 0:
		return msgForeignRule.New(s.Name, strings.Join(s.ForeignRules, ", ")), msgMoveRule.New()
	}
	return text, remedy
}
