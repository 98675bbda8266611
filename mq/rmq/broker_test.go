package rmq_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	rocketmqclient "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// handledMessage contains the values that a handler saw for one message.
type handledMessage struct {
	epoch, sendForm, decisions string
	span                       trace.SpanContext
}

// inbox contains the messages handled since the last call of reset.
type inbox struct {
	mu       sync.Mutex
	messages []handledMessage
}

func (b *inbox) add(h handledMessage) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.messages = append(b.messages, h)
}

func (b *inbox) list() []handledMessage {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.messages
}

func (b *inbox) reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.messages = nil
}

// committingListener is a transaction listener that commits.
type committingListener struct{}

func (committingListener) ExecuteLocalTransaction(*primitive.Message) primitive.LocalTransactionState {
	return primitive.CommitMessageState
}

func (committingListener) CheckLocalTransaction(*primitive.MessageExt) primitive.LocalTransactionState {
	return primitive.CommitMessageState
}

// With the real client, all forms of sending deliver the request's corrected decisions and its
// trace to the handler.
func TestAllSendFormsDeliverDecisionsAndTrace(t *testing.T) {
	t.Parallel()
	server := rocketmq.RunT(t, rocketmq.WithTopic("orders", 2), rocketmq.WithGroup("stock"),
		rocketmq.WithDelayLevels(time.Millisecond, time.Millisecond, 10*time.Millisecond))
	names := primitive.NewPassthroughResolver([]string{server.NameServerAddr()})

	receiver := rmq.New(newTracer(t, "mail", channel("a", 0, "stock")), rmq.WithPropagator(standardPropagator))
	box := &inbox{}
	c, err := rocketmqclient.NewPushConsumer(consumer.WithNsResolver(names), consumer.WithGroupName("stock"),
		consumer.WithInstance("receiver"), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset), consumer.WithConsumeTimeout(time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	err = c.Subscribe("orders", consumer.MessageSelector{}, func(ctx context.Context, all ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range all {
			ctx, trail := receiver.Receive(ctx, &m.Message)
			box.add(handledMessage{
				m.GetProperty(mq.KeyEpoch), m.GetProperty(tracing.Key), trail.Text(), trace.SpanContextFromContext(ctx),
			})
		}
		return consumer.ConsumeSuccess, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Shutdown() }()

	tracer := newTracer(t, "web", channel("a", 50, "stock"))
	sender := rmq.New(tracer, withHistory(history(t, historyWithOneEpoch)), rmq.WithPropagator(standardPropagator))
	ctx, _ := tracer.Receive(tracedContext(t.Context(), 7), "#7~a:b:16", true)
	for _, form := range sendForms {
		t.Run(form.name, func(t *testing.T) {
			box.reset()
			p := startProducers(t, sender, names, form.name)
			if err := form.send(ctx, p); err != nil && !strings.HasPrefix(form.call, "request") {
				t.Fatal(err) // a request gets no reply and times out
			}
			eventually.True(t, fmt.Sprintf("%d messages", form.messages), func() bool { return len(box.list()) >= form.messages })
			for _, got := range box.list() {
				if got.epoch != "1.aaaaaaaa" || got.sendForm != "#7~a:b:16" || got.decisions != "#7~a:g:17" {
					t.Errorf("epoch %q, sent as %q, holds %q", got.epoch, got.sendForm, got.decisions)
				}
				if got.span.TraceID() != (trace.TraceID{1, 2, 3, 7}) || got.span.SpanID() != (trace.SpanID{7}) {
					t.Errorf("the handler is in trace %v, below span %v", got.span.TraceID(), got.span.SpanID())
				}
			}
		})
	}
	if got, want := receiver.Stats().Corrected, int64(len(server.Messages("orders"))); got != want {
		t.Errorf("%d corrected of %d messages stored", got, want)
	}
}

// startProducers starts a plain producer and a transaction producer, both wrapped. Each has its own
// client.
func startProducers(t *testing.T, m *rmq.Messages, names primitive.NsResolver, form string) producers {
	t.Helper()
	options := func(kind string) []producer.Option {
		return []producer.Option{producer.WithNsResolver(names), producer.WithGroupName(kind), producer.WithInstanceName(kind + form)}
	}
	plain, err := rocketmqclient.NewProducer(options("plain")...)
	if err != nil {
		t.Fatal(err)
	}
	transaction, err := rocketmqclient.NewTransactionProducer(committingListener{}, options("transaction")...)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range []interface{ Start() error }{plain, transaction} {
		if err := p.Start(); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		_ = plain.Shutdown()
		_ = transaction.Shutdown()
	})
	return producers{m.Producer(plain), m.TransactionProducer(transaction)}
}
