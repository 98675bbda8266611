package rmq

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/internal/selector"
)

// Limits for the wait of a join for the history: by default, and with [Config.BrokerFilter].
const (
	historyGrace   = time.Second
	historyTimeout = 10 * time.Second
)

// selectors contains the selectors with which one membership subscribes in place of the user's.
type selectors struct {
	byTopic map[string]consumer.MessageSelector
	// tags contains the user's tags for topics where the tags became part of an SQL92 expression.
	// The member checks them itself: the client checks tags only for a tag selector, and the
	// broker compares only their hash while the subscription of a member with a tag selector is in
	// effect.
	tags map[string][]string
}

// of returns the selector for a subscription.
func (s *selectors) of(sub subscription) consumer.MessageSelector {
	if s != nil {
		if own, ok := s.byTopic[sub.topic]; ok {
			return own
		}
	}
	return sub.selector
}

// passes reports whether a message has one of the user's tags, or needs no check.
func (s *selectors) passes(msg *primitive.MessageExt) bool {
	if s == nil {
		return true
	}
	tags, ok := s.tags[msg.Topic]
	return !ok || slices.Contains(tags, msg.GetTags())
}

// brokerSelectors returns the selectors with which a new membership of the group subscribes, so
// that the brokers filter out most messages that the group does not own. It returns nil if
// the filter is off or a broker does not support it.
func (d *Driver) brokerSelectors(ctx context.Context, brokers []remoting.Broker, group string) (*selectors, error) {
	if !d.usesFilter() {
		return nil, nil
	}
	s := &selectors{byTopic: map[string]consumer.MessageSelector{}, tags: map[string][]string{}}
	d.awaitHistory(ctx, group)
	history := d.history()
	for _, sub := range d.subscribed() {
		owned := selector.Owned(history, d.config.Group, group, sub.topic)
		expression, tags, ok := both(sub.selector, owned)
		if !ok {
			continue
		}
		err := d.cluster.CheckSQL(ctx, brokers, group, sub.topic, expression)
		if remoting.IsRefusal(err) || err != nil && !d.config.BrokerFilter {
			d.logUnfiltered(err)
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		s.byTopic[sub.topic] = consumer.MessageSelector{Type: consumer.SQL92, Expression: expression}
		if tags != nil {
			s.tags[sub.topic] = tags
		}
	}
	return s, nil
}

// usesFilter reports whether members try the broker filter. A caller of Join passes its own judge,
// which may own other messages, so the default applies only after Run.
func (d *Driver) usesFilter() bool {
	return !d.config.NoBrokerFilter && (d.config.BrokerFilter || d.follower.Load() != nil)
}

// logUnfiltered logs once that a broker does not filter. It is a warning only if the user has asked
// for the filter.
func (d *Driver) logUnfiltered(err error) {
	level := slog.LevelInfo
	if d.config.BrokerFilter {
		level = slog.LevelWarn
	}
	d.unfiltered.Do(func() {
		d.log.Log(context.Background(), level, "bluegreen: no filter on the broker, all messages are fetched: it needs RocketMQ 5.1.3 and the setting enablePropertyFilter=true",
			"group", d.config.Group, "error", err)
	})
}

// MustRejoin reports whether a broker refuses the member's filter, such as a broker that was added
// after the join. The client would fetch nothing from it, and cannot change its selectors.
func (m *member) MustRejoin(ctx context.Context) bool {
	if m.selectors == nil {
		return false
	}
	for topic, s := range m.selectors.byTopic {
		route, err := m.driver.cluster.Route(ctx, topic)
		if err == nil && remoting.IsRefusal(m.driver.cluster.CheckSQL(ctx, route.Brokers, m.group, topic, s.Expression)) {
			return true
		}
	}
	return false
}

// history returns the history from which the selectors are derived.
func (d *Driver) history() *mq.History {
	if follower := d.follower.Load(); follower != nil {
		return follower.History()
	}
	return d.messages.stamper.History()
}

// awaitHistory waits for the first history of the process, for a limited time. Only the selectors
// of the base group depend on it.
func (d *Driver) awaitHistory(ctx context.Context, group string) {
	follower, limit := d.follower.Load(), historyGrace
	if follower == nil || group != d.config.Group {
		return
	}
	if d.config.BrokerFilter {
		limit = historyTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := follower.Loaded(ctx); err != nil && d.config.BrokerFilter {
		d.log.Warn("bluegreen: the filter on the broker goes by an old history of handovers", "group", group, "error", err)
	}
}

// both combines the user's selector with the expression for the messages that the group owns. If
// the user's selector has tags, it returns them too. ok is false if the selector needs no change.
func both(user consumer.MessageSelector, owned string) (expression string, tags []string, ok bool) {
	if owned == "" {
		return "", nil, false
	}
	switch user.Type {
	case consumer.SQL92:
		return selector.And(user.Expression, owned), nil, true
	case consumer.TAG, "":
		return selector.AndTags(user.Expression, owned)
	}
	return "", nil, false
}
