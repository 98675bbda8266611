// Package provision creates the consumer groups of colours and lanes on RocketMQ brokers, and sets their first offsets.
// The admin and the consumers of both protocols use it.
package provision

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Groups creates the groups of a cluster. Its methods may be called concurrently.
type Groups struct{ Cluster *remoting.Cluster }

// Prepare creates the coloured groups of subscriptions. A group that has never read the topic begins at the end of each
// queue. Repeated calls change nothing.
func (g Groups) Prepare(ctx context.Context, subs ...mq.Subscription) error {
	for _, sub := range subs {
		if err := g.prepare(ctx, sub); err != nil {
			return fmt.Errorf("prepare subscription %s: %w", sub, err)
		}
	}
	return nil
}

func (g Groups) prepare(ctx context.Context, sub mq.Subscription) error {
	for _, color := range sdk.Colors { // check all names before the first change
		if err := remoting.CheckGroupName(mq.GroupOf(sub.Group, color)); err != nil {
			return err
		}
	}
	route, err := g.Cluster.Route(ctx, sub.Topic)
	if err != nil {
		return err
	}
	if missing, err := g.Cluster.BrokersWithoutGroup(ctx, route.Brokers, sub.Group); err == nil && len(missing) > 0 {
		return fmt.Errorf("%w: %s on broker %s; start the consumers of the group first, or create the group", mq.ErrNoGroup, sub.Group, missing[0].Name)
	}
	for _, color := range sdk.Colors {
		group := mq.GroupOf(sub.Group, color)
		if err := g.Ensure(ctx, route, group, sub.Group); err != nil {
			return err
		}
		if err := g.initOffsets(ctx, group, route.Queues); err != nil {
			return err
		}
	}
	return nil
}

// CopySettings creates the missing coloured groups of subscriptions with the settings of the base group. Unlike
// [Groups.Prepare], it never leaves a group to a broker that would create it with default settings.
func (g Groups) CopySettings(ctx context.Context, subs ...mq.Subscription) error {
	for _, sub := range subs {
		route, err := g.Cluster.Route(ctx, sub.Topic)
		if err != nil {
			return err
		}
		if g.Cluster.IsBehindProxy() {
			return errProxy
		}
		missing, err := g.Cluster.BrokersWithoutGroup(ctx, route.Brokers, sub.Group)
		if err != nil {
			return err
		}
		if len(missing) > 0 {
			return textGroupOnBroker.NewError(mq.ErrNoGroup, sub.Group, missing[0].Name)
		}
		blue, green := mq.GroupOf(sub.Group, sdk.Blue), mq.GroupOf(sub.Group, sdk.Green)
		if err := remoting.CheckGroupName(green); err != nil { // the longer name
			return err
		}
		for _, group := range []string{blue, green} {
			if err := g.Cluster.EnsureGroup(ctx, route.Brokers, group, sub.Group); err != nil {
				return err
			}
		}
	}
	return nil
}

// Ensure creates a consumer group and its retry topic, with the settings of the group like. It returns nil only if each
// broker of the route has the group. Without the retry topic, the first retry creates it, and members read retries up to
// 20 s later.
func (g Groups) Ensure(ctx context.Context, route *remoting.Route, group, like string) error {
	if err := remoting.CheckGroupName(group); err != nil {
		return err
	}
	for _, b := range route.Brokers {
		if err := g.ensureOnBroker(ctx, b, route.Topic, group, like); err != nil {
			return err
		}
	}
	if g.Cluster.IsBehindProxy() {
		return nil
	}
	err := g.Cluster.EnsureRetryTopic(ctx, route.Brokers, group)
	if remoting.IsForbidden(err) && !errors.Is(err, remoting.ErrTooFewRetryQueues) {
		return nil
	}
	return err
}

// errProxy is the refusal of each proxy, which has no request that creates a group or reads its settings.
var errProxy = errors.New("a proxy cannot create groups")

