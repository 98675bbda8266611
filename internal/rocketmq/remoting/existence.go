package remoting

import (
	"context"
	"errors"
	"fmt"
	"maps"
)

// RocketMQ has no request that only tells whether a group exists:
//
//   - The list of all groups changes nothing, but it grows with the company, and a proxy does not serve it.
//   - Each request for one group creates that group on a broker with autoCreateSubscriptionGroup, with default settings.
//   - A pull of an existing queue stores its position, at which consumers of the gRPC protocol may continue. It also
//     takes away a pending reset of the offsets.
//
// So we pull a queue that cannot exist, and only for a group that the broker may create by itself.

// brokerGroup identifies a group on a broker.
type brokerGroup struct {
	broker Broker
	group  string
}

// pullNoQueue returns the answer to a pull of queue -1. A broker checks the group and the topic, and then refuses the
// queue before it reads or stores a position.
func (c *Cluster) pullNoQueue(ctx context.Context, b Broker, topic, group string) error {
	_, err := c.callBroker(ctx, b, topic, ReqPullMessage, map[string]string{
		"consumerGroup": group, "queueId": "-1", "queueOffset": "0", "maxMsgNums": "1", "sysFlag": fmt.Sprint(pullFlagSubscription),
		"commitOffset": "0", "suspendTimeoutMillis": "0", "subscription": "*", "expressionType": "TAG", "subVersion": "0",
	})
	isRefusedByQueueOrTopic := HasCode(err, CodeInvalidParameter) || HasCode(err, CodeSystemError) || HasCode(err, CodeTopicMissing)
	if isRefusedByQueueOrTopic && c.IsBehindProxy() { // it answers with the same codes for a broker that is down
		if _, down := c.callBroker(ctx, b, topic, ReqGetMaxOffset, nil); down != nil {
			return textUnavailable.NewError(b.Name, down.Error()) // without its code
		}
	}
	return err
}

// callBroker sends a request for the first queue of a topic to a master or a slave.
func (c *Cluster) callBroker(ctx context.Context, b Broker, topic string, code int, more map[string]string) (*Command, error) {
	fields := map[string]string{"topic": topic, "queueId": "0", "bname": b.Name}
	maps.Copy(fields, more)
	return c.client.Call(ctx, b.Addr, code, fields, nil)
}

// UseGroup returns nil if a broker has the group now. A broker with autoCreateSubscriptionGroup creates a missing one,
// with default settings; nothing else changes. The error wraps [ErrNoGroup] if the group is missing. The account needs
// the right to consume the topic in this group.
func (c *Cluster) UseGroup(ctx context.Context, b Broker, topic, group string) error {
	err := c.pullNoQueue(ctx, b, topic, group)
	switch {
	case HasCode(err, CodeGroupMissing):
		err = textGroupOnBroker.NewError(ErrNoGroup, group, b.Name)
	case !IsForbidden(err) && (HasCode(err, CodeInvalidParameter) || HasCode(err, CodeSystemError) || HasCode(err, CodeTopicMissing)):
		err = nil
	case err != nil:
		return textCheckGroup.NewError(group, b.Name, err)
	}
	c.usedGroups.Store(brokerGroup{b, group}, true)
	return err
}

// MissingGroups returns those of the groups that a broker lacks. It lets the broker create none of them if it can read the
// list of all groups. It reads that list only for a group that has neither consumed the topic there nor been found by an
// earlier call. A group that the account may not consume does not count as missing.
func (c *Cluster) MissingGroups(ctx context.Context, b Broker, topic string, groups ...string) (missing []string, err error) {
	var listed map[string]bool
	mayList := !c.IsBehindProxy()
	for _, group := range groups {
		if mayList && listed == nil && !c.wasGroupUsed(ctx, b, topic, group) {
			if listed, err = c.GroupNames(ctx, b); err != nil && !IsForbidden(err) {
				return nil, err
			}
			mayList = err == nil
		}
		switch {
		case listed[group]:
			c.usedGroups.Store(brokerGroup{b, group}, true)
		case listed != nil:
			missing = append(missing, group)
		default:
			if err := c.UseGroup(ctx, b, topic, group); errors.Is(err, ErrNoGroup) {
				missing = append(missing, group)
			} else if err != nil && !IsForbidden(err) {
				return nil, err
			}
		}
	}
	return missing, nil
}

// wasGroupUsed reports whether a request for the group has reached the broker before, so that another one creates nothing new.
func (c *Cluster) wasGroupUsed(ctx context.Context, b Broker, topic, group string) bool {
	if _, isUsed := c.usedGroups.Load(brokerGroup{b, group}); isUsed {
		return true
	}
	answer, err := c.callBroker(ctx, b, topic, ReqQueryConsumerOffset, map[string]string{"consumerGroup": group, "setZeroIfNotFound": "false"})
	return err == nil && (answer.Number("offset") > 0 || answer.Version >= brokerVersion500) // RocketMQ 4 answers 0 for a missing offset
}

// LacksTopic reports whether a broker answers that it does not have the topic.
func (c *Cluster) LacksTopic(ctx context.Context, b Broker, topic string) bool {
	_, err := c.client.Call(ctx, b.Addr, ReqGetTopicStats, map[string]string{"topic": topic}, nil)
	if HasCode(err, CodeNotSupported) {
		err = c.pullNoQueue(ctx, b, topic, toolsGroup)
	}
	return HasCode(err, CodeTopicMissing)
}
