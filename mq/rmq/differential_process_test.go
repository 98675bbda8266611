package rmq_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	rocketmqclient "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	clienterrors "github.com/apache/rocketmq-client-go/v2/errors"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// situation is the state of the channel a, to which the green consumer of a scenario belongs. With the zero value, the
// consumer has no colour and no channel.
type situation struct {
	channel   *sdk.Channel
	decisions string    // of the messages
	owner     sdk.Color // of the group that owns them; not neutral: the subscription to orders is migrated
}

var situations = map[string]situation{
	"client":           {},
	"between releases": {channel: idleChannel("a", "stock")},
	"migrated":         {idleChannel("a", "stock"), "#1~a:g:16", sdk.Green},
	"release":          {channel("a", 50, "stock"), "#1~a:b:17", sdk.Neutral},
	"migrated release": {channel("a", 0, "stock"), "#1~a:b:17", sdk.Blue}, // blue is drained, so green runs three groups
}

func (s situation) group() string { return mq.GroupOf("stock", s.owner) }

// scenarioProcess is what the consumers of one process share.
type scenarioProcess struct {
	instance string // of the client's consumers
	app      app
}

func (r *scenarioRun) newProcess() scenarioProcess {
	r.t.Helper()
	if r.channel == nil {
		return scenarioProcess{clientInstance(), app{newTracer(r.t, "mail")}}
	}
	source, err := sdk.NewMemorySource(r.channel)
	must(r.t, err)
	if r.owner != sdk.Neutral {
		source.Put(catalog.Migrations, historyWithOneEpoch)
	}
	return scenarioProcess{app: app{newTracerWithSource(r.t, sdk.Identity{Service: "stock", Color: sdk.Green}, source)}}
}

// stampingProducer adds the properties of a situation to each message, before the decisions that it already has.
type stampingProducer struct {
	rocketmqclient.Producer
	situation
}

func (p stampingProducer) SendSync(ctx context.Context, msgs ...*primitive.Message) (*primitive.SendResult, error) {
	for _, m := range msgs {
		m.WithProperty(tracing.Key, strings.Trim(p.decisions+"~"+m.GetProperty(tracing.Key), "~"))
		if p.owner != sdk.Neutral {
			m.WithProperty(mq.KeyEpoch, "1.aaaaaaaa")
		}
	}
	return p.Producer.SendSync(ctx, msgs...)
}

func (r *scenarioRun) newSender() sender {
	return sender{stampingProducer{newSender(r.t, r.server).Producer, r.situation}}
}

// sendToAllGroups is send, but every second message belongs to the base group.
func (r *scenarioRun) sendToAllGroups(n int) {
	senders := []sender{r.newSender(), newSender(r.t, r.server)}
	for i, body := range numberedBodies("m", n) {
		senders[i%2].send(r.t, "", body)
	}
}

func (r *scenarioRun) sendRefund() {
	_, err := r.newSender().SendSync(r.t.Context(), primitive.NewMessage("refunds", []byte("refund")))
	must(r.t, err)
}

// subscribe subscribes to the topics with one handler.
func (r *scenarioRun) subscribe(c rocketmqclient.PushConsumer, h rmq.Handler, topics ...string) rocketmqclient.PushConsumer {
	for _, topic := range topics {
		must(r.t, c.Subscribe(topic, consumer.MessageSelector{}, h))
	}
	return c
}

// tryStart returns the error of Start. A consumer that has started ends with the test.
func (r *scenarioRun) tryStart(c rocketmqclient.PushConsumer) error {
	err := c.Start()
	if err == nil {
		r.t.Cleanup(func() { _ = c.Shutdown() })
	}
	return err
}

// startErrorScenario returns a scenario that reports whether Start fails with an error that contains the word.
func startErrorScenario(word string, topics []string, opts ...consumer.Option) func(*scenarioRun) string {
	return func(r *scenarioRun) string {
		c := r.subscribe(r.createConsumer(opts...), r.recordingHandler(nil), topics...)
		if err := r.tryStart(c); err == nil || !strings.Contains(err.Error(), word) {
			return fmt.Sprint(err)
		}
		return fmt.Sprint("refused; usable: ", c.Subscribe("later", consumer.MessageSelector{}, r.recordingHandler(nil)) == nil)
	}
}

var withRefunds = []rocketmq.Option{rocketmq.WithTopic("refunds", 1)}

