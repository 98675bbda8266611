package rmq

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/internal/selector"
)

// historyTimeout limits how long a join waits for the history.
const historyTimeout = 10 * time.Second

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
// BrokerFilter is off or a broker does not support it.
func (d *Driver) brokerSelectors(ctx context.Context, brokers []remoting.Broker, group string) (*selectors, error) {
	if !d.config.BrokerFilter {
		return nil, nil
	}
	s := &selectors{byTopic: map[string]consumer.MessageSelector{}, tags: map[string][]string{}}
	history := d.history(ctx, group)
	for _, sub := range d.subscribed() {
		owned := selector.Owned(history, d.config.Group, group, sub.topic)
		expression, tags, ok := both(sub.selector, owned)
		if !ok {
			continue
		}
		err := d.cluster.CheckSQL(ctx, brokers, group, sub.topic, expression)
		if _, refused := errors.AsType[*remoting.AnswerError](err); refused {
			d.unfiltered.Do(func() {
				d.log.Warn("bluegreen: no filter on the broker, all messages are fetched: it needs RocketMQ 5.1.3 and the setting enablePropertyFilter=true",
					"group", group, "topic", sub.topic, "expression", expression, "error", err)
			})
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

// history returns the history from which the selectors are derived. If the driver runs, it waits
// for the first history of the process, for a limited time and only for the base group.
func (d *Driver) history(ctx context.Context, group string) *mq.History {
	d.mu.Lock()
	follower := d.follower
	d.mu.Unlock()
	if follower == nil {
		return d.messages.stamper.History()
	}
	if group == d.config.Group {
		ctx, cancel := context.WithTimeout(ctx, historyTimeout)
		defer cancel()
		if err := follower.Loaded(ctx); err != nil {
			d.log.Warn("bluegreen: the filter on the broker goes by an old history of handovers", "group", group, "error", err)
		}
	}
	return follower.History()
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
