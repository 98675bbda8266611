package pullloop_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
)

func withShortDelays() rocketmq.Option {
	return rocketmq.WithDelayLevels(time.Millisecond, time.Millisecond, 5*time.Millisecond)
}

// A message that always fails is retried as often as the options allow, and then becomes a dead
// letter.
func TestDeadLetters(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		b := newCallLog()
		c := config(t, s, func(m *primitive.MessageExt) pullloop.Result {
			b.record(m, m.Topic, time.Now())
			return pullloop.Result{Failed: string(m.Body) == "m1", DelayLevel: 1}
		})
		c.MaxTries = 3
		l := start(t, c)
		p := newProducer(t, s)
		p.sendN(3, 1)
		eventually.True(t, "a dead letter, and the others", func() bool {
			return len(s.Messages("%DLQ%"+group)) == 1 && len(b.callsForBody("m0")) > 0 && len(b.callsForBody("m2")) > 0
		})
		leave(t, l)
		for body, want := range map[string]int{"m0": 1, "m1": 4, "m2": 1} {
			tries := b.callsForBody(body)
			if len(tries) != want {
				t.Errorf("%s was handled %d times, want %d", body, len(tries), want)
			}
			for i, x := range tries {
				if x.member != topic || x.tries != int32(i) {
					t.Errorf("try %d of %s says %d, of topic %s", i, body, x.tries, x.member)
				}
			}
		}
	}, withShortDelays())
}

// If the broker refuses to take a message back, the member handles it again and does not confirm
// it.
func TestSendBackRefused(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		s.RefuseRequests(rocketmq.SendBack, -1, rocketmq.SystemBusy)
		var tries atomic.Int64
		l := start(t, config(t, s, func(m *primitive.MessageExt) pullloop.Result {
			return pullloop.Result{Failed: string(m.Body) == "m1" && tries.Add(1) > 0}
		}))
		newProducer(t, s).sendN(4, 1)
		eventually.True(t, "three tries", func() bool { return tries.Load() >= 3 })
		if got := sumOffsets(s.Offsets(group), topic); got > 1 {
			t.Errorf("committed up to %d, past a message that is not over", got)
		}
		if err := l.Leave(deadline(t)); err == nil || !strings.Contains(err.Error(), "CONSUMER_SEND_MSG_BACK") {
			t.Errorf("got %v, want an error that names what was refused", err)
		}
		if got := sumOffsets(s.Offsets(group), topic); got != 1 {
			t.Errorf("committed up to %d, want 1", got)
		}
		s.RefuseRequests(rocketmq.SendBack, 0, 0)
		b := newCallLog()
		start(t, config(t, s, b.handler("next")))
		eventually.True(t, "the rest at the next", func() bool { return b.countDistinct() == 3 })
	}, withShortDelays())
}

// A handler that takes too long blocks its queue until the timeout, and no other queue.
func TestHandlerTakesTooLong(t *testing.T) {
	runWithBroker(t, 2, func(t *testing.T, s *rocketmq.Server) {
		b, proceed := newCallLog(), make(chan struct{})
		c := config(t, s, func(m *primitive.MessageExt) pullloop.Result {
			if string(m.Body) == "m0" && m.ReconsumeTimes == 0 {
				<-proceed
				return pullloop.Result{}
			}
			b.record(m, "", time.Now())
			return pullloop.Result{}
		})
		c.HandlerTimeout, c.MaxInFlightMessages = 300*time.Millisecond, 1
		l := start(t, c)
		p := newProducer(t, s)
		p.sendN(10, 2)
		eventually.True(t, "the rest, and the slow one again", func() bool { return b.countDistinct() == 10 })
		left := make(chan error)
		go func() { left <- l.Leave(deadline(t)) }()
		select {
		case err := <-left:
			t.Errorf("left while the handler runs: %v", err)
		case <-time.After(50 * time.Millisecond):
		}
		close(proceed)
		if err := <-left; err != nil {
			t.Error(err)
		}
		if got := sumOffsets(s.Offsets(group), topic); got != 10 {
			t.Errorf("committed up to %d, want 10", got)
		}
	}, withShortDelays())
}

// The member skips offsets that no longer exist. This test has real sockets.
func TestDeletedOffsetsAreSkipped(t *testing.T) {
	s := rocketmq.RunT(t, rocketmq.WithTopic(topic, 1))
	p := newProducer(t, s)
	p.sendN(20, 1)
	s.Trim(topic, 5)
	b := newCallLog()
	l := start(t, config(t, s, func(m *primitive.MessageExt) pullloop.Result { b.record(m, "", time.Now()); return pullloop.Result{} }))
	eventually.True(t, "those that are there", func() bool { return b.countDistinct() == 5 })
	leave(t, l)
	if got := sumOffsets(s.Offsets(group), topic); got != 20 {
		t.Errorf("committed up to %d, want 20", got)
	}
}

