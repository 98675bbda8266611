package mqproxy_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Consumers and the operator know only the address of a proxy in cluster mode.
func TestProxyInClusterMode(t *testing.T) {
	if rocketmq.IsVersion4 {
		t.Skip("RocketMQ 4 has no proxy")
	}
	s := rocketmq.RunT(t, rocketmq.Options{ClusterProxy: true})
	var all sync.WaitGroup // the tests mostly wait
	for name, start := range map[string]func(*proxiedService, *sdk.Client) error{"rmq": (*proxiedService).startRMQ, "rmq5": (*proxiedService).startRMQ5} {
		all.Go(func() { t.Run(name, func(t *testing.T) { newProxiedService(t, s, name, start).testMigration() }) })
	}
	all.Go(func() { t.Run("differential", func(t *testing.T) { testDriverBehavesLikeSimpleConsumer(t, s) }) })
	all.Wait()
	t.Run("other settings", func(t *testing.T) { testBrokerWithOtherSettings(t, s) })
}

// notes collects what handlers have seen.
type notes struct {
	mu    sync.Mutex
	lines []string
}

func (n *notes) add(format string, args ...any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.lines = append(n.lines, fmt.Sprintf(format, args...))
}

// expect waits for as many notes as want has, compares them in any order, and removes them.
func (n *notes) expect(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	eventually.NoError(t, fmt.Sprintf("handlers note %q", want), func() error {
		n.mu.Lock()
		defer n.mu.Unlock()
		if got, n.lines = append(got, n.lines...), nil; len(got) < len(want) {
			return fmt.Errorf("got %q", got)
		}
		return nil
	})
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// callBroker sends a request to the broker itself, as another team does.
func callBroker(t *testing.T, s *rocketmq.Server, code int, fields map[string]string, body string) {
	t.Helper()
	raw := remoting.NewClient(remoting.Options{Timeout: eventually.Limit})
	defer raw.Close()
	_, err := raw.Call(t.Context(), s.Broker().Addr(), code, fields, []byte(body))
	mustSucceed(t, err)
}

// storeMessage sends a message to queue 0. Each property has the form name=value.
func storeMessage(t *testing.T, s *rocketmq.Server, topic, body string, properties ...string) {
	t.Helper()
	encoded := strings.ReplaceAll(strings.Join(append(slices.Clone(properties), "UNIQ_KEY=ID"+body, ""), "\x02"), "=", "\x01")
	callBroker(t, s, remoting.ReqSendMessage, map[string]string{
		"producerGroup": "web", "topic": topic, "defaultTopic": "TBW102", "defaultTopicQueueNums": "1", "queueId": "0", "sysFlag": "0",
		"bornTimestamp": fmt.Sprint(time.Now().UnixMilli()), "flag": "0", "properties": encoded,
	}, body)
}

// stampProperties returns the properties of a message whose request has the colour.
func stampProperties(h *mq.History, c sdk.Color) []string {
	stamp := h.Stamp(fmt.Sprintf("#1~%s:%.1s:1", channelName, c))
	return []string{tracing.Key + "=" + stamp.Text, mq.KeyEpoch + "=" + stamp.Property()}
}

// proxiedService has a process of each colour. Its group and its topic have the same name.
type proxiedService struct {
	notes
	t           *testing.T
	server      *rocketmq.Server
	name, proxy string
	operator    *store.Store
}

var target = handover.Target{Channel: channelName}

func newProxiedService(t *testing.T, s *rocketmq.Server, name string, start func(*proxiedService, *sdk.Client) error) *proxiedService {
	memory := store.NewMemory()
	p := &proxiedService{t: t, server: s, name: name, operator: store.New(memory)}
	_, p.proxy = s.Proxy()
	_, err := p.operator.Create(t.Context(), channelName, []string{serviceName})
	mustSucceed(t, errors.Join(err, s.CreateTopic(t.Context(), name, 2), s.CreateGroup(t.Context(), name)))
	for _, c := range sdk.Colors {
		mustSucceed(t, start(p, sdktest.NewClient(t, sdk.Identity{Service: serviceName, Color: c}, memory, sdk.WithReporter(memory.Reporter()))))
	}
	h := p.handover()
	eventually.NoError(t, "both processes are members and have reported it", func() error {
		reports, errReports := p.operator.Agents(t.Context())
		reports = slices.DeleteFunc(reports, func(r sdk.Report) bool { return len(r.Messages.Consumers) == 0 })
		all, err := h.Status(t.Context(), target)
		if err == nil && (len(reports) != 2 || len(all) != 1 || len(all[0].Groups[0].Members) != 2) {
			err = fmt.Errorf("got %d reports and %+v", len(reports), all)
		}
		return errors.Join(errReports, err)
	})
	return p
}

// startRMQ starts a consumer that makes a dead letter of the first message with the body bad.
func (p *proxiedService) startRMQ(client *sdk.Client) error {
	d, err := rmq.New(tracing.New(client)).Driver(rmq.Config{
		Group: p.name, NameServers: []string{p.proxy}, QueueLock: true, Options: []consumer.Option{consumer.WithMaxReconsumeTimes(0)},
	})
	mustSucceed(p.t, err)
	mustSucceed(p.t, d.Subscribe(p.name, consumer.MessageSelector{}, func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		of, _ := primitive.GetConsumerCtx(ctx)
		if p.add("%s in %s", msgs[0].Body, of.ConsumerGroup); string(msgs[0].Body) == "bad" && msgs[0].ReconsumeTimes == 0 {
			return consumer.ConsumeRetryLater, nil
		}
		return consumer.ConsumeSuccess, nil
	}))
	_, err = d.Run(mq.Follow(client))
	return err
}

