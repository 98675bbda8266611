package pullloop

import (
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

// work begins the messages of a pull one after the other. If the queue must be given up,
// the next member handles the remaining messages.
func (x *line) work(msgs []*primitive.MessageExt, p remoting.Pulled) {
	for _, m := range msgs {
		if !x.one(m, p) {
			return
		}
	}
	x.skip(p.Next)
}

// one decides about one message and begins it if it must be handled. It returns false if no further
// message may be begun.
func (x *line) one(m *primitive.MessageExt, p remoting.Pulled) bool {
	if m.QueueOffset < x.next() {
		return true
	}
	if !x.await() {
		return false
	}
	if x.sub.matches(m) {
		own, err := x.config.Own(x.ctx, m)
		if err != nil {
			return false
		}
		if own {
			x.dress(m, p)
			if x.config.Skip == nil || !x.config.Skip(m) {
				return x.begin(m)
			}
		}
	}
	x.skip(m.QueueOffset + 1)
	return true
}

// dress sets the fields and properties that the client sets on a message.
func (x *line) dress(m *primitive.MessageExt, p remoting.Pulled) {
	m.Queue = x.name
	if prepared, _ := strconv.ParseBool(m.GetProperty(primitive.PropertyTransactionPrepared)); prepared {
		m.TransactionId = m.GetProperty(primitive.PropertyUniqueClientMessageIdKeyIndex)
	}
	m.WithProperty(primitive.PropertyMinOffset, strconv.FormatInt(p.Min, 10))
	m.WithProperty(primitive.PropertyMaxOffset, strconv.FormatInt(p.Max, 10))
}

// begin starts the handler for a message as soon as the limit of handlers allows it.
func (x *line) begin(m *primitive.MessageExt) bool {
	slots := x.slots[x.queue.Topic]
	select {
	case slots <- struct{}{}:
	case <-x.ctx.Done():
		return false
	}
	if !x.await() { // the checks and the wait before may have taken long
		<-slots
		return false
	}
	x.mu.Lock()
	x.progress.begin(m.QueueOffset)
	x.running++
	x.mu.Unlock()
	x.active.Add(1)
	x.inWork.Go(func() {
		defer func() { <-slots }()
		defer x.active.Add(-1)
		x.handle(m)
	})
	return true
}

// over records that a message is completed, or given up if done is false.
func (x *line) over(offset int64, done bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if done {
		x.progress.end(offset)
	}
	if x.running--; x.running <= x.goal {
		poke(x.reached)
	}
}

// awaitIdle blocks until all begun messages have ended or the deadline of Leave has passed.
func (x *line) awaitIdle() {
	for x.hard.Err() == nil && !x.hasReached(0) {
		x.awaitRunning(0)
	}
}

// awaitRunning blocks until at most n messages are in work, but not for longer than slowHandler.
func (x *line) awaitRunning(n int) {
	limit := time.NewTimer(slowHandler)
	defer limit.Stop()
	for !x.hasReached(n) {
		select {
		case <-x.reached:
		case <-limit.C:
			return
		case <-x.hard.Done():
			return
		}
	}
}

// hasReached sets the goal and reports whether running has reached it.
func (x *line) hasReached(goal int) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.goal = goal
	return x.running <= goal
}

// handle handles a message until the handler has succeeded or the broker has taken the message back
// for a retry.
func (x *line) handle(m *primitive.MessageExt) {
	offset := m.QueueOffset
	if topic := m.GetProperty(primitive.PropertyRetryTopic); topic != "" && strings.HasPrefix(m.Topic, remoting.RetryPrefix) {
		m.Topic = topic
	}
	for {
		m.WithProperty(primitive.PropertyConsumeStartTime, strconv.FormatInt(time.Now().UnixMilli(), 10))
		late := x.watch(m)
		r := x.config.Handle(m)
		if late.stop() {
			return // it was sent back in the meantime
		}
		if !r.Failed {
			x.over(offset, true)
			return
		}
		err := x.sendBack(m, r.Level)
		if err == nil {
			x.over(offset, true)
			return
		}
		x.config.Log.Warn("bluegreen: a message that failed could not be sent back; its handler will try again",
			"group", x.config.Group, "topic", m.Topic, "message", m.MsgId, "error", err)
		pause.For(x.ctx, x.config.Times.Again)
		if x.ctx.Err() != nil {
			x.giveUp(m, r.Level)
			return
		}
		m.ReconsumeTimes++
	}
}

