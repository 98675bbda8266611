package rmq_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	rocketmqclient "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// app implements [rmq.App], as the result of bluegreen.Start does.
type app struct{ tracer *tracing.Tracer }

func (a app) Tracer() *tracing.Tracer { return a.tracer }

// A message continues the request that sent it, with one changed line on each side.
func TestMessageContinuesTheSendersRequest(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	names := []string{s.NameServerAddr()}
	a := app{newTracer(t, "web", channel("checkout", 100, "order"))}
	handled := make(chan string, 1)
	c, err := rmq.NewPushConsumer(a, consumer.WithNameServer(names), consumer.WithGroupName("stock"), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Ready(t.Context()); err == nil || !strings.Contains(err.Error(), "stock") {
		t.Errorf("Ready before Start: %v, want an error that names the group", err)
	}
	if err := c.Subscribe("orders", consumer.MessageSelector{}, func(ctx context.Context, _ ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		handled <- tracing.FromContext(ctx).Text()
		return consumer.ConsumeSuccess, nil
	}); err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	if err := c.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	runner := c.Runner()
	if err := c.Start(); err != nil || c.Runner() != runner {
		t.Errorf("second Start: %v, it has another runner: %v", err, c.Runner() != runner)
	}
	plain, err := rocketmqclient.NewProducer(producer.WithNameServer(names), producer.WithGroupName("web"))
	if err != nil {
		t.Fatal(err)
	}
	if err := plain.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = plain.Shutdown() })
	ctx, _ := a.tracer.Receive(t.Context(), "#4711~checkout:b:1", true)
	if _, err := rmq.Producer(a, plain).SendSync(ctx, primitive.NewMessage("orders", []byte("1"))); err != nil {
		t.Fatal(err)
	}
	if got := eventually.Received(t, "the message", handled); !strings.HasPrefix(got, "#4711~checkout:b:") {
		t.Errorf("handled in the request %q, want that of the sender", got)
	}
}

func TestNewPushConsumerErrors(t *testing.T) {
	t.Setenv("NAMESRV_ADDR", "")
	a := app{newTracer(t, "web")}
	for _, c := range []struct {
		name string
		opts []consumer.Option
		want string
	}{
		{"no group", []consumer.Option{consumer.WithNameServer([]string{"127.0.0.1:1"})}, "group"},
		{"no name server", []consumer.Option{consumer.WithGroupName("stock")}, "name server"},
		{"nil", []consumer.Option{nil}, "nil"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if _, err := rmq.NewPushConsumer(a, c.opts...); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("error %v, want one with %q", err, c.want)
			}
		})
	}
}

// startConsumer starts a consumer of the group stock in a new process.
func startConsumer(t *testing.T, s *rocketmq.Server, h rmq.Handler, opts ...consumer.Option) app {
	t.Helper()
	a := app{newTracer(t, "mail")}
	c, err := rmq.NewPushConsumer(a, append(opts, consumer.WithNameServer([]string{s.NameServerAddr()}), consumer.WithGroupName("stock"),
		consumer.WithInstance("own"), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))...)
	if err == nil {
		err = errors.Join(c.Subscribe("orders", consumer.MessageSelector{}, h), c.Start(), c.Ready(t.Context()))
	}
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// Consumers lock their queues by default. A group changes to queue locks and back under load, one
// process at a time. Both kinds of members get messages, and none is lost.
func TestConsumersLockQueuesByDefault(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
	b := newCallLog()
	sent, stop := startLoad(t, s)
	var previous app
	for i, opts := range [][]consumer.Option{{rmq.WithoutQueueLock()}, nil, {rmq.WithoutQueueLock()}} {
		next := startConsumer(t, s, b.handler(func() int { return i }), opts...)
		eventually.True(t, "messages for the new member", func() bool { return b.countByMember(i) >= 10 })
		if i > 0 {
			before := b.countByMember(i - 1)
			eventually.True(t, "messages for the old member", func() bool { return b.countByMember(i-1) >= before+10 })
			if err := previous.tracer.Client().Shutdown(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if got, want := len(s.Locks("stock")) > 0, opts == nil; got != want {
			t.Errorf("member %d holds locks: %t, want %t", i, got, want)
		}
		previous = next
	}
	stop()
	eventually.True(t, "all are handled", func() bool { return b.countDistinct() == *sent })
}

func TestWithoutBrokerFilter(t *testing.T) {
	for want, o := range map[bool]consumer.Option{true: rmq.WithoutBrokerFilter(), false: consumer.WithInstance("own")} {
		c, err := rmq.NewPushConsumer(app{newTracer(t, "web")}, o, rmq.WithoutQueueLock(), consumer.WithGroupName("stock"), consumer.WithNameServer([]string{"127.0.0.1:1"}))
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Config().NoBrokerFilter; got != want {
			t.Errorf("NoBrokerFilter is %t, want %t", got, want)
		}
	}
}
