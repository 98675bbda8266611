package rmq

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"go.opentelemetry.io/otel/metric"

	"github.com/bluegreen-go/bluegreen/internal/process/meters"
	"github.com/bluegreen-go/bluegreen/mq"
)

// Consumer is a push consumer that joins and leaves its groups by the traffic rules. Create it with
// [NewPushConsumer]. Its methods may be called concurrently.
type Consumer struct {
	driver  *Driver
	process *processState

	mu         sync.Mutex
	runner     *mq.Runner // nil before Start
	isShutDown bool
}

var _ rocketmq.PushConsumer = (*Consumer)(nil)

// NewPushConsumer returns a consumer that takes part in releases. It replaces rocketmq.NewPushConsumer
// and takes the same options, see [Config.Options]. The consumer uses [Config.QueueLock] unless the
// options contain [WithoutQueueLock].
func NewPushConsumer(app App, opts ...consumer.Option) (*Consumer, error) {
	s := sharedProcessState(app)
	driver, err := s.messages.Driver(Config{Options: opts, QueueLock: true})
	if err != nil {
		return nil, err
	}
	return &Consumer{driver: driver, process: s}, nil
}

// Subscribe adds a topic. A started consumer then leaves its groups and joins them again;
// [Consumer.Ready] waits for that. Each topic can have only one handler.
func (c *Consumer) Subscribe(topic string, selector consumer.MessageSelector, h Handler) error {
	return c.changeTopics(func() error { return c.driver.subscribe(topic, selector, h) })
}

// Unsubscribe removes a topic. A started consumer then leaves its groups and joins them again;
// [Consumer.Ready] waits for that. As in the client, waiting retries still reach the topic's
// handler, and all processes of the group should subscribe to the same topics.
func (c *Consumer) Unsubscribe(topic string) error {
	return c.changeTopics(func() error {
		c.driver.unsubscribe(topic)
		return nil
	})
}

func (c *Consumer) changeTopics(change func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isShutDown {
		return c.errShutDown()
	}
	if err := change(); err != nil || c.runner == nil {
		return err
	}
	c.driver.pinStartOffsets()
	c.runner.SetTopics(c.driver.Topics())
	return nil
}

func (c *Consumer) errShutDown() error {
	return fmt.Errorf("RocketMQ consumer %s was shut down; create a new consumer", c.driver.config.Group)
}

// Start starts the consumer, which runs until Shutdown or until the process stops. Start does not
// wait until the groups are joined; see [Consumer.Ready]. As in the client, a second call does
// nothing.
//
// Unlike the client, the consumer waits in the background for missing topics and unavailable name servers.
// Start returns an error for an invalid group name, or if the process has a consumer with the same group and
// instance name but other subscriptions. The consumer is then shut down.
func (c *Consumer) Start() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isShutDown {
		return c.errShutDown()
	}
	if c.runner == nil {
		if err := c.register(); err != nil {
			c.isShutDown = true
			return errors.Join(fmt.Errorf("start RocketMQ consumer %s: %w", c.driver.config.Group, err), c.driver.Close())
		}
		runner := c.driver.run(c.process.history, nil)
		meters.Of(c.driver.messages.client().Process()).Add(func(m metric.Meter) (metric.Registration, error) { return mq.RegisterMetrics(m, runner) })
		c.runner = runner
	}
	return nil
}

// Ready blocks until the started consumer is a member of all groups that it must run.
func (c *Consumer) Ready(ctx context.Context) error {
	c.mu.Lock()
	runner := c.runner
	c.mu.Unlock()
	if runner == nil {
		return fmt.Errorf("RocketMQ consumer %s was not started; call Start first", c.driver.config.Group)
	}
	return runner.Ready(ctx)
}

// Shutdown ends the consumer. It waits for the running handlers, up to the limit of
// [WithLeaveLimit], confirms their messages and leaves all groups, even if no other process runs
// them. A process need not call it: the consumer also ends when the process stops.
func (c *Consumer) Shutdown() error {
	c.mu.Lock()
	runner := c.runner
	c.isShutDown = true
	c.mu.Unlock()
	var err error
	if runner != nil {
		c.process.consumers.CompareAndDelete(c.key(), c)
		err = runner.Stop()
	}
	return errors.Join(err, c.driver.Close())
}

// SetCredentials replaces the credentials, see [Driver.SetCredentials].
func (c *Consumer) SetCredentials(user primitive.Credentials) { c.driver.SetCredentials(user) }

// Suspend makes the consumer begin no further messages until [Consumer.Resume]. Running handlers
// continue. As in the client, the consumer keeps its queues, so their messages wait.
func (c *Consumer) Suspend() {
	resumed := make(chan struct{})
	c.driver.resumeSignal.CompareAndSwap(nil, &resumed)
}

// Resume ends a suspension.
func (c *Consumer) Resume() {
	if resumed := c.driver.resumeSignal.Swap(nil); resumed != nil {
		close(*resumed)
	}
}

// GetOffsetDiffMap returns, by topic, the number of unfinished messages in the queues of this
// process at their last pull. A queue that several of its groups read counts once.
func (c *Consumer) GetOffsetDiffMap() map[string]int64 { return c.driver.backlogByTopic() }
