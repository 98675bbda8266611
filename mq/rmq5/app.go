package rmq5

import (
	"errors"
	"fmt"
	"sync"

	golang "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"go.opentelemetry.io/otel/metric"

	"github.com/bluegreen-go/bluegreen/internal/process/meters"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// App is a process that takes part in blue-green releases. bluegreen.Start returns one.
type App interface{ Tracer() *tracing.Tracer }

// processState contains the objects that producers and consumers of a process share.
type processState struct {
	once     sync.Once
	history  *mq.Follower
	messages *Messages
}

func sharedProcessState(app App) *processState {
	tracer := app.Tracer()
	s := tracer.Client().Process().RocketMQ5.Get(func() *processState { return new(processState) })
	s.once.Do(func() {
		s.history = mq.Follow(tracer.Client())
		s.messages = New(tracer, WithHistory(s.history.History))
	})
	return s
}

// Producer returns a producer that adds the decisions of the current request to each message. Use
// it in place of p.
func Producer(app App, p golang.Producer) golang.Producer {
	return sharedProcessState(app).messages.Producer(p)
}

// Consumer calls a handler for each message of its topics. Create one with [NewPushConsumer]. Its
// methods may be called concurrently.
type Consumer struct {
	driver  *Driver
	history *mq.Follower
}

// NewPushConsumer returns a consumer that replaces a PushConsumer or a SimpleConsumer of
// rocketmq-clients. Call [Consumer.Subscribe] for each topic, and then [Consumer.Start].
// NewPushConsumer returns an error if the settings are invalid.
func NewPushConsumer(app App, c Config) (*Consumer, error) {
	s := sharedProcessState(app)
	driver, err := s.messages.Driver(c)
	if err != nil {
		return nil, err
	}
	return &Consumer{driver: driver, history: s.history}, nil
}

// Subscribe adds a topic. A nil filter selects all messages of the topic. Subscribe returns an error
// after [Consumer.Start], or if the topic has a handler already.
func (c *Consumer) Subscribe(topic string, filter *v2.FilterExpression, h Handler) error {
	return c.driver.Subscribe(topic, filter, h)
}

// Start starts the consumer, which runs until the process stops. The consumer waits in the background
// for missing topics and unavailable proxies. Start returns an error if the consumer has no topic. A
// second call does nothing.
func (c *Consumer) Start() error {
	runner, err := c.driver.Run(c.history)
	switch {
	case errors.Is(err, errAlreadyRunning):
		return nil
	case errors.Is(err, errNoSubscription):
		return fmt.Errorf("RocketMQ consumer %s has no topic; call Subscribe before Start", c.driver.config.Group)
	case err != nil:
		return err
	}
	meters.Of(c.driver.messages.client().Process()).Add(func(m metric.Meter) (metric.Registration, error) { return mq.RegisterMetrics(m, runner) })
	return nil
}

// SetCredentials replaces the credentials, see [Driver.SetCredentials].
func (c *Consumer) SetCredentials(user credentials.SessionCredentials) { c.driver.SetCredentials(user) }
