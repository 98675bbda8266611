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
	service = "shop"
	release = "release" // its channel
)

// handling records that a handler has finished a message.
type handling struct {
	Key, Group string
	Color      sdk.Color // colour of the process
	Began      time.Time
}

// position is a version of the documents.
type position struct{ Revision, Epoch int64 }

// node is a process of the subscriber, either in this process or as a child.
type node interface {
	// ready waits until the process follows the documents of a position.
	ready(ctx context.Context, p position) error
	stop() error
}

// subscriber is a process with the consumers of the module.
type subscriber struct {
	client  *sdk.Client
	history *mq.Follower
	runner  *mq.Runner
}

var _ node = (*subscriber)(nil)

func startSubscriber(color sdk.Color, names string, source sdk.Source, reports sdk.Reporter, handled func(handling)) (*subscriber, error) {
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError})).With("color", color)
	client, err := sdk.NewClient(sdk.Identity{Service: service, Color: color}, source,
		sdk.WithLastGoodFile(""), sdk.WithLogger(log), sdk.WithReporter(reports), sdk.WithJitter(soon))
	if err != nil {
		return nil, err
	}
	history := mq.Follow(client)
	d, err := rmq.New(tracing.New(client), rmq.WithHistory(history.History)).Driver(rmq.Config{
		Group: orders.Group, NameServers: []string{names}, QueueLock: withQueueLock(int(color)),
		Options: []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
	})
	if err != nil {
		return nil, errors.Join(err, client.Shutdown(context.Background()))
	}
	if err := d.Subscribe(orders.Topic, consumer.MessageSelector{}, handler(color, handled)); err != nil {
		return nil, errors.Join(err, client.Shutdown(context.Background()))
	}
	runner, err := d.Run(history)
	if err != nil {
		return nil, errors.Join(err, client.Shutdown(context.Background()))
	}
	return &subscriber{client, history, runner}, nil
}

// soon returns a short delay for reports.
func soon(limit time.Duration) time.Duration { return limit / 100 }

// handler returns a handler that needs some milliseconds for each message. For some messages the
// first attempt fails.
func handler(color sdk.Color, handled func(handling)) rmq.Handler {
	return func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		of, _ := primitive.GetConsumerCtx(ctx)
		for _, m := range msgs {
			h := handling{Key: string(m.Body), Group: of.ConsumerGroup, Color: color, Began: time.Now()}
			n := hash(h.Key)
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

func hash(key string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(key))
	return h.Sum32()
}

func (s *subscriber) ready(ctx context.Context, p position) error {
	if !s.client.WaitFor(ctx, release, p.Revision) {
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

func (s *subscriber) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
	defer cancel()
	return s.client.Shutdown(ctx)
}
