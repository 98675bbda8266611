package rocketmqconformance

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

func (s *suite) testSendAndReceive(t *testing.T) {
	topic, group := s.createTopic(t, "send", 4), s.createGroup(t, "send")
	box, _ := s.startConsumer(t, group, "send", topic, consumer.MessageSelector{}, nil)
	p := s.startProducer(t, "send")
	sent := map[string]*primitive.SendResult{}
	for i := range 40 {
		m := primitive.NewMessage(topic, fmt.Appendf(nil, "m%d", i)).WithTag("even").WithKeys([]string{"k" + strconv.Itoa(i)})
		m.Flag = int32(i)
		m.WithProperty("colour", "blue")
		sent[string(m.Body)] = send(t, p, m)[0]
	}
	eventually.True(t, "all messages are handled", func() bool { return len(box.countsByBody()) == len(sent) })
	queues := map[int]bool{}
	for _, m := range box.list() {
		r := sent[string(m.Body)]
		queues[m.Queue.QueueId] = true
		if m.Topic != topic || m.MsgId != r.MsgID || m.OffsetMsgId != r.OffsetMsgID || m.QueueOffset != r.QueueOffset ||
			m.Queue.QueueId != r.MessageQueue.QueueId {
			t.Errorf("the received message %v does not match the send result %v", m, r)
		}
		if "m"+strconv.Itoa(int(m.Flag)) != string(m.Body) || m.GetProperty("colour") != "blue" || m.GetTags() != "even" ||
			m.GetKeys() != "k"+strconv.Itoa(int(m.Flag)) {
			t.Errorf("message %s has an unexpected flag %d or properties %v", m.Body, m.Flag, m.GetProperties())
		}
		if m.ReconsumeTimes != 0 || m.BornTimestamp > m.StoreTimestamp+1000 || m.GetProperty("MSG_REGION") == "" {
			t.Errorf("message %s has unexpected metadata: retries %d, sent at %d, stored at %d, properties %v", m.Body, m.ReconsumeTimes, m.BornTimestamp, m.StoreTimestamp, m.GetProperties())
		}
	}
	if len(queues) != 4 {
		t.Errorf("messages came from the queues %v, want 4 different queues", queues)
	}
}

func (s *suite) testSendModes(t *testing.T) {
	topic, group := s.createTopic(t, "ways", 2), s.createGroup(t, "ways")
	box, _ := s.startConsumer(t, group, "ways", topic, consumer.MessageSelector{}, nil)
	p := s.startProducer(t, "ways")

	batch := newMessages(topic, "b1", "b2", "b3")
	for _, m := range batch {
		m.WithProperty("colour", "green-"+string(m.Body))
	}
	r, err := p.SendSync(t.Context(), batch...)
	if err != nil {
		t.Fatalf("batch: %v", err)
	}
	if got := len(strings.Split(r.OffsetMsgID, ",")); got != 3 {
		t.Errorf("got message IDs %q for a batch, want three IDs", r.OffsetMsgID)
	}
	if err := p.SendOneWay(t.Context(), newMessages(topic, "one-way")...); err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	wg.Add(1)
	err = p.SendAsync(t.Context(), func(_ context.Context, r *primitive.SendResult, err error) {
		defer wg.Done()
		if err != nil || r.Status != primitive.SendOK {
			t.Errorf("asynchronous send failed: result %v, error %v", r, err)
		}
	}, newMessages(topic, "async")...)
	if err != nil {
		t.Fatal(err)
	}
	wg.Wait()
	big := strings.Repeat("abcdefgh", 20_000) // the client compresses it
	send(t, p, newMessages(topic, big)...)
	eventually.True(t, "all messages are handled", func() bool { return len(box.countsByBody()) == 6 })
	for _, m := range box.list() {
		if body := string(m.Body); strings.HasPrefix(body, "b") && m.GetProperty("colour") != "green-"+body {
			t.Errorf("message %s of the batch has unexpected properties %v", body, m.GetProperties())
		}
	}
	if n := box.countsByBody()[big]; n != 1 {
		t.Errorf("the compressed message was delivered %d times, want once", n)
	}
}

func (s *suite) testTagFilter(t *testing.T) {
	topic, group := s.createTopic(t, "tags", 1), s.createGroup(t, "tags")
	sel := consumer.MessageSelector{Type: consumer.TAG, Expression: "a || b"}
	box, _ := s.startConsumer(t, group, "tags", topic, sel, nil)
	p := s.startProducer(t, "tags")
	for i, tag := range []string{"a", "c", "b", "", "d", "a"} {
		m := newMessages(topic, strconv.Itoa(i)+tag)[0]
		if tag != "" {
			m.WithTag(tag)
		}
		send(t, p, m)
	}
	eventually.True(t, "three messages are handled", func() bool { return len(box.countsByBody()) >= 3 })
	for _, want := range []string{"0a", "2b", "5a"} {
		if box.countsByBody()[want] == 0 {
			t.Errorf("message %s was not delivered; got %v", want, box.countsByBody())
		}
	}
	if len(box.countsByBody()) != 3 {
		t.Errorf("got %v", box.countsByBody())
	}
}

