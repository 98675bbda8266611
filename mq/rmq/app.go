package rmq

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"go.opentelemetry.io/otel/metric"

	"github.com/bluegreen-go/bluegreen/internal/meters"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App is a process that takes part in blue-green releases. bluegreen.Start returns one.
type App interface{ Tracer() *tracing.Tracer }

// shared contains the objects that producers and consumers of a process share.
type shared struct {
	sync.Once
	history  *mq.Follower
	messages *Messages
}

type sharedKey struct{}

func sharedOf(app App) *shared {
	tracer := app.Tracer()
	s := tracer.Client().Shared(sharedKey{}, func() any { return new(shared) }).(*shared)
	s.Do(func() {
		s.history = mq.Follow(tracer.Client())
		s.messages = New(tracer, WithHistory(s.history.History))
	})
	return s
}

// Producer returns a producer that adds the decisions of the current request to each message. Use
// it in place of p.
func Producer(app App, p rocketmq.Producer) rocketmq.Producer {
	return sharedOf(app).messages.Producer(p)
}

// TransactionProducer is [Producer] for messages in transactions.
func TransactionProducer(app App, p rocketmq.TransactionProducer) rocketmq.TransactionProducer {
	return sharedOf(app).messages.TransactionProducer(p)
}

// Consumer is a push consumer that joins and leaves its groups by the traffic rules. Create it with
// [NewPushConsumer].
type Consumer struct {
	driver  *Driver
	history *mq.Follower
	runner  atomic.Pointer[mq.Runner] // nil before Start
}

// The client's options have no field for settings of other packages. Options of this package set
// the instance name to a mark, which is possible because the driver overrides that name.
const (
	markNoQueueLock    = "bluegreen: no queue lock"
	markNoBrokerFilter = "bluegreen: no broker filter"
)

// WithoutQueueLock is an option of [NewPushConsumer] that turns [Config.QueueLock] off. Members are
// then consumers of rocketmq-client-go, which repeat a few messages when another member joins.
func WithoutQueueLock() consumer.Option { return consumer.WithInstance(markNoQueueLock) }

// WithoutBrokerFilter is an option of [NewPushConsumer] that sets [Config.NoBrokerFilter].
func WithoutBrokerFilter() consumer.Option { return consumer.WithInstance(markNoBrokerFilter) }

// NewPushConsumer replaces rocketmq.NewPushConsumer. It takes the same options, except those that
// [Config] refuses. It reads the group, the name servers and the credentials from them. The
// consumer uses [Config.QueueLock] unless the options contain [WithoutQueueLock].
func NewPushConsumer(app App, opts ...consumer.Option) (*Consumer, error) {
	set := newOf(consumer.WithGroupName(""))
	marks := map[string]bool{}
	for _, o := range opts {
		if o == nil {
			return nil, errors.New("RocketMQ consumer: an option is nil")
		}
		o(set)
		marks[set.InstanceName] = true
	}
	if set.TraceDispatcher != nil { // WithTrace starts it when the option is applied
		set.TraceDispatcher.Close()
	}
	c := Config{Group: set.GroupName, Credentials: set.Credentials, Options: opts}
	c.QueueLock, c.NoBrokerFilter = !marks[markNoQueueLock], marks[markNoBrokerFilter]
	if set.Resolver != nil {
		c.NameServers = set.Resolver.Resolve()
	}
	s := sharedOf(app)
	driver, err := s.messages.Driver(c)
	if err != nil {
		return nil, err
	}
	return &Consumer{driver: driver, history: s.history}, nil
}

// Subscribe adds a topic. Call it before Start. The handler receives one message at a time.
func (c *Consumer) Subscribe(topic string, selector consumer.MessageSelector, h Handler) error {
	return c.driver.Subscribe(topic, selector, h)
}

// Start starts the consumer, which runs until the process stops. Start does not wait until the
// groups are joined; see [Consumer.Ready]. As in the client, a second call does nothing.
func (c *Consumer) Start() error {
	runner, err := c.driver.Run(c.history)
	if errors.Is(err, errRuns) {
		return nil
	}
	if err != nil {
		return err
	}
	c.runner.Store(runner)
	meters.Of(c.driver.messages.client()).Add(func(m metric.Meter) (metric.Registration, error) { return mq.RegisterMetrics(m, runner) })
	return nil
}

// Ready blocks until the started consumer is a member of all groups that it must run.
func (c *Consumer) Ready(ctx context.Context) error {
	runner := c.runner.Load()
	if runner == nil {
		return fmt.Errorf("RocketMQ consumer %s: it was not started", c.driver.config.Group)
	}
	return runner.Ready(ctx)
}

// Shutdown does nothing, so an existing deferred call may remain. The consumer leaves its groups
// when the process stops, before the clients that its handlers use are closed.
func (c *Consumer) Shutdown() error { return nil }
