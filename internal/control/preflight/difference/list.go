package difference

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Difference is one thing in which the new code differs from the old code.
type Difference struct {
	Service string `yaml:"service" json:"service"`
	// Change is added, removed or changed. It is unknown if only one colour reports a selector, and missing
	// for a topic that does not exist.
	Change string `yaml:"change" json:"change"`
	// Kind is service, interface, method, group, subscription, topic or job.
	Kind string          `yaml:"kind" json:"kind"`
	Name message.Message `yaml:"name" json:"name"`
	// Old and New are the selectors of a subscription, or the schedules of a job.
	Old string          `yaml:"old,omitempty" json:"old,omitempty"`
	New message.Message `yaml:"new,omitempty" json:"new,omitzero"`
	// Callers names the services that refer to the interface of a removed method, and so may call it.
	Callers string `yaml:"callers,omitempty" json:"callers,omitempty"`
	// Refusal says why the new code cannot get traffic safely, and what to do; zero if it can.
	Refusal message.Message `yaml:"refusal,omitempty" json:"refusal,omitzero"`
}

// ChangesSubscription reports whether a consumer group has other topics or selectors in the new code.
func ChangesSubscription(d Difference) bool {
	return d.Kind == "subscription" && d.Change != changeUnknown
}

// String returns the English text of [Difference.Message].
func (d Difference) String() string { return d.Message().String() }

// Message returns the difference on one line.
func (d Difference) Message() message.Message {
	if d.Refusal.IsZero() {
		return d.describeChange()
	}
	return textWithRefusal.New(d.describeChange(), d.Refusal)
}

func (d Difference) describeChange() message.Message {
	name := d.Name
	switch value, topicAndGroup := d.Old+d.New.String(), d.Name.Args(); {
	case d.Change == changeUnknown:
		return message.Text(fmt.Sprintf("%s: cannot compare %s %s: one colour does not report the message selector", d.Service, d.Kind, name))
	case value == "":
	case d.Old != "" && !d.New.IsZero() && d.Kind == "subscription":
		return textChangedSubscription.New(d.Service, name, d.Old, d.New)
	case d.Old != "" && !d.New.IsZero():
		name = message.Text(fmt.Sprintf("%s from (%s) to (%s)", name, d.Old, d.New))
	case len(topicAndGroup) == 2:
		name = textSelector.New(topicAndGroup[0], topicAndGroup[1], value)
	default:
		name = message.Text(fmt.Sprintf("%s (%s)", name, value))
	}
	if text, isKnown := changeTexts[[2]string{d.Change, d.Kind}]; isKnown {
		return text.New(d.Service, name)
	}
	return message.Text(fmt.Sprintf("%s: %s %s %s", d.Service, d.Change, d.Kind, name))
}

// Join returns the texts of the differences with sep between them.
func Join(list []Difference, sep string) string {
	texts := make([]string, len(list))
	for i, d := range list {
		texts[i] = d.String()
	}
	return strings.Join(texts, sep)
}

// The values of Change.
const (
	changeAdded    = "added"
	changeRemoved  = "removed"
	changeModified = "changed"
	changeMissing  = "missing"
	changeUnknown  = "unknown"
)

// List returns the differences of a colour from the other one, by service.
func (c *Comparison) List(color sdk.Color) []Difference {
	all := slices.Concat(c.diffServices(color), c.diffInterfaces(color), c.diffGroups(color), c.diffMissingTopics(color), c.diffJobs(color))
	slices.SortStableFunc(all, func(a, b Difference) int { return cmp.Compare(a.Service, b.Service) })
	return all
}

// addedOrRemoved returns the change of something that only one side has.
func addedOrRemoved(isNew bool) string {
	if isNew {
		return changeAdded
	}
	return changeRemoved
}

func (c *Comparison) diffServices(color sdk.Color) (all []Difference) {
	for _, name := range c.channel.Services {
		if isNew := c.inventories.Of(color).services[name]; !c.absentServices[name] && isNew != c.inventories.Of(color.Other()).services[name] {
			d := Difference{Service: name, Change: addedOrRemoved(isNew), Kind: "service", Name: message.Text(name)}
			if !isNew {
				d.Refusal = c.refusalIfStillCalled(name, color)
			}
			all = append(all, d)
		}
	}
	return all
}

func (c *Comparison) diffInterfaces(color sdk.Color) (all []Difference) {
	now, old := c.inventories.Of(color).interfaces, c.inventories.Of(color.Other()).interfaces
	for _, name := range c.exclusiveInterfaces(color) {
		all = append(all, Difference{Service: now[name].service, Change: changeAdded, Kind: "interface", Name: message.Text(name)})
	}
	for _, name := range c.exclusiveInterfaces(color.Other()) {
		all = append(all, Difference{Service: old[name].service, Change: changeRemoved, Kind: "interface", Name: message.Text(name), Refusal: c.refusalIfStillCalled(name, color)})
	}
	for _, name := range unionOfKeys(now, old) {
		is, was := now[name], old[name]
		if len(is.methods) == 0 || len(was.methods) == 0 {
			continue
		}
		for _, method := range withoutAliases(union(is.methods, was.methods)) {
			if isNew := slices.Contains(is.methods, method); isNew != slices.Contains(was.methods, method) {
				d := Difference{Service: is.service, Change: addedOrRemoved(isNew), Kind: "method", Name: message.Text(name + "." + method)}
				if !isNew {
					d.Callers = strings.Join(union(c.callersOfColor(name, color), c.OutsideCallers(d)), ", ")
				}
				all = append(all, d)
			}
		}
	}
	return all
}

