package pullloop_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
)

// blockingHandler is a handler that blocks for some messages until release is called.
type blockingHandler struct {
	*callLog

	blockedBodies chan string
	release       context.CancelFunc
	handle        func(*primitive.MessageExt) pullloop.Result
}

func newBlockingHandler(t *testing.T, b *callLog, bodies ...string) *blockingHandler {
	ctx, release := context.WithCancel(t.Context())
	h := &blockingHandler{callLog: b, blockedBodies: make(chan string, 100), release: release}
	h.handle = func(m *primitive.MessageExt) pullloop.Result {
		b.record(m, "first", time.Now())
		if slices.Contains(bodies, string(m.Body)) {
			h.blockedBodies <- string(m.Body)
			<-ctx.Done()
		}
		return pullloop.Result{}
	}
	return h
}

func withShortSlowHandlerLimit(c pullloop.Config) pullloop.Config {
	c.Timings.SlowHandlerThreshold, c.Timings.MissingMemberGracePeriod = 20*time.Millisecond, 20*time.Millisecond
	return c
}

// awaitLockRequests waits until the broker has received a number of lock requests of a loop.
func awaitLockRequests(t *testing.T, s *rocketmq.Server, l *pullloop.Loop, n int64) {
	t.Helper()
	var requests atomic.Int64
	s.Control(rocketmq.LockQueues, func(r rocketmq.Request) rocketmq.Verdict {
		if strings.Contains(string(r.Body), l.LockID()) {
			requests.Add(1)
		}
		return rocketmq.Verdict{}
	})
	eventually.True(t, "the loop has asked for the lock", func() bool { return requests.Load() >= n })
}

// The only member is killed. The next one frees its lock, although it has never seen that member.
func TestNextMemberFreesLockOfKilledMember(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		b := newCallLog()
		victim, p := start(t, config(t, s, b.handler("victim"))), newProducer(t, s)
		p.sendN(1, 1)
		eventually.True(t, "the first message", func() bool { return b.countDistinct() == 1 })
		victim.Kill()
		eventually.True(t, "no member", func() bool { return len(s.Members(group)) == 0 })
		var freed atomic.Bool
		s.Control(rocketmq.UnlockQueues, func(r rocketmq.Request) rocketmq.Verdict {
			freed.CompareAndSwap(false, strings.Contains(string(r.Body), victim.LockID()))
			return rocketmq.Verdict{}
		})
		start(t, withShortSlowHandlerLimit(config(t, s, b.handler("next"))))
		p.sendN(1, 1)
		eventually.True(t, "the second message", func() bool { return b.countDistinct() == 2 })
		if !freed.Load() {
			t.Error("the queue was taken only when its lock had expired")
		}
	})
}

// A member of an earlier release locks under its client ID. Its lock holds while it is listed. The
// only witness of its crash frees the lock, even if the witness leaves during the grace period.
func TestLocksOfKilledOlderMemberAreFreed(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		q := rocketmq.Queue{Topic: topic}
		var seen atomic.Int64
		c := config(t, s, nil)
		c.Timings.MissingMemberGracePeriod = time.Minute
		c.AllocateQueues = func(queues []*primitive.MessageQueue, members []string) pullloop.Allocation {
			seen.Store(int64(len(members)))
			return pullloop.Allocation{Own: queues}
		}
		old := remoting.NewCluster(nil, remoting.Options{})
		defer old.Close()
		_, err := old.Lock(t.Context(), c.Brokers[0], group, "old", []remoting.Queue{{Topic: topic, Broker: rocketmq.BrokerName}})
		if err := errors.Join(err, old.SendHeartbeat(t.Context(), c.Brokers[0], remoting.Heartbeat{ClientID: "old", Group: group})); err != nil {
			t.Fatal(err)
		}
		witness := start(t, c)
		awaitLockRequests(t, s, witness, 3)
		if got := s.Locks(group)[q]; got != "old" || seen.Load() != 2 {
			t.Fatalf("got the holder %q and %d members, want old and 2", got, seen.Load())
		}
		old.Close()
		eventually.True(t, "the witness misses it", func() bool { return seen.Load() == 1 })
		leave(t, witness)
		if got := s.Locks(group)[q]; got != "" {
			t.Errorf("the queue is still locked by %s", got)
		}
	})
}

