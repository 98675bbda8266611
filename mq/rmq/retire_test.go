package rmq_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

var checkout = handover.Target{Channel: "a"}

// testService is the service stock in the channel a, with an operator.
type testService struct {
	t        *testing.T
	server   *rocketmq.Server
	memory   *store.Memory
	operator *store.Store
	clients  []*sdk.Client
	log      logBuffer
}

func newTestService(t *testing.T, opts ...rocketmq.Option) *testService {
	t.Helper()
	f := &testService{t: t, server: rocketmq.RunT(t, append(opts, rocketmq.WithGroup("stock"))...), memory: store.NewMemory()}
	f.operator = store.New(f.memory, store.WithSettle(0), store.WithQuiet(0), store.WithPoll(10*time.Millisecond))
	_, err := f.operator.Create(t.Context(), "a", []string{"stock"})
	must(t, errors.Join(err, f.operator.SetJitter(t.Context(), time.Millisecond)))
	return f
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start starts a process and waits until it has reported its consumer.
func (f *testService) start(color sdk.Color, h rmq.Handler, opts ...consumer.Option) *rmq.Consumer {
	f.t.Helper()
	client := sdktest.NewClient(f.t, sdk.Identity{Service: "stock", Color: color}, f.memory,
		sdk.WithLogger(slog.New(slog.NewTextHandler(&f.log, nil))), sdk.WithReporter(f.memory.Reporter()), sdk.WithJitter(func(time.Duration) time.Duration { return 0 }))
	f.clients = append(f.clients, client)
	c, err := rmq.NewPushConsumer(app{tracing.New(client)}, append([]consumer.Option{consumer.WithGroupName("stock"),
		consumer.WithNameServer([]string{f.server.NameServerAddr()}), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)}, opts...)...)
	must(f.t, err)
	must(f.t, errors.Join(c.Subscribe("orders", consumer.MessageSelector{}, h), c.Start(), c.Ready(f.t.Context())))
	eventually.True(f.t, "the process reports its consumer", func() bool {
		reports, _ := f.operator.Agents(f.t.Context())
		return slices.ContainsFunc(reports, func(r sdk.Report) bool {
			return r.Identity.Boot == client.Identity().Boot && len(r.Messages.Consumers) > 0
		})
	})
	return c
}

func (f *testService) stopAll() {
	for _, c := range f.clients {
		sdktest.Shutdown(f.t, c)
	}
	f.clients = nil
}

func (f *testService) handover(opts ...handover.Option) *handover.Handover {
	return handover.New(f.operator, newAdmin(f.t, f.server),
		append([]handover.Option{handover.WithSettle(0), handover.WithPoll(5 * time.Millisecond), handover.WithTimeout(eventually.Limit)}, opts...)...)
}

func (f *testService) migrate() {
	f.t.Helper()
	_, err := f.handover().Prepare(f.t.Context(), checkout)
	must(f.t, err)
	_, err = f.handover().Commit(f.t.Context(), checkout)
	must(f.t, err)
}

func (f *testService) history() *mq.History {
	f.t.Helper()
	doc, err := f.memory.Load(f.t.Context(), catalog.Migrations)
	must(f.t, err)
	return history(f.t, doc)
}

// runUntilBlocked runs a step until ten of its checks have named the unavailable broker-b. It calls unblock
// and returns the result of the step.
func (f *testService) runUntilBlocked(step func(*handover.Handover) error, unblock func()) error {
	f.t.Helper()
	checks := 0
	err := step(f.handover(handover.WithObserver(func(e handover.Event) {
		w, _ := e.(handover.Waiting)
		if slices.ContainsFunc(w.Holds, func(h handover.Hold) bool {
			return strings.Contains(h.Detail.String(), "broker broker-b is unavailable")
		}) {
			if checks++; checks == 10 {
				unblock()
			}
		}
	})))
	if checks < 10 {
		f.t.Errorf("the step ended after %d checks that named broker-b, with %v; want it to wait", checks, err)
	}
	return err
}

