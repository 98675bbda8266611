package rocketmqconformance

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// transactionListener ends transactions according to the bodies of their messages: at once, or at the second
// check.
type transactionListener struct {
	mu           sync.Mutex
	checksByBody map[string]int
}

func (l *transactionListener) ExecuteLocalTransaction(m *primitive.Message) primitive.LocalTransactionState {
	switch string(m.Body) {
	case "yes":
		return primitive.CommitMessageState
	case "no":
		return primitive.RollbackMessageState
	}
	return primitive.UnknowState
}

func (l *transactionListener) CheckLocalTransaction(m *primitive.MessageExt) primitive.LocalTransactionState {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.checksByBody[string(m.Body)]++
	switch {
	case l.checksByBody[string(m.Body)] < 2:
	case string(m.Body) == "late yes":
		return primitive.CommitMessageState
	case string(m.Body) == "late no":
		return primitive.RollbackMessageState
	}
	return primitive.UnknowState
}

func (l *transactionListener) checkCounts() map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.checksByBody)
}

// testTransactions tests messages that are committed or rolled back, some of them only at a check of
// the broker, and one whose transaction remains open.
func (s *suite) testTransactions(t *testing.T) {
	topic, group := s.createTopic(t, "tx", 1), s.createGroup(t, "tx")
	box, _ := s.startConsumer(t, group, "tx", topic, consumer.MessageSelector{}, nil)
	l := &transactionListener{checksByBody: map[string]int{}}
	p, err := rocketmq.NewTransactionProducer(l, producer.WithNsResolver(s.nameServerResolver()),
		producer.WithGroupName(s.uniqueName("p-tx")), producer.WithInstanceName(s.uniqueName("p-tx")))
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Shutdown() })
	w := dial(t, s.Broker)
	for i, body := range []string{"yes", "never", "late no", "late yes", "no"} {
		m := newMessages(topic, body)[0]
		m.WithProperty("colour", "blue")
		if _, err := p.SendMessageInTransaction(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		if i == 0 { // a producer sends its first heartbeat a second after its start, to the brokers that it then knows
			eventually.True(t, "the producer is registered with the broker", func() bool {
				return w.call(t, 204, map[string]string{"producerGroup": s.uniqueName("p-tx")}, nil).Code == 0
			})
		}
	}
	eventually.True(t, "both committed messages are handled", func() bool { return len(box.countsByBody()) >= 2 })
	eventually.True(t, "the open transaction reaches the maximum number of checks", func() bool { return l.checkCounts()["never"] >= s.Checks })
	if got := slices.Sorted(maps.Keys(box.countsByBody())); !slices.Equal(got, []string{"late yes", "yes"}) {
		t.Errorf("handled the messages %q, want only the committed messages", got)
	}
	// The broker may check a transaction once more although it has just ended.
	if got := l.checkCounts(); got["never"] != s.Checks || got["late yes"] < 2 || got["late no"] < 2 {
		t.Errorf("got transaction checks %v, want %d for the open transaction and at least 2 for each late one", got, s.Checks)
	}
	for _, m := range box.list() {
		if m.GetProperty("colour") != "blue" || m.Topic != topic {
			t.Errorf("message %s has an unexpected topic %q or properties %v", m.Body, m.Topic, m.GetProperties())
		}
	}
}

// testTransactionResults ends a transaction in ways that clients do not use, and checks the resulting state of the
// message.
func (s *suite) testTransactionResults(t *testing.T) {
	topic := s.createTopic(t, "endings", 1)
	w := dial(t, s.Broker)
	var a frame
	eventually.True(t, "the broker accepts the request", func() bool {
		a = w.call(t, 310, map[string]string{
			"a": "p", "b": topic, "c": "TBW102", "d": "4", "e": "0", "f": "4", "g": strconv.FormatInt(time.Now().UnixMilli(), 10),
			"h": "0", "i": "TRAN_MSG\x01true\x02PGROUP\x01p\x02UNIQ_KEY\x01" + s.uniqueName("endings") + "\x02", "j": "0", "k": "false", "m": "false",
		}, []byte("x"))
		return a.Code != codeBrokerBusy
	})
	checkResponseCode(t, "send", a, 0)
	place, err := strconv.ParseInt(a.Fields["msgId"][16:], 16, 64)
	if err != nil {
		t.Fatal(err)
	}
	end := func(group, offset, state string) frame {
		return w.call(t, 37, map[string]string{
			"producerGroup": group, "tranStateTableOffset": offset, "commitLogOffset": strconv.FormatInt(place, 10),
			"commitOrRollback": state, "fromTransactionCheck": "false", "msgId": s.uniqueName("endings"), "transactionId": s.uniqueName("endings"),
		}, nil)
	}
	offset := a.Fields["queueOffset"]
	checkResponseCode(t, "commit the transaction as another producer group", end("q", offset, "8"), 1)
	checkResponseCode(t, "commit the transaction with the offset of another message", end("p", "99999", "8"), 1)
	checkNumberField(t, "maximum offset before the transaction is committed", w.call(t, 30, queueFields(topic, 0), nil), "offset", 0)
	checkResponseCode(t, "commit", end("p", offset, "8"), 0)
	eventually.True(t, "the maximum offset of the queue is 1", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 1 })
	checkResponseCode(t, "roll back the committed transaction", end("p", offset, "12"), 0)
	checkResponseCode(t, "commit again", end("p", offset, "8"), 0) // the broker commits the message a second time
	eventually.True(t, "the maximum offset of the queue is 2", func() bool { return w.call(t, 30, queueFields(topic, 0), nil).intField("offset") == 2 })
	pulled := primitive.DecodeMessage(w.call(t, 11, pullFields(topic, s.uniqueName("g-endings"), 0, flagSubscription), nil).body)
	if len(pulled) == 0 {
		t.Fatal("no message")
	}
	names := strings.Join(slices.Sorted(maps.Keys(pulled[0].GetProperties())), " ")
	if names != "CLUSTER MSG_REGION PGROUP REAL_QID REAL_TOPIC TRACE_ON TRAN_MSG UNIQ_KEY __transactionId__" || pulled[0].SysFlag != 8 {
		t.Errorf("the committed message has unexpected properties %s or system flag %d", names, pulled[0].SysFlag)
	}
}
