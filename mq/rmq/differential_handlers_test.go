package rmq_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

func failFirstAttempt(_ context.Context, m *primitive.MessageExt) consumer.ConsumeResult {
	if m.ReconsumeTimes == 0 {
		return consumer.ConsumeRetryLater
	}
	return consumer.ConsumeSuccess
}

// returnResultForBody returns a decision with the given result for the first attempts at a message, and success
// otherwise.
func returnResultForBody(body string, attempts int32, result consumer.ConsumeResult) func(context.Context, *primitive.MessageExt) consumer.ConsumeResult {
	return func(_ context.Context, m *primitive.MessageExt) consumer.ConsumeResult {
		if string(m.Body) == body && m.ReconsumeTimes < attempts {
			return result
		}
		return consumer.ConsumeSuccess
	}
}

// blockOnBody returns a decision that blocks at the first attempt at a message until passed is closed.
func blockOnBody(body string, passed <-chan struct{}) func(context.Context, *primitive.MessageExt) consumer.ConsumeResult {
	return func(_ context.Context, m *primitive.MessageExt) consumer.ConsumeResult {
		if string(m.Body) == body && m.ReconsumeTimes == 0 {
			<-passed
		}
		return consumer.ConsumeSuccess
	}
}

var handlerScenarios = []scenario{
	{name: "retries and dead letters", want: "m0, m1, m1', m1''; dead: m1", run: func(r *scenarioRun) string {
		r.send(2)
		r.start(r.recordingHandler(returnResultForBody("m1", 99, consumer.ConsumeRetryLater)), consumer.WithMaxReconsumeTimes(2))
		dead := r.awaitDeadLetters(1)
		return r.awaitSortedRecords(4) + dead
	}},
	{name: "dead letter at once", want: "m0; dead: m0", run: func(r *scenarioRun) string {
		r.send(1)
		r.start(r.recordingHandler(func(ctx context.Context, _ *primitive.MessageExt) consumer.ConsumeResult {
			how, _ := primitive.GetConcurrentlyCtx(ctx)
			how.DelayLevelWhenNextConsume = -1
			return consumer.ConsumeRetryLater
		}))
		dead := r.awaitDeadLetters(1)
		return r.awaitSortedRecords(1) + dead
	}},
	{name: "error with success", want: "m0; 0 retries", run: func(r *scenarioRun) string {
		r.send(1)
		c := r.start(func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			result, _ := r.recordingHandler(nil)(ctx, msgs...)
			return result, errors.New("the database is down")
		})
		eventually.True(r.t, "it is finished", func() bool { n, ok := c.GetOffsetDiffMap()["orders"]; return len(r.records()) > 0 && ok && n == 0 })
		return fmt.Sprintf("%s; %d retries", r.awaitSortedRecords(1), len(r.server.Messages("%RETRY%"+r.group())))
	}},
	{name: "batches", want: "m0+m1+m2+m3, m4+m5+m6+m7, m8+m9", run: func(r *scenarioRun) string {
		r.send(10)
		r.start(r.recordingHandler(nil), consumer.WithConsumeMessageBatchMaxSize(4))
		return r.awaitSortedRecords(3)
	}},
	{name: "failed batch", want: "m0+m1, m2+m3; dead: m2, m3", run: func(r *scenarioRun) string {
		r.send(4)
		r.start(r.recordingHandler(returnResultForBody("m2", 1, consumer.ConsumeRetryLater)), consumer.WithConsumeMessageBatchMaxSize(2), consumer.WithMaxReconsumeTimes(0))
		dead := r.awaitDeadLetters(2)
		return r.awaitSortedRecords(2) + dead
	}},
	{name: "slow handler", want: "1200 messages", run: func(r *scenarioRun) string {
		r.send(1200) // more than ConsumeConcurrentlyMaxSpan
		passed, _ := r.newLatch()
		r.start(r.recordingHandler(blockOnBody("m0", passed)))
		return r.awaitDistinct(1200)
	}},
	{name: "wait at the limiter", want: "0 retries while it waits", run: func(r *scenarioRun) string {
		const timeout = 20 * time.Millisecond
		r.send(2)
		passed, _ := r.newLatch()
		r.start(r.recordingHandler(nil), consumer.WithConsumeTimeout(timeout), consumer.WithLimiter(func(string) { r.record("limit"); <-passed }))
		r.awaitRecords(1)
		pause.For(r.t.Context(), 10*timeout) // a shorter wait could only miss a fault
		return fmt.Sprint(len(r.server.Messages("%RETRY%"+r.group())), " retries while it waits")
	}},
}

func orderedConsumerOptions(opts ...consumer.Option) []consumer.Option {
	return append(opts, consumer.WithConsumerOrder(true), consumer.WithRebalanceLockInterval(time.Second),
		consumer.WithSuspendCurrentQueueTimeMillis(10*time.Millisecond))
}

