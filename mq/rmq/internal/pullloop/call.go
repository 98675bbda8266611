package pullloop

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// Delay levels of messages that are sent back.
const (
	deadLetterLevel     = -1
	automaticDelayLevel = 0 // the broker derives it from the number of attempts
	shortestDelayLevel  = 1
)

// handlerCall is a call of the handler with messages of a queue, in their order.
type handlerCall struct {
	firstOffset, lastOffset int64 // offsets
	startedAt               time.Time
	bodyBytes               int
	messageSnapshots        []messageSnapshot
	singleSnapshotBuf       [1]messageSnapshot // memory of originals for a single message
}

// messageSnapshot contains the fields of a message from before its handler, which may change them.
type messageSnapshot struct {
	msg              *primitive.MessageExt // its properties have a lock
	topic, id        string
	commitLogOffset  int64
	retryCount, flag int32
	body             []byte
}

func newMessageSnapshot(m *primitive.MessageExt) messageSnapshot {
	return messageSnapshot{m, m.Topic, m.MsgId, m.CommitLogOffset, m.ReconsumeTimes, m.Flag, m.Body}
}

func newHandlerCall(msgs []*primitive.MessageExt) *handlerCall {
	c := &handlerCall{firstOffset: msgs[0].QueueOffset, lastOffset: msgs[len(msgs)-1].QueueOffset}
	c.messageSnapshots = c.singleSnapshotBuf[:0]
	for _, m := range msgs {
		c.messageSnapshots = append(c.messageSnapshots, newMessageSnapshot(m))
		c.bodyBytes += len(m.Body)
	}
	return c
}

// messages returns the messages of the call, regardless of what the handler did with its argument.
func (c *handlerCall) messages() []*primitive.MessageExt {
	all := make([]*primitive.MessageExt, len(c.messageSnapshots))
	for i, o := range c.messageSnapshots {
		all[i] = o.msg
	}
	return all
}

// callHandler calls the handler once.
func (x *queueReader) callHandler(msgs []*primitive.MessageExt) Result {
	now := strconv.FormatInt(time.Now().UnixMilli(), 10)
	for _, m := range msgs {
		m.WithProperty(primitive.PropertyConsumeStartTime, now)
	}
	return x.config.Handle(x.messageQueue, msgs)
}

// handle handles messages until the handler has succeeded or the broker has taken them back for a
// retry.
func (x *queueReader) handle(c *handlerCall, msgs []*primitive.MessageExt) {
	if x.config.HandlerTimeout > 0 && x.config.LocalOffsets == nil {
		defer time.AfterFunc(x.config.HandlerTimeout, func() { x.expireCall(c) }).Stop()
	}
	r := x.callHandler(msgs)
	if x.isAbandoned() {
		return // abandonCalls ends the call
	}
	if r.Failed && x.config.LocalOffsets != nil {
		x.config.Log.Warn("bluegreen: a broadcast message failed; it is not retried", "group", x.config.Group, "topic", x.queue.Topic, "message", c.messageSnapshots[0].id)
	} else if r.Failed {
		x.retryFailedCall(c, r)
	}
	if !x.isAbandoned() {
		x.endCall(c, true)
	}
}

// retryFailedCall sends the messages of a failed call back. It handles those again that the broker does not
// take. If the queue must be given up before that succeeds, it is committed only up to the call.
func (x *queueReader) retryFailedCall(c *handlerCall, r Result) {
	for msgs := c.messages(); r.Failed && x.isCallPending(c) && !x.isAbandoned(); r = x.callHandler(slices.Clone(msgs)) {
		var err error
		if msgs, err = x.sendBackMessages(msgs, r.DelayLevel); err == nil {
			return
		}
		x.config.Log.Warn("bluegreen: cannot send a failed message back to the broker; retrying it in this process",
			"group", x.config.Group, "topic", msgs[0].Topic, "message", msgs[0].MsgId, "error", err)
		if !pause.For(x.ctx, x.config.Timings.RetryDelay) || !x.awaitRetryAllowed() {
			if _, err := x.sendBackMessages(msgs, r.DelayLevel); err != nil {
				x.addLeaveError(fmt.Errorf("cannot send a failed message back to the broker, so it and all later messages of its queue will be redelivered: %w", err))
				x.endCall(c, false)
			}
			return
		}
		for _, m := range msgs {
			m.ReconsumeTimes++
		}
	}
}

// awaitRetryAllowed blocks until a running call may call its handler again. It returns false if the
// queue must be given up or is lost.
func (x *queueReader) awaitRetryAllowed() bool {
	if resumed := x.resumeSignal(); resumed != nil {
		select {
		case <-resumed:
		case <-x.ctx.Done():
		}
	}
	return x.awaitStartAllowed()
}

