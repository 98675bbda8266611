package rocketmqconformance

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// SilenceClients disables the logs of the client library on standard output. Call it in TestMain.
func SilenceClients() { rlog.SetLogLevel("fatal") }

func (s *suite) nameServerResolver() primitive.NsResolver {
	return primitive.NewPassthroughResolver([]string{s.NameServer})
}

// createTopic creates a topic and returns its name.
func (s *suite) createTopic(t testing.TB, what string, queues int) string {
	t.Helper()
	name := s.uniqueName(what)
	s.setQueueCount(t, name, queues)
	w := dial(t, s.NameServer)
	eventually.True(t, "the name server knows the topic", func() bool {
		return w.call(t, 105, map[string]string{"topic": name}, nil).Code == 0
	})
	return name
}

func (s *suite) setQueueCount(t testing.TB, topic string, queues int) {
	t.Helper()
	n := strconv.Itoa(queues)
	a := dial(t, s.Broker).call(t, 17, map[string]string{
		"topic": topic, "defaultTopic": "TBW102", "readQueueNums": n, "writeQueueNums": n, "perm": "6",
		"topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false",
	}, nil)
	if a.Code != 0 {
		t.Fatalf("create topic failed with code %d: %s", a.Code, a.Remark)
	}
}

// createGroup creates a consumer group with its retry topic. Otherwise the first heartbeat would create
// the topic, and consumers would read retries only after their next rebalance, 20 s later.
func (s *suite) createGroup(t testing.TB, what string) string {
	t.Helper()
	name := s.uniqueName("g-" + what)
	body := `{"groupName":"` + name + `","consumeEnable":true,"consumeFromMinEnable":true,"consumeBroadcastEnable":true,` +
		`"retryQueueNums":1,"retryMaxTimes":16,"brokerId":0,"whichBrokerWhenConsumeSlowly":1,"notifyConsumerIdsChangedEnable":true}`
	if a := dial(t, s.Broker).call(t, 200, nil, []byte(body)); a.Code != 0 {
		t.Fatalf("create group failed with code %d: %s", a.Code, a.Remark)
	}
	s.setQueueCount(t, "%RETRY%"+name, 1)
	return name
}

func (s *suite) startProducer(t testing.TB, what string) rocketmq.Producer {
	t.Helper()
	p, err := rocketmq.NewProducer(
		producer.WithNsResolver(s.nameServerResolver()), producer.WithGroupName(s.uniqueName("p-"+what)),
		producer.WithInstanceName(s.uniqueName("p-"+what)), producer.WithRetry(2), producer.WithSendMsgTimeout(waitLimit),
	)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Shutdown() })
	return p
}

// codeBrokerBusy is the answer code of a real broker on a busy machine that did not process a request within
// 200 ms. The broker then stores nothing.
const codeBrokerBusy = 2

// send sends messages one by one and returns their positions. It repeats a message while the broker
// is busy.
func send(t testing.TB, p rocketmq.Producer, all ...*primitive.Message) []*primitive.SendResult {
	t.Helper()
	var results []*primitive.SendResult
	for _, m := range all {
		var r *primitive.SendResult
		var err error
		eventually.True(t, "the broker accepts the request", func() bool {
			r, err = p.SendSync(t.Context(), m)
			return err == nil || !strings.Contains(err.Error(), "CODE: "+strconv.Itoa(codeBrokerBusy)+",")
		})
		if err != nil {
			t.Fatalf("send: %v", err)
		}
		if r.Status != primitive.SendOK {
			t.Fatalf("send: %v", r)
		}
		results = append(results, r)
	}
	return results
}

func newMessages(topic string, bodies ...string) []*primitive.Message {
	var all []*primitive.Message
	for _, body := range bodies {
		all = append(all, primitive.NewMessage(topic, []byte(body)))
	}
	return all
}

// inbox contains the messages that a consumer has received.
type inbox struct {
	mu       sync.Mutex
	messages []*primitive.MessageExt
}

func (b *inbox) add(m *primitive.MessageExt) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.messages = append(b.messages, m)
}

func (b *inbox) list() []*primitive.MessageExt {
	b.mu.Lock()
	defer b.mu.Unlock()
	return append([]*primitive.MessageExt(nil), b.messages...)
}

// countsByBody returns the number of calls of the handler by body.
func (b *inbox) countsByBody() map[string]int {
	n := map[string]int{}
	for _, m := range b.list() {
		n[string(m.Body)]++
	}
	return n
}

// startConsumer starts a push consumer of a topic. The consumer records each message and returns the
// result of handle.
func (s *suite) startConsumer(t testing.TB, group, instance, topic string, sel consumer.MessageSelector,
	handle func(*primitive.MessageExt) consumer.ConsumeResult, opts ...consumer.Option,
) (*inbox, func()) {
	t.Helper()
	c, err := rocketmq.NewPushConsumer(append([]consumer.Option{
		consumer.WithNsResolver(s.nameServerResolver()), consumer.WithGroupName(group), consumer.WithInstance(s.uniqueName("c-" + instance)),
		consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset), consumer.WithConsumeTimeout(time.Minute),
	}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	box := &inbox{}
	err = c.Subscribe(topic, sel, func(_ context.Context, all ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		result := consumer.ConsumeSuccess
		for _, m := range all {
			box.add(m)
			if handle != nil {
				result = handle(m)
			}
		}
		return result, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	var once sync.Once
	stop := func() { once.Do(func() { _ = c.Shutdown() }) }
	t.Cleanup(stop)
	return box, stop
}
