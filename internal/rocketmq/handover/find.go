package handover

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrTarget means that a [Target] names something that does not exist or cannot be migrated. It is
// wrapped with the reason.
var ErrTarget = errors.New("cannot migrate")

// Target selects subscriptions: those of all services of a channel, or a part of them. Without Services, it also
// selects the migrations of the channel whose service is in no channel any more, even if the channel was deleted.
type Target struct {
	Channel  string
	Services []string // services of the channel; empty: all
	Groups   []string // base groups of these services; empty: all

	selectsLaneServices bool // select the services of all lanes instead
}

// subscription is a subscription with the processes that consume it.
type subscription struct {
	key mq.Subscription
	// services contains the services of the processes, sorted. There are two while a release renames a service. Without
	// processes, it contains the last service in the history.
	services  []string
	service   string // the first selected one of services
	channel   string // of its migration; "" before the commit and after the retirement
	processes []sdk.Report
	mode      mq.Mode // not empty if one of the processes has a mode
}

// listSubscriptions returns the subscriptions in the reports and the unfinished ones in the history, sorted by service,
// group and topic.
func listSubscriptions(reports []sdk.Report, h *mq.History) (all []subscription) {
	byKey := map[mq.Subscription]subscription{}
	for _, r := range reports {
		for _, c := range r.Messages.Consumers {
			for _, topic := range c.Topics {
				key := mq.Subscription{Group: c.Group, Topic: topic}
				it := byKey[key]
				it.services, it.processes = append(it.services, r.Identity.Service), append(it.processes, r)
				it.mode = cmp.Or(it.mode, mq.SubscriberOf(&r, c.Group).Mode)
				byKey[key] = it
			}
		}
	}
	for _, e := range h.Entries {
		isMigrated := StateOf(h, e.Subscription) != Single
		if !isMigrated && len(h.Lanes(e.Subscription)) == 0 {
			continue
		}
		it := byKey[e.Subscription]
		if len(it.processes) == 0 {
			it.services = []string{e.Service}
		}
		if isMigrated && e.Lane == "" && !e.Retired {
			it.channel = e.Channel
		}
		byKey[e.Subscription] = it
	}
	for key, it := range byKey {
		slices.Sort(it.services)
		it.key, it.service, it.services = key, it.services[0], slices.Compact(it.services)
		all = append(all, it)
	}
	slices.SortFunc(all, func(a, b subscription) int {
		return cmp.Or(cmp.Compare(a.service, b.service), cmp.Compare(a.key.Group, b.key.Group), cmp.Compare(a.key.Topic, b.key.Topic))
	})
	return all
}

// findSubscriptions returns the selected subscriptions. It is a pure function.
func findSubscriptions(target Target, rules *sdk.Rules, reports []sdk.Report, h *mq.History) (items []subscription, err error) {
	services, err := target.services(rules, h)
	if err != nil {
		return nil, err
	}
	for _, it := range listSubscriptions(reports, h) {
		if at := slices.IndexFunc(it.services, func(s string) bool { return slices.Contains(services, s) }); at >= 0 {
			it.service = it.services[at]
		} else if !target.selectsLeftover(rules, it) {
			continue
		}
		if len(target.Groups) == 0 || slices.Contains(target.Groups, it.key.Group) {
			items = append(items, it)
		}
	}
	for _, g := range target.Groups {
		if !slices.ContainsFunc(items, func(it subscription) bool { return it.key.Group == g }) && !target.hasRetired(h, g) {
			return nil, fmt.Errorf("%w: no process of the selected services (%s) consumes in group %s", ErrTarget, strings.Join(services, ", "), g)
		}
	}
	if target.selectsLaneServices {
		err = checkOneService(items...)
	}
	return items, err
}

// selectsLeftover reports whether the target selects a subscription because its service is in no channel any more.
func (t Target) selectsLeftover(rules *sdk.Rules, it subscription) bool {
	return it.channel != "" && it.channel == t.Channel && len(t.Services) == 0 && it.findChannel(rules) == ""
}

// hasRetired reports whether a migration of the group has ended in the channel, so that a step may be repeated for it.
func (t Target) hasRetired(h *mq.History, group string) bool {
	return slices.ContainsFunc(h.Entries, func(e mq.Entry) bool {
		return e.Group == group && e.Channel == t.Channel && StateOf(h, e.Subscription) == Single
	})
}

// services returns the selected services.
func (t Target) services(rules *sdk.Rules, h *mq.History) ([]string, error) {
	if t.selectsLaneServices {
		var all []string
		for _, l := range rules.Index().Lanes {
			all = append(all, l.Services...)
		}
		return all, nil
	}
	ch := rules.Channel(t.Channel)
	if ch == nil && len(t.Services) == 0 && slices.ContainsFunc(h.Entries, func(e mq.Entry) bool { return e.Lane == "" && e.Channel == t.Channel }) {
		return nil, nil
	}
	if ch == nil {
		return nil, fmt.Errorf("%w: there is no channel %q%s", ErrTarget, t.Channel, value.Meant(t.Channel, slices.Sorted(maps.Keys(rules.Index().Channels))...))
	}
	for _, s := range t.Services {
		if !ch.Has(s) {
			return nil, fmt.Errorf("%w: channel %s has no service %s; its services are %s", ErrTarget, ch.Name, s, strings.Join(ch.Services, ", "))
		}
	}
	if len(t.Services) > 0 {
		return t.Services, nil
	}
	return ch.Services, nil
}
