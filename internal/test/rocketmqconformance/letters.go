package rocketmqconformance

import (
	"encoding/json"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// testDeadLetters lets a message become a dead letter and then sends it again in the two ways that
// consoles use: as a direct delivery to a consumer, and as a new message to the original topic.
func (s *suite) testDeadLetters(t *testing.T) {
	topic, group := s.createTopic(t, "dead", 1), s.createGroup(t, "dead")
	var repaired atomic.Bool
	box, _ := s.startConsumer(t, group, "dead", topic, consumer.MessageSelector{}, func(*primitive.MessageExt) consumer.ConsumeResult {
		if repaired.Load() {
			return consumer.ConsumeSuccess
		}
		return consumer.ConsumeRetryLater
	}, consumer.WithMaxReconsumeTimes(1))
	m := newMessages(topic, "hopeless")[0]
	m.WithProperty("colour", "blue")
	sent := send(t, s.startProducer(t, "dead"), m)[0]
	w, letters := dial(t, s.Broker), "%DLQ%"+group
	eventually.True(t, "the message is in the dead-letter queue", func() bool {
		return w.call(t, 30, queueFields(letters, 0), nil).intField("offset") == 1
	})
	if got := box.countsByBody()["hopeless"]; got != 2 {
		t.Errorf("the message was delivered %d times, want 2", got)
	}
	checkResponseCode(t, "route of the dead-letter topic", dial(t, s.NameServer).call(t, 105, map[string]string{"topic": letters}, nil), 0)
	pulled := primitive.DecodeMessage(w.call(t, 11, pullFields(letters, group, 0, flagSubscription), nil).body)
	if len(pulled) != 1 {
		t.Fatalf("got %d dead letters, want 1", len(pulled))
	}
	letter := pulled[0]
	if letter.GetProperty("colour") != "blue" || letter.GetProperty("RETRY_TOPIC") != topic ||
		letter.GetProperty("ORIGIN_MESSAGE_ID") != sent.OffsetMsgID || letter.GetProperty("UNIQ_KEY") != sent.MsgID {
		t.Errorf("the dead letter has unexpected properties %v", letter.GetProperties())
	}

	repaired.Store(true)
	// The client library accepts only messages of its subscriptions and its retries, so this is the
	// first of the three messages.
	direct := map[string]string{"consumerGroup": group, "clientId": s.onlyMemberID(t, w, group), "msgId": sent.OffsetMsgID, "topic": topic}
	a := w.call(t, 309, direct, nil)
	var result struct {
		Result int `json:"consumeResult"` // as defined by the client library; 0 is success
	}
	if err := json.Unmarshal(a.body, &result); err != nil || result.Result != 0 {
		t.Errorf("direct delivery failed: response code %d (%s), body %s", a.Code, a.Remark, a.body)
	}
	s.resend(t, w, topic, letter)
	eventually.True(t, "the message is handled two more times", func() bool { return box.countsByBody()["hopeless"] == 4 })
	for i, m := range box.list()[2:] {
		if m.Topic != topic || m.GetProperty("colour") != "blue" || m.GetProperty("UNIQ_KEY") != sent.MsgID {
			t.Errorf("redelivery %d has an unexpected topic %q or properties %v", i, m.Topic, m.GetProperties())
		}
	}
	direct["clientId"] = "nobody"
	checkResponseCode(t, "direct delivery to an unknown client", w.call(t, 309, direct, nil), 1)
}

// resend sends a message with all of its properties.
func (s *suite) resend(t *testing.T, w *rawConn, topic string, m *primitive.MessageExt) {
	t.Helper()
	var text strings.Builder
	for name, value := range m.GetProperties() {
		text.WriteString(name + "\x01" + value + "\x02")
	}
	eventually.True(t, "the broker accepts the request", func() bool {
		return w.call(t, 310, map[string]string{
			"a": s.uniqueName("p-raw"), "b": topic, "c": "TBW102", "d": "4", "e": "0", "f": "0", "g": strconv.FormatInt(time.Now().UnixMilli(), 10),
			"h": "0", "i": text.String(), "j": "0", "k": "false", "m": "false",
		}, m.Body).Code == 0
	})
}

// onlyMemberID returns the client ID of the group's only member.
func (s *suite) onlyMemberID(t *testing.T, w *rawConn, group string) string {
	t.Helper()
	ids := groupMembers(t, w, group)
	if len(ids) != 1 {
		t.Fatalf("got members %q, want exactly one member", ids)
	}
	return ids[0]
}
