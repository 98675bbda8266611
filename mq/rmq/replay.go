package rmq

import (
	"cmp"
	"context"
	"errors"
	"math"
	"strings"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
	"github.com/bluegreen-go/bluegreen/tracing"
)

var _ handover.Replayer = (*Admin)(nil)

// Scan implements [handover.Replayer].
func (a *Admin) Scan(ctx context.Context, topic string, selector mq.Selector, since, until time.Time, each func(handover.StoredMessage)) error {
	route, err := a.cluster.Route(ctx, topic)
	isDeadLetters := strings.HasPrefix(topic, remoting.DeadLetterPrefix)
	if errors.Is(err, remoting.ErrNoTopic) && isDeadLetters { // the first dead letter creates the topic
		return nil
	}
	if err != nil {
		return err
	}
	kind := consumer.TAG
	if selector.IsSQL {
		kind = consumer.SQL92
	}
	sub := pullloop.NewSubscription(topic, string(kind), selector.Expression)
	return sub.Scan(ctx, a.cluster, route, since, until, func(q remoting.Queue, m *primitive.MessageExt) {
		stored := handover.StoredMessage{Topic: topic, ID: m.OffsetMsgId, Broker: q.Broker, Position: m.CommitLogOffset, Queue: queueName(q), Offset: m.QueueOffset}
		if stored.Stamp, _ = mq.ReadStamp(m.GetProperty(mq.KeyEpoch), m.GetProperty(tracing.Key)); isDeadLetters {
			stored.Topic, stored.ID = m.GetProperty(primitive.PropertyRetryTopic), cmp.Or(m.GetProperty(primitive.PropertyOriginMessageId), stored.ID)
		}
		each(stored)
	})
}

// Redeliver implements [handover.Replayer]. The broker copies the message to the retries of the group, so other
// groups do not get it again.
func (a *Admin) Redeliver(ctx context.Context, group string, m handover.StoredMessage) error {
	if err := remoting.CheckGroupName(group); err != nil {
		return err
	}
	return a.cluster.SendBack(ctx, remoting.FailedMessage{
		Group: group, Broker: m.Broker, Topic: m.Topic, ID: m.ID, CommitLogOffset: m.Position, DelayLevel: 1, MaxTries: math.MaxInt32,
	})
}
