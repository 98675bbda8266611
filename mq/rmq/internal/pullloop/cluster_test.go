package pullloop_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
)

const (
	topic = "orders"
	group = "stock"
)

var loopCounter atomic.Int64

// config returns the configuration of a loop that owns and handles all messages.
func config(t *testing.T, s *rocketmq.Server, handle func(*primitive.MessageExt) pullloop.Result) pullloop.Config {
	t.Helper()
	names := remoting.NewCluster([]string{s.NameServerAddr()}, remoting.Options{})
	t.Cleanup(names.Close)
	id := fmt.Sprintf("host@%06d", loopCounter.Add(1))
	return pullloop.Config{
		Group: group, ClientID: id,
		Subscriptions: []pullloop.Subscription{pullloop.NewSubscription(topic, "", ""), pullloop.NewSubscription(remoting.RetryPrefix+group, "", "")},
		Brokers:       []remoting.Broker{{Cluster: rocketmq.ClusterName, Name: rocketmq.BrokerName, Addr: s.BrokerAddr()}},
		LookupRoute:   names.Route,
		AllocateQueues: func(queues []*primitive.MessageQueue, members []string) pullloop.Allocation {
			return pullloop.Allocation{Own: allocateRanges(queues, members, id)}
		},
		StartPosition: pullloop.StartPosition{Kind: pullloop.FromFirstOffset}, UsesQueueLocks: true,
		MessagesPerPull: 32, MaxHandlers: 20, MaxInFlightMessages: 1024, MaxInFlightBytes: 1 << 20, MaxOffsetSpan: 1000, MaxTries: 16,
		OwnsMessage: func(context.Context, *primitive.MessageExt) (bool, error) { return true, nil },
		Handle:      func(_ *primitive.MessageQueue, msgs []*primitive.MessageExt) pullloop.Result { return handle(msgs[0]) },
		Log:         slog.New(slog.DiscardHandler), Timings: pullloop.Timings{RetryDelay: 20 * time.Millisecond},
	}
}

// runWithBroker runs a test on the virtual clock, with a broker that has the topic.
func runWithBroker(t *testing.T, queues int, test func(*testing.T, *rocketmq.Server), opts ...rocketmq.Option) {
	memnet.Test(t, func(t *testing.T) {
		memnet.Current().Latency = 200 * time.Microsecond // so that requests overlap
		test(t, rocketmq.RunT(t, append(opts, rocketmq.WithTopic(topic, queues))...))
	})
}

// allocateRanges assigns a contiguous range of the queues to each member.
func allocateRanges(queues []*primitive.MessageQueue, members []string, id string) []*primitive.MessageQueue {
	i, n := slices.Index(members, id), len(members)
	return queues[len(queues)*i/n : len(queues)*(i+1)/n]
}

func start(t *testing.T, c pullloop.Config) *pullloop.Loop {
	t.Helper()
	l := pullloop.Start(c)
	t.Cleanup(func() { _ = l.Leave(deadline(t)) })
	return l
}

func deadline(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
	t.Cleanup(cancel)
	return ctx
}

func leave(t *testing.T, l *pullloop.Loop) {
	t.Helper()
	if err := l.Leave(deadline(t)); err != nil {
		t.Error(err)
	}
}

// recordedCall is one call of the handler for a message.
type recordedCall struct {
	member    string
	id        string // as stored: a producer may send a message twice if the answer was lost
	tries     int32
	startedAt time.Time
}

// callLog records the handler calls for each message.
type callLog struct {
	mu          sync.Mutex
	callsByBody map[string][]recordedCall
}

func newCallLog() *callLog { return &callLog{callsByBody: map[string][]recordedCall{}} }

// handler returns a handler that takes some milliseconds.
func (b *callLog) handler(who string) func(*primitive.MessageExt) pullloop.Result {
	return func(m *primitive.MessageExt) pullloop.Result {
		began := time.Now()
		time.Sleep(time.Duration(m.QueueOffset%5) * time.Millisecond)
		b.record(m, who, began)
		return pullloop.Result{}
	}
}

func (b *callLog) record(m *primitive.MessageExt, who string, began time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.callsByBody[string(m.Body)] = append(b.callsByBody[string(m.Body)], recordedCall{who, m.OffsetMsgId, m.ReconsumeTimes, began})
}

func (b *callLog) countDistinct() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.callsByBody)
}

func (b *callLog) callsForBody(body string) []recordedCall {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.callsByBody[body]
}

// countByMember returns the number of messages that a member handled.
func (b *callLog) countByMember(who string) (n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, all := range b.callsByBody {
		for _, x := range all {
			if x.member == who {
				n++
			}
		}
	}
	return n
}

// countRepeated returns the number of repeated handler calls.
func (b *callLog) countRepeated() (n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, all := range b.callsByBody {
		seen := map[string]bool{}
		for _, x := range all {
			if seen[x.id] {
				n++
			}
			seen[x.id] = true
		}
	}
	return n
}

// producer sends messages to a broker.
type producer struct {
	t         *testing.T
	client    *remoting.Client
	addr      string
	sentCount int
}

func newProducer(t *testing.T, s *rocketmq.Server) *producer {
	p := &producer{t: t, client: remoting.NewClient(remoting.Options{}), addr: s.BrokerAddr()}
	t.Cleanup(p.client.Close)
	return p
}

func (p *producer) send(to string, queue int, body, properties string) error {
	_, err := p.client.Call(context.Background(), p.addr, remoting.ReqSendMessage, map[string]string{
		"producerGroup": "p", "topic": to, "defaultTopic": "TBW102", "defaultTopicQueueNums": "4", "queueId": strconv.Itoa(queue),
		"sysFlag": "0", "bornTimestamp": strconv.FormatInt(time.Now().UnixMilli(), 10), "flag": "0", "properties": properties,
		"reconsumeTimes": "0", "unitMode": "false", "batch": "false",
	}, []byte(body))
	return err
}

// sendN sends n messages to the queues in turn. It repeats each one until the broker has stored it.
func (p *producer) sendN(n, queues int) {
	p.t.Helper()
	for range n {
		body := fmt.Sprint("m", p.sentCount)
		eventually.True(p.t, "sent", func() bool { return p.send(topic, p.sentCount%queues, body, "") == nil })
		p.sentCount++
	}
}

// sendContinuously sends a message every few milliseconds until stop is called.
func (p *producer) sendContinuously(queues int) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var load sync.WaitGroup
	load.Go(func() {
		for ctx.Err() == nil {
			p.sendN(1, queues)
			time.Sleep(3 * time.Millisecond)
		}
	})
	return func() {
		cancel()
		load.Wait()
	}
}

func sumOffsets(offsets map[rocketmq.Queue]int64, of string) (n int64) {
	for q, offset := range offsets {
		if q.Topic == of {
			n += offset
		}
	}
	return n
}
