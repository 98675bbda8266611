package mqledger_test

import (
	"context"
	"errors"
	"hash/fnv"
	"log/slog"
	"os"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Names of the subscriber.
const (
	serviceName = "shop"
	channelName = "release" // its channel
)

// handledMessage records that a handler has finished a message.
type handledMessage struct {
	Key, Group string
	Color      sdk.Color // colour of the process
	Began      time.Time
}

// documentVersion is a version of the documents.
type documentVersion struct{ Revision, Epoch int64 }

// subscriberNode is a process of the subscriber, either in this process or as a child.
type subscriberNode interface {
	// awaitReady waits until the process follows the documents of a position.
	awaitReady(ctx context.Context, p documentVersion) error
	stop() error
}

// inProcessSubscriber is a process with the consumers of the module.
type inProcessSubscriber struct {
	client  *sdk.Client
	history *mq.Follower
	runner  *mq.Runner
}

var _ subscriberNode = (*inProcessSubscriber)(nil)

func startSubscriber(color sdk.Color, names string, source sdk.Source, reports sdk.Reporter, handled func(handledMessage)) (*inProcessSubscriber, error) {
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError})).With("color", color)
	client, err := sdk.NewClient(sdk.Identity{Service: serviceName, Color: color}, source,
		sdk.WithLastGoodFile(""), sdk.WithLogger(log), sdk.WithReporter(reports), sdk.WithJitter(shortJitter))
	if err != nil {
		return nil, err
	}
	history := mq.Follow(client)
	d, err := rmq.New(tracing.New(client), rmq.WithHistory(history.History)).Driver(rmq.Config{
		Group: ordersSubscription.Group, NameServers: []string{names}, QueueLock: usesQueueLock(int(color)),
		Options: []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
	})
	if err != nil {
		return nil, errors.Join(err, client.Shutdown(context.Background()))
	}
	if err := d.Subscribe(ordersSubscription.Topic, consumer.MessageSelector{}, newFlakyHandler(color, handled)); err != nil {
		return nil, errors.Join(err, client.Shutdown(context.Background()))
	}
	runner, err := d.Run(history)
	if err != nil {
		return nil, errors.Join(err, client.Shutdown(context.Background()))
	}
	return &inProcessSubscriber{client, history, runner}, nil
}

// shortJitter returns a short delay for reports.
func shortJitter(limit time.Duration) time.Duration { return limit / 100 }

// newFlakyHandler returns a handler that needs some milliseconds for each message. For some
// messages the first attempt fails.
func newFlakyHandler(color sdk.Color, handled func(handledMessage)) rmq.Handler {
	return func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		of, _ := primitive.GetConsumerCtx(ctx)
		for _, m := range msgs {
			h := handledMessage{Key: string(m.Body), Group: of.ConsumerGroup, Color: color, Began: time.Now()}
			n := hashKey(h.Key)
			work := time.NewTimer(time.Duration(n%5) * time.Millisecond)
			<-work.C
			if n%97 == 0 && m.ReconsumeTimes == 0 {
				return consumer.ConsumeRetryLater, nil
			}
			handled(h)
		}
		return consumer.ConsumeSuccess, nil
	}
}

func hashKey(key string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(key))
	return h.Sum32()
}

func (s *inProcessSubscriber) awaitReady(ctx context.Context, p documentVersion) error {
	if !s.client.WaitFor(ctx, channelName, p.Revision) {
		return errors.New("the rules have not come")
	}
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for s.history.History().Epoch < p.Epoch {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return errors.Join(errors.New("the history has not come"), s.history.Problem())
		}
	}
	return s.runner.Ready(ctx)
}

func (s *inProcessSubscriber) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
	defer cancel()
	return s.client.Shutdown(ctx)
}
