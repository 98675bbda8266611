package rmq

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Delayed implements [handover.Broker].
func (a *Admin) Delayed(ctx context.Context, each func(topic string, s *mq.Stamp, n int64)) error {
	return a.DelayedAt(ctx, nil, each)
}

// DelayedAt implements [handover.Inventory].
func (a *Admin) DelayedAt(ctx context.Context, required []string, each func(topic string, s *mq.Stamp, n int64)) error {
	brokers, err := a.listBrokers(ctx)
	if err != nil {
		return err
	}
	for _, name := range required {
		if !slices.ContainsFunc(brokers, func(b remoting.Broker) bool { return b.Name == name }) {
			return fmt.Errorf("read delayed messages on broker %s: the name server does not list the broker", name)
		}
	}
	count, countScheduled := delayedCounter(each), a.countScheduledMessages
	if a.cluster.IsBehindProxy() {
		countScheduled = a.countScheduledMessagesByTime
	}
	for _, b := range brokers {
		if err := countScheduled(ctx, b, count); err != nil {
			return err
		}
		if err := a.cluster.ScanOpenTransactions(ctx, b, count.addStored); err != nil {
			return err
		}
		unconfirmed, err := a.countUnackedMessages(ctx, b)
		if err != nil {
			return err
		}
		for group, n := range unconfirmed {
			each(remoting.RetryTopic(group), nil, n)
		}
	}
	return nil
}

// delayedCounter is the function that [Admin.Delayed] calls.
type delayedCounter func(topic string, s *mq.Stamp, n int64)

func (count delayedCounter) addStored(stored []byte) error {
	msgs, err := pullloop.Decode(stored)
	for _, m := range msgs {
		count(m.GetProperty(primitive.PropertyRealTopic), readStamp(m), 1)
	}
	return err
}

func readStamp(m *primitive.MessageExt) *mq.Stamp {
	s, _ := mq.ReadStamp(m.GetProperty(mq.KeyEpoch), m.GetProperty(tracing.Key))
	return &s
}

// countScheduledMessages counts the messages with a delay level or a timer that a broker has not delivered yet.
func (a *Admin) countScheduledMessages(ctx context.Context, b remoting.Broker, count delayedCounter) error {
	if err := a.cluster.ScanDelayedMessages(ctx, b, count.addStored); err != nil {
		return err
	}
	timers, err := a.cluster.CountTimerMessages(ctx, b)
	for topic, n := range timers {
		count(topic, nil, n)
	}
	return err
}

// deliveryGracePeriod is how long a message behind a proxy still counts after it is due. It covers the time that the
// broker needs to deliver it, and the difference between the clocks.
const deliveryGracePeriod = time.Minute

// countScheduledMessagesByTime replaces countScheduledMessages behind a proxy, which does not say how far a broker
// has delivered. It counts the messages by the time at which they are due.
func (a *Admin) countScheduledMessagesByTime(ctx context.Context, b remoting.Broker, count delayedCounter) error {
	dueAfter := time.Now().Add(-deliveryGracePeriod)
	err := a.cluster.ScanDelayLevels(ctx, b, dueAfter, func(stored []byte, delay time.Duration) error {
		msgs, err := pullloop.Decode(stored)
		for _, m := range msgs {
			if time.UnixMilli(m.StoreTimestamp).Add(delay).After(dueAfter) {
				count(m.GetProperty(primitive.PropertyRealTopic), readStamp(m), 1)
			}
		}
		return err
	})
	if err == nil {
		err = a.timers.count(ctx, a.cluster, b, dueAfter, count)
	}
	if remoting.IsRefusal(err) {
		err = fmt.Errorf("%w; behind a proxy, this step needs the right to read the system topics of the brokers", err)
	}
	return err
}

// timerMessages contains the waiting timer messages that an Admin has read behind a proxy.
type timerMessages struct {
	mu          iolock.Lock
	nextOffsets map[string]int64 // by broker
	waiting     map[timerPosition]timerMessage
}

type timerPosition struct {
	broker string
	offset int64
}

type timerMessage struct {
	topic string
	stamp *mq.Stamp
	due   time.Time
}

// count reads the new timer messages of a broker, and counts all that are due after the given time.
func (t *timerMessages) count(ctx context.Context, cluster *remoting.Cluster, b remoting.Broker, dueAfter time.Time, count delayedCounter) (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.nextOffsets[b.Name], err = cluster.ScanTimerMessages(ctx, b, t.nextOffsets[b.Name], dueAfter, func(stored []byte) error {
		msgs, err := pullloop.Decode(stored)
		for _, m := range msgs {
			millis, _ := strconv.ParseInt(m.GetProperty(remoting.TimerDueProperty), 10, 64) // the broker has written it
			if topic, due := m.GetProperty(primitive.PropertyRealTopic), time.UnixMilli(millis); due.After(dueAfter) && !remoting.IsReviveTopic(topic) {
				t.waiting[timerPosition{b.Name, m.QueueOffset}] = timerMessage{topic, readStamp(m), due}
			}
		}
		return err
	})
	maps.DeleteFunc(t.waiting, func(_ timerPosition, m timerMessage) bool { return !m.due.After(dueAfter) })
	for at, m := range t.waiting {
		if at.broker == b.Name {
			count(m.topic, m.stamp, 1)
		}
	}
	return err
}
