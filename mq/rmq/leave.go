package rmq

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

const (
	// drainPoll is the interval at which a leaving member checks whether it is done.
	drainPoll = 5 * time.Millisecond
	// dropPause gives the client's own commits time to arrive at the broker before the final ones.
	// The client sends them without waiting for an answer, and their offsets may be wrong.
	dropPause = 10 * time.Millisecond
	// handOver is how long the client may take to pass on the messages that filter has returned. It
	// normally takes microseconds. If the client waits for free space, giving up the queue early
	// does no harm.
	handOver = time.Second
	// stall is the maximum time without progress after the last handler has ended. The client sends
	// a failed message back within 3 s, and tries again after 5 s.
	stall = 15 * time.Second
)

// errStalled means that the client does not complete messages that were handled.
var errStalled = errors.New("messages were handled and not confirmed")

// Leave implements [mq.Member].
func (m *member) Leave(ctx context.Context) error { return m.leaveOnce(ctx, m.leave) }

// leave ends the membership without repeating messages and without a crash of the client:
//
//  1. The gate closes. Messages that are pulled from now on do not reach the client. Messages that
//     the client already has are parked if their offset is above the highest one that the handler
//     has received.
//  2. leave waits until all handlers have ended and the client has completed all messages up to
//     that offset.
//  3. The member gives up its queues, as in a rebalance that assigns none to it. The client then
//     commits offsets without waiting for an answer, and they may be wrong, because it forgets
//     offsets when it loses another queue. This step is necessary: at Shutdown, the client closes
//     the channels of the queues that it still has, and a message that arrives at a closed channel
//     ends the process.
//  4. leave commits the correct offsets and checks that the broker has stored them.
//  5. Heartbeats stop. Shutdown closes the connection, which ends the membership. A new member
//     must not share queues with one that has left. Parked messages and messages that wait at the
//     gate are dropped; the next member reads them again.
func (m *member) leave(ctx context.Context) error {
	m.consumer.Suspend()
	m.gate()
	err := m.awaitCommitted(ctx)
	offsets := m.offsets()
	m.drop()
	if ctx.Err() == nil {
		err = errors.Join(err, m.commit(ctx, offsets))
	}
	m.consumer.silence()
	err = errors.Join(err, m.consumer.Shutdown())
	close(m.released)
	if err == nil { // otherwise the brokers may be unreachable
		err = m.driver.await(ctx, &m.membership, false)
	}
	return err
}

func (m *member) gate() {
	m.mu.Lock()
	m.gated = true
	m.mu.Unlock()
	m.stop()
}

func (m *member) drop() {
	m.mu.Lock()
	m.dropping = true
	m.mu.Unlock()
	m.consumer.Rebalance()
	pause := time.NewTimer(dropPause)
	<-pause.C
}

// awaitCommitted waits until all messages that the handler has received are completed.
func (m *member) awaitCommitted(ctx context.Context) error {
	tick := time.NewTicker(drainPoll)
	defer tick.Stop()
	begin := time.Now()
	since, before := begin, int64(-1)
	for {
		if ctx.Err() != nil {
			return fmt.Errorf("%d handlers still run: %w", m.inFlight.Load(), ctx.Err())
		}
		busy := m.inFlight.Load() > 0
		open, sum := m.describeUncommitted(time.Since(begin) < handOver)
		if !busy && open == "" {
			return nil
		}
		if busy || sum != before {
			since, before = time.Now(), sum
		}
		if time.Since(since) > stall {
			return fmt.Errorf("%w: %s", errStalled, open)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// describeUncommitted returns a description of one queue that still has messages in work, and the sum of all
// offsets, which shows progress.
func (m *member) describeUncommitted(handingOver bool) (open string, sum int64) {
	for name, o := range m.offsets() {
		sum += o.next
		if o.next <= o.started || handingOver && o.coming {
			open = fmt.Sprintf("queue %d of %s on %s: begun up to %d, done up to %d", name.QueueId, name.Topic, name.BrokerName, o.started, o.next)
		}
	}
	return open, sum
}

// offset is the progress of a queue after the gate has closed.
type offset struct {
	next    int64 // all messages before it are completed
	started int64 // highest offset that the handler has received
	coming  bool  // filter has returned messages that are not in the client's memory yet
	silent  bool  // no message was pulled
}

// offsets returns the progress of the queues that the client has. Other queues already belong to
// another member.
//
// The client also advances past messages that the broker filters out, which no pull shows. So the
// client's offset applies if it is higher and the client has no messages of the queue in memory. It
// then belongs to a pull after those known here, because each pull waits for the one before.
func (m *member) offsets() map[primitive.MessageQueue]offset {
	all, pulls := map[primitive.MessageQueue]offset{}, m.pulls()
	// Read after pulls: messages that were begun there and are missing here are completed.
	for name, in := range m.consumer.progress() {
		p, came := pulls[name]
		o := offset{next: in.done, started: -1, silent: !came}
		if came {
			o = offset{next: max(p.begun+1, p.first), started: p.started, coming: in.count == 0 && p.begun < p.last}
		}
		switch {
		case in.count > 0:
			o.next = in.lowest
		case !o.coming:
			o.next = max(o.next, in.done)
		}
		if came || o.next > 0 {
			all[name] = o
		}
	}
	return all
}

// pulls returns a copy of the newest pull of each queue that the client has.
func (m *member) pulls() map[primitive.MessageQueue]pull {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := map[primitive.MessageQueue]pull{}
	for name, q := range m.queues {
		if q.now != nil {
			all[name] = *q.now
		}
	}
	return all
}

// commit commits the offset of each queue and checks that the broker has stored it.
func (m *member) commit(ctx context.Context, offsets map[primitive.MessageQueue]offset) error {
	var failed error
	for name, o := range offsets {
		q := remoting.Queue{Topic: name.Topic, Broker: name.BrokerName, ID: name.QueueId}
		if o.silent { // another member may have had the queue in the meantime
			if got, ok, err := m.driver.cluster.QueryOffset(ctx, m.group, q); err != nil || ok && got >= o.next {
				failed = errors.Join(failed, err)
				continue
			}
		}
		failed = errors.Join(failed, m.commitQueue(ctx, q, o.next))
	}
	return failed
}

func (m *member) commitQueue(ctx context.Context, q remoting.Queue, next int64) error {
	cluster := m.driver.cluster
	for range 3 { // the client's own commit may have overwritten the offset
		if err := cluster.CommitOffset(ctx, m.group, q, next); err != nil {
			return err
		}
		if got, ok, err := cluster.QueryOffset(ctx, m.group, q); err != nil || ok && got == next {
			return err
		}
	}
	return fmt.Errorf("offset %d of queue %d of %s does not stay committed", next, q.ID, q.Topic)
}
