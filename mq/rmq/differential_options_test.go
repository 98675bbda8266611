package rmq_test

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/hooks"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// startPositionScenario returns a scenario for a start position. The queue has lost its first message: otherwise the
// broker tells each new group to begin at 0.
func startPositionScenario(opts ...consumer.Option) func(*scenarioRun) string {
	return func(r *scenarioRun) string {
		r.send(3)
		r.server.Trim("orders", 2)
		pulled := firstPull(r)
		r.start(r.recordingHandler(nil), opts...)
		first, _ := strconv.Atoi(eventually.Received(r.t, "the first pull", pulled).Fields["queueOffset"])
		newSender(r.t, r.server).send(r.t, "", "new")
		return r.awaitSortedRecords(4 - first)
	}
}

// firstPull returns a channel that receives the first pull of queue 0 of the topic orders. An earlier pull, of
// queue -1, only checks that the group exists.
func firstPull(r *scenarioRun) <-chan rocketmq.Request {
	pulled := make(chan rocketmq.Request, 1)
	var once sync.Once
	r.server.Control(rocketmq.Pull, func(request rocketmq.Request) rocketmq.Verdict {
		if request.Fields["topic"] == "orders" && request.Fields["queueId"] == "0" && request.Fields["consumerGroup"] == r.group() {
			once.Do(func() { pulled <- request })
		}
		return rocketmq.Verdict{}
	})
	return pulled
}

func selectorScenario(selector consumer.MessageSelector) func(*scenarioRun) string {
	return func(r *scenarioRun) string {
		p := r.newSender()
		for _, tag := range []string{"red", "blue", "green"} {
			_, err := p.SendSync(r.t.Context(), primitive.NewMessage("orders", []byte(tag)).WithTag(tag))
			must(r.t, err)
		}
		r.startWithSelector(selector, r.recordingHandler(nil))
		return r.awaitSortedRecords(2)
	}
}

// concurrencyScenario returns a scenario that reports the highest number of running handlers.
func concurrencyScenario(handlers int) func(*scenarioRun) string {
	return func(r *scenarioRun) string {
		r.sendToAllGroups(handlers + 10)
		passed, open := r.newLatch()
		var running atomic.Int64
		r.start(func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			defer running.Add(-1)
			r.record(fmt.Sprintf("%03d", running.Add(1)))
			<-passed
			return consumer.ConsumeSuccess, nil
		}, consumer.WithConsumeGoroutineNums(handlers))
		r.awaitRecords(handlers)
		pause.For(r.t.Context(), 100*time.Millisecond) // a shorter wait could only miss a fault
		open()
		r.awaitRecords(handlers + 10)
		return slices.Max(r.records())
	}
}

