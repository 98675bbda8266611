package rmqwire

import (
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// region is the region in messages and answers. It has no effect.
const region = "DefaultRegion"

// sendHeader contains the parameters of a send, from either form of the header.
type sendHeader struct {
	topic, defaultTopic string
	defaultQueueCount   int
	queueID             int
	isBatch             bool
	message             message
	// Number of retries after which the message becomes a dead letter; "": the group's setting
	// applies.
	maxRetries   string
	isDeadLetter bool // the message is a retry that has become a dead letter
}

var longFieldNames = [...]string{
	"producerGroup", "topic", "defaultTopic", "defaultTopicQueueNums", "queueId", "sysFlag", "bornTimestamp", "flag",
	"properties", "reconsumeTimes", "unitMode", "maxReconsumeTimes", "batch",
}

// handleSendShortHeader handles sends with one-letter header names.
func (b *Broker) handleSendShortHeader(p peer, c *remoting.Command) *remoting.Command {
	return b.handleSendLongHeader(p, withLongFieldNames(c))
}

// withLongFieldNames expands one-letter header names: a stands for the first of longFieldNames, b for the second,
// and so on.
func withLongFieldNames(c *remoting.Command) *remoting.Command {
	long := &remoting.Command{Code: c.Code, Opaque: c.Opaque, Flag: c.Flag, Fields: map[string]string{}, Body: c.Body}
	for i, name := range longFieldNames {
		long.Fields[name] = c.Fields[string(rune('a'+i))]
	}
	return long
}

func (b *Broker) handleSendLongHeader(p peer, c *remoting.Command) *remoting.Command {
	h := sendHeader{
		topic: c.Fields["topic"], defaultTopic: c.Fields["defaultTopic"], defaultQueueCount: int(c.Number("defaultTopicQueueNums")),
		queueID: int(c.Number("queueId")), isBatch: c.Code == remoting.ReqSendBatch || c.Fields["batch"] == "true",
		message: message{
			flag: int32(c.Number("flag")), sysFlag: int32(c.Number("sysFlag")), bornTimestamp: c.Number("bornTimestamp"),
			bornHost: p.addr(), reconsumeCount: int32(c.Number("reconsumeTimes")), body: c.Body,
			properties: parseProperties(c.Fields["properties"]),
		},
	}
	h.maxRetries = c.Fields["maxReconsumeTimes"]
	messages := []message{h.message}
	if h.isBatch {
		var err error
		if messages, err = splitBatch(c.Body); err != nil {
			return errorAnswer(remoting.CodeSystemError, "%v", err)
		}
	}
	if len(c.Body) == 0 {
		return errorAnswer(remoting.CodeSystemError, "the message has no body") // a real broker reports a null pointer here
	}
	if len(c.Fields["properties"]) > maxPropertiesSize {
		return errorAnswer(remoting.CodeMessageIllegal, "the properties are longer than %d bytes", maxPropertiesSize)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if bad := b.resolveTopicAndQueue(&h); bad != nil {
		return bad
	}
	return b.storeSentMessages(&h, messages)
}

// resolveTopicAndQueue determines the topic and the queue of a message. It creates the topic if the broker is
// configured to do so, and chooses a queue if the client has not.
func (b *Broker) resolveTopicAndQueue(h *sendHeader) *remoting.Command {
	if !isValidName(h.topic) {
		return errorAnswer(remoting.CodeInvalidParameter, "the topic[%s] has an illegal name", h.topic)
	}
	if h.topic == scheduleTopic || h.topic == halfMessageTopic {
		return errorAnswer(remoting.CodeNoPermission, "the topic[%s] is a system topic", h.topic)
	}
	if group, ok := strings.CutPrefix(h.topic, retryPrefix); ok {
		if bad := b.redirectRetry(h, group); bad != nil {
			return bad
		}
	}
	t := b.topics[h.topic]
	if t == nil {
		if b.opts.NoAutoTopics || b.topics[h.defaultTopic] == nil {
			return errorAnswer(remoting.CodeTopicMissing, "topic[%s] not exist, apply first please!", h.topic)
		}
		n := b.opts.Queues
		if h.defaultQueueCount > 0 {
			n = min(h.defaultQueueCount, defaultQueueCount)
		}
		t = b.setTopic(h.topic, n, permReadWrite)
	}
	if h.queueID < 0 {
		h.queueID = rand.IntN(t.writeQueueCount)
	}
	if h.queueID >= t.writeQueueCount {
		return errorAnswer(remoting.CodeInvalidParameter, "request queueId[%d] is illegal, topic[%s] has %d queues", h.queueID, h.topic, t.writeQueueCount)
	}
	return nil
}

// storeSentMessages stores the messages and returns their positions. For a batch, these are the IDs of all
// messages and the offset of the first one.
func (b *Broker) storeSentMessages(h *sendHeader, messages []message) *remoting.Command {
	a := newAnswer(remoting.CodeSuccess)
	ids := make([]string, 0, len(messages))
	for i := range messages {
		m := &messages[i]
		m.topic, m.queue = h.topic, h.queueID
		if h.isBatch {
			m.bornTimestamp, m.bornHost, m.sysFlag = h.message.bornTimestamp, h.message.bornHost, h.message.sysFlag
		}
		m.properties = m.properties.withProperty(propRegion, region).withProperty(propTrace, "true").withProperty(propCluster, b.opts.Cluster)
		if h.isDeadLetter {
			m.properties = m.properties.withProperty(propDelay, "-1")
		}
		if m.sysFlag&transactionMask == transactionPrepared {
			b.storeHalfMessage(m)
		} else {
			b.storeOrDelay(m)
		}
		if i == 0 {
			a.SetNumber("queueOffset", m.queueOffset)
		}
		ids = append(ids, m.id())
	}
	a.Fields["msgId"] = strings.Join(ids, ",")
	a.Fields["queueId"] = strconv.Itoa(h.queueID)
	a.Fields["transactionId"] = messages[0].properties.get(propUniqueKey)
	a.Fields[propRegion], a.Fields[propTrace] = region, "true"
	return a
}
