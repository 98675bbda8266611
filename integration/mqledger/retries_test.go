package mqledger_test

import (
	"context"
	"encoding/json"
	"strings"
	"sync"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// testRetriesWithSeveralRetryQueues covers a base group with retries in four queues. If the handler
// of a message fails once, the coloured group must receive the message again, even if an earlier
// release has created the retry topic of the group with one queue.
func testRetriesWithSeveralRetryQueues(t *testing.T, names []string) {
	for name, queueLock := range map[string]bool{"retries-no-lock": false, "retries-lock": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sub := mq.Subscription{Group: name, Topic: name}
			admin := newAdmin(t, names)
			mustSucceed(t, admin.EnsureTopic(t.Context(), sub.Topic, initialQueueCount))
			cluster := remoting.NewCluster(names, remoting.Options{})
			defer cluster.Close()
			brokers, err := cluster.Brokers(t.Context(), "")
			mustSucceed(t, err)
			createGroupWithRetryQueues(t, brokers[0], sub.Group, 4)
			mustSucceed(t, cluster.EnsureTopic(t.Context(), brokers, remoting.RetryTopic(mq.GroupOf(sub.Group, sdk.Blue)), 1))
			mustSucceed(t, admin.Prepare(t.Context(), sub))
			sendMessages(t, names, sub.Topic, 40)
			checkFailedMessagesAreRetried(t, names, sub, queueLock, 40)
		})
	}
}

// createGroupWithRetryQueues creates a group with the given retryQueueNums.
func createGroupWithRetryQueues(t *testing.T, b remoting.Broker, group string, queues int) {
	t.Helper()
	body, err := json.Marshal(map[string]any{"groupName": group, "retryQueueNums": queues})
	mustSucceed(t, err)
	c := remoting.NewClient(remoting.Options{})
	defer c.Close()
	_, err = c.Call(t.Context(), b.Addr, remoting.ReqUpdateGroup, nil, body)
	mustSucceed(t, err)
}

// testRetriesWithLongGroupName covers an existing group whose name is too long for a retry topic.
func testRetriesWithLongGroupName(t *testing.T, names []string) {
	sub := mq.Subscription{Group: strings.Repeat("g", 115), Topic: "long-group"}
	admin := newAdmin(t, names)
	mustSucceed(t, admin.EnsureTopic(t.Context(), sub.Topic, initialQueueCount))
	mustSucceed(t, admin.EnsureGroup(t.Context(), mq.GroupOf(sub.Group, sdk.Blue)))
	sendMessages(t, names, sub.Topic, 12)
	checkFailedMessagesAreRetried(t, names, sub, false, 12)
}

// TestRetriesOnReadOnlyBroker covers a broker with brokerPermission=4 next to a writable one. It
// refuses to take failed messages back, and each of them must still be retried.
func TestRetriesOnReadOnlyBroker(t *testing.T) {
	if !soak.On() {
		t.Skipf("runs only with %s=1: needs two separate brokers", soak.Env)
	}
	opts := rocketmq.Common()
	opts.Proxy = false
	first := rocketmq.RunT(t, opts)
	names := []string{first.NameServer().Addr()}
	opts.Properties, opts.OtherNameServers = map[string]string{"brokerName": "broker-b"}, names
	rocketmq.RunT(t, opts)
	const topic = "read-only"
	admin := newAdmin(t, names)
	mustSucceed(t, admin.EnsureTopic(t.Context(), topic, initialQueueCount))
	groups := map[string]bool{"no-lock": false, "lock": true}
	for group := range groups {
		mustSucceed(t, admin.EnsureGroup(t.Context(), group))
		mustSucceed(t, admin.Prepare(t.Context(), mq.Subscription{Group: group, Topic: topic}))
	}
	if stored := sendMessages(t, names, topic, 40); len(stored) != 2 {
		t.Fatalf("the messages are on %v, want both brokers", stored)
	}
	mustSucceed(t, first.SetPermission(t.Context(), "4"))
	cluster := remoting.NewCluster(names, remoting.Options{Timeout: eventually.Limit})
	defer cluster.Close()
	if err := cluster.SendBack(t.Context(), remoting.FailedMessage{Group: "no-lock", Broker: rocketmq.BrokerName, Topic: topic}); !remoting.IsForbidden(err) {
		t.Fatalf("got %v, want the send-back refused", err)
	}
	for group, queueLock := range groups {
		t.Run(group, func(t *testing.T) {
			checkFailedMessagesAreRetried(t, names, mq.Subscription{Group: group, Topic: topic}, queueLock, 40)
		})
	}
}

// sendMessages sends different messages and returns their number by broker.
func sendMessages(t *testing.T, names []string, topic string, messages int) map[string]int {
	t.Helper()
	p, stored := startProducer(t, names, topic), map[string]int{}
	for i := range messages {
		stored[sendWithRetry(t, p, primitive.NewMessage(topic, []byte{'a' + byte(i)})).MessageQueue.BrokerName]++
	}
	return stored
}

// checkFailedMessagesAreRetried lets each message of the topic fail once in the blue group, and
// waits until all have been delivered again.
func checkFailedMessagesAreRetried(t *testing.T, names []string, sub mq.Subscription, queueLock bool, messages int) {
	t.Helper()
	source, err := sdk.NewMemorySource()
	mustSucceed(t, err)
	client := sdktest.NewClient(t, sdk.Identity{Service: serviceName, Color: sdk.Blue}, source)
	d, err := rmq.New(tracing.New(client)).Driver(rmq.Config{Group: sub.Group, NameServers: names, QueueLock: queueLock})
	mustSucceed(t, err)
	defer d.Close()
	var mu sync.Mutex
	again := map[string]bool{}
	mustSucceed(t, d.Subscribe(sub.Topic, consumer.MessageSelector{}, func(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		if msgs[0].ReconsumeTimes == 0 {
			return consumer.ConsumeRetryLater, nil
		}
		mu.Lock()
		defer mu.Unlock()
		again[string(msgs[0].Body)] = true
		return consumer.ConsumeSuccess, nil
	}))
	m, err := d.Join(t.Context(), mq.GroupOf(sub.Group, sdk.Blue), func(context.Context, string, mq.Stamp) (bool, error) { return true, nil })
	mustSucceed(t, err)
	defer leaveWithTimeout(m)
	eventually.True(t, "all messages come again", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(again) == messages
	})
}
