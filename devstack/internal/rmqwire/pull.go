package rmqwire

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// Bits of a pull's system flag.
const (
	pullFlagCommitOffset    = 1 << 0
	pullFlagSuspend         = 1 << 1
	pullFlagHasSubscription = 1 << 2
)

// Limits of one pull, equal to the broker's limits for messages in memory.
const (
	maxPullMessages   = 32
	maxPullBytes      = 256 << 10
	maxScannedPerPull = 800 // maximum number of checked messages, including those that do not match
)

// pullRequest is a pull request that may have to wait for a message.
type pullRequest struct {
	peer        peer
	request     *remoting.Command
	topic       string
	queue       *queue
	offset      int64
	maxMessages int
	sub         subscription
}

// handlePull handles a pull request. If there are no new messages, it holds the request until one arrives
// or the wait ends.
func (b *Broker) handlePull(p peer, c *remoting.Command) *remoting.Command {
	b.mu.Lock()
	defer b.mu.Unlock()
	h, key, bad := b.newPull(p, c)
	if bad != nil {
		return bad
	}
	flags, g := c.Number("sysFlag"), b.groups[c.Fields["consumerGroup"]]
	if offset, reset := g.resetOffsets[key]; reset {
		delete(g.resetOffsets, key)
		return h.buildAnswer(remoting.CodePullOffsetMoved, offset, nil)
	}
	if flags&pullFlagCommitOffset != 0 {
		g.offsets[key] = c.Number("commitOffset")
	}
	a := h.answerWithMessages()
	if a.Code != remoting.CodePullNotFound || flags&pullFlagSuspend == 0 {
		return a
	}
	b.suspendPull(key, h, time.Duration(c.Number("suspendTimeoutMillis"))*time.Millisecond)
	return nil
}

func (b *Broker) newPull(p peer, c *remoting.Command) (*pullRequest, queueKey, *remoting.Command) {
	name := c.Fields["consumerGroup"]
	g := b.getOrAutoCreateGroup(name)
	if g == nil {
		return nil, queueKey{}, errorAnswer(remoting.CodeGroupMissing, "subscription group [%s] does not exist", name)
	}
	if !g.settings.Enabled {
		return nil, queueKey{}, errorAnswer(remoting.CodeNoPermission, "subscription group no permission, %s", name)
	}
	q, key := b.findQueue(c)
	if b.topics[key.topic] == nil {
		return nil, key, errorAnswer(remoting.CodeTopicMissing, "topic[%s] not exist, apply first please!", key.topic)
	}
	if b.topics[key.topic].perm&permRead == 0 {
		return nil, key, errorAnswer(remoting.CodeNoPermission, "the topic[%s] pulling message is forbidden", key.topic)
	}
	if q == nil || key.queue >= b.topics[key.topic].readQueueCount {
		return nil, key, errorAnswer(remoting.CodeInvalidParameter, "queueId[%s] is illegal, topic:[%s]", c.Fields["queueId"], key.topic)
	}
	var sub subscription
	illegal := remoting.CodeSubscriptionIllegal
	if c.Number("sysFlag")&pullFlagHasSubscription != 0 {
		sub = subscription{Expression: c.Fields["subscription"], ExpressionType: c.Fields["expressionType"]}.compile()
		if sub.Expression != "" {
			sub.compileErr = nil // a real broker then ignores the expression
		}
	} else {
		known := false
		if sub, known = g.subscriptions[key.topic]; !known {
			return nil, queueKey{}, errorAnswer(remoting.CodeSubscriptionMissing, "the consumer's subscription not exist")
		}
		if sub.Version < c.Number("subVersion") {
			return nil, queueKey{}, errorAnswer(remoting.CodeSubscriptionOld, "the consumer's subscription not latest")
		}
		illegal = remoting.CodeFilterMissing
	}
	if bad := b.checkSelector(sub, illegal); bad != nil {
		return nil, queueKey{}, bad
	}
	most := int(c.Number("maxMsgNums"))
	return &pullRequest{p, c, key.topic, q, c.Number("queueOffset"), max(1, min(most, maxPullMessages)), sub}, key, nil
}

// checkSelector returns an error for an invalid SQL expression, with the code illegal, and for
// every SQL expression if the broker does not support them.
func (b *Broker) checkSelector(sub subscription, illegal int) *remoting.Command {
	switch {
	case !sub.usesSQL():
		return nil
	case !b.opts.PropertyFilter:
		return errorAnswer(remoting.CodeSystemError, "The broker does not support consumer to filter message by %s", sub.ExpressionType)
	case sub.compileErr != nil:
		return errorAnswer(illegal, "%v", sub.compileErr)
	}
	return nil
}

// answerWithMessages returns the answer with the messages that currently exist.
func (h *pullRequest) answerWithMessages() *remoting.Command {
	q := h.queue
	code, next := remoting.CodeSuccess, h.offset
	var body []byte
	switch {
	case h.offset == q.endOffset():
		code = remoting.CodePullNotFound
	case h.offset < q.minOffset():
		code, next = remoting.CodePullOffsetMoved, q.minOffset()
	case h.offset > q.endOffset():
		code, next = remoting.CodePullOffsetMoved, q.endOffset()
	default:
		if body, next = h.collectMessages(); len(body) == 0 {
			code = remoting.CodePullRetry
		}
	}
	return h.buildAnswer(code, next, body)
}

func (h *pullRequest) buildAnswer(code int, next int64, body []byte) *remoting.Command {
	q, a := h.queue, newAnswer(code)
	a.Body = body
	a.SetNumber("nextBeginOffset", next)
	a.SetNumber("minOffset", q.minOffset())
	a.SetNumber("maxOffset", q.endOffset())
	a.Fields["suggestWhichBrokerId"], a.Fields["topicSysFlag"], a.Fields["groupSysFlag"] = "0", "0", "0"
	return a
}

// collectMessages returns the matching messages from the pull's offset on, and the offset after the last
// checked message.
func (h *pullRequest) collectMessages() (body []byte, next int64) {
	next = h.offset
	found := 0
	for _, m := range h.queue.messages[h.offset-h.queue.firstOffset:] {
		if found == h.maxMessages || next-h.offset >= maxScannedPerPull || len(body) > 0 && len(body)+m.size() > maxPullBytes {
			break
		}
		next++
		if h.sub.matches(m) {
			body = m.appendEncoded(body)
			found++
		}
	}
	return body, next
}

// suspendPull holds a pull for up to the given time.
func (b *Broker) suspendPull(key queueKey, h *pullRequest, limit time.Duration) {
	if !h.peer.isAlive() {
		return
	}
	if b.waitingPulls[key] == nil {
		b.waitingPulls[key] = map[*pullRequest]struct{}{}
	}
	b.waitingPulls[key][h] = struct{}{}
	b.clock.schedule(b.clock.now().Add(limit), func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		if _, waiting := b.waitingPulls[key][h]; waiting {
			b.removeWaitingPull(key, h)
			h.peer.reply(h.request, h.answerWithMessages())
		}
	})
}

func (b *Broker) removeWaitingPull(key queueKey, h *pullRequest) {
	delete(b.waitingPulls[key], h)
	if len(b.waitingPulls[key]) == 0 {
		delete(b.waitingPulls, key)
	}
}

// wakeWaitingPulls answers the waiting pulls that match a new message. The others continue to wait.
func (b *Broker) wakeWaitingPulls(key queueKey, m *message) {
	for h := range b.waitingPulls[key] {
		if h.sub.matches(m) {
			b.removeWaitingPull(key, h)
			h.peer.reply(h.request, h.answerWithMessages())
		}
	}
}
