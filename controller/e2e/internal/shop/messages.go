package main

import (
	"context"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/traffic"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

func startConsumer(app *bluegreen.App, group string) error {
	c, err := rmq.NewPushConsumer(app, consumer.WithGroupName(group), consumer.WithNameServer([]string{traffic.NameServer}))
	if err != nil {
		return err
	}
	err = c.Subscribe(traffic.Topic, consumer.MessageSelector{}, func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		return consumer.ConsumeSuccess, nil
	})
	if err != nil {
		return err
	}
	return c.Start()
}