// handleInOrder handles messages until the handler has succeeded or they have become dead letters.
// If the queue must be given up before, the next member begins with them.
func (x *queueReader) handleInOrder(c *handlerCall, msgs []*primitive.MessageExt) {
	r := x.callHandler(msgs)
	x.reportReferral(c, r)
	for ; r.Failed && !x.isAbandoned(); r = x.callHandler(slices.Clone(msgs)) {
		msgs = c.messages()
		retries := int(msgs[0].ReconsumeTimes)
		isExhausted := retries > x.config.MaxTries // the client counts like this
		if isExhausted && x.isOnTrial() {
			r.RetryDelay = max(r.RetryDelay, recheckDelay)
		} else if isExhausted {
			if _, err := x.sendBackMessages(slices.Clone(msgs), deadLetterLevel); err == nil {
				break
			}
		}
		if x.refer(c, retries) || !pause.For(x.ctx, r.RetryDelay) || !x.awaitRetryAllowed() {
			x.stop()
			x.endCall(c, false)
			return
		}
		for _, m := range msgs {
			m.ReconsumeTimes++
		}
	}
	if x.isAbandoned() {
		x.stop()
		x.endCall(c, false)
		return
	}
	if r.Commit == Rollback {
		pause.For(x.ctx, r.RetryDelay)
	}
	x.mu.Lock()
	if x.mustRewind = r.Commit == Rollback; r.Commit == CommitNow {
		x.progress.firstUncommittableOffset = unknownOffset
	} else {
		x.progress.deferCommit(c.firstOffset)
	}
	x.mu.Unlock()
	x.endCall(c, true)
}

// expireCall sends the messages of a call back whose handler takes too long. The queue can then be
// committed beyond them.
func (x *queueReader) expireCall(c *handlerCall) {
	if x.isCallPending(c) && x.sendBackRunningCall(c, automaticDelayLevel) == nil {
		x.config.Log.Warn("bluegreen: a message handler timed out; its message will be delivered again",
			"group", x.config.Group, "topic", c.messageSnapshots[0].topic, "message", c.messageSnapshots[0].id)
		x.endCall(c, true)
	}
}

// sendBackRunningCall sends the messages of a call back while its handler runs. With shortestDelayLevel, none
// becomes a dead letter: the member has to leave, and the handler has not failed.
func (x *queueReader) sendBackRunningCall(c *handlerCall, level int) error {
	for _, o := range c.messageSnapshots {
		maxTries := x.config.MaxTries
		if level == shortestDelayLevel {
			maxTries = max(maxTries, int(o.retryCount)+1)
		}
		if err := x.sendBack(o, level, maxTries); err != nil {
			return err
		}
	}
	return nil
}

// sendBackMessages sends messages back. It returns those that the broker did not take, in the memory of
// msgs, and the first error.
func (x *queueReader) sendBackMessages(msgs []*primitive.MessageExt, level int) (refused []*primitive.MessageExt, first error) {
	refused = slices.DeleteFunc(msgs, func(m *primitive.MessageExt) bool {
		err := x.sendBack(newMessageSnapshot(m), level, x.config.MaxTries)
		first = cmp.Or(first, err)
		return err == nil
	})
	return refused, first
}

// sendBack returns a message to the broker for a retry. If the broker refuses permanently, sendBack
// sends it as a new message. While a group has locks, brokers make such a message a dead letter, so
// a member with locks does this only after the last attempt.
func (x *queueReader) sendBack(o messageSnapshot, level, maxTries int) (err error) {
	if !x.config.IsOrdered && x.isOnTrial() {
		level, maxTries = max(level, automaticDelayLevel), max(maxTries, int(o.retryCount)+1)
	}
	ctx, cancel := x.finalContext()
	defer cancel()
	back := remoting.FailedMessage{
		Group: x.config.Group, Broker: x.queue.Broker, Topic: o.topic, ID: o.id, CommitLogOffset: o.commitLogOffset, DelayLevel: level, MaxTries: maxTries,
		Tries: int(o.retryCount), Flag: o.flag, Properties: o.msg.GetProperties(), Body: o.body,
	}
	isRetry := level >= 0 && back.Tries < back.MaxTries
	if err := remoting.CheckGroupName(x.config.Group); err != nil && isRetry {
		return err // the broker would accept the message and lose it
	}
	if !isRetry {
		back.DelayLevel = deadLetterLevel // the broker has not counted attempts of the member itself
		defer func() {
			if err == nil && x.config.OnDeadLetter != nil {
				x.config.OnDeadLetter()
			}
		}()
	}
	err = x.cluster.SendBack(ctx, back)
	if !remoting.IsRefusal(err) || isRetry && x.config.UsesQueueLocks {
		return err
	}
	retries, failed := x.config.LookupRoute(ctx, remoting.RetryTopic(x.config.Group))
	if failed != nil {
		return errors.Join(err, failed)
	}
	return x.cluster.ResendToRetryTopic(ctx, retries, back)
}
