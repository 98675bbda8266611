package pullloop

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
)

// startOnSlave starts a member for a topic whose route has only a slave, and returns the offsets that it handles.
func startOnSlave(t *testing.T) (*rocketmq.Server, *Loop, <-chan int64) {
	t.Helper()
	s, handled := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock")), make(chan int64, 10)
	producer := remoting.NewClient(remoting.Options{Timeout: eventually.Limit})
	defer producer.Close()
	for range 2 {
		if _, err := producer.Call(t.Context(), s.BrokerAddr(), remoting.ReqSendMessage, map[string]string{"topic": "orders", "queueId": "0"}, []byte("order")); err != nil {
			t.Fatal(err)
		}
	}
	route := &remoting.Route{
		Topic: "orders", Queues: []remoting.Queue{{Topic: "orders", Broker: rocketmq.BrokerName}}, Slaves: []remoting.Broker{{Name: rocketmq.BrokerName, Addr: s.BrokerAddr()}},
	}
	l := Start(Config{
		Group: "stock", ClientID: "a", Subscriptions: []Subscription{NewSubscription("orders", "", "")}, Brokers: route.Slaves, UsesQueueLocks: true,
		StartPosition: StartPosition{Kind: FromFirstOffset}, Log: slog.New(slog.DiscardHandler), Timings: Timings{HeartbeatInterval: time.Hour},
		MessagesPerPull: 32, MaxHandlers: 1, MaxInFlightMessages: 32, MaxInFlightBytes: 1 << 20, MaxOffsetSpan: 100,
		LookupRoute:    func(context.Context, string) (*remoting.Route, error) { return route, nil },
		AllocateQueues: func(queues []*primitive.MessageQueue, _ []string) Allocation { return Allocation{Own: queues} },
		OwnsMessage:    func(context.Context, *primitive.MessageExt) (bool, error) { return true, nil },
		Handle: func(_ *primitive.MessageQueue, msgs []*primitive.MessageExt) Result {
			handled <- msgs[0].QueueOffset
			return Result{}
		},
	})
	t.Cleanup(func() { _ = l.Leave(context.Background()) })
	return s, l, handled
}

func TestMemberReadsASlaveAndFollowsAReset(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		_, l, handled := startOnSlave(t)
		got := []int64{eventually.Received(t, "a message", handled), eventually.Received(t, "a message", handled)}
		l.onBrokerRequest("", &remoting.Command{
			Code: remoting.ReqResetClientOffset, Fields: map[string]string{"group": "stock"},
			Body: []byte(`{"offsetTable":{{"brokerName":"` + rocketmq.BrokerName + `","queueId":0,"topic":"orders"}:1}}`),
		})
		if got = append(got, eventually.Received(t, "a message after the reset", handled)); !slices.Equal(got, []int64{0, 1, 1}) {
			t.Errorf("got the offsets %v, want 0, 1 and 1", got)
		}
	})
}

func TestNoHeartbeatGoesToAnUnresponsiveBroker(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s, l, handled := startOnSlave(t)
		eventually.Received(t, "a message", handled)
		var requests, heartbeats atomic.Int64
		s.Control(rocketmq.AnyRequest, func(r rocketmq.Request) rocketmq.Verdict {
			switch int(r.Code) {
			case remoting.ReqHeartbeat:
				heartbeats.Add(1)
				requests.Add(1)
			case remoting.ReqGetConsumerList:
				requests.Add(1)
			}
			return rocketmq.Verdict{Refuse: true, Code: remoting.CodeSystemBusy}
		})
		l.markDisconnected(s.BrokerAddr())
		if eventually.True(t, "three attempts", func() bool { return requests.Load() >= 3 }); heartbeats.Load() > 0 {
			t.Errorf("got %d heartbeats, want none", heartbeats.Load())
		}
	})
}