func (f *testService) retire(h *handover.Handover) error {
	_, err := h.Retire(f.t.Context(), checkout)
	return err
}

// Retire waits for a broker that is missing from the route, and then for its messages. Either the
// history or the reports of the processes know the broker.
func TestRetireWaitsForBroker(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for name, forget := range map[string]func(*testService, rmq.Handler){
		"known from the history": func(f *testService, h rmq.Handler) {
			f.stopAll()
			f.server.Brokers()[1].Down(true)
			f.start(sdk.Blue, h)
			f.start(sdk.Green, h)
		},
		"known from reports": func(f *testService, _ rmq.Handler) {
			old := f.history()
			old.Brokers = nil // as an earlier release writes it
			doc, err := old.Document()
			must(t, err)
			f.memory.Put(catalog.Migrations, doc)
			f.server.Brokers()[1].Down(true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, box := newTestService(t, rocketmq.WithBrokers(2), rocketmq.WithTopic("orders", 1), rocketmq.WithDelayLevels(time.Hour)), &messageRecorder{}
			f.start(sdk.Blue, box.handle)
			f.start(sdk.Green, box.handle)
			f.migrate()
			p := newSender(t, f.server)
			for _, m := range stampedMessages(f.history(), repeatStrings(10, "#7~a:b:1")...) {
				_, err := p.SendSync(t.Context(), m.WithDelayTimeLevel(1))
				must(t, err)
			}
			forget(f, box.handle)
			f.server.Brokers()[0].StepClock(2 * time.Hour)
			eventually.True(t, "the messages of broker-a", func() bool { n, _ := box.count(); return n == 5 })
			must(t, f.runUntilBlocked(f.retire, func() {
				f.server.Brokers()[1].Down(false)
				f.server.Brokers()[1].StepClock(2 * time.Hour)
				f.stopAll() // a running process finds a new broker only at its next poll of the routes
				f.start(sdk.Blue, box.handle)
				f.start(sdk.Green, box.handle)
			}))
			if n, _ := box.count(); n != 10 {
				t.Errorf("got %d messages before the groups were retired, want 10", n)
			}
		})
	}
}

// The operator declares a broker gone, once for all later steps.
func TestBrokerDeclaredGoneDoesNotBlock(t *testing.T) {
	t.Parallel()
	f := newTestService(t, rocketmq.WithBrokers(2), rocketmq.WithTopic("orders", 1))
	f.start(sdk.Blue, (&messageRecorder{}).handle)
	f.start(sdk.Green, (&messageRecorder{}).handle)
	f.migrate()
	f.server.Brokers()[1].Down(true)
	status, err := f.handover().Status(t.Context(), checkout)
	if err != nil || len(status[0].Holds) != 1 || !strings.Contains(status[0].Holds[0].Detail.String(), "--gone-broker broker-b") {
		t.Errorf("got %+v, %v; want broker-b as the blocker", status, err)
	}
	must(t, f.retire(f.handover(handover.WithGoneBrokers("broker-b"))))
	if status, err := f.handover().Status(t.Context(), checkout); err != nil || len(status[0].Holds) > 0 || status[0].State != handover.Single {
		t.Errorf("got %+v, %v; want one group and no blocker", status, err)
	}
}

