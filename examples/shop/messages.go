package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// Each placed order is a message. Every subscriber receives it once:
//
//	order ─── orders-placed ─┬─ inventory      in the channel: one group for each colour in addition to the base
//	                         │                 group, after the consumer group migration
//	plain ─┘                 ├─ notification   in the channel
//	                         └─ analytics      outside the channel, with a base group only
const (
	ordersTopic     = "orders-placed"
	orderQueueCount = 8
	sendTimeout     = 5 * time.Second
	sendAttempts    = 5
	sendRetryDelay  = 100 * time.Millisecond
	producerRetries = 2
)

// analytics only receives messages and serves no calls.
const analytics = "analytics"

// subscribers lists all services that receive the messages.
var subscribers = []string{"inventory", "notification", analytics}

// prepareMessages creates the topic and one group for each subscriber.
func prepareMessages(ctx context.Context, admin *rmq.Admin) error {
	if err := admin.EnsureTopic(ctx, ordersTopic, orderQueueCount); err != nil {
		return err
	}
	for _, s := range subscribers {
		if err := admin.EnsureGroup(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// migrateConsumerGroups migrates the subscribers in the shop's channel to one group for each colour, while
// messages are sent. `bluegreen mq prepare shop` and `bluegreen mq commit shop` do the same.
func migrateConsumerGroups(ctx context.Context, rules handover.Estate, brokers handover.Broker, tell func(handover.Event)) error {
	h := handover.New(rules, brokers, handover.WithTimeout(waitTimeout), handover.WithPoll(operatorPollInterval), handover.WithObserver(tell))
	channel := handover.Target{Channel: shopChannel}
	if _, err := h.Prepare(ctx, channel); err != nil {
		return err
	}
	_, err := h.Commit(ctx, channel)
	return err
}

// messaging contains the RocketMQ producer of a process. The zero value has none.
type messaging struct {
	orderSender *orderSender // only in the service order
}

// installMessages adds the producer or consumer of placed orders to a service. The SDK needs one
// line for each; the other lines belong to the RocketMQ client.
func installMessages(ctx context.Context, l *sdkRuntime, spec childSpec, report *reporter) (m messaging, err error) {
	if spec.Service != "order" && !slices.Contains(subscribers, spec.Service) {
		return m, nil
	}
	reduceRocketMQLogging()
	if spec.Service == "order" {
		p, err := newProducer(spec)
		if err != nil {
			return m, err
		}
		l.onShutdown("rocketmq", func(context.Context) error { return p.Shutdown() })
		m.orderSender = newOrderSender(rmq.Producer(l.app, p), report)
	}
	if !slices.Contains(subscribers, spec.Service) {
		return m, nil
	}
	c, err := rmq.NewPushConsumer(l.app, consumer.WithNameServer([]string{spec.NameServer}), consumer.WithGroupName(spec.Service),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	if err != nil {
		return m, err
	}
	if err := c.Subscribe(ordersTopic, consumer.MessageSelector{}, handleOrders(report)); err != nil {
		return m, err
	}
	if err := c.Start(); err != nil {
		return m, err
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	return m, c.Ready(ctx)
}

// handleOrders is the business logic of a subscriber. It does not depend on colours. It reports its
// group only for the checks of the demo.
func handleOrders(report *reporter) rmq.Handler {
	return func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		c, ok := primitive.GetConsumerCtx(ctx)
		if !ok {
			return consumer.ConsumeRetryLater, errors.New("the RocketMQ client did not pass the consumer group in the context")
		}
		for _, m := range msgs {
			report.recordHandledMessage(delivery{Key: m.GetKeys(), Group: c.ConsumerGroup, At: time.Now().UnixMicro()})
		}
		return consumer.ConsumeSuccess, nil
	}
}

func newProducer(spec childSpec) (rocketmq.Producer, error) {
	p, err := rocketmq.NewProducer(
		producer.WithNsResolver(primitive.NewPassthroughResolver([]string{spec.NameServer})),
		producer.WithGroupName(spec.Service), producer.WithInstanceName(fmt.Sprint(spec.Service, os.Getpid())),
		producer.WithSendMsgTimeout(sendTimeout), producer.WithRetry(producerRetries))
	if err != nil {
		return nil, err
	}
	return p, p.Start()
}

// orderSender sends placed orders.
type orderSender struct {
	producer rocketmq.Producer
	reporter *reporter
	sequence atomic.Int64
}

func newOrderSender(p rocketmq.Producer, report *reporter) *orderSender {
	return &orderSender{producer: p, reporter: report}
}

// send sends one order in the context of its request.
func (s *orderSender) send(ctx context.Context) error {
	if s == nil {
		return nil
	}
	key := fmt.Sprintf("%d-%d", os.Getpid(), s.sequence.Add(1))
	var err error
	for range sendAttempts {
		if err = s.sendOnce(ctx, key); err == nil {
			s.reporter.recordSentMessage(key)
			return nil
		}
		time.Sleep(sendRetryDelay)
	}
	return fmt.Errorf("%s: %w", ordersTopic, err)
}

// sendOnce makes one attempt. The client does not retry if a broker reports that it is busy.
func (s *orderSender) sendOnce(ctx context.Context, key string) error {
	res, err := s.producer.SendSync(ctx, primitive.NewMessage(ordersTopic, []byte("{}")).WithKeys([]string{key}))
	if err == nil && res.Status != primitive.SendOK {
		err = errors.New(res.String())
	}
	return err
}

// runSubscriber runs a process that only handles messages.
func runSubscriber(ctx context.Context, spec childSpec) error {
	link, err := startSDK(spec)
	if err != nil {
		return err
	}
	report := newReporter()
	if _, err := installMessages(ctx, link, spec, report); err != nil {
		return errors.Join(err, link.stop())
	}
	report.send(event{Ready: true})
	return reportUntilStopped(ctx, link, report, nil)
}

// reduceRocketMQLogging stops the client from logging the offsets of all queues every few seconds.
func reduceRocketMQLogging() { rlog.SetLogLevel("error") }

// delivery is one message in a handler.
type delivery struct {
	Key   string `json:"key"`
	Group string `json:"group"`
	At    int64  `json:"at"` // Unix microseconds
}

func toTallyDeliveries(all []delivery) (out []tally.Delivery) {
	for _, d := range all {
		out = append(out, tally.Delivery{Key: d.Key, Group: d.Group, HandledAt: time.UnixMicro(d.At)})
	}
	return out
}
