package mqproxy_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	golang "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// The search covers all goroutines of the process, so no other test may run at the same time.
func TestSearchFindsOnlyTheUnwrappedPushConsumer(t *testing.T) {
	if rocketmq.IsVersion4 {
		t.Skip("RocketMQ 4 has no proxy")
	}
	const plainGroup, sdkGroup, topic = "census-plain", "census-sdk", "census"
	s := rocketmq.Shared(t)
	createTopicAndGroups(t, s, mq.Subscription{Group: plainGroup, Topic: topic})
	createTopicAndGroups(t, s, mq.Subscription{Group: sdkGroup, Topic: topic})
	endpoint, remoting := s.Proxy()
	producer := startProducer(t, s, topic)
	sendUntil := func(isReceived *atomic.Bool) {
		t.Helper()
		eventually.NoError(t, "the consumer gets a message", func() error {
			if isReceived.Load() {
				return nil
			}
			_, err := producer.Send(t.Context(), &golang.Message{Topic: topic, Body: []byte("order")})
			return errors.Join(err, errors.New("it has none"))
		})
	}
	expectFound := func(want bool) {
		t.Helper()
		eventually.NoError(t, "the search has the right result", func() error {
			if got := census.IsRunning(census.Messages); got != want {
				return fmt.Errorf("found a consumer: got %t, want %t", got, want)
			}
			return nil
		})
	}

	var sdkReceived, plainReceived atomic.Bool
	client := newClient(t, sdk.Identity{Service: serviceName, Color: sdk.Blue}, store.NewMemory())
	driver, err := rmq5.New(tracing.New(client)).Driver(rmq5.Config{Group: sdkGroup, Endpoint: endpoint, Remoting: remoting})
	mustSucceed(t, err)
	mustSucceed(t, driver.Subscribe(topic, nil, func(context.Context, *v2.Message) error { sdkReceived.Store(true); return nil }))
	_, err = driver.Run(mq.Follow(client))
	mustSucceed(t, err)
	sendUntil(&sdkReceived)
	expectFound(false)

	plain, err := golang.NewPushConsumer(&golang.Config{Endpoint: endpoint, ConsumerGroup: plainGroup, Credentials: &credentials.SessionCredentials{}},
		golang.WithPushSubscriptionExpressions(map[string]*golang.FilterExpression{topic: golang.SUB_ALL}),
		golang.WithPushAwaitDuration(5*time.Second),
		golang.WithPushMessageListener(&golang.FuncMessageListener{Consume: func(*golang.MessageView) golang.ConsumerResult {
			plainReceived.Store(true)
			return golang.SUCCESS
		}}))
	mustSucceed(t, err)
	mustSucceed(t, plain.Start())
	stop := sync.OnceValue(plain.GracefulStop)
	defer func() { _ = stop() }()
	sendUntil(&plainReceived)
	for range 20 { // a single search must be enough, also while the consumer is idle
		time.Sleep(100 * time.Millisecond) // real clock: the goroutines of a real client change between the searches
		if !census.IsRunning(census.Messages) {
			t.Fatal("the search misses the push consumer")
		}
	}
	mustSucceed(t, stop())
	expectFound(false)
}