// A queue that must move is read on while a slow handler runs, and moves afterwards. No message is
// repeated.
func TestSlowHandlerAtJoin(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		h, p := newBlockingHandler(t, newCallLog(), "m0"), newProducer(t, s)
		start(t, withShortSlowHandlerLimit(config(t, s, h.handle)))
		p.sendN(1, 1)
		eventually.Received(t, "the slow message", h.blockedBodies)
		next := start(t, withShortSlowHandlerLimit(config(t, s, h.handler("next")))) // the last member gets the queue
		awaitLockRequests(t, s, next, 5)
		p.sendN(20, 1)
		eventually.True(t, "the messages behind the slow one", func() bool { return h.countByMember("first") == 21 })
		h.release()
		eventually.True(t, "the queue has moved", func() bool { return s.Locks(group)[rocketmq.Queue{Topic: topic}] == next.LockID() })
		p.sendN(1, 1)
		eventually.True(t, "a message for the next member", func() bool { return h.countByMember("next") > 0 })
		if n := h.countRepeated(); n > 0 {
			t.Errorf("%d handled again", n)
		}
	})
}

// A member whose handlers are all slow gives up the queue after them, instead of beginning more.
func TestOverloadedMemberGivesUpQueue(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		h, p := newBlockingHandler(t, newCallLog(), "m0", "m1"), newProducer(t, s)
		c := withShortSlowHandlerLimit(config(t, s, h.handle))
		c.MaxHandlers = 3
		first := start(t, c)
		p.sendN(2, 1)
		eventually.Received(t, "a slow message", h.blockedBodies)
		eventually.Received(t, "another slow message", h.blockedBodies)
		start(t, withShortSlowHandlerLimit(config(t, s, h.handler("next"))))
		eventually.True(t, "the first member has stopped the queue", func() bool { return first.HasStopped(topic) })
		p.sendN(5, 1)
		h.release()
		eventually.True(t, "the rest at the next member", func() bool { return h.countByMember("next") == 5 })
	})
}

// While a member waits for a slow handler at its leave, others get its other queues, but not this
// one. At the deadline it sends the slow message back, so that finished ones are not repeated.
func TestSlowHandlerAtLeave(t *testing.T) {
	runWithBroker(t, 4, func(t *testing.T, s *rocketmq.Server) {
		h, p := newBlockingHandler(t, newCallLog(), "m0"), newProducer(t, s)
		c := withShortSlowHandlerLimit(config(t, s, h.handle))
		c.MaxTries = 0 // the leave must not make it a dead letter
		first := start(t, c)
		p.sendN(12, 4)
		eventually.True(t, "all have begun", func() bool { return h.countDistinct() == 12 && first.RunningHandlers() == 1 })
		next := start(t, withShortSlowHandlerLimit(config(t, s, h.handler("next")))) // gets the queues 2 and 3
		ctx, cancel := context.WithCancel(t.Context())
		left := make(chan error, 1)
		go func() { left <- first.Leave(ctx) }()
		eventually.True(t, "the idle queue 1 has moved", func() bool { return s.Locks(group)[rocketmq.Queue{Topic: topic, ID: 1}] == next.LockID() })
		awaitLockRequests(t, s, next, 30) // for longer than the grace period
		if got := s.Locks(group)[rocketmq.Queue{Topic: topic}]; got != first.LockID() {
			t.Errorf("the queue of the slow handler is locked by %q", got)
		}
		cancel()
		if err := <-left; !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want %v", err, context.Canceled)
		}
		p.sendN(1, 4)
		eventually.True(t, "the slow message again, and a new one", func() bool { return len(h.callsForBody("m0")) == 2 && len(h.callsForBody("m12")) == 1 })
		leave(t, next)
		if got := h.countByMember("next"); got != 2 {
			t.Errorf("the next member handled %d messages, want 2", got)
		}
	}, withShortDelays())
}

