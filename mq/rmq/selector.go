package rmq

import (
	"context"
	"log/slog"

	"github.com/apache/rocketmq-client-go/v2/consumer"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/internal/selector"
)

// filterCache contains the broker filters of a group that follow from one history.
type filterCache struct {
	history *mq.History
	byTopic map[string]string
}

// filter returns the broker filter for a topic by the newest history, or "".
func (m *member) filter(topic string) string {
	d, e := m.driver, m.filters.Load()
	if history := d.history(); e == nil || e.history != history {
		e = &filterCache{history, map[string]string{}}
		for _, s := range m.subscriptions {
			e.byTopic[s.topic] = combineSelectors(s.selector, selector.ForOwnedMessages(history, d.config.Group, m.group, s.topic))
		}
		m.filters.Store(e)
	}
	return e.byTopic[topic]
}

// usesFilter reports whether members try the broker filter. A caller of Join passes its own judge,
// which may own other messages, so the default applies only after Run.
func (d *Driver) usesFilter() bool {
	return !d.config.NoBrokerFilter && (d.config.BrokerFilter || d.follower.Load() != nil)
}

// logNoBrokerFilter logs once that a broker does not filter. It is a warning only if the user has asked
// for the filter.
func (d *Driver) logNoBrokerFilter(err error) {
	level := slog.LevelInfo
	if d.config.BrokerFilter {
		level = slog.LevelWarn
	}
	d.logNoBrokerFilterOnce.Do(func() {
		d.log.Log(context.Background(), level, "bluegreen: the broker does not filter messages, so the consumer fetches all of them; filtering needs RocketMQ 5.1.3 and the setting enablePropertyFilter=true",
			"group", d.config.Group, "error", err)
	})
}

// history returns the history from which the selectors are derived.
func (d *Driver) history() *mq.History {
	if follower := d.follower.Load(); follower != nil {
		return follower.History()
	}
	return d.messages.stamper.History()
}

// combineSelectors combines the user's selector with the expression for the messages that the group owns. It
// returns "" if the selector needs no change.
func combineSelectors(user consumer.MessageSelector, owned string) (expression string) {
	switch {
	case owned == "":
	case user.Type == consumer.SQL92:
		expression = selector.CombineWithSQL(user.Expression, owned)
	case user.Type == consumer.TAG, user.Type == "":
		expression = selector.CombineWithTags(user.Expression, owned)
	}
	return expression
}
