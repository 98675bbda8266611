package rmq_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// handlerCall is one call of the handler for a message.
type handlerCall struct {
	member     int // 0 is the permanent member
	queue      int
	offset     int64
	start, end time.Time
}

// callLog records the calls of all handlers and the offsets with which each member left.
type callLog struct {
	mu             sync.Mutex
	callsByBody    map[string][]handlerCall
	countsByMember map[int]int
	offsetsAtLeave map[int]map[rocketmq.Queue]int64 // offsets of the group when a member had left
}

func newCallLog() *callLog {
	return &callLog{callsByBody: map[string][]handlerCall{}, countsByMember: map[int]int{}, offsetsAtLeave: map[int]map[rocketmq.Queue]int64{}}
}

// leave ends a membership and returns the duration of Leave.
func (b *callLog) leave(t *testing.T, s *rocketmq.Server, number int, m mq.Member) time.Duration {
	t.Helper()
	committed := map[rocketmq.Queue]int64{} // the highest: without locks, a member that has lost a queue may commit late
	note := func(r rocketmq.Request) rocketmq.Verdict {
		queue, _ := strconv.Atoi(r.Fields["queueId"])
		offset, _ := strconv.ParseInt(r.Fields["commitOffset"], 10, 64)
		q := rocketmq.Queue{Topic: r.Fields["topic"], ID: queue}
		b.mu.Lock()
		defer b.mu.Unlock()
		committed[q] = max(committed[q], offset)
		return rocketmq.Verdict{}
	}
	s.Control(rocketmq.AnyRequest, note)
	defer s.Control(rocketmq.AnyRequest, nil)
	before, begin := s.Offsets("stock"), time.Now()
	leave(t, m)
	b.mu.Lock()
	defer b.mu.Unlock()
	for q, offset := range s.Offsets("stock") {
		committed[q] = max(committed[q], before[q], offset)
	}
	b.offsetsAtLeave[number] = maps.Clone(committed)
	return time.Since(begin)
}

func (b *callLog) countByMember(member int) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.countsByMember[member]
}

func (b *callLog) countDistinct() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.callsByBody)
}

// handler returns a handler that takes up to 8 ms. member returns the number of the current member.
func (b *callLog) handler(member func() int) rmq.Handler {
	return func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		r := handlerCall{member: member(), queue: msgs[0].Queue.QueueId, offset: msgs[0].QueueOffset, start: time.Now()}
		timer := time.NewTimer(rand.N(8 * time.Millisecond))
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
		r.end = time.Now()
		b.mu.Lock()
		defer b.mu.Unlock()
		b.callsByBody[string(msgs[0].Body)] = append(b.callsByBody[string(msgs[0].Body)], r)
		b.countsByMember[r.member]++
		return consumer.ConsumeSuccess, nil
	}
}

// countRepeated counts messages that were handled more than once. joins counts repetitions by a
// rebalance: a member got a queue while its previous member still handled messages of it. leaves
// counts messages that a member handled but did not confirm when it left.
func (b *callLog) countRepeated() (joins, leaves int, which []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for body, runs := range b.callsByBody {
		slices.SortFunc(runs, func(x, y handlerCall) int { return x.start.Compare(y.start) })
		for _, before := range runs[:len(runs)-1] {
			committed, hasLeft := b.offsetsAtLeave[before.member]
			if next := committed[rocketmq.Queue{Topic: "orders", ID: before.queue}]; hasLeft && before.offset >= next {
				leaves++
			} else {
				joins++
			}
			which = append(which, fmt.Sprintf("%s: %+v", body, runs))
		}
	}
	return joins, leaves, which
}

// Members join and leave under load while one member stays. No message is lost, no message is
// repeated because a member left, and the process does not crash. With QueueLock, no message is
// repeated at all.
func TestJoinsAndLeavesUnderLoadLoseNothing(t *testing.T) {
	forEachMemberKind(t, testJoinsAndLeavesUnderLoadLoseNothing)
}

func testJoinsAndLeavesUnderLoadLoseNothing(t *testing.T, k memberKind) {
	cycles := soak.Pick(10, 200)
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
	b := newCallLog()
	join(t, k.newDriver(t, s, b.handler(func() int { return 0 })), "stock", ownsAllMessages)
	var number atomic.Int64
	d := k.newDriver(t, s, b.handler(func() int { return int(number.Load()) }))

	sent, stop := startLoad(t, s)
	var took []time.Duration
	begin := runtime.NumGoroutine()
	for i := 1; i <= cycles; i++ {
		number.Store(int64(i))
		m := join(t, d, "stock", ownsAllMessages)
		eventually.True(t, "messages for the newcomer", func() bool { return b.countByMember(i) >= 10 })
		took = append(took, b.leave(t, s, i, m))
		if i%20 == 0 {
			t.Logf("%d cycles: %d goroutines more, %d sockets", i, runtime.NumGoroutine()-begin, countSockets())
		}
	}
	stop()
	eventually.True(t, "all handled", func() bool { return b.countDistinct() >= *sent })
	if got := b.countDistinct(); got != *sent {
		t.Errorf("%d different messages handled of %d sent", got, *sent)
	}
	joins, leaves, which := b.countRepeated()
	if leaves > 0 || k.usesQueueLock && joins > 0 {
		t.Errorf("%d messages handled again after a leave, %d others: %q", leaves, joins, which[:min(3, len(which))])
	}
	slices.Sort(took)
	t.Logf("%d cycles, %d messages, handled again: %d by rebalances; leave p50 %v, p90 %v, max %v",
		cycles, *sent, joins, took[len(took)/2], took[len(took)*9/10], took[len(took)-1])
}

// startLoad sends up to 400 messages a second until stop is called.
func startLoad(t *testing.T, s *rocketmq.Server) (sent *int, stop func()) {
	t.Helper()
	p := newSender(t, s)
	ctx, cancel := context.WithCancel(context.Background())
	var load sync.WaitGroup
	sent = new(int)
	load.Go(func() {
		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()
		for ctx.Err() == nil {
			p.send(t, "", fmt.Sprint("m", *sent), fmt.Sprint("m", *sent+1))
			*sent += 2
			<-tick.C
		}
	})
	stop = func() {
		cancel()
		load.Wait()
	}
	t.Cleanup(stop)
	return sent, stop
}

// countSockets returns the number of open sockets of the process, including those of the server. It
// returns 0 on systems without /proc.
func countSockets() (n int) {
	files, _ := os.ReadDir("/proc/self/fd")
	for _, f := range files {
		if to, err := os.Readlink("/proc/self/fd/" + f.Name()); err == nil && len(to) > 7 && to[:7] == "socket:" {
			n++
		}
	}
	return n
}