// withoutAliases removes each method that repeats another one with a small first letter. dubbo-go serves each method
// under both names.
func withoutAliases(methods []string) []string {
	return slices.DeleteFunc(slices.Clone(methods), func(method string) bool {
		first, size := utf8.DecodeRuneInString(method)
		return unicode.IsLower(first) && slices.Contains(methods, string(unicode.ToUpper(first))+method[size:])
	})
}

// refusalIfStillCalled returns a refusal if a process that stays refers to an interface or a service that the
// colour does not have. Its calls would go to the other colour, which could then never be drained.
func (c *Comparison) refusalIfStillCalled(name string, color sdk.Color) message.Message {
	for _, id := range c.callers[name] {
		if !c.belongsToChannel(id) || id.Color == color {
			return textStillCalled.New(id.Service, name, id.Service)
		}
	}
	return message.Message{}
}

func (c *Comparison) diffGroups(color sdk.Color) (all []Difference) {
	now, old := c.inventories.Of(color).groups, c.inventories.Of(color.Other()).groups
	for _, name := range unionOfKeys(now, old) {
		is, isNew := now[name]
		was, isOld := old[name]
		if isNew && isOld {
			all = append(all, c.diffSubscriptions(name, is, was)...)
			continue
		}
		if isOld {
			is = was
		}
		all = append(all, Difference{Service: is.service, Change: addedOrRemoved(isNew), Kind: "group", Name: message.Text(strings.TrimPrefix(name, is.service+"/"))})
	}
	return all
}

// diffSubscriptions compares the topics of a group that both colours have. They share the base group and
// its offsets, so a message that one colour skips there is lost for the other one.
func (c *Comparison) diffSubscriptions(group string, now, old consumerGroup) (all []Difference) {
	for _, topic := range unionOfKeys(now.Topics, old.Topics) {
		is, isNew := now.Topics[topic]
		was, isOld := old.Topics[topic]
		d := Difference{Service: now.service, Change: changeModified, Kind: "subscription", Name: textInGroup.New(topic, group), Old: string(was.Selector), New: message.Text(string(is.Selector))}
		switch {
		case !isNew || !isOld:
			d.Change = addedOrRemoved(isNew)
		case is.Selector == was.Selector:
			continue
		case is.Selector == "" || was.Selector == "":
			d.Change = changeUnknown
		}
		if d.Change != changeRemoved && d.Change != changeUnknown && !now.IsBroadcast && !eitherHasColoredGroups(is, was) {
			d.Refusal = textSharedGroup.New(c.channel.Name, c.channel.Name)
		}
		all = append(all, d)
	}
	return all
}

func eitherHasColoredGroups(a, b inventory.Subscription) bool { return a.HasColors || b.HasColors }

func (c *Comparison) diffJobs(color sdk.Color) (all []Difference) {
	now, old := c.inventories.Of(color).jobs, c.inventories.Of(color.Other()).jobs
	for j, is := range now {
		if was, isOld := old[j]; !isOld {
			all = append(all, Difference{Service: j.service, Change: changeAdded, Kind: "job", Name: message.Text(j.name), New: message.Text(is)})
		} else if is != was && is != "" && was != "" {
			all = append(all, Difference{Service: j.service, Change: changeModified, Kind: "job", Name: message.Text(j.name), Old: was, New: message.Text(is)})
		}
	}
	for j, was := range old {
		if _, isNew := now[j]; !isNew {
			all = append(all, Difference{Service: j.service, Change: changeRemoved, Kind: "job", Name: message.Text(j.name), Old: was})
		}
	}
	slices.SortFunc(all, func(a, b Difference) int { return cmp.Compare(a.Name.String(), b.Name.String()) })
	return all
}

// OutsideCallers returns the services outside the channel that refer to the service, the interface or
// the interface of the method that a difference names. The result is sorted.
func (c *Comparison) OutsideCallers(d Difference) (services []string) {
	name := d.Name.String()
	if d.Kind == "method" {
		name = name[:max(0, strings.LastIndexByte(name, '.'))]
	}
	for _, id := range c.callers[name] {
		if !c.belongsToChannel(id) {
			services = append(services, id.Service)
		}
	}
	return union(services, nil)
}

// AddsCallable reports whether the difference is a new service, interface or method.
func AddsCallable(d Difference) bool {
	return d.Change == changeAdded && slices.Contains([]string{"service", "interface", "method"}, d.Kind)
}
