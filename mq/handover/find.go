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

// Target selects subscriptions: those of all services of a channel, or a part of them.
type Target struct {
	Channel  string
	Services []string // services of the channel; empty: all
	Groups   []string // base groups of these services; empty: all

	selectsLaneServices bool // select the services of all lanes instead
}

// subscription is a subscription with the processes that consume it.
type subscription struct {
	service   string
	key       mq.Subscription
	processes []sdk.Report
	mode      mq.Mode // not empty if one of the processes has a mode
}

// findSubscriptions returns the selected subscriptions, sorted by service, group and topic. It finds them in the
// reports of processes and in the history. It is a pure function.
func findSubscriptions(target Target, rules *sdk.Rules, reports []sdk.Report, h *mq.History) ([]subscription, error) {
	services, err := target.services(rules)
	if err != nil {
		return nil, err
	}
	byName := map[mq.Subscription]*subscription{}
	add := func(service string, sub mq.Subscription) (*subscription, error) {
		it := byName[sub]
		if it == nil {
			it = &subscription{service: service, key: sub}
			byName[sub] = it
		}
		if it.service != service && (slices.Contains(services, service) || slices.Contains(services, it.service)) {
			return nil, fmt.Errorf("%w: group %s is used by both service %s and service %s; give each service its own group", ErrTarget, sub.Group, it.service, service)
		}
		return it, nil
	}
	for _, r := range reports {
		for _, c := range r.Messages.Consumers {
			for _, topic := range c.Topics {
				it, err := add(r.Identity.Service, mq.Subscription{Group: c.Group, Topic: topic})
				if err != nil {
					return nil, err
				}
				it.processes = append(it.processes, r)
				it.mode = cmp.Or(it.mode, mq.SubscriberOf(&r, c.Group).Mode)
			}
		}
	}
	for _, e := range h.Entries {
		if h.IsOpen(e.Subscription) || h.IsPrepared(e.Subscription) || len(h.Lanes(e.Subscription)) > 0 {
			if _, err := add(e.Service, e.Subscription); err != nil {
				return nil, err
			}
		}
	}
	return target.selectSubscriptions(services, byName)
}

// services returns the selected services.
func (t Target) services(rules *sdk.Rules) ([]string, error) {
	if t.selectsLaneServices {
		var all []string
		for _, l := range rules.Index().Lanes {
			all = append(all, l.Services...)
		}
		return all, nil
	}
	ch := rules.Channel(t.Channel)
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

// selectSubscriptions returns the subscriptions of the given services, sorted.
func (t Target) selectSubscriptions(services []string, all map[mq.Subscription]*subscription) ([]subscription, error) {
	var items []subscription
	groups := map[string]bool{}
	for _, it := range all {
		if !slices.Contains(services, it.service) {
			continue
		}
		groups[it.key.Group] = true
		if len(t.Groups) == 0 || slices.Contains(t.Groups, it.key.Group) {
			items = append(items, *it)
		}
	}
	for _, g := range t.Groups {
		if !groups[g] {
			return nil, fmt.Errorf("%w: no process of the selected services (%s) consumes in group %s", ErrTarget, strings.Join(services, ", "), g)
		}
	}
	slices.SortFunc(items, func(a, b subscription) int {
		return cmp.Or(cmp.Compare(a.service, b.service), cmp.Compare(a.key.Group, b.key.Group), cmp.Compare(a.key.Topic, b.key.Topic))
	})
	return items, nil
}
