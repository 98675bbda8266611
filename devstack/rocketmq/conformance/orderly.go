package conformance

import (
	"slices"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// orderly tests that the messages of a queue arrive in their order, even if one of them is retried
// and another one becomes a dead letter.
func (s *suite) orderly(t *testing.T) {
	topic, group := s.topic(t, "orderly", 1), s.group(t, "orderly")
	send(t, s.producer(t, "orderly"), texts(topic, "a", "slow", "b", "bad", "c")...)
	tries := map[string]int{} // needs no lock: there is one queue, and one handler runs at a time
	box, _ := s.consume(t, group, "orderly", topic, consumer.MessageSelector{}, func(m *primitive.MessageExt) consumer.ConsumeResult {
		tries[string(m.Body)]++
		if string(m.Body) == "bad" || string(m.Body) == "slow" && tries["slow"] < 3 {
			return consumer.SuspendCurrentQueueAMoment
		}
		return consumer.ConsumeSuccess
	}, consumer.WithConsumerOrder(true), consumer.WithMaxReconsumeTimes(2))
	eventually.True(t, "the last is handled", func() bool { return box.counts()["c"] > 0 })
	var got []string
	for _, m := range box.list() {
		got = append(got, string(m.Body))
	}
	if want := []string{"a", "slow", "slow", "slow", "b", "bad", "bad", "bad", "bad", "c"}; !slices.Equal(got, want) {
		t.Errorf("handled %q, want %q", got, want)
	}
	w := dial(t, s.Broker)
	eventually.True(t, "the bad one is with the dead letters", func() bool {
		return w.call(t, 30, of("%DLQ%"+group, 0), nil).number("offset") == 1
	})
	if got := s.lock(t, w, 41, group, topic, "another", 0); len(got) != 0 {
		t.Errorf("another client has locked %v, which the consumer holds", got)
	}
}
