package pullloop_test

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq/rmq/internal/pullloop"
)

// Members join and leave under load. Each message is handled exactly once.
func TestJoinsAndLeaves(t *testing.T) {
	runWithBroker(t, 4, func(t *testing.T, s *rocketmq.Server) {
		b := newCallLog()
		often := func(who string) pullloop.Config {
			c := config(t, s, b.handler(who))
			c.Timings.LockRenewInterval = 200 * time.Microsecond // so that a renewal is nearly always in progress
			return c
		}
		stays := start(t, often("stays"))
		p := newProducer(t, s)
		stop := p.sendContinuously(4)
		for i := range 12 {
			who := fmt.Sprint("guest", i)
			c := often(who)
			l := start(t, c)
			eventually.True(t, "messages for the newcomer", func() bool { return b.countByMember(who) >= 5 })
			leave(t, l)
			for q, id := range s.Locks(group) {
				if id == l.LockID() {
					t.Errorf("%v is locked by who left", q)
				}
			}
		}
		stop()
		eventually.True(t, "all handled", func() bool { return b.countDistinct() == p.sentCount })
		leave(t, stays)
		if n := b.countRepeated(); n > 0 {
			t.Errorf("%d handled again", n)
		}
		if got := s.Locks(group); len(got) > 0 {
			t.Errorf("locks of who left: %v", got)
		}
		if got := sumOffsets(s.Offsets(group), topic); got != int64(p.sentCount) {
			t.Errorf("%d of %d committed", got, p.sentCount)
		}
		if got := s.Members(group); len(got) > 0 {
			t.Errorf("members: %v", got)
		}
	})
}

// The remaining members unlock the queues of a killed member and handle the messages that it did
// not confirm.
func TestQueuesOfKilledMemberAreTakenOver(t *testing.T) {
	runWithBroker(t, 4, func(t *testing.T, s *rocketmq.Server) {
		b := newCallLog()
		start(t, config(t, s, b.handler("stays")))
		of := config(t, s, b.handler("victim"))
		victim := start(t, of)
		p := newProducer(t, s)
		stop := p.sendContinuously(4)
		eventually.True(t, "messages for the victim", func() bool { return b.countByMember("victim") >= 20 })
		var unlocked atomic.Bool
		s.Control(rocketmq.UnlockQueues, func(r rocketmq.Request) rocketmq.Verdict {
			if strings.Contains(string(r.Body), victim.LockID()) {
				unlocked.Store(true)
			}
			return rocketmq.Verdict{}
		})
		victim.Kill()
		eventually.True(t, "the locks at who stays", func() bool {
			locks := s.Locks(group)
			for _, q := range []int{0, 1, 2, 3} {
				if id := locks[rocketmq.Queue{Topic: topic, ID: q}]; id == "" || id != locks[rocketmq.Queue{Topic: topic}] {
					return false
				}
			}
			return true
		})
		if !unlocked.Load() {
			t.Error("the queues of a killed member were taken over only when the locks had expired")
		}
		stop()
		eventually.True(t, "all handled", func() bool { return b.countDistinct() == p.sentCount })
		t.Logf("%d handled again", b.countRepeated())
	})
}

// A restarted broker has lost its locks and members. Each member keeps the queues that it held.
func TestBrokerRestarts(t *testing.T) {
	runWithBrokerFaults(t, 3, func(s *rocketmq.Server) {
		if err := s.Restart(50 * time.Millisecond); err != nil {
			t.Error(err)
		}
	})
}

// runWithBrokerFaults runs two members under load and disturbs the broker several times. After each
// disturbance it waits until another message is handled. In the end, each message must have been
// handled exactly once.
func runWithBrokerFaults(t *testing.T, times int, disturb func(*rocketmq.Server)) {
	t.Helper()
	runWithBroker(t, 4, func(t *testing.T, s *rocketmq.Server) {
		b := newCallLog()
		for _, who := range []string{"first", "second"} {
			start(t, config(t, s, b.handler(who)))
		}
		p := newProducer(t, s)
		stop := p.sendContinuously(4)
		eventually.True(t, "messages for both", func() bool { return b.countByMember("first") > 10 && b.countByMember("second") > 10 })
		for range times {
			disturb(s)
			n := b.countDistinct()
			eventually.True(t, "messages after it", func() bool { return b.countDistinct() > n+50 })
		}
		stop()
		eventually.True(t, "all handled", func() bool { return b.countDistinct() == p.sentCount })
		if n := b.countRepeated(); n > 0 {
			t.Errorf("%d handled again", n)
		}
	})
}

