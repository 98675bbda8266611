package mqledger_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// testRetries covers a base group with retries in four queues. If the handler of a message fails
// once, the coloured group must receive the message again, even if an earlier release has created
// the retry topic of the group with one queue.
func testRetries(t *testing.T, names []string) {
	for name, queueLock := range map[string]bool{"retries-push": false, "retries-lock": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sub := mq.Subscription{Group: name, Topic: name}
			admin := newAdmin(t, names)
			do(t, admin.EnsureTopic(t.Context(), sub.Topic, queues))
			cluster := remoting.NewCluster(names, remoting.Options{})
			defer cluster.Close()
			brokers, err := cluster.Brokers(t.Context(), "")
			do(t, err)
			withRetryQueues(t, brokers[0], sub.Group, 4)
			do(t, cluster.EnsureTopic(t.Context(), brokers, remoting.RetryTopic(mq.GroupOf(sub.Group, sdk.Blue)), 1))
			do(t, admin.Prepare(t.Context(), sub))
			failOnce(t, names, sub, queueLock)
		})
	}
}

// withRetryQueues creates a group with the given retryQueueNums.
func withRetryQueues(t *testing.T, b remoting.Broker, group string, queues int) {
	t.Helper()
	body, err := json.Marshal(map[string]any{"groupName": group, "retryQueueNums": queues})
	do(t, err)
	c := remoting.NewClient(remoting.Options{})
	defer c.Close()
	_, err = c.Call(t.Context(), b.Addr, remoting.ReqUpdateGroup, nil, body)
	do(t, err)
}

// failOnce sends 40 messages that each fail once in the blue group, and waits until all have been
// delivered again.
func failOnce(t *testing.T, names []string, sub mq.Subscription, queueLock bool) {
	t.Helper()
	const messages = 40
	source, err := sdk.NewMemorySource()
	do(t, err)
	client, err := sdk.NewClient(sdk.Identity{Service: service, Color: sdk.Blue}, source, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))
	do(t, err)
	defer func() { _ = client.Shutdown(context.Background()) }()
	d, err := rmq.New(tracing.New(client)).Driver(rmq.Config{Group: sub.Group, NameServers: names, QueueLock: queueLock})
	do(t, err)
	defer d.Close()
	var mu sync.Mutex
	again := map[string]bool{}
	do(t, d.Subscribe(sub.Topic, consumer.MessageSelector{}, func(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		if msgs[0].ReconsumeTimes == 0 {
			return consumer.ConsumeRetryLater, nil
		}
		mu.Lock()
		defer mu.Unlock()
		again[string(msgs[0].Body)] = true
		return consumer.ConsumeSuccess, nil
	}))
	m, err := d.Join(t.Context(), mq.GroupOf(sub.Group, sdk.Blue), func(context.Context, string, mq.Stamp) (bool, error) { return true, nil })
	do(t, err)
	defer func() { _ = m.Leave(context.Background()) }()
	p := startProducer(t, names, sub.Group)
	for i := range messages {
		send(t, p, primitive.NewMessage(sub.Topic, []byte{'a' + byte(i)}))
	}
	eventually.True(t, "all 40 messages come again", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(again) == messages
	})
}