// An ordered member keeps the queue of a handler that outlasts its leave, and confirms the message.
func TestOrderedHandlerOutlastsLeave(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		h := newBlockingHandler(t, newCallLog(), "m1")
		ordered := func(handle func(*primitive.MessageExt) pullloop.Result) *pullloop.Loop {
			c := withShortSlowHandlerLimit(config(t, s, handle))
			c.IsOrdered = true
			return start(t, c)
		}
		first := ordered(h.handle)
		newProducer(t, s).sendN(4, 1)
		eventually.Received(t, "the slow message", h.blockedBodies)
		next := ordered(h.handler("next"))
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if err := first.Leave(ended); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want %v", err, context.Canceled)
		}
		eventually.True(t, "the first is not listed", func() bool { return len(s.Members(group)) == 1 })
		awaitLockRequests(t, s, next, 30)
		if n := h.countByMember("next"); n > 0 {
			t.Errorf("%d messages overtook the running one", n)
		}
		h.release()
		eventually.True(t, "the rest at the next member", func() bool { return h.countDistinct() == 4 })
		if n := h.countRepeated(); n > 0 {
			t.Errorf("%d handled again", n)
		}
	})
}

// After the crash of an ordered member, the next one waits for the end of the lock and continues
// at or before the message that was in work.
func TestOrderedMemberKilled(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		h := newBlockingHandler(t, newCallLog(), "m5")
		c := config(t, s, h.handle)
		c.IsOrdered = true
		victim := start(t, c)
		newProducer(t, s).sendN(10, 1)
		eventually.Received(t, "the slow message", h.blockedBodies)
		victim.Disconnect()
		offsets := make(chan int64, 10)
		c = withShortSlowHandlerLimit(config(t, s, func(m *primitive.MessageExt) pullloop.Result {
			offsets <- m.QueueOffset
			return pullloop.Result{}
		}))
		c.IsOrdered = true
		awaitLockRequests(t, s, start(t, c), 30)
		if len(offsets) > 0 {
			t.Error("the next member began before the lock had expired")
		}
		s.StepClock(2 * time.Minute)
		want := eventually.Received(t, "the first message", offsets)
		if want > 5 {
			t.Errorf("the next member began at %d, after the message that was in work", want)
		}
		for want++; want < 10; want++ {
			if got := eventually.Received(t, "the next message", offsets); got != want {
				t.Fatalf("got message %d, want %d", got, want)
			}
		}
		h.release()
	})
}

// A member stops using a broker that has left the route, and reads it again when it returns.
func TestBrokerLeavesRoute(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		b := newCallLog()
		c, other := config(t, s, b.handler("")), s.Brokers()[1]
		c.Timings.RouteRefreshInterval, c.Timings.BrokerRecoveryPeriod = 10*time.Minute, time.Millisecond
		l := start(t, c)
		eventually.True(t, "both queues are locked", func() bool { return len(other.Locks(group)) > 0 && len(s.Locks(group)) > 0 })
		other.Down(true)
		eventually.True(t, "the broker is forgotten", func() bool { return l.BrokerCount() == 1 })
		other.Down(false)
		p := newProducer(t, s)
		p.addr = other.BrokerAddr()
		p.sendN(1, 1)
		eventually.True(t, "its message", func() bool { return b.countDistinct() == 1 })
	}, rocketmq.WithBrokers(2))
}

// A heartbeat that is in progress at a leave is answered before the member unregisters. Otherwise
// a broker could process it last, and list the member for two more minutes.
func TestNoHeartbeatAfterUnregister(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		var unregistered sync.Map
		s.Control(rocketmq.AnyRequest, func(r rocketmq.Request) rocketmq.Verdict {
			if _, was := unregistered.Load(r.Conn.Addr); was && r.Code == rocketmq.Heartbeat {
				t.Error("a heartbeat follows the request to unregister")
			}
			if r.Code == rocketmq.Unregister {
				unregistered.Store(r.Conn.Addr, true)
			}
			return rocketmq.Verdict{}
		})
		h := newBlockingHandler(t, newCallLog(), "m0")
		c := withShortSlowHandlerLimit(config(t, s, h.handle))
		c.Timings.HeartbeatInterval = 100 * time.Microsecond
		l := start(t, c)
		newProducer(t, s).sendN(1, 1)
		eventually.Received(t, "the slow message", h.blockedBodies)
		left := make(chan error, 1)
		go func() { left <- l.Leave(deadline(t)) }()
		eventually.True(t, "the member has unregistered", func() bool { return len(s.Members(group)) == 0 })
		h.release()
		if err := <-left; err != nil {
			t.Error(err)
		}
	})
}