// A group without a committed offset begins at the end that the queue had at the first request,
// even if the member asks again later.
func TestStartOffsetIsChosenOnce(t *testing.T) {
	for _, tt := range []struct {
		from pullloop.StartPosition
		want int
	}{
		{pullloop.StartPosition{Kind: pullloop.FromFirstOffset}, 15},
		{pullloop.StartPosition{Kind: pullloop.FromLastOffset}, 5},
		{pullloop.StartPosition{Kind: pullloop.FromTimestamp, Timestamp: time.Unix(1, 0)}, 15},
		{pullloop.StartPosition{Kind: pullloop.FromTimestamp, Timestamp: time.Unix(1<<32, 0)}, 5},
	} {
		t.Run(fmt.Sprint(tt.from.Kind, tt.want), func(t *testing.T) {
			runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
				p := newProducer(t, s)
				p.sendN(20, 1)
				s.Trim(topic, 10) // otherwise the broker returns 0, as if it had been committed
				c := config(t, s, newCallLog().handler(""))
				c.StartPosition = tt.from
				c.OwnsMessage = func(ctx context.Context, _ *primitive.MessageExt) (bool, error) {
					<-ctx.Done()
					return false, ctx.Err()
				}
				l := start(t, c)
				if tt.from.Kind != pullloop.FromFirstOffset {
					eventually.True(t, "begun", func() bool {
						_, ok := s.Offsets(group)[rocketmq.Queue{Topic: topic}]
						return ok
					})
				}
				leave(t, l)
				p.sendN(5, 1)
				b := newCallLog()
				c = config(t, s, b.handler(""))
				c.StartPosition = tt.from
				start(t, c)
				eventually.True(t, "handled", func() bool { return b.countDistinct() == tt.want })
			})
		})
	}
}

// The broker selects by hashes of tags, and different tags can have the same hash.
func TestTagsWithEqualHashesAreDistinguished(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		b := newCallLog()
		c := config(t, s, b.handler(""))
		c.Timings.LongPollTimeout = 50 * time.Millisecond // the last message does not end a waiting pull
		c.Subscriptions[0] = pullloop.NewSubscription(topic, "TAG", "red || Aa")
		l := start(t, c)
		p := newProducer(t, s)
		for _, tag := range []string{"red", "BB", "Aa", "blue"} {
			if err := p.send(topic, 0, tag, "TAGS\x01"+tag+"\x02"); err != nil {
				t.Fatal(err)
			}
		}
		eventually.True(t, "two handled", func() bool { return b.countDistinct() == 2 })
		eventually.True(t, "all passed over", func() bool { return sumOffsets(s.Offsets(group), topic) == 4 })
		leave(t, l)
		if len(b.callsForBody("red")) != 1 || len(b.callsForBody("Aa")) != 1 {
			t.Errorf("handled %v", b.callsByBody)
		}
	})
}

// A queue advances beyond a slow handler, as in the client, and is committed only up to its message.
func TestQueueAdvancesPastSlowHandler(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		const sent = 2100
		slow, proceed := context.WithCancel(t.Context())
		defer proceed()
		b := newCallLog()
		c := config(t, s, func(m *primitive.MessageExt) pullloop.Result {
			if m.QueueOffset == 1 {
				<-slow.Done()
			}
			b.record(m, "", time.Now())
			return pullloop.Result{}
		})
		start(t, c)
		newProducer(t, s).sendN(sent, 1)
		eventually.True(t, "later messages are handled", func() bool { return b.countDistinct() == sent-1 && sumOffsets(s.Offsets(group), topic) == 1 })
		proceed()
		eventually.True(t, "all are committed", func() bool { return sumOffsets(s.Offsets(group), topic) == sent })
		if got, again := b.countDistinct(), b.countRepeated(); got != sent || again > 0 {
			t.Errorf("%d messages are handled and %d repeated, want %d and 0", got, again, sent)
		}
	})
}

// Pulls commit the offsets, so that no separate request is needed.
func TestPullCarriesTheCommit(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		s.RefuseRequests(rocketmq.CommitOffset, -1, rocketmq.SystemBusy)
		defer s.RefuseRequests(rocketmq.CommitOffset, 0, 0)
		start(t, config(t, s, newCallLog().handler("")))
		newProducer(t, s).sendN(5, 1)
		eventually.True(t, "all are committed", func() bool { return sumOffsets(s.Offsets(group), topic) == 5 })
	})
}