// giveUp tries to send a message back for the last time. If this fails, the queue is committed only
// up to this message.
func (x *line) giveUp(m *primitive.MessageExt, level int) {
	err := x.sendBack(m, level)
	if err != nil {
		x.fail(fmt.Errorf("a failed message and those after it will be delivered again: %w", err))
	}
	x.over(m.QueueOffset, err == nil)
}

// sendBack returns a message to the broker for a retry. If the broker refuses permanently, the
// member itself repeats the message until its attempts are used up, and then sends it to the dead
// letters. Brokers do not accept other retries from a group whose members hold queue locks.
func (x *line) sendBack(m *primitive.MessageExt, level int) error {
	ctx, cancel := x.last()
	defer cancel()
	back := Return(x.config.Group, m)
	back.Broker, back.Level, back.MaxTries = x.queue.Broker, level, x.config.MaxTries
	isRetry := level >= 0 && back.Tries < back.MaxTries
	if err := remoting.CheckGroupName(x.config.Group); err != nil {
		if isRetry {
			return err // the broker would accept the message and lose it
		}
		back.Level = -1 // the broker has not counted the attempts
	}
	err := x.cluster.SendBack(ctx, back)
	if !remoting.IsRefusal(err) || isRetry {
		return err
	}
	retries, err := x.config.Route(ctx, remoting.RetryTopic(x.config.Group))
	if err != nil {
		return err
	}
	return x.cluster.SendAnew(ctx, retries, back)
}

// Return describes a message that a group could not handle. The caller sets the broker and the
// maximum number of attempts.
func Return(group string, m *primitive.MessageExt) remoting.Returned {
	return remoting.Returned{
		Group: group, Topic: m.Topic, ID: m.MsgId, LogOffset: m.CommitLogOffset,
		Tries: int(m.ReconsumeTimes), Flag: m.Flag, Properties: m.GetProperties(), Body: m.Body,
	}
}

// firstRetryLevel is the delay level of the first retry. Each further retry is one level higher.
const firstRetryLevel = 3

// watched is a message in its handler. It is sent back if the handler takes too long.
type watched struct {
	timer *time.Timer // nil: no timeout
	state atomic.Int32
}

const (
	inHandler = iota
	returned
	handled
)

// watch sends a message back if its handler does not return in time. The queue then continues
// without it.
func (x *line) watch(m *primitive.MessageExt) *watched {
	w := &watched{}
	if x.config.Timeout <= 0 {
		return w
	}
	// The handler may change the fields of the message. Its properties have a lock.
	offset, id, position, tries, topic, body, flag := m.QueueOffset, m.MsgId, m.CommitLogOffset, m.ReconsumeTimes, m.Topic, m.Body, m.Flag
	w.timer = time.AfterFunc(x.config.Timeout, func() {
		copied := primitive.MessageExt{MsgId: id, CommitLogOffset: position, ReconsumeTimes: tries}
		copied.Topic, copied.Body, copied.Flag = topic, body, flag
		copied.WithProperties(m.GetProperties())
		if w.state.Load() != inHandler || x.sendBack(&copied, firstRetryLevel+int(copied.ReconsumeTimes)) != nil {
			return
		}
		x.config.Log.Warn("bluegreen: a handler takes too long; its message will be delivered again",
			"group", x.config.Group, "topic", copied.Topic, "message", copied.MsgId)
		if w.state.CompareAndSwap(inHandler, returned) {
			x.over(offset, true)
		}
	})
	return w
}

// stop ends the watch and reports whether the message was sent back.
func (w *watched) stop() bool {
	if w.timer == nil {
		return false
	}
	w.timer.Stop()
	return !w.state.CompareAndSwap(inHandler, handled)
}
