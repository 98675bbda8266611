package difference

import (
	"cmp"
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/instancelist"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// colorInventory is what the processes of one colour have together. Interfaces and groups are compared by
// name alone, because a release may move them to another service.
type colorInventory struct {
	services   map[string]bool
	interfaces map[string]providedInterface
	groups     map[string]consumerGroup
	jobs       map[jobKey]string
}

type providedInterface struct {
	service string
	methods []string
}

type consumerGroup struct {
	inventory.Group

	service string
}

type jobKey struct{ service, name string }

// Comparison has both colours of a channel.
type Comparison struct {
	channel     *sdk.Channel
	inventories sdk.PerColor[*colorInventory]
	// callers has the processes that refer to an interface or a service, by its name.
	callers map[string][]sdk.Identity
	// absentServices has the services without a process of a colour that should have one. Their parts are
	// unknown, so they are not compared.
	absentServices map[string]bool
	// partlyReportedServices has the services with a process that may not report all its interfaces.
	partlyReportedServices map[string]bool
	// work has the consumer groups and jobs of both colours.
	work map[WorkName]*Work
}

// Compare compares the colours of a channel. A service without a process of a colour counts as
// lacking only if the channel says so, or if mayLack returns true for it. mayLack may be nil.
func Compare(ch *sdk.Channel, reports []sdk.Report, mayLack func(service string, color sdk.Color) bool) *Comparison {
	c := &Comparison{channel: ch, callers: map[string][]sdk.Identity{}, absentServices: map[string]bool{}, partlyReportedServices: map[string]bool{}, work: map[WorkName]*Work{}}
	for _, color := range sdk.Colors {
		c.inventories = c.inventories.With(color, &colorInventory{map[string]bool{}, map[string]providedInterface{}, map[string]consumerGroup{}, map[jobKey]string{}})
	}
	reports = slices.DeleteFunc(slices.Clone(reports), func(r sdk.Report) bool { return r.Leaving || r.Identity.Lane != "" })
	slices.SortFunc(reports, func(a, b sdk.Report) int { return cmp.Compare(a.Identity.Boot, b.Identity.Boot) })
	for i := range reports {
		id := reports[i].Identity
		// A guard reports for both colours, also while a release adds or removes its service.
		isAbsent := isGuardWithoutInstances(&reports[i]) &&
			(!ch.HasOn(id.Service, id.Color) || mayLack != nil && mayLack(id.Service, id.Color) && !ch.IsWaived(id.Service, id.Color))
		if c.belongsToChannel(id) && !isAbsent {
			c.inventories.Of(id.Color).services[id.Service] = true
		}
	}
	for _, service := range ch.Services {
		for _, color := range sdk.Colors {
			if !c.inventories.Of(color).services[service] && ch.HasOn(service, color) && (mayLack == nil || !mayLack(service, color)) {
				c.absentServices[service] = true
			}
		}
	}
	for i := range reports {
		c.addReport(&reports[i])
	}
	return c
}

func isGuardWithoutInstances(r *sdk.Report) bool {
	pages, err := sdk.ReadSections[instancelist.Page](r, instancelist.Section)
	return err == nil && len(pages) > 0 && !slices.ContainsFunc(pages, func(p instancelist.Page) bool { return len(p.Instances) > 0 })
}

func (c *Comparison) belongsToChannel(id sdk.Identity) bool {
	return id.Color != sdk.Neutral && c.channel.Has(id.Service)
}

// addReport adds the inventory of a process.
func (c *Comparison) addReport(r *sdk.Report) {
	id, in := r.Identity, ReadInventory(r)
	for _, name := range in.References {
		c.callers[name] = append(c.callers[name], id)
	}
	if !c.belongsToChannel(id) || c.absentServices[id.Service] {
		return
	}
	if in.IsCut || id.Version == sdk.Guarded {
		c.partlyReportedServices[id.Service] = true
	}
	c.addWork(r, in)
	s := c.inventories.Of(id.Color)
	for name, methods := range in.Interfaces {
		s.interfaces[name] = providedInterface{id.Service, union(s.interfaces[name].methods, methods)}
	}
	for name, g := range in.Groups {
		name = inventory.QualifyGroup(id.Service, name)
		all, isKnown := s.groups[name]
		if !isKnown {
			all = consumerGroup{inventory.Group{IsBroadcast: g.IsBroadcast, Topics: map[string]inventory.Subscription{}}, id.Service}
		}
		maps.Copy(all.Topics, g.Topics)
		s.groups[name] = all
	}
	maps.Copy(s.jobs, jobsOf(id.Service, in))
}

func jobsOf(service string, in inventory.Inventory) map[jobKey]string {
	jobs := map[jobKey]string{}
	for name, definition := range in.Jobs {
		jobs[jobKey{service, name}] = definition
	}
	return jobs
}

// union returns the elements of both lists, sorted and without duplicates.
func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// unionOfKeys returns the keys of both maps, sorted and without duplicates.
func unionOfKeys[V any](a, b map[string]V) []string {
	return union(slices.Collect(maps.Keys(a)), slices.Collect(maps.Keys(b)))
}

// exclusiveInterfaces returns the interfaces that a colour provides and the other one certainly does not.
func (c *Comparison) exclusiveInterfaces(color sdk.Color) (names []string) {
	for name, p := range c.inventories.Of(color).interfaces {
		if _, isShared := c.inventories.Of(color.Other()).interfaces[name]; !isShared && !c.partlyReportedServices[p.service] {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// MissingParts returns the value for [sdk.Channel.Lacks]; nil if the colours lack nothing. For services
// that cannot be compared now, the entries of the channel stay.
func (c *Comparison) MissingParts() *sdk.PerColor[sdk.Lack] {
	var all sdk.PerColor[sdk.Lack]
	for _, color := range sdk.Colors {
		own, was := c.inventories.Of(color), c.channel.LackOf(color)
		lack := sdk.Lack{Interfaces: c.exclusiveInterfaces(color.Other()), Groups: c.missingGroups(color), Jobs: c.missingJobs(color)}
		for _, service := range c.channel.Services {
			if !own.services[service] && (!c.absentServices[service] || !c.channel.HasOn(service, color)) {
				lack.Services = append(lack.Services, service)
			}
		}
		if len(c.absentServices) > 0 {
			lack.Interfaces, lack.Groups, lack.Jobs = union(lack.Interfaces, was.Interfaces), union(lack.Groups, was.Groups), union(lack.Jobs, was.Jobs)
		}
		lack.Providers = c.providersOf(lack.Interfaces, color.Other())
		all = all.With(color, lack)
	}
	if all.Blue.IsZero() && all.Green.IsZero() {
		return nil
	}
	return &all
}

// providersOf returns the value for [sdk.Lack.Providers], for interfaces that only this colour provides.
func (c *Comparison) providersOf(interfaces []string, color sdk.Color) map[string]string {
	providers := map[string]string{}
	known := c.channel.LackOf(color.Other()).Providers
	for _, name := range interfaces {
		if service := cmp.Or(c.inventories.Of(color).interfaces[name].service, known[name]); service != "" {
			providers[name] = service
		}
	}
	if len(providers) == 0 {
		return nil
	}
	return providers
}

// missingJobs returns the jobs that only the other colour has.
func (c *Comparison) missingJobs(color sdk.Color) (names []string) {
	for j := range c.inventories.Of(color.Other()).jobs {
		if _, has := c.inventories.Of(color).jobs[j]; !has {
			names = append(names, j.service+"/"+j.name)
		}
	}
	slices.Sort(names)
	return names
}

// missingGroups returns the groups that a colour must not take over, see [sdk.Lack].
func (c *Comparison) missingGroups(color sdk.Color) (names []string) {
	for name, other := range c.inventories.Of(color.Other()).groups {
		switch own, has := c.inventories.Of(color).groups[name]; {
		case other.IsBroadcast:
		case !has:
			names = append(names, name)
		case !own.covers(other):
			names = append(names, name+"__"+color.Other().String()) // the name of mq.GroupOf
		}
	}
	slices.Sort(names)
	return names
}

// covers reports whether the group receives every message that other receives. Selectors that are
// unknown count as equal.
func (g consumerGroup) covers(other consumerGroup) bool {
	for topic, wanted := range other.Topics {
		own, has := g.Topics[topic]
		if !has || own.Selector != "" && wanted.Selector != "" && !own.Selector.Covers(wanted.Selector) {
			return false
		}
	}
	return true
}
