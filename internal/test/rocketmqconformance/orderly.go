package rocketmqconformance

import (
	"slices"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// testOrderedConsumer tests that the messages of a queue arrive in their order, even if one of them is retried
// and another one becomes a dead letter.
func (s *suite) testOrderedConsumer(t *testing.T) {
	topic, group := s.createTopic(t, "orderly", 1), s.createGroup(t, "orderly")
	send(t, s.startProducer(t, "orderly"), newMessages(topic, "a", "slow", "b", "bad", "c")...)
	tries := map[string]int{} // needs no lock: there is one queue, and one handler runs at a time
	box, _ := s.startConsumer(t, group, "orderly", topic, consumer.MessageSelector{}, func(m *primitive.MessageExt) consumer.ConsumeResult {
		tries[string(m.Body)]++
		if string(m.Body) == "bad" || string(m.Body) == "slow" && tries["slow"] < 3 {
			return consumer.SuspendCurrentQueueAMoment
		}
		return consumer.ConsumeSuccess
	}, consumer.WithConsumerOrder(true), consumer.WithMaxReconsumeTimes(2))
	eventually.True(t, "the last message is handled", func() bool { return box.countsByBody()["c"] > 0 })
	var got []string
	for _, m := range box.list() {
		got = append(got, string(m.Body))
	}
	if want := []string{"a", "slow", "slow", "slow", "b", "bad", "bad", "bad", "bad", "c"}; !slices.Equal(got, want) {
		t.Errorf("handled the messages %q, want %q", got, want)
	}
	w := dial(t, s.Broker)
	eventually.True(t, "the failing message is in the dead-letter queue", func() bool {
		return w.call(t, 30, queueFields("%DLQ%"+group, 0), nil).intField("offset") == 1
	})
	if got := s.sendLockRequest(t, w, 41, group, topic, "another", 0); len(got) != 0 {
		t.Errorf("another client locked the queues %v while the consumer held their locks", got)
	}
}