var optionScenarios = []scenario{
	{name: "from the last offset", keepsBaseGroup: true, run: startPositionScenario(consumer.WithConsumeFromWhere(consumer.ConsumeFromLastOffset)), want: "new"},
	{
		name: "from a past time", keepsBaseGroup: true, want: "m1, m2, new",
		run: startPositionScenario(consumer.WithConsumeFromWhere(consumer.ConsumeFromTimestamp), consumer.WithConsumeTimestamp("20200101000000")),
	},
	{name: "tags", run: selectorScenario(consumer.MessageSelector{Type: consumer.TAG, Expression: "red || green"}), want: "green, red"},
	{
		name: "SQL", server: []rocketmq.Option{rocketmq.WithPropertyFilter()}, want: "blue, green",
		run: selectorScenario(consumer.MessageSelector{Type: consumer.SQL92, Expression: "TAGS <> 'red'"}),
	},
	{name: "one handler", run: concurrencyScenario(1), want: "001"},
	{name: "few handlers", run: concurrencyScenario(3), want: "003"},
	{name: "more handlers than a pull has messages", run: concurrencyScenario(50), want: "050"},
	{name: "requests", want: "7 messages, key ann, unit east; 20 messages", run: func(r *scenarioRun) string {
		r.send(20)
		pulled := firstPull(r)
		r.start(r.recordingHandler(nil), consumer.WithPullBatchSize(7), consumer.WithUnitName("east"),
			consumer.WithCredentials(primitive.Credentials{AccessKey: "ann", SecretKey: "secret"}),
			consumer.WithNsResolver(primitive.NewPassthroughResolver([]string{r.server.NameServerAddr()})))
		pull := eventually.Received(r.t, "the first pull", pulled)
		id := pull.Conn.ClientID
		return fmt.Sprintf("%s messages, key %s, unit %s; %s", pull.Fields["maxMsgNums"], pull.Fields["AccessKey"], id[strings.LastIndex(id, "@")+1:], r.awaitDistinct(20))
	}},
	{name: "small limits", queues: 2, want: "40 messages", run: func(r *scenarioRun) string {
		r.send(40)
		r.start(r.recordingHandler(nil), consumer.WithPullBatchSize(8), consumer.WithPullThresholdForQueue(4), consumer.WithPullThresholdSizeForQueue(1),
			consumer.WithConsumeConcurrentlyMaxSpan(2), consumer.WithPullInterval(time.Millisecond))
		return r.awaitDistinct(40)
	}},
	{name: "options without an effect on push consumers", want: "m0, m1", run: func(r *scenarioRun) string {
		r.send(2)
		r.start(r.recordingHandler(nil), consumer.WithVIPChannel(true), consumer.WithRetry(1), consumer.WithConsumerPullTimeout(time.Nanosecond),
			consumer.WithPullThresholdForTopic(1), consumer.WithPullThresholdSizeForTopic(1))
		return r.awaitSortedRecords(2)
	}},
	{name: "strategy", queues: 2, want: "second", run: func(r *scenarioRun) string {
		sendToQueue(r.t, r.server, 0, "first")
		sendToQueue(r.t, r.server, 1, "second")
		r.start(r.recordingHandler(nil), consumer.WithStrategy(func(_, _ string, queues []*primitive.MessageQueue, _ []string) []*primitive.MessageQueue {
			return queues[len(queues)-1:]
		}))
		return r.awaitSortedRecords(1)
	}},
	{name: "filter hooks", want: "hook for GROUP: 4, m1, m3", run: func(r *scenarioRun) string {
		r.send(4)
		r.start(r.recordingHandler(nil), consumer.WithFilterMessageHook([]hooks.FilterMessageHook{func(c *hooks.FilterMessageContext) ([]*primitive.MessageExt, error) {
			r.record("hook for", c.ConsumerGroup+":", len(c.Msg))
			return slices.DeleteFunc(c.Msg, func(m *primitive.MessageExt) bool { return m.QueueOffset%2 == 0 }), nil
		}}))
		return r.awaitSortedRecords(3)
	}},
	{
		name: "namespace", want: "limit %RETRY%stock, limit orders, shop%orders in shop%stock 0, shop%orders in shop%stock 1",
		server: []rocketmq.Option{rocketmq.WithTopic("shop%orders", 1), rocketmq.WithGroup("shop%stock"), rocketmq.WithTopic("%RETRY%shop%stock", 1)},
		run: func(r *scenarioRun) string {
			_, err := newSender(r.t, r.server).SendSync(r.t.Context(), primitive.NewMessage("shop%orders", []byte("m")))
			must(r.t, err)
			r.start(func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
				of, _ := primitive.GetConsumerCtx(ctx)
				r.record(msgs[0].Topic, "in", of.ConsumerGroup, msgs[0].ReconsumeTimes)
				return failFirstAttempt(ctx, msgs[0]), nil
			}, consumer.WithNamespace("shop"), consumer.WithLimiter(func(topic string) { r.record("limit", topic) }))
			return r.awaitSortedRecords(4)
		},
	},
	{name: "interceptors", want: "into a, into b, m0, out of b 0 true, out of a 0 true", run: func(r *scenarioRun) string {
		around := func(name string) primitive.Interceptor {
			return func(ctx context.Context, req, reply any, next primitive.Invoker) error {
				r.record("into", name)
				err := next(ctx, req, reply)
				of, _ := primitive.GetConsumerCtx(ctx)
				r.record("out of", name, reply.(*consumer.ConsumeResultHolder).ConsumeResult, of.Success)
				return err
			}
		}
		r.send(1)
		r.start(r.recordingHandler(nil), consumer.WithInterceptor(around("a"), around("b")))
		return r.awaitRecords(5)
	}},
	{name: "broadcasting", keepsBaseGroup: true, queues: 2, want: "m0, m0, m1, m1, m2, m2; 0 retries, 0 offsets", run: func(r *scenarioRun) string {
		r.send(3)
		removeOffsetFiles(r.t, "stock")
		for range 2 {
			r.start(r.recordingHandler(failFirstAttempt), consumer.WithConsumerModel(consumer.BroadCasting))
		}
		return fmt.Sprintf("%s; %d retries, %d offsets", r.awaitSortedRecords(6), len(r.server.Messages("%RETRY%stock")), len(r.server.Offsets("stock")))
	}},
	{name: "offset differences", want: "3", run: func(r *scenarioRun) string {
		r.send(4)
		passed, _ := r.newLatch()
		c := r.start(r.recordingHandler(func(_ context.Context, m *primitive.MessageExt) consumer.ConsumeResult {
			if m.QueueOffset == 1 {
				<-passed
			}
			return consumer.ConsumeSuccess
		}))
		r.awaitRecords(4)
		eventually.True(r.t, "the first message is finished", func() bool { return c.GetOffsetDiffMap()["orders"]%4 != 0 })
		return fmt.Sprint(c.GetOffsetDiffMap()["orders"])
	}},
}

// removeOffsetFiles removes the files that the client's broadcasting consumers of these tests write
// into the home directory. The client reads that directory before a test can change it.
func removeOffsetFiles(t *testing.T, group string) {
	t.Cleanup(func() {
		dir := filepath.Join(cmp.Or(os.Getenv("rocketmq.client.localOffsetStoreDir"), filepath.Join(os.Getenv("HOME"), ".rocketmq_client_go")), group)
		files, _ := filepath.Glob(filepath.Join(dir, fmt.Sprintf("*@client%d-*", os.Getpid())))
		for _, f := range files {
			must(t, os.RemoveAll(f))
		}
		_ = os.Remove(dir) // only if it is empty
	})
}

// A broadcasting consumer continues with the offset file of the client's consumer, and the reverse.
func TestBroadcastOffsetFile(t *testing.T) {
	t.Parallel()
	const group = "bluegreen-test-broadcast"
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup(group))
	removeOffsetFiles(t, group)
	instance, p := clientInstance(), newSender(t, s)
	for i, isClient := range []bool{true, false, true} {
		r, body := &scenarioRun{t: t, server: s, usesUpstreamConsumer: isClient}, fmt.Sprint("m", i)
		p.send(t, "", body)
		c := r.start(r.recordingHandler(nil), consumer.WithConsumerModel(consumer.BroadCasting), consumer.WithGroupName(group), consumer.WithInstance(instance))
		eventually.True(t, "the message is finished", func() bool {
			n, ok := c.GetOffsetDiffMap()["orders"]
			return slices.Contains(r.records(), body) && ok && n == 0
		})
		must(t, c.Shutdown())
		if got := r.awaitSortedRecords(1); got != body {
			t.Errorf("consumer %d got %s, want only %s", i, got, body)
		}
	}
}