// ensureOnBroker creates a group. If the broker refuses that, the group must exist, or the broker must create it at its first
// use. Such a group has default settings, which is no remedy if like is known to have others.
func (g Groups) ensureOnBroker(ctx context.Context, b remoting.Broker, topic, group, like string) error {
	refusal := errProxy
	if !g.Cluster.IsBehindProxy() {
		if refusal = g.Cluster.EnsureGroup(ctx, []remoting.Broker{b}, group, like); !remoting.IsForbidden(refusal) {
			return refusal
		}
	}
	if !errors.Is(refusal, remoting.ErrOwnSettings) {
		if err := g.Cluster.UseGroup(ctx, b, topic, group); !errors.Is(err, remoting.ErrNoGroup) {
			return err
		}
	}
	return fmt.Errorf("%w: %s on broker %s; create it in the console with the settings of %s: %w", mq.ErrNoGroup, group, b.Name, like, refusal)
}

// initOffsets commits the end of each queue for a group that has read none of them. If the group has read
// a queue, it was prepared before. The other queues are then new, or the earlier call was
// interrupted and the group skips their messages one by one.
func (g Groups) initOffsets(ctx context.Context, group string, queues []remoting.Queue) error {
	// Read the ends first: a group that has read no queue now owns no message before them.
	ends, err := g.ReadQueueEnds(ctx, queues)
	if err != nil {
		return err
	}
	for _, q := range queues {
		if read, err := g.Cluster.HasOffset(ctx, group, q); err != nil || read {
			return err
		}
	}
	return g.CommitOffsets(ctx, group, ends)
}

// Skip moves the coloured groups of subscriptions to the end of each queue, unless they have members.
func (g Groups) Skip(ctx context.Context, subs ...mq.Subscription) error {
	for _, sub := range subs {
		route, err := g.Cluster.Route(ctx, sub.Topic)
		for _, color := range sdk.Colors {
			if err == nil {
				err = g.skipToEnd(ctx, mq.GroupOf(sub.Group, color), route)
			}
		}
		if err != nil {
			return fmt.Errorf("skip the existing messages of subscription %s: %w", sub, err)
		}
	}
	return nil
}

func (g Groups) skipToEnd(ctx context.Context, group string, route *remoting.Route) error {
	ends, err := g.ReadQueueEnds(ctx, route.Queues) // before the check, as in initOffsets
	if err != nil {
		return err
	}
	members, err := g.Cluster.Members(ctx, route.Brokers, group)
	if err != nil || len(members) > 0 {
		return err
	}
	return g.CommitOffsets(ctx, group, ends)
}

// ReadQueueEnds returns the offset after the last message of each queue.
func (g Groups) ReadQueueEnds(ctx context.Context, queues []remoting.Queue) (ends map[remoting.Queue]int64, err error) {
	ends = make(map[remoting.Queue]int64, len(queues))
	for _, q := range queues {
		if ends[q], err = g.Cluster.MaxOffset(ctx, q); err != nil {
			return nil, err
		}
	}
	return ends, nil
}

// CommitOffsets commits the offsets for a group.
func (g Groups) CommitOffsets(ctx context.Context, group string, ends map[remoting.Queue]int64) error {
	for q, end := range ends {
		if err := g.Cluster.CommitOffset(ctx, group, q, end); err != nil {
			return err
		}
	}
	return nil
}

// Create calls Prepare and Skip for a consumer of the topics. It returns an error if one of the named brokers has none
// of them now.
func (g Groups) Create(ctx context.Context, topics, brokers []string, subs ...mq.Subscription) error {
	var live []remoting.Broker
	for _, topic := range topics {
		route, err := g.Cluster.Route(ctx, topic)
		if err == nil {
			live = append(live, route.Brokers...)
		} else if !errors.Is(err, remoting.ErrNoTopic) {
			return err
		}
	}
	for _, name := range brokers {
		if !slices.ContainsFunc(live, func(b remoting.Broker) bool { return b.Name == name }) {
			return fmt.Errorf("broker %s is unavailable", name)
		}
	}
	if err := g.Prepare(ctx, subs...); err != nil {
		return err
	}
	return g.Skip(ctx, subs...)
}