func (s *suite) testDelayedMessages(t *testing.T) {
	topic, group := s.createTopic(t, "delayed", 2), s.createGroup(t, "delayed")
	box, _ := s.startConsumer(t, group, "delayed", topic, consumer.MessageSelector{}, nil)
	p := s.startProducer(t, "delayed")
	send(t, p, newMessages(topic, "later")[0].WithDelayTimeLevel(1))
	send(t, p, newMessages(topic, "now")[0])
	eventually.True(t, "both messages are handled", func() bool { return len(box.countsByBody()) == 2 })
	for _, m := range box.list() {
		waited := time.Duration(m.StoreTimestamp-m.BornTimestamp) * time.Millisecond
		if string(m.Body) != "later" {
			continue
		}
		// The broker rounds the time to its timer interval.
		if waited < s.FirstDelay-100*time.Millisecond {
			t.Errorf("a message with delay level 1 was stored after %v, want %v", waited, s.FirstDelay)
		}
		if m.Topic != topic || m.GetProperty("REAL_TOPIC") != topic {
			t.Errorf("the delayed message has an unexpected topic %q or properties %v", m.Topic, m.GetProperties())
		}
	}
}

func (s *suite) testRetries(t *testing.T) {
	topic, group := s.createTopic(t, "retries", 1), s.createGroup(t, "retries")
	box, _ := s.startConsumer(t, group, "retries", topic, consumer.MessageSelector{}, func(m *primitive.MessageExt) consumer.ConsumeResult {
		if m.ReconsumeTimes < 2 {
			return consumer.ConsumeRetryLater
		}
		return consumer.ConsumeSuccess
	})
	p := s.startProducer(t, "retries")
	m := newMessages(topic, "again")[0]
	m.WithProperty("colour", "blue")
	sent := send(t, p, m)[0]
	eventually.True(t, "the message is handled three times", func() bool { return len(box.list()) >= 3 })
	var stored int64
	for i, m := range box.list() {
		if int(m.ReconsumeTimes) != i || m.Topic != topic || m.MsgId != sent.MsgID || m.GetProperty("colour") != "blue" {
			t.Errorf("attempt %d has unexpected metadata: retries %d, topic %q, ID %s (sent as %s), properties %v", i, m.ReconsumeTimes, m.Topic, m.MsgId, sent.MsgID, m.GetProperties())
		}
		if i > 0 && (m.GetProperty("RETRY_TOPIC") != topic || m.GetProperty("ORIGIN_MESSAGE_ID") != sent.OffsetMsgID) {
			t.Errorf("attempt %d has properties %v, want the original topic and the original ID %s", i, m.GetProperties(), sent.OffsetMsgID)
		}
		if m.StoreTimestamp <= stored {
			t.Errorf("attempt %d was stored at %d, want later than the previous attempt at %d", i, m.StoreTimestamp, stored)
		}
		stored = m.StoreTimestamp
	}
}

func (s *suite) testTwoMembersShareQueues(t *testing.T) {
	topic, group := s.createTopic(t, "two", 4), s.createGroup(t, "two")
	w := dial(t, s.Broker)
	count := func() int {
		return strings.Count(string(w.call(t, 38, map[string]string{"consumerGroup": group}, nil).body), "@")
	}
	a, _ := s.startConsumer(t, group, "two-a", topic, consumer.MessageSelector{}, nil)
	b, stop := s.startConsumer(t, group, "two-b", topic, consumer.MessageSelector{}, nil)
	eventually.True(t, "the group has two members", func() bool { return count() == 2 })
	p := s.startProducer(t, "two")
	n := 0
	eventually.True(t, "both members receive messages", func() bool {
		n++
		send(t, p, newMessages(topic, "m"+strconv.Itoa(n))...)
		return len(a.list()) > 0 && len(b.list()) > 0
	})
	all := func() map[string]int {
		sum := a.countsByBody()
		for body, times := range b.countsByBody() {
			sum[body] += times
		}
		return sum
	}
	eventually.True(t, "all messages are handled", func() bool { return len(all()) == n })
	stop()
	eventually.True(t, "the group has one member", func() bool { return count() == 1 })
	for range 8 {
		n++
		send(t, p, newMessages(topic, "m"+strconv.Itoa(n))...)
	}
	eventually.True(t, "the remaining member handles all messages", func() bool { return len(all()) == n })
}