// A member that is missing from the broker's list for a short time keeps its queues.
func TestBrieflyMissingMemberKeepsItsQueues(t *testing.T) {
	runWithBroker(t, 2, func(t *testing.T, s *rocketmq.Server) {
		b := newCallLog()
		entered, proceed := make(chan struct{}, 1), make(chan struct{})
		first := config(t, s, func(m *primitive.MessageExt) pullloop.Result {
			entered <- struct{}{}
			<-proceed
			b.record(m, "first", time.Now())
			return pullloop.Result{}
		})
		holder := start(t, first).LockID()
		second := config(t, s, b.handler("second"))
		second.Timings.MissingMemberGracePeriod = time.Minute
		other := start(t, second).LockID()
		held := rocketmq.Queue{Topic: topic} // the first member holds it by then
		eventually.True(t, "a queue for each", func() bool {
			locks := s.Locks(group)
			return locks[held] == holder && locks[rocketmq.Queue{Topic: topic, ID: 1}] == other
		})
		newProducer(t, s).sendN(1, 2)
		<-entered
		s.Control(rocketmq.Heartbeat, func(r rocketmq.Request) rocketmq.Verdict {
			return rocketmq.Verdict{Refuse: strings.Contains(string(r.Body), first.ClientID), Code: rocketmq.SystemBusy}
		})
		asked := make(chan struct{})
		var once sync.Once
		s.Cut(func(c rocketmq.Conn) bool { return c.ClientID == first.ClientID })
		eventually.True(t, "the first is not listed", func() bool { return len(s.Members(group)) == 1 })
		s.Control(rocketmq.LockQueues, func(r rocketmq.Request) rocketmq.Verdict {
			if strings.Contains(string(r.Body), other) { // the second member tries to take the queues
				once.Do(func() { close(asked) })
			}
			return rocketmq.Verdict{}
		})
		<-asked
		s.Control(rocketmq.Heartbeat, nil)
		eventually.True(t, "both are listed", func() bool { return len(s.Members(group)) == 2 })
		if got := s.Locks(group)[held]; got != holder {
			t.Errorf("the queue is locked by %q", got)
		}
		close(proceed)
		eventually.True(t, "handled", func() bool { return b.countDistinct() == 1 })
		if n := b.countByMember("second"); n > 0 {
			t.Errorf("%d handled by the second as well", n)
		}
	})
}

// After a lost connection, the member still holds its queues.
func TestMemberKeepsQueuesAfterReconnect(t *testing.T) {
	runWithBrokerFaults(t, 5, func(s *rocketmq.Server) { s.Cut(func(c rocketmq.Conn) bool { return c.ClientID != "" }) })
}

func TestQueuesAdded(t *testing.T) {
	runWithBroker(t, 2, func(t *testing.T, s *rocketmq.Server) {
		b := newCallLog()
		for _, who := range []string{"first", "second"} {
			c := config(t, s, b.handler(who))
			c.Timings.RouteRefreshInterval = 100 * time.Millisecond
			start(t, c)
		}
		p := newProducer(t, s)
		p.sendN(50, 2)
		s.CreateTopic(topic, 6)
		p.sendN(200, 6)
		eventually.True(t, "all handled", func() bool { return b.countDistinct() == p.sentCount })
		if n := b.countRepeated(); n > 0 {
			t.Errorf("%d handled again", n)
		}
	})
}

// A topic is on two brokers, and one of them stops and returns.
func TestTwoBrokers(t *testing.T) {
	runWithBroker(t, 2, func(t *testing.T, s *rocketmq.Server) {
		z := rocketmq.RunT(t, rocketmq.WithTopic(topic, 2))
		brokers := []remoting.Broker{{Name: "a", Addr: s.BrokerAddr()}, {Name: "z", Addr: z.BrokerAddr()}}
		route := func(_ context.Context, name string) (*remoting.Route, error) {
			r := &remoting.Route{Topic: name, Brokers: brokers}
			for _, b := range brokers {
				for id := range 2 {
					if !strings.HasPrefix(name, remoting.RetryPrefix) || id == 0 {
						r.Queues = append(r.Queues, remoting.Queue{Topic: name, Broker: b.Name, ID: id})
					}
				}
			}
			return r, nil
		}
		b := newCallLog()
		for _, who := range []string{"first", "second"} {
			c := config(t, s, b.handler(who))
			c.Brokers, c.LookupRoute = brokers, route
			start(t, c)
		}
		pa, pz := newProducer(t, s), newProducer(t, z)
		both := func(n int) {
			for range n {
				pa.sendN(1, 2)
				body := fmt.Sprint("z", pz.sentCount)
				eventually.True(t, "sent", func() bool { return pz.send(topic, pz.sentCount%2, body, "") == nil })
				pz.sentCount++
			}
		}
		both(50)
		eventually.True(t, "all handled", func() bool { return b.countDistinct() == pa.sentCount+pz.sentCount })
		z.Refuse(true)
		pa.sendN(20, 2)
		eventually.True(t, "those of the other broker", func() bool { return b.countDistinct() == pa.sentCount+pz.sentCount })
		z.Refuse(false)
		both(50)
		eventually.True(t, "all handled", func() bool { return b.countDistinct() == pa.sentCount+pz.sentCount })
		if n := b.countRepeated(); n > 0 {
			t.Errorf("%d handled again", n)
		}
	})
}

