package rmq_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// A message is retried after a failed handler, even if the broker is at first too busy to take it
// back.
func TestRetrySurvivesBusyBroker(t *testing.T) { forEachMemberKind(t, testRetrySurvivesBusyBroker) }

func testRetrySurvivesBusyBroker(t *testing.T, k memberKind) {
	const busy = 2 // the answer code
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"), rocketmq.WithDelayLevels(time.Millisecond, time.Millisecond, time.Millisecond))
	source, err := sdk.NewMemorySource(idleChannel("a", "stock"))
	if err != nil {
		t.Fatal(err)
	}
	s.RefuseRequests(rocketmq.SendBack, 1, busy)
	var mu sync.Mutex
	var tries []int32
	p := startProcess(t, k, s, source, sdk.Neutral, func(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		mu.Lock()
		defer mu.Unlock()
		tries = append(tries, msgs[0].ReconsumeTimes)
		if len(tries) == 1 {
			return consumer.ConsumeRetryLater, nil
		}
		return consumer.ConsumeSuccess, nil
	})
	awaitReady(t, 17, p)
	newSender(t, s).send(t, "", "one")
	eventually.True(t, "the message is tried again", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return slices.Equal(tries, []int32{0, 1})
	})
}

// The broker permanently refuses to take a message back, as a read-only broker does. The message is
// still retried as often as the options allow, and then becomes a dead letter.
func TestSendBackRefusedPermanently(t *testing.T) {
	forEachMemberKind(t, testSendBackRefusedPermanently)
}

func testSendBackRefusedPermanently(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"), rocketmq.WithDelayLevels(time.Millisecond, time.Millisecond, time.Millisecond))
	s.RefuseRequests(rocketmq.SendBack, -1, rocketmq.NoPermission)
	var mu sync.Mutex
	tries := map[string][]string{}
	d := k.newDriver(t, s, func(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		mu.Lock()
		defer mu.Unlock()
		m := msgs[0]
		tries[string(m.Body)] = append(tries[string(m.Body)], fmt.Sprint(m.Topic, m.ReconsumeTimes, m.GetProperty("colour")))
		if string(m.Body) == "hopeless" || m.ReconsumeTimes == 0 {
			return consumer.ConsumeRetryLater, nil
		}
		return consumer.ConsumeSuccess, nil
	}, consumer.WithMaxReconsumeTimes(1))
	join(t, d, "stock", ownsAllMessages)
	p := newSender(t, s)
	for _, body := range []string{"once", "hopeless"} {
		m := primitive.NewMessage("orders", []byte(body))
		m.WithProperty("colour", "blue")
		if _, err := p.SendSync(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
	eventually.True(t, "the dead letter is there", func() bool { return len(s.Messages("%DLQ%stock")) == 1 })
	eventually.True(t, "the queue goes on", func() bool { return sumOffsets(s.Offsets("stock"), "orders") == 2 })
	eventually.True(t, "the other message is retried", func() bool { mu.Lock(); defer mu.Unlock(); return len(tries["once"]) > 1 })
	mu.Lock()
	defer mu.Unlock()
	for _, body := range []string{"once", "hopeless"} {
		if want := []string{"orders0blue", "orders1blue"}; !slices.Equal(tries[body], want) {
			t.Errorf("%s was handled as %q, want %q", body, tries[body], want)
		}
	}
	if got := s.Messages("%DLQ%stock")[0]; string(got.Body) != "hopeless" || got.Properties["RETRY_TOPIC"] != "orders" || got.Properties["colour"] != "blue" {
		t.Errorf("the dead letter is %+v", got)
	}
}