var processScenarios = []scenario{
	{name: "invalid group", want: "refused; usable: false", run: startErrorScenario("my stock", []string{"orders"}, consumer.WithGroupName("my stock"))},
	{name: "one group twice in a process", server: withRefunds, want: "refused: true; m0", run: func(r *scenarioRun) string {
		p, h := r.newProcess(), r.recordingHandler(nil)
		must(r.t, r.tryStart(r.subscribe(r.createConsumerIn(p), h, "orders")))
		err := r.tryStart(r.subscribe(r.createConsumerIn(p), h, "refunds"))
		r.send(1)
		return fmt.Sprintf("refused: %t; %s", errors.Is(err, clienterrors.ErrCreated), r.awaitRecords(1))
	}},
	{name: "one group with two instance names", queues: 2, want: "4 messages", run: func(r *scenarioRun) string {
		p := r.newProcess()
		for range 2 {
			must(r.t, r.tryStart(r.subscribe(r.createConsumerIn(p, consumer.WithInstance(clientInstance())), r.recordingHandler(nil), "orders")))
		}
		r.send(4)
		return r.awaitDistinct(4)
	}},
	{name: "group again after Shutdown", want: "m0", run: func(r *scenarioRun) string {
		p := r.newProcess()
		first := r.createConsumerIn(p)
		must(r.t, errors.Join(first.Start(), first.Shutdown(), r.tryStart(r.subscribe(r.createConsumerIn(p), r.recordingHandler(nil), "orders"))))
		r.send(1)
		return r.awaitRecords(1)
	}},
	{name: "two groups in a process", server: withRefunds, want: "m0, refund", run: func(r *scenarioRun) string {
		p := r.newProcess()
		passed, _ := r.newLatch()
		r.send(1)
		for group, topic := range map[string]string{"stock": "orders", "books": "refunds"} {
			c := r.createConsumerIn(p, consumer.WithGroupName(group), consumer.WithConsumeGoroutineNums(1))
			must(r.t, r.tryStart(r.subscribe(c, r.recordingHandler(blockOnBody("m0", passed)), topic)))
		}
		r.awaitRecords(1)
		r.sendRefund()
		return r.awaitRecords(2)
	}},
	{name: "each topic has its own handlers", server: withRefunds, want: "m0, refund", run: func(r *scenarioRun) string {
		passed, _ := r.newLatch()
		r.send(2)
		must(r.t, r.tryStart(r.subscribe(r.createConsumer(consumer.WithConsumeGoroutineNums(1)), r.recordingHandler(blockOnBody("m0", passed)), "orders", "refunds")))
		r.awaitRecords(1)
		r.sendRefund()
		return r.awaitRecords(2)
	}},
	{name: "Suspend", want: "Resume, m0", run: func(r *scenarioRun) string {
		if r.usesUpstreamConsumer && !soak.On() {
			r.t.Skipf("runs only with %s=1: the client needs 30 s to resume", soak.Env)
		}
		c := r.subscribe(r.createConsumer(), r.recordingHandler(nil), "orders")
		c.Suspend()
		r.send(1)
		must(r.t, r.tryStart(c))
		pause.For(r.t.Context(), 200*time.Millisecond) // a shorter wait could only miss a fault
		r.record("Resume")
		c.Resume()
		return r.awaitRecords(2)
	}},
	{name: "Unsubscribe", server: withRefunds, want: "refund, m0", run: func(r *scenarioRun) string {
		c := r.subscribe(r.createConsumer(), r.recordingHandler(nil), "orders", "refunds")
		r.sendRefund()
		must(r.t, r.tryStart(c))
		r.awaitRecords(1)
		must(r.t, c.Unsubscribe("refunds"))
		r.send(1)
		return r.awaitRecords(2)
	}},
	{name: "batches while the producers are in a release", want: "32, 32, 32, 32", run: func(r *scenarioRun) string {
		p := r.newSender()
		for i := range 128 {
			p.send(r.t, []string{"web:b:3", "web:g:3"}[i%2], "m")
		}
		return r.recordBatchSizes(128)
	}},
	{name: "batches of messages with and without a colour", want: "32, 32, 32, 32", run: func(r *scenarioRun) string {
		r.sendToAllGroups(128)
		return r.recordBatchSizes(128)
	}},
}

// recordBatchSizes consumes n messages in batches of up to 32, and returns their sizes.
func (r *scenarioRun) recordBatchSizes(n int64) string {
	var handled atomic.Int64
	r.start(func(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		r.record(len(msgs))
		handled.Add(int64(len(msgs)))
		return consumer.ConsumeSuccess, nil
	}, consumer.WithConsumeMessageBatchMaxSize(32))
	eventually.True(r.t, "all messages are handled", func() bool { return handled.Load() >= n })
	return r.awaitRecords(1)
}

// A missing topic stops neither the other topics nor the reading of their backlog.
func TestRunWithMissingTopic(t *testing.T) {
	t.Parallel()
	r, tracer := newScenarioRun(t), newTracer(t, "mail")
	r.send(1)
	d, err := rmq.New(tracer).Driver(rmq.Config{Group: "stock", NameServers: []string{r.server.NameServerAddr()}})
	must(t, err)
	for _, topic := range []string{"typo", "orders"} {
		must(t, d.Subscribe(topic, consumer.MessageSelector{}, r.recordingHandler(nil)))
	}
	_, err = d.Run(mq.Follow(tracer.Client()))
	must(t, err)
	r.awaitRecords(1)
	_, err = d.Backlog(t.Context(), "stock")
	must(t, err)
}
