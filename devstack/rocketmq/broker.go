package rocketmq

import (
	"time"

	"github.com/bluegreen-go/bluegreen/devstack/internal/rmqwire"
)

// Broker gives tests access to one of a server's brokers. All methods may be called concurrently.
// The caller may modify the returned values.
type Broker struct {
	server *rmqwire.Server
	impl   *rmqwire.Broker
}

// Name returns the name of the broker, as in routes.
func (b *Broker) Name() string { return b.impl.Name() }

// BrokerAddr returns the broker's address as host:port.
func (b *Broker) BrokerAddr() string { return b.impl.Addr() }

// Down simulates a crash of the broker if on is true, and restarts the broker if on is false. At
// the crash, the broker closes all connections and refuses new ones, and the name server removes
// it. Topics, messages, offsets and groups are kept; members and queue locks are lost.
func (b *Broker) Down(on bool) { b.server.Down(b.impl, on) }

// StepClock moves the broker's clock forward, or back if d is negative. The new time applies to
// delayed messages and retries, transaction checks, queue locks, long polls and the timestamps of
// messages. After a step back, delayed messages from before are delivered at once, as in RocketMQ.
// StepClock has no effect on the expiry of silent members.
func (b *Broker) StepClock(d time.Duration) { b.impl.StepClock(d) }

// CreateTopic creates a topic with the given number of queues, or changes the number of queues of
// an existing topic. The minimum is one queue. Messages in removed queues are kept.
func (b *Broker) CreateTopic(name string, queues int) { b.impl.CreateTopic(name, max(queues, 1)) }

// CreateGroup creates a consumer group if it does not exist.
func (b *Broker) CreateGroup(name string) { b.impl.CreateGroup(name) }

// Trim removes the messages of a topic except for the newest keep ones of each queue, as a broker
// does with old messages.
func (b *Broker) Trim(topic string, keep int) { b.impl.Trim(topic, max(keep, 0)) }

// Topics returns the names of all topics except for the broker's internal ones, sorted. They
// include the topics for retries (%RETRY%group) and dead letters (%DLQ%group).
func (b *Broker) Topics() []string { return b.impl.Topics() }

// Groups returns the names of all consumer groups, sorted.
func (b *Broker) Groups() []string { return b.impl.Groups() }

// Messages returns the messages of a topic, grouped by queue.
func (b *Broker) Messages(topic string) []Message {
	return mapSlice(b.impl.Messages(topic), newMessage)
}

// Offsets returns the committed offsets of a group: the offset of the next message for each queue
// with a commit.
func (b *Broker) Offsets(group string) map[Queue]int64 {
	return convertQueueKeys(b.impl.Offsets(group))
}

// MaxOffsets returns the offset after the last message for each queue of a topic.
func (b *Broker) MaxOffsets(topic string) map[Queue]int64 {
	return convertQueueKeys(b.impl.MaxOffsets(topic))
}

// Members returns the members of a group in the order in which they joined.
func (b *Broker) Members(group string) []Member {
	return mapSlice(b.impl.Members(group), func(m rmqwire.Member) Member { return Member(m) })
}

// Locks returns the client IDs that hold the queue locks of a group.
func (b *Broker) Locks(group string) map[Queue]string { return convertQueueKeys(b.impl.Locks(group)) }
