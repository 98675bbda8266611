package rmqwire

import (
	"sort"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// queryOffset returns the committed offset of a group. For a group without one, the broker returns
// 0 while the first message of the queue still exists, regardless of the position at which the
// consumer wants to begin.
func (b *Broker) queryOffset(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	q, key := b.findQueue(c)
	if c.Fields["consumerGroup"] == halfMessageGroup && key.topic == halfMessageTopic {
		return offsetAnswer(b.firstOpenTransactionOffset())
	}
	// Clients commit -1 if they do not know an offset.
	if offset := b.groups[c.Fields["consumerGroup"]].committedOffset(key); offset >= 0 {
		return offsetAnswer(offset)
	}
	if c.Fields["setZeroIfNotFound"] != "false" && q != nil && q.minOffset() == 0 && q.endOffset() > 0 {
		return offsetAnswer(0)
	}
	return errorAnswer(remoting.CodeQueryNotFound, "Not found, maybe this group consumer boot first")
}

// updateOffset commits an offset. The group must exist, but the queue need not.
func (b *Broker) updateOffset(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, key := b.findQueue(c)
	if b.topics[key.topic] == nil {
		return errorAnswer(remoting.CodeTopicMissing, "Topic %s not exist!", key.topic)
	}
	name := c.Fields["consumerGroup"]
	g := b.groups[name]
	if g == nil || g.settings == nil || b.faults.isGroupHidden(name) {
		return errorAnswer(remoting.CodeGroupMissing, "Group %s not exist!", name)
	}
	if _, reset := g.resetOffsets[key]; reset {
		return newAnswer(remoting.CodeSuccess)
	}
	g.offsets[key] = c.Number("commitOffset")
	return newAnswer(remoting.CodeSuccess)
}

func (b *Broker) maxOffset(_ peer, c *remoting.Command) *remoting.Command {
	return b.answerQueueOffset(c, func(q *queue) int64 { return q.endOffset() })
}

func (b *Broker) minOffset(_ peer, c *remoting.Command) *remoting.Command {
	return b.answerQueueOffset(c, func(q *queue) int64 { return q.minOffset() })
}

// searchOffset returns the offset of the first message that was stored at the given time or later.
func (b *Broker) searchOffset(_ peer, c *remoting.Command) *remoting.Command {
	at := c.Number("timestamp")
	return b.answerQueueOffset(c, func(q *queue) int64 { return q.offsetAtTime(at) })
}

func (q *queue) offsetAtTime(at int64) int64 {
	return q.firstOffset + int64(sort.Search(len(q.messages), func(i int) bool { return q.messages[i].storeTimestamp >= at }))
}

// answerQueueOffset returns an offset of a queue. A missing queue counts as empty.
func (b *Broker) answerQueueOffset(c *remoting.Command, offset func(*queue) int64) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	q, _ := b.findQueue(c)
	if q == nil {
		q = &queue{}
	}
	return offsetAnswer(offset(q))
}

func offsetAnswer(offset int64) *remoting.Command {
	a := newAnswer(remoting.CodeSuccess)
	a.SetNumber("offset", offset)
	return a
}
