package remoting

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A proxy of RocketMQ 5 serves only the requests of producers and consumers, and answers all others with
// [CodeNotSupported]. This file replaces the administrative requests by those of a consumer.

// NewAdminCluster is [NewCluster] for an operator, whose addresses may be those of proxies. All requests then go to
// these addresses, as with [NewProxiedCluster].
func NewAdminCluster(addrs []string, options Options) *Cluster {
	c := NewCluster(addrs, options)
	c.isAdmin = true
	return c
}

// IsBehindProxy reports whether the requests go to a proxy. For addresses of name servers, it is false until a route
// has been read.
func (c *Cluster) IsBehindProxy() bool { return c.usesProxies || c.hasSeenProxy.Load() }

// isProxyAnswer reports whether a route comes from a proxy. A proxy adds this field to each answer, and a name
// server never does.
func isProxyAnswer(route *Command) bool { return route.Fields["TRACE_ON"] != "" }

// listBrokersBehindProxy returns the brokers of a topic that each broker has.
func (c *Cluster) listBrokersBehindProxy(ctx context.Context, cluster string) ([]Broker, error) {
	route, err := c.Route(ctx, ScheduleTopic)
	if IsForbidden(err) || errors.Is(err, ErrNoTopic) { // a managed service may hide it
		if known := c.knownBrokers(); len(known) > 0 && cluster == "" {
			return known, nil
		}
	}
	if err != nil {
		return nil, textProxyBrokersUnlisted.NewError(err)
	}
	return slices.DeleteFunc(route.Brokers, func(b Broker) bool { return cluster != "" && b.Cluster != cluster }), nil
}

// knownBrokers returns the brokers of all routes that were read, without their cluster.
func (c *Cluster) knownBrokers() (all []Broker) {
	names := c.BrokerNames()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range names {
		all = append(all, Broker{Name: name, Addr: c.masterAddrs[name]})
	}
	return all
}

// findUnlistedTopic is [Cluster.Route] for a topic without a route. A proxy remembers for up to five minutes that a
// topic is missing, and an operator must not miss the first retry or dead letter of a group. So it asks the brokers
// for the first queue of these topics.
func (c *Cluster) findUnlistedTopic(ctx context.Context, topic string) (*Route, error) {
	route := &Route{Topic: topic}
	if c.isAdmin && c.IsBehindProxy() && (strings.HasPrefix(topic, RetryPrefix) || strings.HasPrefix(topic, DeadLetterPrefix)) {
		for _, b := range c.knownBrokers() {
			q := Queue{Topic: topic, Broker: b.Name}
			end, err := c.MaxOffset(ctx, q)
			if err != nil && !IsForbidden(err) && !HasCode(err, CodeTopicMissing) {
				return nil, err
			}
			if end > 0 {
				route.Queues, route.Brokers = append(route.Queues, q), append(route.Brokers, b)
			}
		}
	}
	if len(route.Queues) == 0 {
		return nil, textAboutTopic.NewError(topic, ErrNoTopic)
	}
	return route, nil
}

func allMessages(topic string) Subscription {
	return Subscription{Topic: topic, Expression: "*", ExpressionType: "TAG", Version: time.Now().UnixMilli()}
}

// defaultDelays contains the delays of a broker's levels, unless it has the setting messageDelayLevel.
var defaultDelays = [defaultDelayLevels]time.Duration{
	time.Second, 5 * time.Second, 10 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 3 * time.Minute, 4 * time.Minute, 5 * time.Minute,
	6 * time.Minute, 7 * time.Minute, 8 * time.Minute, 9 * time.Minute, 10 * time.Minute, 20 * time.Minute, 30 * time.Minute, time.Hour, 2 * time.Hour,
}

// ScanDelayLevels calls each with the stored messages of each delay level that are due after the given time, and
// with the default delay of the level. It may pass earlier messages too.
func (c *Cluster) ScanDelayLevels(ctx context.Context, b Broker, dueAfter time.Time, each func(stored []byte, delay time.Duration) error) error {
	for id, delay := range defaultDelays {
		q := Queue{Topic: ScheduleTopic, Broker: b.Name, ID: id}
		first, err := c.SearchOffset(ctx, q, dueAfter.Add(-delay))
		if err == nil {
			err = c.scanQueue(ctx, q, max(0, first), func(stored []byte) error { return each(stored, delay) })
		}
		if err != nil {
			return fmt.Errorf("failed to read messages with delay level %d: %w", id+1, err)
		}
	}
	return nil
}

// TimerDueProperty is the property of a timer message with the time of its delivery, in milliseconds since 1970.
const TimerDueProperty = "TIMER_OUT_MS"

// maxTimerAge is the age of the oldest record of a timer message that still waits. A broker stores a message with a
// longer delay again after two days.
const maxTimerAge = 3 * 24 * time.Hour

// ScanTimerMessages calls each with the stored timer messages of a broker, from an offset on, that are due after
// the given time. It may pass earlier messages too. It returns the offset for the next call.
func (c *Cluster) ScanTimerMessages(ctx context.Context, b Broker, offset int64, dueAfter time.Time, each func(stored []byte) error) (next int64, err error) {
	q := Queue{Topic: timerTopic, Broker: b.Name}
	end, err := c.MaxOffset(ctx, q)
	if err != nil || end <= offset {
		return offset, err
	}
	first, err := c.SearchOffset(ctx, q, dueAfter.Add(-maxTimerAge))
	if err != nil {
		return offset, err
	}
	first, waiting := max(first, offset), allMessages(q.Topic)
	waiting.ExpressionType, waiting.Expression = "SQL92", fmt.Sprintf("%s > %d", TimerDueProperty, dueAfter.UnixMilli())
	if err = c.scanRange(ctx, q, first, end, waiting, each); IsRefusal(err) { // the broker does not filter
		err = c.scanRange(ctx, q, first, end, allMessages(q.Topic), each)
	}
	if err != nil {
		return offset, fmt.Errorf("failed to read timer messages: %w", err)
	}
	return end, nil
}
