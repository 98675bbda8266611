package main

import (
	"context"
	"errors"
	"os"
	"strconv"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

var nameServers = []string{os.Getenv("NAMESRV_ADDR")}

// createTopic creates a topic, and a consumer group of the same name.
func createTopic(name string) error {
	admin, err := rmq.NewAdmin(nameServers, primitive.Credentials{})
	if err != nil {
		return err
	}
	defer admin.Close()
	ctx := context.Background()
	return errors.Join(admin.EnsureTopic(ctx, name, 4), admin.EnsureGroup(ctx, name))
}

func startProducer(p *process) (call, error) {
	plain, err := rocketmq.NewProducer(producer.WithNameServer(nameServers), producer.WithSendMsgTimeout(callTimeout))
	if err != nil {
		return nil, err
	}
	orders := rmq.Producer(p.app, plain)
	return func(ctx context.Context, work int64) (string, error) {
		_, err := orders.SendSync(ctx, primitive.NewMessage(p.Topic, strconv.AppendInt(nil, work, 10)))
		if err == nil {
			p.record(script.Sent, work)
		}
		return "", err
	}, orders.Start()
}

func consume(p *process) error {
	c, err := rmq.NewPushConsumer(p.app, consumer.WithGroupName(p.Topic), consumer.WithNameServer(nameServers))
	if err != nil {
		return err
	}
	err = c.Subscribe(p.Topic, consumer.MessageSelector{}, func(ctx context.Context, messages ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range messages {
			work, _ := strconv.ParseInt(string(m.Body), 10, 64)
			if _, err := p.work(ctx, work); err != nil {
				return consumer.ConsumeRetryLater, err
			}
			p.record(script.Handled, work)
		}
		return consumer.ConsumeSuccess, nil
	})
	if err := errors.Join(err, c.Start()); err != nil {
		return err
	}
	return p.app.Serve(nil)
}
