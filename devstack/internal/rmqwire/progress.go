package rmqwire

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// queueTable is an object with queues as keys, which are objects themselves. This is not valid
// JSON, but real brokers answer like this and consoles accept it.
type queueTable strings.Builder

func (t *queueTable) add(broker string, key queueKey, value any) {
	text := (*strings.Builder)(t)
	if text.Len() > 0 {
		text.WriteByte(',')
	}
	raw, _ := json.Marshal(value) // cannot fail: only numbers and structs of numbers
	fmt.Fprintf(text, `{"brokerName":%q,"queueId":%d,"topic":%q}:%s`, broker, key.queue, key.topic, raw)
}

// answer returns an answer with the table in the field offsetTable. more is inserted before it.
func (t *queueTable) answer(more string) *remoting.Command {
	a := newAnswer(remoting.CodeSuccess)
	a.Body = fmt.Appendf(nil, `{%s"offsetTable":{%s}}`, more, (*strings.Builder)(t))
	return a
}

// storeTime returns the time at which the message at an offset was stored, or 0 if it does not
// exist.
func (q *queue) storeTime(offset int64) int64 {
	if offset < q.firstOffset || offset >= q.endOffset() {
		return 0
	}
	return q.messages[offset-q.firstOffset].storeTimestamp
}

// topicStats returns the offsets of a topic's queues.
func (b *Broker) topicStats(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	name := c.Fields["topic"]
	t := b.topics[name]
	if t == nil {
		return errorAnswer(remoting.CodeTopicMissing, "topic[%s] not exist", name)
	}
	table := &queueTable{}
	for i, q := range t.queues[:max(t.readQueueCount, t.writeQueueCount)] {
		table.add(b.name, queueKey{name, i}, struct {
			Updated int64 `json:"lastUpdateTimestamp"`
			Max     int64 `json:"maxOffset"`
			Min     int64 `json:"minOffset"`
		}{q.storeTime(q.endOffset() - 1), q.endOffset(), q.minOffset()})
	}
	return table.answer("")
}

// consumeStats returns the progress of a group in one topic or in all topics.
func (b *Broker) consumeStats(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	name, only := c.Fields["consumerGroup"], c.Fields["topic"]
	topics := []string{only}
	if only == "" {
		topics = b.topicsWithOffsets(name)
	}
	g, table := b.groups[name], &queueTable{}
	for _, topic := range topics {
		t := b.topics[topic]
		if t == nil || g != nil && len(g.subscriptions) > 0 && g.subscriptions[topic].Topic == "" {
			continue
		}
		for i, q := range t.queues[:t.readQueueCount] {
			key := queueKey{topic, i}
			offset := max(g.committedOffset(key), 0)
			table.add(b.name, key, struct {
				End       int64 `json:"brokerOffset"`
				Committed int64 `json:"consumerOffset"`
				Last      int64 `json:"lastTimestamp"`
				Pulled    int64 `json:"pullOffset"`
			}{q.endOffset(), offset, q.storeTime(offset - 1), offset})
		}
	}
	return table.answer(`"consumeTps":0.0,`)
}

// topicsWithOffsets returns the topics in which a group has committed offsets.
func (b *Broker) topicsWithOffsets(group string) []string {
	all := map[string]bool{}
	if g := b.groups[group]; g != nil {
		for key := range g.offsets {
			all[key.topic] = true
		}
	}
	return slices.Sorted(maps.Keys(all))
}

func (b *Broker) getTopicsOfGroup(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	return jsonAnswer(map[string]any{"topicList": emptyIfNil(b.topicsWithOffsets(c.Fields["group"])), "brokerAddr": b.addr})
}

// getGroupsOfTopic returns the groups that subscribe to a topic or have committed offsets in it.
func (b *Broker) getGroupsOfTopic(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	topic, all := c.Fields["topic"], []string{}
	for name, g := range b.groups {
		if _, subscribed := g.subscriptions[topic]; subscribed || slices.Contains(b.topicsWithOffsets(name), topic) {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return jsonAnswer(map[string]any{"groupList": all})
}

// allOffsets returns all committed offsets in the format that brokers use among themselves: by
// topic@group and queue.
func (b *Broker) allOffsets(peer, *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	table := map[string]map[int]int64{}
	for name, g := range b.groups {
		for key, offset := range g.offsets {
			of := key.topic + "@" + name
			if table[of] == nil {
				table[of] = map[int]int64{}
			}
			table[of][key.queue] = offset
		}
	}
	return jsonAnswer(map[string]any{"dataVersion": dataVersion{}, "offsetTable": table})
}

// delayOffsets returns the number of delivered messages for each delay level.
func (b *Broker) delayOffsets(peer, *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	table := map[int]int64{}
	for i, n := range b.deliveredByDelayLevel {
		if n > 0 {
			table[i+1] = n
		}
	}
	return jsonAnswer(map[string]any{"dataVersion": dataVersion{}, "offsetTable": table})
}

// timerMetrics returns the number of messages with an individual delivery time by topic. There are
// none, because the server supports only delay levels.
func (b *Broker) timerMetrics(peer, *remoting.Command) *remoting.Command {
	return jsonAnswer(map[string]any{"dataVersion": dataVersion{}, "timingCount": map[string]any{}})
}

// resetOffset sets the offsets of a group in a topic, or in one of its queues, to an offset or to a
// time. The members learn of it with their next pulls. Until then, their commits are ignored.
func (b *Broker) resetOffset(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	topic, group := c.Fields["topic"], c.Fields["group"]
	t := b.topics[topic]
	if t == nil {
		return errorAnswer(remoting.CodeTopicMissing, "Topic %s does not exist", topic)
	}
	g := b.getOrAutoCreateGroup(group)
	if g == nil {
		return errorAnswer(remoting.CodeGroupMissing, "Group %s does not exist", group)
	}
	table := &queueTable{}
	for i, q := range t.queues[:t.readQueueCount] {
		offset := q.endOffset()
		if at := c.Number("timestamp"); at >= 0 {
			offset = q.offsetAtTime(at)
		}
		if only, err := strconv.Atoi(c.Fields["queueId"]); err == nil && only >= 0 {
			if only != i {
				continue
			}
			if c.Fields["offset"] != "" && c.Number("offset") != -1 {
				offset = c.Number("offset")
			}
			if offset < q.minOffset() || offset > q.endOffset()+1 {
				return errorAnswer(remoting.CodeSystemError, "Target offset %d not in consume queue range [%d-%d]", offset, q.minOffset(), q.endOffset())
			}
		}
		key := queueKey{topic, i}
		g.offsets[key], g.resetOffsets[key] = offset, offset
		table.add(b.name, key, offset)
	}
	return table.answer("")
}

// cloneOffsets copies the offsets of a group in a topic to another group.
func (b *Broker) cloneOffsets(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	if from := b.groups[c.Fields["srcGroup"]]; from != nil {
		to := b.groupData(c.Fields["destGroup"])
		for key, offset := range from.offsets {
			if key.topic == c.Fields["topic"] {
				to.offsets[key] = offset
			}
		}
	}
	return newAnswer(remoting.CodeSuccess)
}

// emptyIfNil replaces nil by an empty slice, so that JSON contains an empty list.
func emptyIfNil(all []string) []string {
	if all == nil {
		return []string{}
	}
	return all
}