func (p *proxiedService) startRMQ5(client *sdk.Client) error {
	d, err := rmq5.New(tracing.New(client)).Driver(rmq5.Config{Group: p.name, Endpoint: p.proxy})
	mustSucceed(p.t, err)
	mustSucceed(p.t, d.Subscribe(p.name, nil, func(ctx context.Context, m *v2.Message) error {
		p.add("%s in %s", m.GetBody(), rmq5.GroupOf(ctx))
		return nil
	}))
	_, err = d.Run(mq.Follow(client))
	return err
}

func newProxiedAdmin(t *testing.T, s *rocketmq.Server) *rmq.Admin {
	_, proxy := s.Proxy()
	admin, err := rmq.NewAdmin([]string{proxy}, primitive.Credentials{})
	mustSucceed(t, err)
	t.Cleanup(admin.Close)
	return admin
}

func (p *proxiedService) handover(opts ...handover.Option) *handover.Handover {
	return handover.New(p.operator, newProxiedAdmin(p.t, p.server), append(opts, handover.WithSettle(0), handover.WithTimeout(eventually.Limit))...)
}

func (p *proxiedService) send(c sdk.Color, body string, properties ...string) {
	doc, err := p.operator.Load(p.t.Context(), catalog.Migrations)
	mustSucceed(p.t, err)
	h, err := mq.ParseHistory(doc)
	mustSucceed(p.t, err)
	storeMessage(p.t, p.server, p.name, body, append(stampProperties(h, c), properties...)...)
}

func (p *proxiedService) run(step func(context.Context, handover.Target) ([]handover.Status, error), want handover.State) {
	p.t.Helper()
	if all, err := step(p.t.Context(), target); err != nil || all[0].State != want {
		p.t.Fatalf("got %+v, %v, want the state %s", all, err, want)
	}
}

// testMigration migrates as a plan does, returns to one group, and migrates as an operator does.
func (p *proxiedService) testMigration() {
	t, h := p.t, p.handover()
	_, err := handover.Migrate(t.Context(), p.operator, channelName)
	mustSucceed(t, err)
	p.run(h.Rekey, handover.Colored)
	p.send(sdk.Blue, "1")
	p.expect(t, "1 in "+p.name+"__blue")
	p.run(h.Retire, handover.Single)
	p.send(sdk.Blue, "2")
	p.expect(t, "2 in "+p.name)
	p.run(h.Prepare, handover.Prepared)
	p.run(h.Commit, handover.Colored)
	p.send(sdk.Green, "3")
	p.expect(t, "3 in "+p.name+"__green")
	if p.name == "rmq" {
		p.testReplay()
	}
	p.send(sdk.Blue, "level", "DELAY=18")
	p.send(sdk.Blue, "timer", "TIMER_DELAY_SEC=3600")
	p.send(sdk.Blue, "transaction", "TRAN_MSG=true", "PGROUP=web", "CHECK_IMMUNITY_TIME_IN_SECONDS=3600")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err = p.handover(handover.WithoutDeadLetterCheck(), handover.WithObserver(func(e handover.Event) {
		if w, _ := e.(handover.Waiting); strings.Contains(fmt.Sprint(w.Holds), "__blue: 3 messages are delayed") {
			cancel()
		}
	})).Retire(ctx, target)
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want a wait for three delayed messages", err)
	}
}

// testReplay delivers a dead letter again, and then the consumed messages of the same time.
func (p *proxiedService) testReplay() {
	t, h, since := p.t, p.handover(), time.Now()
	p.send(sdk.Green, "bad")
	p.expect(t, "bad in rmq__green")
	for _, isDeadLetters := range []bool{true, false} {
		var found []handover.Replay
		eventually.NoError(t, "the message is found", func() (err error) {
			found, err = h.FindReplays(t.Context(), target, handover.Span{Since: since, Until: time.Now(), IsDeadLetters: isDeadLetters})
			if err == nil && found[0].Messages != 1 {
				err = fmt.Errorf("got %+v", found)
			}
			return err
		})
		mustSucceed(t, h.Replay(t.Context(), &found[0]))
		p.expect(t, "bad in rmq__green")
	}
}

// testBrokerWithOtherSettings changes the broker so that it filters and creates no groups.
func testBrokerWithOtherSettings(t *testing.T, s *rocketmq.Server) {
	const updateBrokerConfig = 25
	callBroker(t, s, updateBrokerConfig, nil, "enablePropertyFilter=true\nautoCreateSubscriptionGroup=false")
	ctx, admin, sub := t.Context(), newProxiedAdmin(t, s), mq.Subscription{Group: "books", Topic: "bills"}
	mustSucceed(t, s.CreateTopic(ctx, sub.Topic, 1))
	if err := admin.Prepare(ctx, sub); !errors.Is(err, mq.ErrNoGroup) || !strings.Contains(err.Error(), "console") {
		t.Errorf("got %v, want the advice to create the group in the console", err)
	}
	mustSucceed(t, errors.Join(s.CreateGroup(ctx, "books__blue"), s.CreateGroup(ctx, "books__green"), admin.Prepare(ctx, sub)))
	for topic, want := range map[string]bool{sub.Topic: false, "nothing": true} {
		if got := admin.LacksTopic(ctx, rocketmq.BrokerName, topic); got != want {
			t.Errorf("the broker lacks the topic %s: got %t, want %t", topic, got, want)
		}
	}
	storeMessage(t, s, sub.Topic, "timer", "TIMER_DELAY_SEC=3600")
	eventually.NoError(t, "the timer message counts as delayed", func() error {
		delayed := map[string]int64{}
		err := admin.Delayed(ctx, func(topic string, _ *mq.Stamp, n int64) { delayed[topic] += n })
		if err == nil && delayed[sub.Topic] != 1 {
			err = fmt.Errorf("got %v", delayed)
		}
		return err
	})
}
