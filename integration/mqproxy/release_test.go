package mqproxy_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	golang "github.com/apache/rocketmq-clients/golang/v5"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/integration/mqledger"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// ordersSubscription is the subscription of the release.
var ordersSubscription = mq.Subscription{Group: "proxy-stock", Topic: "proxy-orders"}

// testSubscriber is a subscriber with a process of each colour, and producers.
type testSubscriber struct {
	t          *testing.T
	ruleSource *sdk.MemorySource
	channel    *sdk.Channel
	clients    map[sdk.Color]*sdk.Client
	runners    map[sdk.Color]*mq.Runner
	ledger     mqledger.Ledger

	mu                sync.Mutex
	handlerStartTimes map[sdk.Color][]time.Time // start times of all handler calls
}

// testReleaseUnderLoad drains and reopens each colour under load. The group that owns a message
// must handle it, and no drained process may handle messages.
func testReleaseUnderLoad(t *testing.T, s *rocketmq.Server) {
	createTopicAndGroups(t, s, ordersSubscription)
	w := newTestSubscriber(t, s)
	stop := w.startLoad(s)
	defer stop()
	for _, c := range sdk.Colors {
		w.publishRules(sdk.Both(0).With(c.Other(), 100), sdk.Both(sdk.Full).With(c, sdk.Registered))
		w.awaitProcessesReady()
		drained := time.Now()
		w.awaitMoreMessages(c.Other(), 50)
		back := time.Now()
		w.publishRules(sdk.Both(50), sdk.Both(sdk.Full))
		w.awaitProcessesReady()
		w.awaitMoreMessages(c, 20)
		w.mu.Lock()
		if n := len(slices.DeleteFunc(slices.Clone(w.handlerStartTimes[c]), func(at time.Time) bool { return at.Before(drained) || at.After(back) })); n > 0 {
			t.Errorf("%v has begun %d messages while it was drained", c, n)
		}
		w.mu.Unlock()
	}
	stop()
	mustSucceed(t, w.ledger.Await(t.Context(), eventually.Limit))
	defer w.shutdown()
	counts := w.ledger.Count()
	t.Logf("%s; by group: %v", counts, counts.ByGroup)
	if err := counts.Err(); err != nil {
		t.Error(err)
	}
	for _, c := range groupColors {
		if counts.ByGroup[mq.GroupOf(ordersSubscription.Group, c)] == 0 {
			t.Errorf("the group of %v has handled nothing", c)
		}
	}
	w.checkBrokerFilter()
}

// testBrokerVersionViaProxy reads the broker's version through a proxy in the broker's process.
func testBrokerVersionViaProxy(t *testing.T, s *rocketmq.Server) {
	mustSucceed(t, s.CreateTopic(t.Context(), "proxy-version", 1))
	_, both := s.Proxy()
	proxied := remoting.NewProxiedCluster([]string{both}, remoting.Options{})
	defer proxied.Close()
	var got int
	eventually.NoError(t, "read the version", func() error {
		route, err := proxied.Route(t.Context(), "proxy-version")
		if err == nil {
			got, err = proxied.BrokerVersion(t.Context(), route.Brokers[0], route.Topic)
		}
		return err
	})
	if want := remoting.BrokerVersion531 + 4; got != want { // each release and each snapshot has a number
		t.Errorf("RocketMQ %s has the version number %d, want %d", rocketmq.Version, got, want)
	}
}

// checkBrokerFilter checks that the broker did not deliver messages to groups that do not own them.
func (w *testSubscriber) checkBrokerFilter() {
	for _, c := range sdk.Colors {
		for _, g := range w.runners[c].Status().Groups {
			w.t.Logf("%v in %s: %+v, backlog %d", c, g.Name, g.Stats, g.Backlog)
			if g.Stats.Skipped > g.Stats.Owned/10 {
				w.t.Errorf("%v was given %d messages of %s that the group does not own, want next to none", c, g.Stats.Skipped, g.Name)
			}
		}
	}
}

// newSubscriberWithoutProcesses returns a subscriber without processes, in an active channel.
func newSubscriberWithoutProcesses(t *testing.T) *testSubscriber {
	t.Helper()
	w := &testSubscriber{t: t, clients: map[sdk.Color]*sdk.Client{}, runners: map[sdk.Color]*mq.Runner{}, handlerStartTimes: map[sdk.Color][]time.Time{}}
	w.channel = &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channelName, Revision: 1, State: sdk.Active, Services: []string{serviceName},
		Share: sdk.Both(50), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	var err error
	w.ruleSource, err = sdk.NewMemorySource(w.channel)
	mustSucceed(t, err)
	return w
}

func newTestSubscriber(t *testing.T, s *rocketmq.Server) *testSubscriber {
	t.Helper()
	w := newSubscriberWithoutProcesses(t)
	history, err := mq.ParseHistory("")
	mustSucceed(t, err)
	history, err = history.Open(mq.NewMark(), mq.Entry{Service: serviceName, Subscription: ordersSubscription, Channel: channelName})
	mustSucceed(t, err)
	text, err := history.Document()
	mustSucceed(t, err)
	w.ruleSource.Put(catalog.Migrations, text)
	w.startProcesses(s, ordersSubscription, w.newFlakyHandler)
	return w
}

