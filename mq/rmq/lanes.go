package rmq

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
)

// PrepareLane implements [handover.Broker]. The base group need not exist: a lane can have
// subscriptions that exist only there.
func (a *Admin) PrepareLane(ctx context.Context, lane string, subs ...mq.Subscription) error {
	for _, sub := range subs {
		if err := a.prepareLane(ctx, mq.GroupOfLane(sub.Group, lane), sub); err != nil {
			return fmt.Errorf("prepare subscription %s for lane %s: %w", sub, lane, err)
		}
	}
	return nil
}

func (a *Admin) prepareLane(ctx context.Context, group string, sub mq.Subscription) error {
	route, err := a.cluster.Route(ctx, sub.Topic)
	if err != nil {
		return err
	}
	if err := a.groups.Ensure(ctx, route, group, sub.Group); err != nil {
		return err
	}
	// An earlier lane with this name has handled the existing retries.
	retries, err := a.retryQueues(ctx, group, sub.Topic)
	if err != nil {
		return err
	}
	ends, err := a.groups.ReadQueueEnds(ctx, slices.Concat(route.Queues, retries)) // first: a group that has not read a queue below owns no message before them
	if err != nil {
		return err
	}
	for q := range ends {
		read, err := a.cluster.HasOffset(ctx, group, q)
		if err != nil {
			return err
		}
		if read {
			delete(ends, q)
		}
	}
	return a.groups.CommitOffsets(ctx, group, ends)
}

// LookLane implements [handover.Broker].
func (a *Admin) LookLane(ctx context.Context, lane string, sub mq.Subscription) (handover.Group, error) {
	groups := []handover.Group{{Name: mq.GroupOfLane(sub.Group, lane), Lane: lane}}
	route, err := a.cluster.Route(ctx, sub.Topic)
	switch {
	case errors.Is(err, remoting.ErrNoTopic):
		err = nil
	case err == nil:
		err = a.addBrokerState(ctx, route, groups)
	}
	return groups[0], err
}

// EndLane implements [handover.Broker]. It deletes the retry topics before the group with its
// offsets, so that no member reads the retries again from the beginning.
func (a *Admin) EndLane(ctx context.Context, lane string, subs ...mq.Subscription) error {
	brokers, err := a.listBrokers(ctx)
	if err != nil {
		return err
	}
	for _, sub := range subs {
		group := mq.GroupOfLane(sub.Group, lane)
		for _, topic := range retryTopics(group, sub.Topic) {
			if err := a.cluster.DeleteTopic(ctx, brokers, topic); err != nil {
				return err
			}
		}
		if err := a.cluster.DeleteGroup(ctx, brokers, group); err != nil {
			return err
		}
	}
	return nil
}
