package rmq_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// seenMessage returns all values of a message and its context that a handler can read.
func seenMessage(ctx context.Context, m *primitive.MessageExt) string {
	of, _ := primitive.GetConsumerCtx(ctx)
	concurrently, _ := primitive.GetConcurrentlyCtx(ctx)
	properties := m.GetProperties()
	delete(properties, primitive.PropertyConsumeStartTime)
	delete(properties, primitive.PropertyMaxOffset) // depends on the time of the pull
	delete(properties, primitive.PropertyRetryTopic)
	var list []string
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		list = append(list, name+"="+properties[name])
	}
	return fmt.Sprintf("%s %d bytes of %q flag %d transaction %q batch %t queue %v; id %s / %s, size %d, offset %d, sys %d, born %d at %s, stored %d at %s, log %d, crc %d, tries %d, prepared %d; "+
		"%q; method %v, group %s, queue %v, messages %d, by %v",
		m.Topic, len(m.Body), m.Body[:3], m.Flag, m.TransactionId, m.Batch, m.Queue, m.MsgId, m.OffsetMsgId, m.StoreSize, m.QueueOffset, m.SysFlag,
		m.BornTimestamp, m.BornHost, m.StoreTimestamp, m.StoreHost, m.CommitLogOffset, m.BodyCRC, m.ReconsumeTimes, m.PreparedTransactionOffset,
		list, primitive.GetMethod(ctx), of.ConsumerGroup[:5], of.MQ, len(of.Msgs), concurrently.MQ)
}

// Handlers see the same values with both kinds of members: for plain, batched, compressed and
// tagged messages, and after a failure.
func TestHandlersSeeTheSame(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithDelayLevels(time.Millisecond, time.Millisecond, time.Millisecond))
	var mu sync.Mutex
	seen := map[string]map[string][]string{}
	for _, k := range kinds {
		group := "stock-push"
		if k.queueLock {
			group = "stock-lock"
		}
		s.CreateGroup(group)
		seen[k.name] = map[string][]string{}
		d := k.newDriverOf(t, rmq.New(newTracer(t, "mail")), rmq.Config{Group: group, NameServers: []string{s.NameServerAddr()}},
			func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
				mu.Lock()
				defer mu.Unlock()
				key := string(msgs[0].Body[:3])
				text := seenMessage(ctx, msgs[0])
				if msgs[0].ReconsumeTimes > 0 { // stored separately for each group
					text = fmt.Sprint(msgs[0].Topic, msgs[0].MsgId, msgs[0].ReconsumeTimes, msgs[0].GetKeys(), msgs[0].GetTags())
				}
				seen[k.name][key] = append(seen[k.name][key], text)
				if key == "bad" && msgs[0].ReconsumeTimes == 0 {
					return consumer.ConsumeRetryLater, nil
				}
				return consumer.ConsumeSuccess, nil
			})
		join(t, d, group, all)
	}
	p := newSender(t, s)
	send := func(msgs ...*primitive.Message) {
		t.Helper()
		if _, err := p.SendSync(t.Context(), msgs...); err != nil {
			t.Fatal(err)
		}
	}
	send(primitive.NewMessage("orders", []byte("one")))
	send(primitive.NewMessage("orders", []byte("bt1")), primitive.NewMessage("orders", []byte("bt2")).WithTag("in"))
	send(primitive.NewMessage("orders", []byte("big"+strings.Repeat("x", 10_000))).WithKeys([]string{"a", "b"}))
	send(primitive.NewMessage("orders", []byte("bad")).WithTag("red").WithKeys([]string{"k"}))
	for _, k := range kinds {
		eventually.True(t, "all handled by "+k.name, func() bool {
			mu.Lock()
			defer mu.Unlock()
			return len(seen[k.name]) == 5 && len(seen[k.name]["bad"]) == 2
		})
	}
	mu.Lock()
	defer mu.Unlock()
	for key, want := range seen["push"] {
		if got := seen["queue lock"][key]; !slices.Equal(got, want) {
			t.Errorf("%s:\n got %q\nwant %q", key, got, want)
		}
	}
}

// The user's interceptors and limiter are called for each handled message.
func TestInterceptors(t *testing.T) { withEach(t, testInterceptors) }

func testInterceptors(t *testing.T, k kind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	var mu sync.Mutex
	var order []string
	note := func(what string) {
		mu.Lock()
		defer mu.Unlock()
		order = append(order, what)
	}
	around := func(name string) primitive.Interceptor {
		return func(ctx context.Context, req, reply any, next primitive.Invoker) error {
			note("into " + name)
			err := next(ctx, req, reply)
			note(fmt.Sprint("out of ", name, " ", reply.(*consumer.ConsumeResultHolder).ConsumeResult))
			return err
		}
	}
	d := k.newDriver(t, s, func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		note("handler")
		return consumer.ConsumeSuccess, nil
	}, consumer.WithInterceptor(around("a"), around("b")), consumer.WithLimiter(func(topic string) { note("limit " + topic) }))
	m := join(t, d, "stock", marked("mine"))
	p := newSender(t, s)
	p.send(t, "mine", "order")
	eventually.True(t, "handled", func() bool { return m.Stats().Owned == 1 && m.Stats().InFlight == 0 })
	leave(t, m)
	want := []string{"limit orders", "into a", "into b", "handler", "out of b 0", "out of a 0"}
	if !slices.Equal(order, want) {
		t.Errorf("got %q, want %q", order, want)
	}
}

// Join returns an error with the name of each option that the client would refuse or that cannot be
// parsed.
func TestQueueLockRefuses(t *testing.T) {
	messages := rmq.New(newTracer(t, "mail"))
	for want, o := range map[string]consumer.Option{
		"PullBatchSize":         consumer.WithPullBatchSize(2000),
		"ConsumeGoroutineNums":  consumer.WithConsumeGoroutineNums(-1),
		"PullThresholdForQueue": consumer.WithPullThresholdForQueue(100_000),
		"PullInterval":          consumer.WithPullInterval(-time.Second),
		"ConsumeFromWhere":      consumer.WithConsumeFromWhere(7),
		"orderly":               consumer.WithConsumerOrder(true),
	} {
		c := options(o)
		c.QueueLock = true
		if _, err := messages.Driver(c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	at := options(consumer.WithConsumeFromWhere(consumer.ConsumeFromTimestamp))
	at.Options = append(at.Options, consumer.WithConsumeTimestamp("tomorrow"))
	at.QueueLock = true
	if _, err := messages.Driver(at); err == nil || !strings.Contains(err.Error(), "ConsumeTimestamp") {
		t.Errorf("got %v", err)
	}
}
