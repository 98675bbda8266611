package rmqwire

import (
	"strconv"
	"time"
)

// storeOrDelay stores a message in its queue, or among the delayed messages if it has a delay
// level.
func (b *Broker) storeOrDelay(m *message) {
	level, _ := strconv.Atoi(m.properties.get(propDelay))
	if level = min(level, len(b.opts.Delays)); level <= 0 {
		b.storeMessage(m)
		return
	}
	m.properties = m.properties.withProperty(propRealTopic, m.topic).withProperty(propRealQueue, strconv.Itoa(m.queue)).
		withProperty(propDelay, strconv.Itoa(level))
	m.topic, m.queue = scheduleTopic, level-1
	b.storeMessage(m)
	b.scheduleWork()
}

// storeInOriginalQueue stores a copy of a delayed message or a half message in its original queue.
func (b *Broker) storeInOriginalQueue(waiting *message) {
	m := *waiting
	m.topic = m.properties.get(propRealTopic)
	m.queue, _ = strconv.Atoi(m.properties.get(propRealQueue))
	if b.topics[m.topic] == nil {
		return // the topic was deleted in the meantime
	}
	b.storeMessage(&m)
}

// dueTime returns the time that is the given duration after stored. If stored is later than now,
// because the clock was set back, it returns now, as a real broker does.
func dueTime(stored int64, after time.Duration, now time.Time) time.Time {
	if at := time.UnixMilli(stored); !at.After(now) {
		return at.Add(after)
	}
	return now
}

// nextDelayedMessage returns the first message of a delay level that has not been delivered, and the time
// at which it is due. Messages of a level are delivered in their order.
func (b *Broker) nextDelayedMessage(level int, now time.Time) (*message, time.Time) {
	q := b.topics[scheduleTopic].getOrCreateQueue(level)
	if b.deliveredByDelayLevel[level] == q.endOffset() {
		return nil, time.Time{}
	}
	m := q.messages[b.deliveredByDelayLevel[level]-q.firstOffset]
	return m, dueTime(m.storeTimestamp, b.opts.Delays[min(level, len(b.opts.Delays)-1)], now)
}

// runScheduledWork delivers the delayed messages that are due and checks open transactions.
func (b *Broker) runScheduledWork() {
	now := b.clock.now()
	for level := range b.deliveredByDelayLevel {
		for {
			m, at := b.nextDelayedMessage(level, now)
			if m == nil || at.After(now) {
				break
			}
			b.deliveredByDelayLevel[level]++
			b.storeInOriginalQueue(m)
		}
	}
	b.checkOpenTransactions(now)
}

// scheduleWork schedules the next call of work for the time at which something is due.
func (b *Broker) scheduleWork() {
	now := b.clock.now()
	var next time.Time
	sooner := func(at time.Time) {
		if next.IsZero() || at.Before(next) {
			next = at
		}
	}
	for level := range b.deliveredByDelayLevel {
		if m, at := b.nextDelayedMessage(level, now); m != nil {
			sooner(at)
		}
	}
	for _, h := range b.halfMessages {
		sooner(h.nextCheckAt)
	}
	if next.IsZero() || !b.nextWorkAt.IsZero() && !next.Before(b.nextWorkAt) {
		return
	}
	b.nextWorkAt = next
	b.clock.schedule(next, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		if !b.nextWorkAt.After(b.clock.now()) {
			b.nextWorkAt = time.Time{}
		}
		b.runScheduledWork()
		b.scheduleWork()
	})
}

// StepClock moves the broker's clock forward, or back if d is negative.
func (b *Broker) StepClock(d time.Duration) {
	b.clock.advance(d)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.runScheduledWork()
	b.scheduleWork()
}
