package rmq_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	rocketmqclient "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// sendToQueue sends messages to one queue of the topic orders.
func sendToQueue(t *testing.T, s *rocketmq.Server, queue int, bodies ...string) {
	t.Helper()
	p, err := rocketmqclient.NewProducer(producer.WithNsResolver(primitive.NewPassthroughResolver([]string{s.NameServerAddr()})),
		producer.WithGroupName("senders"), producer.WithInstanceName(fmt.Sprint("sender", senderCounter.Add(1))),
		producer.WithQueueSelector(producer.NewManualQueueSelector()))
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = p.Shutdown() }()
	for _, b := range bodies {
		msg := primitive.NewMessage("orders", []byte(b))
		msg.Queue = &primitive.MessageQueue{Topic: "orders", BrokerName: rocketmq.BrokerName, QueueId: queue}
		if _, err := p.SendSync(context.Background(), msg); err != nil {
			t.Fatal(err)
		}
	}
}

// The next member handles messages that were fetched but not begun. So Leave only takes as long as
// the running handlers, regardless of the number of messages in memory.
func TestLeaveReturnsUnstartedMessages(t *testing.T) {
	forEachMemberKind(t, testLeaveReturnsUnstartedMessages)
}

func testLeaveReturnsUnstartedMessages(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	newSender(t, s).send(t, "", numberedBodies("order", 30)...)
	entered, proceed := make(chan struct{}, 30), make(chan struct{})
	first := &messageRecorder{}
	d := k.newDriver(t, s, func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		entered <- struct{}{}
		<-proceed
		return first.handle(ctx, msgs...)
	}, consumer.WithConsumeGoroutineNums(3))
	m := join(t, d, "stock", ownsAllMessages)
	for range 3 {
		<-entered
	}
	left := make(chan error)
	go func() { left <- m.Leave(context.Background()) }()
	eventually.True(t, "the gate is closed", func() bool { return rmq.IsLeaving(m) })
	close(proceed)
	if err := <-left; err != nil {
		t.Fatal(err)
	}
	if _, n := first.count(); n != 3 {
		t.Errorf("%d handled by who left, want the three that had begun", n)
	}
	if got := sumOffsets(s.Offsets("stock"), "orders"); got != 3 {
		t.Errorf("committed up to %d, want 3", got)
	}
	rest := &messageRecorder{}
	join(t, k.newDriver(t, s, rest.handle), "stock", ownsAllMessages)
	eventually.True(t, "the rest at the next member", func() bool { n, _ := rest.count(); return n == 27 })
	if _, n := rest.count(); n != 27 {
		t.Errorf("%d handled by the next member, want 27", n)
	}
}

// A join that fails begins no message, because nothing would wait for its handler.
func TestFailedJoinStartsNoHandler(t *testing.T) { forEachMemberKind(t, testFailedJoinStartsNoHandler) }

func testFailedJoinStartsNoHandler(t *testing.T, k memberKind) {
	s, box := rocketmq.RunT(t, rocketmq.WithBrokers(2), rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock")), &messageRecorder{}
	newSender(t, s).send(t, "", numberedBodies("order", 2)...)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var isPulled atomic.Bool
	var checks atomic.Int64
	s.Control(rocketmq.AnyRequest, func(r rocketmq.Request) rocketmq.Verdict {
		if r.Code == rocketmq.MemberList && isPulled.Load() && checks.Add(1) == 10 {
			cancel()
		}
		return rocketmq.Verdict{Refuse: r.Code == rocketmq.Heartbeat && r.Conn.Broker == "broker-b", Code: remoting.CodeSystemBusy}
	})
	_, err := k.newDriver(t, s, box.handle).Join(ctx, "stock", func(context.Context, string, mq.Stamp) (bool, error) {
		isPulled.Store(true)
		return true, nil
	})
	if n, _ := box.count(); err == nil || n > 0 {
		t.Errorf("got %v and %d handled messages, want an error and none", err, n)
	}
}

// After another member has taken some queues, Leave still confirms the offsets of the others.
func TestLeaveAfterAnotherJoined(t *testing.T) { forEachMemberKind(t, testLeaveAfterAnotherJoined) }

func testLeaveAfterAnotherJoined(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
	b := newCallLog()
	const first, second = 1, 2
	a := join(t, k.newDriver(t, s, b.handler(func() int { return first })), "stock", ownsAllMessages)
	for q := range 4 {
		sendToQueue(t, s, q, numberedBodies(fmt.Sprint("queue", q, "-"), 5)...)
	}
	eventually.True(t, "20 handled", func() bool { return b.countByMember(first) == 20 && a.Stats().InFlight == 0 })
	other := join(t, k.newDriver(t, s, b.handler(func() int { return second })), "stock", ownsAllMessages)
	// One at a time, so that no message is in transit when the first member leaves.
	for sent := 20; b.countByMember(second) == 0; sent++ {
		sendToQueue(t, s, sent%4, fmt.Sprint("more", sent))
		eventually.True(t, "handled", func() bool { return b.countDistinct() == sent+1 })
	}
	b.leave(t, s, first, a)
	before := b.countDistinct()
	for q := range 4 {
		sendToQueue(t, s, q, fmt.Sprint("last", q))
	}
	eventually.True(t, "all queues at the second", func() bool { return b.countDistinct() == before+4 })
	leave(t, other)
	if _, leaves, which := b.countRepeated(); leaves > 0 {
		t.Errorf("%d messages handled again after a leave: %q", leaves, which)
	}
}

// The next member handles messages that arrive while a member leaves, even if that member does not
// wait for its handlers.
func TestNoHandlerStartsAfterLeaveBegins(t *testing.T) {
	forEachMemberKind(t, testNoHandlerStartsAfterLeaveBegins)
}

func testNoHandlerStartsAfterLeaveBegins(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 2), rocketmq.WithGroup("stock"))
	sendToQueue(t, s, 0, "slow")
	entered, proceed := make(chan struct{}), make(chan struct{})
	first := &messageRecorder{}
	d := k.newDriver(t, s, func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		close(entered)
		<-proceed
		return first.handle(ctx, msgs...)
	})
	m, err := d.Join(t.Context(), "stock", ownsAllMessages)
	if err != nil {
		t.Fatal(err)
	}
	<-entered
	ctx, cancel := context.WithCancel(t.Context())
	left := make(chan error)
	go func() { left <- m.Leave(ctx) }()
	eventually.True(t, "the gate is closed", func() bool { return rmq.IsLeaving(m) })
	sendToQueue(t, s, 1, numberedBodies("late", 5)...)
	s.StepClock(30e9) // ends long polls, because an empty poll would advance offsets
	cancel()
	if err := <-left; err == nil {
		t.Error("left in time, with a handler that runs")
	}
	second := &messageRecorder{}
	join(t, k.newDriver(t, s, second.handle), "stock", ownsAllMessages)
	eventually.True(t, "all at the next member", func() bool { n, _ := second.count(); return n == 6 })
	close(proceed)
	eventually.True(t, "no handler", func() bool { return m.Stats().InFlight == 0 })
	if !slices.Contains(second.bodiesInOrder, "slow") {
		t.Error("what was not confirmed did not come again")
	}
}
