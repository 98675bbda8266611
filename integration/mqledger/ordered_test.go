package mqledger_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// orderChecker checks that each queue is handled in order, by one handler at a time.
type orderChecker struct {
	mu               sync.Mutex
	nextOffsets      [initialQueueCount]int64
	isHandlerRunning [initialQueueCount]bool
	countByColor     map[sdk.Color]int
}

func (s *orderChecker) newHandler(t *testing.T, c sdk.Color) rmq.Handler {
	return func(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		queue, offset := msgs[0].Queue.QueueId, msgs[0].QueueOffset
		s.mu.Lock()
		if s.isHandlerRunning[queue] || offset != s.nextOffsets[queue] {
			t.Errorf("%v begins message %d of queue %d; want %d, and another handler runs: %t", c, offset, queue, s.nextOffsets[queue], s.isHandlerRunning[queue])
		}
		s.isHandlerRunning[queue] = true
		s.mu.Unlock()
		time.Sleep(10 * time.Millisecond) // real clock: a slow handler, so that a backlog remains when queues move
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.isHandlerRunning[queue] = false; offset%20 == 7 && msgs[0].ReconsumeTimes == 0 {
			return consumer.SuspendCurrentQueueAMoment, nil
		}
		s.nextOffsets[queue] = offset + 1
		s.countByColor[c]++
		return consumer.ConsumeSuccess, nil
	}
}

func (s *orderChecker) handledCount(colors ...sdk.Color) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range colors {
		n += s.countByColor[c]
	}
	return n
}

// testOrderedConsumersKeepOrder checks the order of 500 messages through a migration, a release and
// an abort. The consumers use TLS.
func testOrderedConsumersKeepOrder(t *testing.T, names []string) {
	sub, rules, seen := mq.Subscription{Group: "ordered", Topic: "ordered"}, store.NewMemory(), &orderChecker{countByColor: map[sdk.Color]int{}}
	ctx, admin := t.Context(), newAdmin(t, names)
	operator := store.New(rules, store.WithSettle(0), store.WithQuiet(0), store.WithPoll(20*time.Millisecond))
	_, err := operator.Create(ctx, channelName, []string{serviceName})
	mustSucceed(t, errors.Join(err, operator.SetJitter(ctx, time.Millisecond), admin.EnsureTopic(ctx, sub.Topic, initialQueueCount), admin.EnsureGroup(ctx, sub.Group)))
	for _, c := range sdk.Colors {
		startOrderedConsumer(t, names, sub, c, rules, seen.newHandler(t, c))
	}
	desk, target := handover.New(operator, admin, handover.WithSettle(0), handover.WithPoll(20*time.Millisecond)), handover.Target{Channel: channelName}
	p, sent := startProducer(t, names, "ordered"), 0
	sendSome := func() {
		for range 50 {
			sendWithRetry(t, p, primitive.NewMessage(sub.Topic, []byte("order")))
			sent++
		}
	}
	after := func(_ any, err error) {
		t.Helper()
		mustSucceed(t, err)
		sendSome()
	}
	sendSome()
	after(desk.Prepare(ctx, target))
	after(desk.Commit(ctx, target))
	after(operator.Activate(ctx, channelName, sdk.Release{ID: "r1", Stable: sdk.Green}))
	after(operator.Close(ctx, channelName, sdk.Blue))
	drained := seen.handledCount(sdk.Blue)
	after(operator.Open(ctx, channelName, sdk.Blue))
	after(operator.Share(ctx, channelName, sdk.Both(50)))
	if seen.handledCount(sdk.Blue) != drained {
		t.Error("blue has handled messages before it was promoted")
	}
	after(operator.Promote(ctx, channelName, sdk.Blue))
	sendSome()
	eventually.True(t, "messages for blue", func() bool { return seen.handledCount(sdk.Blue) > drained })
	after(operator.Abort(ctx, channelName, sdk.Blue, false))
	eventually.True(t, "all are handled", func() bool { return seen.handledCount(sdk.Colors[:]...) >= sent })
	t.Logf("%d messages: %d by blue, %d by green", sent, seen.handledCount(sdk.Blue), seen.handledCount(sdk.Green))
}

// startOrderedConsumer starts a process and waits until it has reported its consumer.
func startOrderedConsumer(t *testing.T, names []string, sub mq.Subscription, c sdk.Color, rules *store.Memory, h rmq.Handler) {
	t.Helper()
	secure, err := rocketmq.Shared(t).ClientTLS()
	mustSucceed(t, err)
	client := sdktest.NewClient(t, sdk.Identity{Service: serviceName, Color: c}, rules, sdk.WithReporter(rules.Reporter()), sdk.WithJitter(shortJitter))
	d, err := rmq.New(tracing.New(client)).Driver(rmq.Config{Group: sub.Group, NameServers: names, Options: []consumer.Option{
		consumer.WithConsumerOrder(true), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset), rmq.WithTLS(secure),
	}})
	mustSucceed(t, err)
	mustSucceed(t, d.Subscribe(sub.Topic, consumer.MessageSelector{}, h))
	runner, err := d.Run(mq.Follow(client))
	mustSucceed(t, err)
	mustSucceed(t, runner.Ready(t.Context()))
	eventually.True(t, "the process reports its consumer", func() bool {
		reports, _ := store.New(rules).Agents(t.Context())
		return slices.ContainsFunc(reports, func(r sdk.Report) bool { return r.Identity.Color == c && len(r.Messages.Consumers) > 0 })
	})
}
