package rmqwire

import (
	"strconv"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// Bits of a message's system flag for the state of its transaction.
const (
	transactionMask     = 3 << 2
	transactionPrepared = 1 << 2
	transactionCommit   = 2 << 2
	transactionRollback = 3 << 2
)

// discardedTransactionTopic contains the half messages that were dropped after the maximum number of checks.
const discardedTransactionTopic = "TRANS_CHECK_MAX_TIME_TOPIC"

// TransactionChecks configures the checks of open transactions.
type TransactionChecks struct {
	// FirstDelay is the age of a half message at the first check. Every is the interval between checks.
	FirstDelay, Interval time.Duration
	// MaxChecks is the number of checks after which the message is dropped.
	MaxChecks int
}

// halfMessage is a message whose transaction is open.
type halfMessage struct {
	*message
	nextCheckAt time.Time // time of the next check
}

func (b *Broker) storeHalfMessage(m *message) {
	m.properties = m.properties.withProperty(propRealTopic, m.topic).withProperty(propRealQueue, strconv.Itoa(m.queue))
	m.sysFlag &^= transactionMask
	m.topic, m.queue = halfMessageTopic, 0
	b.storeMessage(m)
	b.halfMessages = append(b.halfMessages, halfMessage{m, b.firstCheckTime(m)})
	b.scheduleWork()
}

// firstCheckTime returns the time of the first check of a half message. The message can have its own
// delay in seconds.
func (b *Broker) firstCheckTime(m *message) time.Time {
	after := b.opts.Checks.FirstDelay
	if s, err := strconv.Atoi(m.properties.get(propFirstCheckDelay)); err == nil && s >= 0 {
		after = time.Duration(s) * time.Second
	}
	return time.UnixMilli(m.storeTimestamp).Add(after)
}

// checkOpenTransactions sends the checks that are due to the producers. Each check stores the message again,
// with the number of checks.
func (b *Broker) checkOpenTransactions(now time.Time) {
	waiting := b.halfMessages[:0:0]
	for _, h := range b.halfMessages {
		if h.nextCheckAt.After(now) && !time.UnixMilli(h.storeTimestamp).After(now) {
			waiting = append(waiting, h)
			continue
		}
		m := *h.message
		times, _ := strconv.Atoi(m.properties.get(propTransactionCheckCount))
		if times >= b.opts.Checks.MaxChecks {
			if b.topics[discardedTransactionTopic] == nil {
				b.setTopic(discardedTransactionTopic, 1, permReadWrite)
			}
			m.topic = discardedTransactionTopic
			b.storeMessage(&m)
			continue
		}
		m.properties = m.properties.withProperty(propTransactionCheckCount, strconv.Itoa(times+1))
		b.storeMessage(&m)
		waiting = append(waiting, halfMessage{&m, now.Add(b.opts.Checks.Interval)})
		b.sendTransactionCheck(&m)
	}
	b.halfMessages = waiting
}

// sendTransactionCheck sends the check to one of the producers of the message's group, in turn. It does
// nothing if there is no producer.
func (b *Broker) sendTransactionCheck(h *message) {
	group := h.properties.get(propProducerGroup)
	all := b.producers[group]
	if len(all) == 0 {
		return
	}
	p := all[0]
	b.producers[group] = append(all[1:len(all):len(all)], p)
	m := *h
	m.topic = m.properties.get(propRealTopic)
	m.queue, _ = strconv.Atoi(m.properties.get(propRealQueue))
	key := m.properties.get(propUniqueKey)
	c := &remoting.Command{
		Code: remoting.ReqCheckTransaction, Language: remoting.Language, Version: remoting.Version, Flag: remoting.FlagOneWay,
		Fields: map[string]string{
			"topic": halfMessageTopic, "msgId": key, "transactionId": key, "offsetMsgId": h.id(), "brokerName": b.name, "bname": b.name,
		},
		Body: m.appendEncoded(nil),
	}
	c.SetNumber("commitLogOffset", h.logOffset)
	c.SetNumber("tranStateTableOffset", h.queueOffset)
	p.send(c)
}

// firstOpenTransactionOffset returns the offset of the first half message whose transaction is open, or the end of
// the queue.
func (b *Broker) firstOpenTransactionOffset() int64 {
	first := b.topics[halfMessageTopic].queues[0].endOffset()
	for _, h := range b.halfMessages {
		first = min(first, h.queueOffset)
	}
	return first
}

// endTransaction commits or rolls back a half message. Clients send this request one-way. A request
// with an unknown state has no effect and gets no answer.
func (b *Broker) endTransaction(_ peer, c *remoting.Command) *remoting.Command {
	state := c.Number("commitOrRollback")
	if state != transactionCommit && state != transactionRollback {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	h := b.messageAtOffset(c.Number("commitLogOffset"))
	switch {
	case h == nil || h.topic != halfMessageTopic:
		return errorAnswer(remoting.CodeSystemError, "find prepared transaction message failed")
	case h.properties.get(propProducerGroup) != c.Fields["producerGroup"]:
		return errorAnswer(remoting.CodeSystemError, "the producer group is wrong")
	case h.queueOffset != c.Number("tranStateTableOffset"):
		return errorAnswer(remoting.CodeSystemError, "the transaction state table offset is wrong")
	}
	if state == transactionCommit {
		m := *h
		m.sysFlag |= transactionCommit
		m.preparedTransactionOffset = h.logOffset
		m.properties = m.properties.withProperty(propTransactionID, m.properties.get(propUniqueKey))
		b.storeInOriginalQueue(&m)
	}
	for i, waiting := range b.halfMessages {
		if waiting.message == h {
			b.halfMessages = append(b.halfMessages[:i:i], b.halfMessages[i+1:]...)
			break
		}
	}
	return newAnswer(remoting.CodeSuccess)
}
