package rmqwire

import (
	"encoding/binary"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// viewMessage returns the message at a log offset.
func (b *Broker) viewMessage(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.messageAtOffset(c.Number("offset"))
	if m == nil {
		return errorAnswer(remoting.CodeSystemError, "can not find message by the offset, %s", c.Fields["offset"])
	}
	a := newAnswer(remoting.CodeSuccess)
	a.Body = m.appendEncoded(nil)
	return a
}

// queryConsumeQueue returns the log offsets of the messages in a queue, beginning at an index. It also
// works for queues that clients must not read.
func (b *Broker) queryConsumeQueue(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	q, key := b.findQueue(c)
	if q == nil {
		return errorAnswer(remoting.CodeSystemError, "%d@%s is not exist!", key.queue, key.topic)
	}
	type place struct {
		Offset int64 `json:"physicOffset"`
		Size   int   `json:"physicSize"`
	}
	places := []place{}
	from := max(c.Number("index"), q.minOffset())
	for at := from; at < min(q.endOffset(), from+c.Number("count")); at++ {
		m := q.messages[at-q.firstOffset]
		places = append(places, place{m.logOffset, m.size()})
	}
	return jsonAnswer(map[string]any{"queueData": places, "minQueueIndex": q.minOffset(), "maxQueueIndex": q.endOffset()})
}

// messageByID returns the message with the broker's ID, or nil.
func (b *Broker) messageByID(id string) *message {
	raw, err := hex.DecodeString(id)
	if err != nil || len(raw) < 8 {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.messageAtOffset(int64(binary.BigEndian.Uint64(raw[len(raw)-8:])))
}

// queryMessage returns the messages of a topic with a key. This is one of the producer's keys or
// the client's ID.
func (b *Broker) queryMessage(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	topic, key, most := c.Fields["topic"], c.Fields["key"], int(c.Number("maxNum"))
	if c.Fields["_UNIQUE_KEY_QUERY"] == "true" {
		most = maxPullMessages
	}
	var found []*message // if there are more than most, the newest ones
	for i := len(b.commitLog) - 1; i >= 0 && len(found) < most; i-- {
		m := b.commitLog[i]
		if m.topic == topic && m.storeTimestamp >= c.Number("beginTimestamp") && m.storeTimestamp <= c.Number("endTimestamp") && m.hasKey(key) {
			found = append(found, m)
		}
	}
	if found == nil {
		return errorAnswer(remoting.CodeQueryNotFound, "can not find message, maybe time range not correct")
	}
	a := newAnswer(remoting.CodeSuccess)
	for _, m := range slices.Backward(found) {
		a.Body = m.appendEncoded(a.Body)
	}
	last := b.commitLog[len(b.commitLog)-1]
	a.SetNumber("indexLastUpdatePhyoffset", last.logOffset)
	a.SetNumber("indexLastUpdateTimestamp", last.storeTimestamp)
	return a
}

func (m *message) hasKey(key string) bool {
	return key != "" && (m.properties.get(propUniqueKey) == key || slices.Contains(strings.Split(m.properties.get(propKeys), " "), key))
}