// startProcesses starts a process of each colour.
func (w *testSubscriber) startProcesses(s *rocketmq.Server, sub mq.Subscription, handler func(sdk.Color) rmq5.Handler) {
	t := w.t
	t.Helper()
	_, both := s.Proxy() // accepts both protocols
	for _, c := range sdk.Colors {
		client := newClient(t, sdk.Identity{Service: serviceName, Color: c}, w.ruleSource)
		follower := mq.Follow(client)
		d, err := rmq5.New(tracing.New(client), rmq5.WithHistory(follower.History)).Driver(rmq5.Config{
			Group: sub.Group, Endpoint: both, NameServers: s.NameServer().Addr(),
		})
		mustSucceed(t, err)
		mustSucceed(t, d.Subscribe(sub.Topic, nil, handler(c)))
		w.clients[c] = client
		w.runners[c], err = d.Run(follower)
		mustSucceed(t, err)
	}
	w.awaitProcessesReady()
}

// shutdown stops both processes at the same time, because each needs some seconds without messages.
func (w *testSubscriber) shutdown() {
	var all sync.WaitGroup
	for _, c := range w.clients {
		all.Go(func() { _ = c.Shutdown(context.Background()) }) // newClient checks the result
	}
	all.Wait()
}

// newFlakyHandler returns a handler that fails at the first attempt for some messages.
func (w *testSubscriber) newFlakyHandler(c sdk.Color) rmq5.Handler {
	return func(ctx context.Context, msg *v2.Message) error {
		key := string(msg.GetBody())
		w.mu.Lock()
		w.handlerStartTimes[c] = append(w.handlerStartTimes[c], time.Now())
		w.mu.Unlock()
		simulateWork(key)
		if hashKey(key)%97 == 0 && msg.GetSystemProperties().GetDeliveryAttempt() == 1 {
			return fmt.Errorf("%s fails the first time", key)
		}
		w.ledger.Handled(key, rmq5.GroupOf(ctx))
		return nil
	}
}

func (w *testSubscriber) publishRules(share sdk.PerColor[int], stage sdk.PerColor[sdk.Stage]) {
	w.t.Helper()
	w.channel = w.channel.Clone()
	w.channel.Share, w.channel.Stage = share, stage
	w.channel.Revision++
	text, err := w.channel.Document()
	mustSucceed(w.t, err)
	w.ruleSource.Put(sdk.ChannelDataID(channelName), text)
}

// awaitProcessesReady waits until both processes run exactly the required groups.
func (w *testSubscriber) awaitProcessesReady() {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), eventually.Limit)
	defer cancel()
	begin := time.Now()
	for _, c := range sdk.Colors {
		if !w.clients[c].WaitFor(ctx, channelName, w.channel.Revision) {
			w.t.Fatalf("timed out after %v waiting until: %v has the rules", eventually.Limit, c)
		}
		mustSucceed(w.t, w.runners[c].Ready(ctx))
	}
	w.t.Logf("ready for revision %d after %v", w.channel.Revision, time.Since(begin).Round(time.Millisecond))
}

// awaitMoreMessages waits until a colour has started to handle a number of further messages.
func (w *testSubscriber) awaitMoreMessages(c sdk.Color, some int) {
	w.t.Helper()
	count := func() int {
		w.mu.Lock()
		defer w.mu.Unlock()
		return len(w.handlerStartTimes[c])
	}
	before := count()
	eventually.True(w.t, c.String()+" handles messages", func() bool { return count() >= before+some })
}

// startLoad sends messages until stop is called. Some start a request, others come from a producer
// without the SDK.
func (w *testSubscriber) startLoad(s *rocketmq.Server) (stop func()) {
	w.t.Helper()
	web := newClient(w.t, sdk.Identity{Service: "web"}, w.ruleSource)
	history := mq.Follow(web)
	mustSucceed(w.t, history.Loaded(w.t.Context()))
	mustSucceed(w.t, web.WaitLoaded(w.t.Context()))
	plain := startProducer(w.t, s, ordersSubscription.Topic)
	stamped := rmq5.New(tracing.New(web), rmq5.WithHistory(history.History)).Producer(plain)
	ctx, cancel := context.WithCancel(context.Background())
	var all sync.WaitGroup
	for name, p := range map[string]golang.Producer{"sdk-1": stamped, "sdk-2": stamped, "plain": plain} {
		all.Go(func() {
			tick := time.NewTicker(10 * time.Millisecond)
			defer tick.Stop()
			for n := 0; ctx.Err() == nil; n++ {
				w.sendMessage(p, history.History(), fmt.Sprintf("%s-%d", name, n))
				<-tick.C
			}
		})
	}
	return func() {
		cancel()
		all.Wait()
	}
}

func (w *testSubscriber) sendMessage(p golang.Producer, h *mq.History, key string) {
	msg := &golang.Message{Topic: ordersSubscription.Topic, Body: []byte(key)}
	if _, err := p.Send(context.Background(), msg); err != nil {
		w.ledger.Doubtful(key)
		return
	}
	written, _ := mq.ReadStamp(msg.GetProperties()[mq.KeyEpoch], msg.GetProperties()[tracing.Key])
	w.ledger.Sent(key, mq.GroupOf(ordersSubscription.Group, mq.Owner(h, ordersSubscription, written).Color))
}
