package rmq_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	rocketmqclient "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// ownsAllMessages is a judge that owns every message.
func ownsAllMessages(context.Context, string, mq.Stamp) (bool, error) { return true, nil }

// ownsMessagesWithDecisions returns a judge that owns the messages with the given decisions.
func ownsMessagesWithDecisions(text string) mq.Judge {
	return func(_ context.Context, _ string, s mq.Stamp) (bool, error) { return s.Text == text, nil }
}

// messageRecorder records the bodies of the messages that a handler received, in order.
type messageRecorder struct {
	mu            sync.Mutex
	countsByBody  map[string]int
	bodiesInOrder []string
}

func (l *messageRecorder) handle(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.countsByBody == nil {
		l.countsByBody = map[string]int{}
	}
	for _, m := range msgs {
		l.countsByBody[string(m.Body)]++
		l.bodiesInOrder = append(l.bodiesInOrder, string(m.Body))
	}
	return consumer.ConsumeSuccess, nil
}

func (l *messageRecorder) count() (different, handled int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.countsByBody), len(l.bodiesInOrder)
}

// memberKind is one of the two kinds of members.
type memberKind struct {
	name          string
	usesQueueLock bool
}

var memberKinds = []memberKind{{name: "no lock"}, {"queue lock", true}}

// forEachMemberKind runs a test for each kind of member, in parallel with other tests.
func forEachMemberKind(t *testing.T, test func(*testing.T, memberKind)) {
	t.Parallel()
	for _, k := range memberKinds {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			test(t, k)
		})
	}
}

// newDriver returns a driver of the group stock for the topic orders.
func (k memberKind) newDriver(t *testing.T, s *rocketmq.Server, h rmq.Handler, options ...consumer.Option) *rmq.Driver {
	t.Helper()
	return k.newDriverWithConfig(t, rmq.New(newTracer(t, "mail")), rmq.Config{Group: "stock", NameServers: []string{s.NameServerAddr()}, Options: options}, h)
}

func (k memberKind) newDriverWithConfig(t *testing.T, m *rmq.Messages, c rmq.Config, h rmq.Handler) *rmq.Driver {
	t.Helper()
	// The group is new. By default it would begin at the end of the queue and could miss messages
	// that are sent while it looks up that offset.
	c.Options = append([]consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)}, c.Options...)
	c.QueueLock = k.usesQueueLock
	d, err := m.Driver(c)
	if err != nil {
		t.Fatal(err)
	}
	rmq.ShortenRetryDelay(d)
	t.Cleanup(func() { _ = d.Close() })
	if err := d.Subscribe("orders", consumer.MessageSelector{}, h); err != nil {
		t.Fatal(err)
	}
	return d
}

func join(t *testing.T, d *rmq.Driver, group string, judge mq.Judge) mq.Member {
	t.Helper()
	m, err := d.Join(t.Context(), group, judge)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { leave(t, m) })
	return m
}

// leave ends a membership with a sufficient timeout.
func leave(t *testing.T, m mq.Member) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
	defer cancel()
	if err := m.Leave(ctx); err != nil {
		t.Error(err)
	}
}

// sender sends messages to the topic orders.
type sender struct{ rocketmqclient.Producer }

var senderCounter atomic.Int64

func newSender(t *testing.T, s *rocketmq.Server) sender {
	t.Helper()
	p, err := rocketmqclient.NewProducer(producer.WithNsResolver(primitive.NewPassthroughResolver([]string{s.NameServerAddr()})),
		producer.WithSendMsgTimeout(eventually.Limit), producer.WithGroupName("senders"), producer.WithInstanceName(fmt.Sprint("sender", senderCounter.Add(1))))
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Shutdown() })
	return sender{p}
}

// send sends messages with the given bodies and decisions.
func (s sender) send(t *testing.T, text string, bodies ...string) {
	t.Helper()
	for _, b := range bodies {
		msg := primitive.NewMessage("orders", []byte(b))
		if text != "" {
			msg.WithProperty(tracing.Key, text)
		}
		if _, err := s.SendSync(context.Background(), msg); err != nil {
			t.Errorf("send %s: %v", b, err)
		}
	}
}

func numberedBodies(prefix string, n int) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprint(prefix, i))
	}
	return all
}

// sumOffsets returns the sum of a topic's offsets. It ignores the -1 that the client's consumer commits
// for queues without a known offset.
func sumOffsets(offsets map[rocketmq.Queue]int64, topic string) (sum int64) {
	for q, n := range offsets {
		if q.Topic == topic && n > 0 {
			sum += n
		}
	}
	return sum
}
