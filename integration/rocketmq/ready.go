package rocketmq

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
)

// probeName is the name of the topic and of the group of the readiness probe.
const probeName = "bluegreen-readiness"

const (
	// pollInterval is the interval between two checks of a condition.
	pollInterval = 100 * time.Millisecond
	// probeSendInterval is the interval between two messages of the probe.
	probeSendInterval = time.Second
	// probeTimeout is how long the probe waits for a consumer before it tries another one.
	probeTimeout = 45 * time.Second
)

// awaitProbeDelivery waits until the broker has delivered a message to a push consumer.
func (s *Server) awaitProbeDelivery(ctx context.Context) error {
	// The broker registers this topic together with all others. A topic that is created in the
	// meantime would not prove that the others are registered.
	if err := s.awaitRoute(ctx, cmp.Or(s.opts.Properties["brokerName"], BrokerName)); err != nil {
		return err
	}
	create := func() error {
		return errors.Join(s.CreateTopic(ctx, probeName, 1), s.CreateGroup(ctx, probeName))
	}
	if err := retryUntilSuccess(ctx, create); err != nil {
		return err
	}
	return retryUntilSuccess(ctx, func() error {
		once, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		return s.sendAndReceiveProbe(once)
	})
}

// awaitRoute waits until the name server knows the route of a topic.
func (s *Server) awaitRoute(ctx context.Context, topic string) error {
	err := retryUntilSuccess(ctx, func() error {
		return s.sendRequest(ctx, s.nameServer.Addr(), codeGetRoute, map[string]string{"topic": topic}, nil)
	})
	if err != nil {
		return fmt.Errorf("rocketmq: the name server has no route for topic %q: %w", topic, err)
	}
	return nil
}

// retryUntilSuccess repeats f until it returns no error.
func retryUntilSuccess(ctx context.Context, f func() error) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		err := f()
		if err == nil {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), err)
		}
	}
}

// sendAndReceiveProbe sends messages until a push consumer has received one of them.
func (s *Server) sendAndReceiveProbe(ctx context.Context) error {
	resolver := primitive.NewPassthroughResolver([]string{s.nameServer.Addr()})
	id := fmt.Sprintf("%s-%08x", probeName, rand.Uint32())
	came := make(chan struct{}, 1)
	stop, err := startProbeConsumer(resolver, s.opts.Admin, id, came)
	if err != nil {
		return err
	}
	defer stop()
	p, err := client.NewProducer(producer.WithNsResolver(resolver), producer.WithGroupName(probeName),
		producer.WithInstanceName(id+"-p"), producer.WithRetry(0), producer.WithCredentials(s.opts.Admin))
	if err != nil {
		return err
	}
	if err := p.Start(); err != nil {
		return err
	}
	defer func() { _ = p.Shutdown() }()
	tick := time.NewTicker(probeSendInterval)
	defer tick.Stop()
	for {
		_, last := p.SendSync(ctx, primitive.NewMessage(probeName, []byte(id)))
		select {
		case <-came:
			return nil
		case <-tick.C:
		case <-ctx.Done():
			return errors.Join(context.Cause(ctx), last)
		}
	}
}

// startProbeConsumer starts a push consumer that signals each message with the given body.
func startProbeConsumer(resolver primitive.NsResolver, user primitive.Credentials, body string, came chan<- struct{}) (stop func(), err error) {
	c, err := client.NewPushConsumer(consumer.WithNsResolver(resolver), consumer.WithGroupName(probeName),
		consumer.WithInstance(body+"-c"), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset),
		consumer.WithConsumeTimeout(time.Minute), consumer.WithCredentials(user))
	if err != nil {
		return nil, err
	}
	err = c.Subscribe(probeName, consumer.MessageSelector{}, func(_ context.Context, all ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range all {
			if string(m.Body) == body {
				select {
				case came <- struct{}{}:
				default:
				}
			}
		}
		return consumer.ConsumeSuccess, nil
	})
	if err != nil {
		return nil, err
	}
	if err := c.Start(); err != nil {
		return nil, err
	}
	return func() { _ = c.Shutdown() }, nil
}
