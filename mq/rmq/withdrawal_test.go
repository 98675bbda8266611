package rmq_test

import (
	"context"
	"slices"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// No result of a handler counts after the deadline: it neither confirms a message nor uses up its retries.
func TestAbandonedMessagesComeAgain(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name             string
		isOrdered, hangs bool
		result           consumer.ConsumeResult
	}{
		{"hangs", false, true, consumer.ConsumeSuccess},
		{"claims success", false, false, consumer.ConsumeSuccess},
		{"fails", false, false, consumer.ConsumeRetryLater},
		{"ordered hangs", true, true, consumer.ConsumeSuccess},
		{"ordered claims success", true, false, consumer.ConsumeSuccess},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			s, k := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock")), memberKind{usesQueueLock: true}
			want := numberedBodies("order", 3)
			sendToQueue(t, s, 0, want...)
			tracer := newTracerWithIdentity(t, sdk.Identity{Service: "stock", Color: sdk.Blue}, channel("a", 50, "stock"))
			options := []consumer.Option{consumer.WithConsumerOrder(tt.isOrdered), consumer.WithMaxReconsumeTimes(0)}
			entered, cancelled := make(chan struct{}, 3), make(chan struct{}, 3)
			config := rmq.Config{Group: "stock", NameServers: []string{s.NameServerAddr()}, Options: options}
			m, err := k.newDriverWithConfig(t, rmq.New(tracer), config, func(ctx context.Context, _ ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
				entered <- struct{}{}
				<-ctx.Done()
				if cancelled <- struct{}{}; tt.hangs {
					<-t.Context().Done()
				}
				return tt.result, nil
			}).Join(t.Context(), "stock", ownsAllMessages)
			if err != nil {
				t.Fatal(err)
			}
			eventually.Received(t, "the first call", entered)
			sdktest.Withdraw(t, tracer.Client(), 0)
			eventually.Received(t, "the end of its context", cancelled)
			_ = m.Leave(t.Context()) // fails if a handler still runs
			next := &messageRecorder{}
			join(t, k.newDriver(t, s, next.handle, options...), "stock", ownsAllMessages)
			eventually.True(t, "all messages at the next member", func() bool { n, _ := next.count(); return n == len(want) })
			if tt.isOrdered && !slices.Equal(next.bodiesInOrder, want) {
				t.Errorf("got %q, want %q", next.bodiesInOrder, want)
			}
		})
	}
}

func TestJoinWithoutNameServerUsesLastRoute(t *testing.T) {
	t.Parallel()
	s, box := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock")), &messageRecorder{}
	d := memberKind{}.newDriver(t, s, box.handle)
	leave(t, join(t, d, "stock", ownsAllMessages))
	sendToQueue(t, s, 0, "order")
	s.Control(rocketmq.AnyRequest, func(r rocketmq.Request) rocketmq.Verdict {
		return rocketmq.Verdict{Refuse: int(r.Code) == remoting.ReqGetRoute, Code: remoting.CodeSystemBusy}
	})
	join(t, d, "stock", ownsAllMessages)
	eventually.True(t, "the message is handled", func() bool { n, _ := box.count(); return n == 1 })
}