// A killed broker has lost the last commits. The member that holds a queue repeats them before
// another member reads the queue. This includes a commit whose answer arrived just before the
// connection closed.
func TestCommitIsRepeatedAfterBrokerRestart(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		b := newCallLog()
		c := config(t, s, b.handler(""))
		c.Timings.LongPollTimeout = 200 * time.Millisecond
		start(t, c)
		p := newProducer(t, s)
		for round := range soak.Pick(5, 100) {
			p.sendN(1, 1)
			sent := int64(round + 1)
			eventually.True(t, "committed", func() bool { return sumOffsets(s.Offsets(group), topic) == sent })
			commits := make(chan string, 100)
			s.Control(rocketmq.CommitOffset, func(r rocketmq.Request) rocketmq.Verdict {
				if r.Fields["topic"] == topic && r.Fields["queueId"] == "0" {
					commits <- r.Fields["commitOffset"]
				}
				return rocketmq.Verdict{}
			})
			s.Cut(func(rocketmq.Conn) bool { return true })
			if got := eventually.Received(t, "a commit after the cut", commits); got != strconv.FormatInt(sent, 10) {
				t.Errorf("committed %s, want %d", got, sent)
			}
			s.Control(rocketmq.CommitOffset, nil)
		}
	})
}

// While the lock is not renewed, no new message is begun. If another member has the lock, the
// previous member does not confirm the messages that it handled.
func TestNoMessageStartsWithoutLockRenewal(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		b := newCallLog()
		c := config(t, s, b.handler("first"))
		c.Timings.LockRenewInterval, c.Timings.LockValidity = 50*time.Millisecond, 300*time.Millisecond
		first := start(t, c)
		p := newProducer(t, s)
		p.sendN(5, 1)
		eventually.True(t, "handled", func() bool { return b.countDistinct() == 5 })
		s.RefuseRequests(rocketmq.LockQueues, -1, rocketmq.SystemBusy)
		time.Sleep(5 * c.Timings.LockValidity) // at least until the fence has passed
		begun := b.countDistinct()
		p.sendN(5, 1)
		time.Sleep(200 * time.Millisecond)
		if n := b.countDistinct(); n != begun {
			t.Errorf("%d messages were begun long after the last renewal", n-begun)
		}
		s.RefuseRequests(rocketmq.LockQueues, 0, 0)
		eventually.True(t, "all handled", func() bool { return b.countDistinct() == p.sentCount })
		leave(t, first)
		if n := b.countRepeated(); n > 0 {
			t.Errorf("%d handled again", n)
		}
	})
}

// If another member has taken the lock, the previous member lets its running handlers end. It does
// not commit or unlock.
func TestMemberWithLostLockDoesNotCommit(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		entered, proceed := make(chan struct{}, 10), make(chan struct{})
		c := config(t, s, func(*primitive.MessageExt) pullloop.Result {
			entered <- struct{}{}
			<-proceed
			return pullloop.Result{}
		})
		c.Timings.LockRenewInterval = time.Hour
		first := start(t, c)
		newProducer(t, s).sendN(1, 1)
		<-entered
		// The broker's clock jumps ahead, and another client takes the lock.
		s.StepClock(2 * time.Minute)
		other := remoting.NewCluster(nil, remoting.Options{})
		defer other.Close()
		q := remoting.Queue{Topic: topic, Broker: rocketmq.BrokerName}
		held, err := other.Lock(t.Context(), c.Brokers[0], group, "another", []remoting.Queue{q})
		if err != nil || len(held) != 1 {
			t.Fatalf("%v, %v", held, err)
		}
		s.Cut(func(c rocketmq.Conn) bool { return c.ClientID != "" }) // the member then checks its lock
		eventually.True(t, "a member again", func() bool { return len(s.Members(group)) == 1 })
		commits := 0
		s.Control(rocketmq.AnyRequest, func(r rocketmq.Request) rocketmq.Verdict {
			if r.Fields["topic"] == topic && r.Fields["commitOffset"] == "1" {
				commits++
			}
			return rocketmq.Verdict{}
		})
		close(proceed)
		leave(t, first)
		if commits > 0 || s.Locks(group)[rocketmq.Queue{Topic: topic}] != "another" {
			t.Errorf("%d commits by who lost the lock; now it is of %v", commits, s.Locks(group))
		}
	})
}

// A member whose offsets were all confirmed leaves without an error while the broker is down.
func TestLeaveWhileBrokerIsDown(t *testing.T) {
	runWithBroker(t, 1, func(t *testing.T, s *rocketmq.Server) {
		pulls := make(chan struct{}, 100)
		s.Control(rocketmq.Pull, func(r rocketmq.Request) rocketmq.Verdict {
			if r.Fields["topic"] == topic {
				pulls <- struct{}{}
			}
			return rocketmq.Verdict{}
		})
		l := start(t, config(t, s, nil))
		eventually.Received(t, "the first pull", pulls)
		s.Down(true)
		eventually.True(t, "the member has noticed it", l.HasLostBroker)
		leave(t, l)
	})
}