var orderedScenarios = []scenario{
	{name: "ordered", keepsBaseGroup: true, want: "m0, m1, m1', m1'', m2, m3", run: func(r *scenarioRun) string {
		r.send(4)
		r.start(r.recordingHandler(returnResultForBody("m1", 2, consumer.SuspendCurrentQueueAMoment)), orderedConsumerOptions()...)
		return r.awaitRecords(6)
	}},
	{name: "ordered with a dead letter", keepsBaseGroup: true, want: "m0, m0', m0'', m1; dead: m0", run: func(r *scenarioRun) string {
		r.send(2)
		r.start(r.recordingHandler(returnResultForBody("m0", 99, consumer.SuspendCurrentQueueAMoment)), orderedConsumerOptions(consumer.WithMaxReconsumeTimes(1))...)
		return r.awaitRecords(4) + r.awaitDeadLetters(1)
	}},
	{name: "ordered batches", keepsBaseGroup: true, want: "m0+m1, m2+m3, m2'+m3', m4", run: func(r *scenarioRun) string {
		r.send(5)
		r.start(r.recordingHandler(returnResultForBody("m2", 1, consumer.SuspendCurrentQueueAMoment)), orderedConsumerOptions(consumer.WithConsumeMessageBatchMaxSize(2))...)
		return r.awaitRecords(4)
	}},
	{name: "ordered with manual commits", keepsBaseGroup: true, want: "m0, m1, m2, m3; 2 are not committed", run: func(r *scenarioRun) string {
		r.send(4)
		c := r.start(r.recordingHandler(returnResultForBody("m1", 1, consumer.Commit)), orderedConsumerOptions(consumer.WithAutoCommit(false))...)
		return fmt.Sprintf("%s; %d are not committed", r.awaitRecords(4), c.GetOffsetDiffMap()["orders"])
	}},
	{name: "ordered context", keepsBaseGroup: true, want: "queue 0, concurrent false", run: func(r *scenarioRun) string {
		r.send(1)
		r.start(func(ctx context.Context, _ ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			how, _ := primitive.GetOrderlyCtx(ctx)
			_, isConcurrent := primitive.GetConcurrentlyCtx(ctx)
			r.record(fmt.Sprintf("queue %d, concurrent %t", how.MQ.QueueId, isConcurrent))
			return consumer.ConsumeSuccess, nil
		}, orderedConsumerOptions()...)
		return r.awaitRecords(1)
	}},
}

var faultScenarios = []scenario{
	{name: "join with a slow handler", queues: 2, want: "12 messages", run: func(r *scenarioRun) string {
		sendToQueue(r.t, r.server, 0, "slow")
		sendToQueue(r.t, r.server, 1, "slow too")
		passed, _ := r.newLatch()
		h := r.recordingHandler(func(_ context.Context, m *primitive.MessageExt) consumer.ConsumeResult {
			if m.QueueOffset == 0 {
				<-passed
			}
			return consumer.ConsumeSuccess
		})
		r.start(h)
		r.awaitRecords(2)
		r.start(h)
		eventually.True(r.t, "two members", func() bool { return len(r.server.Members(r.group())) == 2 })
		r.send(10)
		return r.awaitDistinct(12)
	}},
	{name: "crash of the only member", queues: 2, want: "m0, m1, m2, m3", run: func(r *scenarioRun) string {
		r.send(4)
		passed, _ := r.newLatch()
		var begun atomic.Int64
		r.start(func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			begun.Add(1)
			<-passed
			return consumer.ConsumeSuccess, nil
		})
		eventually.True(r.t, "all are in work", func() bool { return begun.Load() == 4 })
		victim := r.server.Members(r.group())[0].ClientID
		r.server.Control(rocketmq.Heartbeat, func(request rocketmq.Request) rocketmq.Verdict {
			return rocketmq.Verdict{Cut: bytes.Contains(request.Body, []byte(victim+`"`))}
		})
		r.server.Cut(func(c rocketmq.Conn) bool { return c.ClientID == victim })
		r.start(r.recordingHandler(nil))
		return r.awaitSortedRecords(4)
	}},
	{name: "start with a broker that fails", server: []rocketmq.Option{rocketmq.WithBrokers(2)}, want: "5 messages", run: func(r *scenarioRun) string {
		r.send(10)
		r.server.Control(rocketmq.AnyRequest, func(request rocketmq.Request) rocketmq.Verdict {
			// The client asks a random broker for the members, and the next one only after 20 s.
			isServed := request.Conn.Broker != "broker-b" || request.Code == rocketmq.Heartbeat || request.Code == rocketmq.MemberList
			return rocketmq.Verdict{Refuse: !isServed, Code: remoting.CodeSystemError}
		})
		r.start(r.recordingHandler(nil))
		return r.awaitDistinct(5)
	}},
	{name: "end with a broker down", server: []rocketmq.Option{rocketmq.WithBrokers(2)}, want: "<nil>", run: func(r *scenarioRun) string {
		pulled := make(chan struct{}, 100)
		r.server.Control(rocketmq.Pull, func(request rocketmq.Request) rocketmq.Verdict {
			if request.Conn.Broker == "broker-b" && request.Fields["queueId"] == "0" { // queue -1 only checks the group
				pulled <- struct{}{}
			}
			return rocketmq.Verdict{}
		})
		c := r.start(r.recordingHandler(nil))
		eventually.Received(r.t, "a pull at broker-b", pulled)
		r.server.Brokers()[1].Down(true)
		return fmt.Sprint(c.Shutdown())
	}},
}
