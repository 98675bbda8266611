package rmqwire

import (
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// updateTopic creates a topic or changes its queues.
func (b *Broker) updateTopic(_ peer, c *remoting.Command) *remoting.Command {
	name := c.Fields["topic"]
	if !isValidName(name) {
		return errorAnswer(remoting.CodeInvalidParameter, "the topic[%s] has an illegal name", name)
	}
	if isSystemTopic(name) {
		return errorAnswer(remoting.CodeSystemError, "the topic[%s] is illegal", name)
	}
	read, write, perm := int(c.Number("readQueueNums")), int(c.Number("writeQueueNums")), int(c.Number("perm"))
	if read < 1 || write < 1 || read > 1024 || write > 1024 {
		return errorAnswer(remoting.CodeSystemError, "topic[%s]: %d read and %d write queues", name, read, write)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	t := b.setTopic(name, max(read, write), perm)
	t.readQueueCount, t.writeQueueCount = read, write
	return newAnswer(remoting.CodeSuccess)
}

// deleteTopic deletes a topic with its queues and the offsets for them.
func (b *Broker) deleteTopic(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	name := c.Fields["topic"]
	if isSystemTopic(name) {
		return errorAnswer(remoting.CodeSystemError, "the topic[%s] is a system topic", name)
	}
	delete(b.topics, name)
	for _, g := range b.groups {
		gone := func(key queueKey, _ int64) bool { return key.topic == name }
		maps.DeleteFunc(g.offsets, gone)
		maps.DeleteFunc(g.resetOffsets, gone)
	}
	return newAnswer(remoting.CodeSuccess)
}

// checkClientSubscription returns an error for a subscription with which pulls would be refused.
func (b *Broker) checkClientSubscription(_ peer, c *remoting.Command) *remoting.Command {
	var req struct {
		Subscription subscription `json:"subscriptionData"`
	}
	if err := json.Unmarshal(c.Body, &req); err != nil {
		return errorAnswer(remoting.CodeSystemError, "check: %v", err)
	}
	if bad := b.checkSelector(req.Subscription.compile(), remoting.CodeSubscriptionIllegal); bad != nil {
		return bad
	}
	return newAnswer(remoting.CodeSuccess)
}

// getConfig returns the settings that clients may read.
func (b *Broker) getConfig(peer, *remoting.Command) *remoting.Command {
	a := newAnswer(remoting.CodeSuccess)
	var levels []string
	for _, d := range b.opts.Delays {
		levels = append(levels, fmt.Sprintf("%ds", int(d.Round(time.Second).Seconds())))
	}
	a.Body = fmt.Appendf(nil, "brokerName=%s\nbrokerClusterName=%s\nautoCreateTopicEnable=%t\nautoCreateSubscriptionGroup=%t\n"+
		"enablePropertyFilter=%t\nmessageDelayLevel=%s\n",
		b.name, b.opts.Cluster, !b.opts.NoAutoTopics, !b.opts.NoAutoGroups, b.opts.PropertyFilter, strings.Join(levels, " "))
	return a
}

// runtimeInfo returns the values that consoles show for a broker.
func (b *Broker) runtimeInfo(peer, *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	put, earliest := strconv.Itoa(len(b.commitLog)), b.clock.now().UnixMilli()
	if len(b.commitLog) > 0 {
		earliest = b.commitLog[0].storeTimestamp
	}
	return jsonAnswer(map[string]any{"table": map[string]string{
		"brokerActive": "true", "brokerVersion": strconv.Itoa(remoting.Version), "brokerVersionDesc": "devstack",
		"bootTimestamp": "0", "putTps": "0.0 0.0 0.0", "getTransferedTps": "0.0 0.0 0.0", "getTransferredTps": "0.0 0.0 0.0",
		"msgPutTotalYesterdayMorning": "0", "msgPutTotalTodayMorning": "0", "msgPutTotalTodayNow": put,
		"msgGetTotalYesterdayMorning": "0", "msgGetTotalTodayMorning": "0", "msgGetTotalTodayNow": "0",
		"sendThreadPoolQueueSize": "0", "pullThreadPoolQueueSize": "0", "sendThreadPoolQueueHeadWaitTimeMills": "0",
		"pullThreadPoolQueueHeadWaitTimeMills": "0", "pageCacheLockTimeMills": "0", "earliestMessageTimeStamp": strconv.FormatInt(earliest, 10),
		"commitLogDiskRatio": "0", "timerReadBehind": "0", "timerOffsetBehind": "0", "timerCongestNum": "0",
		"timerEnqueueTps": "0.0", "timerDequeueTps": "0.0",
	}})
}

// answerNoStats answers requests for rates with an error. The server measures none. A real broker gives
// the same answer for unused items.
func answerNoStats(_ peer, c *remoting.Command) *remoting.Command {
	return errorAnswer(remoting.CodeSystemError, "The stats <%s> <%s> not exist", c.Fields["statsName"], c.Fields["statsKey"])
}

// topicSettings contains the settings of a topic in the broker's answers.
type topicSettings struct {
	Attributes      map[string]string `json:"attributes"`
	IsOrdered       bool              `json:"order"`
	Perm            int               `json:"perm"`
	ReadQueueCount  int               `json:"readQueueNums"`
	FilterType      string            `json:"topicFilterType"`
	Name            string            `json:"topicName"`
	SysFlag         int               `json:"topicSysFlag"`
	WriteQueueCount int               `json:"writeQueueNums"`
}

func (t *topic) settings() topicSettings {
	return topicSettings{
		Attributes: map[string]string{}, Perm: t.perm, ReadQueueCount: t.readQueueCount, FilterType: "SINGLE_TAG", Name: t.name, WriteQueueCount: t.writeQueueCount,
	}
}

func (b *Broker) getTopic(_ peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	t := b.topics[c.Fields["topic"]]
	if t == nil {
		return errorAnswer(remoting.CodeTopicMissing, "No topic in this broker. topic: %s", c.Fields["topic"])
	}
	return jsonAnswer(t.settings())
}

func (b *Broker) getTopics(peer, *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	table := map[string]topicSettings{}
	for name, t := range b.topics {
		table[name] = t.settings()
	}
	return jsonAnswer(map[string]any{"dataVersion": dataVersion{}, "topicConfigTable": table})
}
