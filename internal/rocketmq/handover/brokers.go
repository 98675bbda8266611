package handover

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/mq"
)

// Inventory is a [Broker] that can tell an unavailable broker from one without messages. A name
// server removes a broker from all routes while it is down, so a route alone cannot. Without an
// Inventory, the steps trust the routes.
type Inventory interface {
	// LacksTopic reports whether the broker itself answers that it does not have the topic.
	LacksTopic(ctx context.Context, broker, topic string) bool
	// DelayedAt is Delayed of [Broker]. It returns an error unless it has read all named brokers.
	DelayedAt(ctx context.Context, brokers []string, each func(topic string, s *mq.Stamp, n int64)) error
}

// brokerNames returns the brokers that the state of the groups covers.
func brokerNames(groups ...[]Group) (names []string) {
	for _, g := range slices.Concat(groups...) {
		names = append(names, g.Brokers...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// expectedBrokers returns the brokers that may have messages of a subscription: those in the
// history and those that its processes have seen, unless they are gone. It is a pure function.
func expectedBrokers(v *snapshot, it subscription, gone []string) []string {
	names := slices.Clone(v.history.Brokers[it.key.Group])
	for i := range v.reports {
		names = append(names, mq.SubscriberOf(&v.reports[i], it.key.Group).Brokers...)
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		return slices.Contains(gone, name) || slices.Contains(v.history.GoneBrokers, name)
	})
}

// unavailableBrokers returns a blocker for each expected broker that the state of the groups does
// not cover.
func (h *Handover) unavailableBrokers(ctx context.Context, v *snapshot, it subscription, groups []Group) (blockers []Hold) {
	inventory, ok := h.broker.(Inventory)
	if !ok {
		return nil
	}
	seen := brokerNames(groups)
	for _, name := range expectedBrokers(v, it, h.cfg.goneBrokers) {
		if !slices.Contains(seen, name) && !inventory.LacksTopic(ctx, name, it.key.Topic) {
			blockers = append(blockers, Hold{
				Service: it.service, Group: it.key.Group,
				Detail: textBrokerDown.New(name, name),
			})
		}
	}
	return blockers
}

// recordBrokers adds the brokers of the subscriptions to the history, if it does not have them yet.
// groups contains the state of each item.
func (h *Handover) recordBrokers(ctx context.Context, v *snapshot, items []subscription, groups [][]Group) error {
	seen := map[string][]string{}
	for i, it := range items {
		seen[it.key.Group] = append(seen[it.key.Group], brokerNames(groups[i])...)
	}
	if v.history.WithBrokers(seen, h.cfg.goneBrokers) == v.history {
		return nil
	}
	_, err := h.updateHistory(ctx, v.target, func(v *snapshot) (*mq.History, error) {
		if next := v.history.WithBrokers(seen, h.cfg.goneBrokers); next != v.history {
			return next, nil
		}
		return nil, nil
	})
	return err
}

// countDelayedMessages counts the delayed messages on all brokers, which include those of the groups.
func (h *Handover) countDelayedMessages(ctx context.Context, groups [][]Group, c *delayedMessageCounter) error {
	if inventory, ok := h.broker.(Inventory); ok {
		return inventory.DelayedAt(ctx, brokerNames(groups...), c.add)
	}
	return h.broker.Delayed(ctx, c.add)
}