// The end of a lane waits for an unavailable broker, also if the name server then reports that the
// topic does not exist. It does not wait for a broker on which the topic was deleted.
func TestEndLaneWaitsForBroker(t *testing.T) {
	t.Parallel()
	f := newTestService(t, rocketmq.WithBrokers(2))
	b := f.server.Brokers()[1]
	b.CreateTopic("orders", 1)
	f.start(sdk.Blue, (&messageRecorder{}).handle)
	_, err := f.operator.SetLane(t.Context(), "f-1", sdk.Lane{Services: []string{"stock"}})
	must(t, errors.Join(err, f.handover().Lanes(t.Context())))
	must(t, errors.Join(f.operator.CloseLane(t.Context(), "f-1"), f.handover().Lanes(t.Context())))
	f.stopAll()
	b.Down(true)
	must(t, f.runUntilBlocked(func(h *handover.Handover) error { return h.EndLane(t.Context(), "f-1") }, func() {
		b.Down(false)
		c := remoting.NewClient(remoting.Options{Timeout: eventually.Limit})
		defer c.Close()
		_, err := c.Call(t.Context(), b.BrokerAddr(), remoting.ReqDeleteTopicBroker, map[string]string{"topic": "orders"}, nil)
		must(t, err)
	}))
	if slices.Contains(b.Groups(), laneGroup) {
		t.Errorf("broker-b still has the group %s", laneGroup)
	}
}

// A broker that becomes unavailable between two requests of a check does not count as empty.
func TestDelayedFailsForUnlistedBroker(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithBrokers(2))
	s.Brokers()[1].Down(true)
	err := newAdmin(t, s).DelayedAt(t.Context(), []string{"broker-a", "broker-b"}, func(string, *mq.Stamp, int64) {})
	if err == nil || !strings.Contains(err.Error(), "broker-b") {
		t.Errorf("got %v, want an error that names broker-b", err)
	}
}

// Messages wait in queues that cannot be read at the moment.
func TestBacklogIncludesUnreadableQueues(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 2), rocketmq.WithGroup("stock"))
	newSender(t, s).send(t, "", numberedBodies("order", 4)...)
	requestBroker(t, s, remoting.ReqUpdateTopic, map[string]string{"topic": "orders", "readQueueNums": "2", "writeQueueNums": "2", "perm": "2"}, nil)
	if groups, err := newAdmin(t, s).Look(t.Context(), stockOrders); err != nil || groups[0].Waiting() != 4 {
		t.Errorf("got %+v, %v; want 4 waiting messages", groups, err)
	}
}

// Retire refuses to end a group with dead letters. If the operator insists and sends one again
// afterwards, the base group logs it; without the epoch, the base group handles it.
func TestRetireWithDeadLetters(t *testing.T) {
	t.Parallel()
	f, box := newTestService(t, rocketmq.WithTopic("orders", 1), rocketmq.WithPropertyFilter()), &messageRecorder{}
	for _, c := range sdk.Colors {
		f.start(c, func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			if of, _ := primitive.GetConsumerCtx(ctx); of.ConsumerGroup != "stock" {
				return consumer.ConsumeRetryLater, nil
			}
			return box.handle(ctx, msgs...)
		}, consumer.WithMaxReconsumeTimes(0))
	}
	f.migrate()
	p, letter := newSender(t, f.server), stampedMessages(f.history(), "#7~a:b:1")[0]
	send := func() {
		_, err := p.SendSync(t.Context(), letter)
		must(t, err)
		f.server.StepClock(time.Minute) // ends the pulls that wait with a filter that skips the letter
	}
	send()
	if err := f.retire(f.handover()); !errors.Is(err, handover.ErrDeadLetters) || !strings.Contains(err.Error(), "stock__blue has 1") {
		t.Fatalf("got %v, want the dead letter of stock__blue", err)
	}
	if status, err := f.handover().Status(t.Context(), checkout); err != nil || status[0].State != handover.Returning || status[0].Groups[1].DeadLetters != 1 {
		t.Errorf("got %+v, %v; want the groups still there, with 1 dead letter of blue", status, err)
	}
	must(t, f.retire(f.handover(handover.WithoutDeadLetterCheck())))
	eventually.True(t, "the warning", func() bool {
		send()
		return f.log.count("retired consumer group; to resend a dead letter") > 0
	})
	letter.RemoveProperty(mq.KeyEpoch)
	send()
	eventually.True(t, "the letter without an epoch", func() bool { n, _ := box.count(); return n == 1 })
}
