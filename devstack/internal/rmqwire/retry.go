package rmqwire

import (
	"math/rand/v2"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// firstRetryLevel is the delay level of the first retry. Each further retry is one level higher.
const firstRetryLevel = 3

// redirectRetry handles a message that a client itself sends to the retry topic of a group. The
// message becomes a dead letter after the maximum number of retries. It becomes a dead letter at
// once while members hold queue locks, because the broker then assumes ordered consumption.
func (b *Broker) redirectRetry(h *sendHeader, name string) *remoting.Command {
	g := b.getOrAutoCreateGroup(name)
	if g == nil {
		return errorAnswer(remoting.CodeGroupMissing, "subscription group not exist, %s", name)
	}
	limit := g.settings.MaxRetries
	if n, err := strconv.Atoi(h.maxRetries); err == nil {
		limit = n
	}
	if int(h.message.reconsumeCount) <= limit && !b.hasLocks(name) {
		return nil
	}
	h.topic, h.queueID = dlqPrefix+name, 0
	h.isDeadLetter = true
	if b.topics[h.topic] == nil {
		b.setTopic(h.topic, 1, permReadWrite)
	}
	return nil
}

// handleSendBack stores a message for a retry after a consumer could not handle it. It creates a delayed
// message in the group's retry topic, or a dead letter after the maximum number of retries. As on a
// real broker, the retry goes to a random one of the group's retryQueueNums queues, regardless of
// the topic's number of queues. If retryQueueNums is 0, the message is dropped.
func (b *Broker) handleSendBack(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	g := b.getOrAutoCreateGroup(c.Fields["group"])
	if g == nil {
		return errorAnswer(remoting.CodeGroupMissing, "subscription group not exist, %s", c.Fields["group"])
	}
	if g.settings.RetryQueueCount <= 0 {
		return newAnswer(remoting.CodeSuccess)
	}
	old := b.messageAtOffset(c.Number("offset"))
	if old == nil {
		return errorAnswer(remoting.CodeSystemError, "look message by offset failed, %s", c.Fields["offset"])
	}
	m, queues := *old, g.settings.RetryQueueCount
	if m.properties.get(propRetryTopic) == "" {
		m.properties = m.properties.withProperty(propRetryTopic, m.topic)
	}
	if m.properties.get(propOriginID) == "" {
		m.properties = m.properties.withProperty(propOriginID, old.id())
	}
	limit := g.settings.MaxRetries
	if c.Fields["maxReconsumeTimes"] != "" {
		limit = int(c.Number("maxReconsumeTimes"))
	}
	level := int(c.Number("delayLevel"))
	if int(m.reconsumeCount) >= limit || level < 0 {
		m.topic, queues = dlqPrefix+g.name, 1
		m.properties = m.properties.withProperty(propDelay, "0")
	} else {
		if level == 0 {
			level = firstRetryLevel + int(m.reconsumeCount)
		}
		m.topic = retryPrefix + g.name
		m.properties = m.properties.withProperty(propDelay, strconv.Itoa(level))
	}
	if b.topics[m.topic] == nil {
		b.setTopic(m.topic, queues, permReadWrite)
	}
	m.queue = rand.IntN(queues)
	m.properties = m.properties.withProperty(propWait, "false")
	m.reconsumeCount++
	b.storeOrDelay(&m)
	return newAnswer(remoting.CodeSuccess)
}
