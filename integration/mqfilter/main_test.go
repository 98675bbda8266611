package mqfilter_test

import (
	"context"
	"fmt"
	"os"
	"sync"
	"testing"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rocketmqconformance"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMain(m *testing.M) {
	rocketmqconformance.SilenceClients()
	subscriberMain()
	os.Exit(loopback.Shared(m, rocketmq.Prepare))
}

// TestBrokerFilter tests the selection of messages by the broker.
func TestBrokerFilter(t *testing.T) {
	for name, test := range map[string]func(*testing.T, *rocketmq.Server){
		"each kind of message": testEachMessageKindReachesOwner, "with the user's selector": testFilterKeepsUserSelector, "members with and without": testMembersWithDifferentFilters,
		"offsets": testOffsetsAdvancePastFilteredMessages, "members that come and go": testMembershipChurn, "share": testSmallShareFetchesFewMessages, "cost": testCPUCostPerMessage,
	} {
		t.Run(name, func(t *testing.T) {
			if !soak.On() { // the long form measures the cost, so it runs sequentially
				t.Parallel()
			}
			test(t, rocketmq.Shared(t))
		})
	}
}

const channelName = "order"

// testSubscription is a separate subscription on the broker.
type testSubscription struct {
	t             testing.TB
	nameServers   []string
	subscription  mq.Subscription
	producer      client.Producer
	isChannelIdle bool // no release is running

	mu           sync.Mutex
	groupsByBody map[string][]string // the groups that have handled a message, by its body
}

func newTestSubscription(t testing.TB, s *rocketmq.Server, name string) *testSubscription {
	t.Helper()
	w := &testSubscription{t: t, nameServers: []string{s.NameServer().Addr()}, subscription: mq.Subscription{Group: "g-" + name, Topic: "t-" + name}, groupsByBody: map[string][]string{}}
	admin, err := rmq.NewAdmin(w.nameServers, primitive.Credentials{})
	mustSucceed(t, err)
	defer admin.Close()
	mustSucceed(t, admin.EnsureTopic(t.Context(), w.subscription.Topic, 4))
	for _, g := range append(w.consumerGroups(), w.subscription.Group+plainGroupSuffix) {
		mustSucceed(t, admin.EnsureGroup(t.Context(), g))
	}
	w.producer, err = client.NewProducer(producer.WithNsResolver(primitive.NewPassthroughResolver(w.nameServers)),
		producer.WithGroupName("p-"+name), producer.WithInstanceName("p-"+name), producer.WithSendMsgTimeout(eventually.Limit))
	mustSucceed(t, err)
	mustSucceed(t, w.producer.Start())
	t.Cleanup(func() { _ = w.producer.Shutdown() })
	return w
}

func (w *testSubscription) consumerGroups() []string {
	var all []string
	for _, c := range []sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green} {
		all = append(all, mq.GroupOf(w.subscription.Group, c))
	}
	return all
}

// newHistory returns a history with the given number of epochs. It contains the subscription from the
// first epoch on. Longer histories of the same subscription continue shorter ones.
func (w *testSubscription) newHistory(epochs int) *mq.History {
	w.t.Helper()
	h, err := mq.ParseHistory("")
	mustSucceed(w.t, err)
	h, err = h.Open(epochMarker(1), mq.Entry{Service: "shop", Subscription: w.subscription, Channel: channelName})
	for e := 2; e <= epochs && err == nil; e++ {
		h, err = h.Open(epochMarker(e), mq.Entry{Service: fmt.Sprint(e), Group: fmt.Sprint(e), Topic: "x", Channel: "x"})
	}
	mustSucceed(w.t, err)
	return h
}

func epochMarker(epoch int) string { return fmt.Sprintf("%08x", epoch*0x1111) }

// newDriver returns a driver that uses the history h.
func (w *testSubscription) newDriver(h *mq.History, selector consumer.MessageSelector, c rmq.Config) *rmq.Driver {
	w.t.Helper()
	source, err := sdk.NewMemorySource()
	mustSucceed(w.t, err)
	of := newClient(w.t, source, sdk.Identity{Service: "shop"})
	c.Group, c.NameServers = w.subscription.Group, w.nameServers
	c.Options = append(c.Options, consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	d, err := rmq.New(tracing.New(of), rmq.WithHistory(func() *mq.History { return h })).Driver(c)
	mustSucceed(w.t, err)
	w.t.Cleanup(func() { _ = d.Close() })
	mustSucceed(w.t, d.Subscribe(w.subscription.Topic, selector, w.handleMessages))
	return d
}

func (w *testSubscription) handleMessages(ctx context.Context, all ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	of, _ := primitive.GetConsumerCtx(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range all {
		w.groupsByBody[string(m.Body)] = append(w.groupsByBody[string(m.Body)], of.ConsumerGroup)
	}
	return consumer.ConsumeSuccess, nil
}

func (w *testSubscription) handledCount() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.groupsByBody)
}

// joinGroup adds a member that uses the history h. It leaves when the test ends.
func (w *testSubscription) joinGroup(d *rmq.Driver, group string, h *mq.History) mq.Member {
	w.t.Helper()
	m, err := d.Join(w.t.Context(), group, w.ownershipFunc(group, h))
	mustSucceed(w.t, err)
	w.t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
		defer cancel()
		mustSucceed(w.t, m.Leave(ctx))
	})
	return m
}

func (w *testSubscription) ownershipFunc(group string, h *mq.History) mq.Judge {
	return func(_ context.Context, _ string, s mq.Stamp) (bool, error) {
		return mq.GroupOf(w.subscription.Group, mq.Owner(h, w.subscription, s).Color) == group, nil
	}
}

// newMessage returns a message for the topic, without the properties that are empty.
func (w *testSubscription) newMessage(body, epoch, text, tag string) *primitive.Message {
	m := primitive.NewMessage(w.subscription.Topic, []byte(body))
	m.WithProperty(mq.KeyEpoch, epoch)
	m.WithProperty(tracing.Key, text)
	if tag != "" {
		m.WithTag(tag)
	}
	return m
}

// ownerGroup returns the group that owns a message.
func (w *testSubscription) ownerGroup(h *mq.History, m *primitive.Message) string {
	s, _ := mq.ReadStamp(m.GetProperty(mq.KeyEpoch), m.GetProperty(tracing.Key))
	return mq.GroupOf(w.subscription.Group, mq.Owner(h, w.subscription, s).Color)
}

func (w *testSubscription) sendMessages(all ...*primitive.Message) {
	w.t.Helper()
	for _, m := range all {
		mustSucceed(w.t, sendBatch(w.t.Context(), w.producer, []*primitive.Message{m}))
	}
}

func mustSucceed(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
