package rmq_test

import (
	"context"
	"fmt"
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

// run is one call of the handler for a message.
type run struct {
	member     int // 0 is the permanent member
	queue      int
	offset     int64
	start, end time.Time
}

// callLog records the calls of all handlers and the time at which each member left.
type callLog struct {
	mu      sync.Mutex
	runs    map[string][]run
	handled map[int]int
	leaves  map[int]time.Time
	commits map[int]map[int]int64 // offsets that a member committed when it left, by queue
}

func newCallLog() *callLog {
	return &callLog{runs: map[string][]run{}, handled: map[int]int{}, leaves: map[int]time.Time{}, commits: map[int]map[int]int64{}}
}

// leave ends a membership and returns the duration of Leave. The member counts as gone from its
// first final commit. A consumer of the client sends this commit on a separate connection.
func (b *callLog) leave(t *testing.T, s *rocketmq.Server, number int, m mq.Member) time.Duration {
	t.Helper()
	committed := map[int]int64{}
	s.Control(rocketmq.CommitOffset, func(r rocketmq.Request) rocketmq.Verdict {
		if r.Conn.ClientID == "" && r.Fields["topic"] == "orders" {
			b.mu.Lock()
			defer b.mu.Unlock()
			if b.leaves[number].IsZero() {
				b.leaves[number], b.commits[number] = time.Now(), committed
			}
			queue, _ := strconv.Atoi(r.Fields["queueId"])
			committed[queue], _ = strconv.ParseInt(r.Fields["commitOffset"], 10, 64)
		}
		return rocketmq.Verdict{}
	})
	defer s.Control(rocketmq.CommitOffset, nil)
	begin := time.Now()
	leave(t, m)
	return time.Since(begin)
}

func (b *callLog) of(member int) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.handled[member]
}

func (b *callLog) different() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.runs)
}

// handler returns a handler that takes up to 8 ms. member returns the number of the current member.
func (b *callLog) handler(member func() int) rmq.Handler {
	return func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		r := run{member: member(), queue: msgs[0].Queue.QueueId, offset: msgs[0].QueueOffset, start: time.Now()}
		timer := time.NewTimer(rand.N(8 * time.Millisecond))
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
		r.end = time.Now()
		b.mu.Lock()
		defer b.mu.Unlock()
		b.runs[string(msgs[0].Body)] = append(b.runs[string(msgs[0].Body)], r)
		b.handled[r.member]++
		return consumer.ConsumeSuccess, nil
	}
}

// repeated counts messages that were handled more than once. joins counts repetitions by a
// rebalance: a member got a queue while its previous member still handled messages of it. late
// counts repetitions of this kind that began after the previous member was gone, because the next
// member had started to take over the queue before. leaves counts messages that a member handled
// but did not confirm when it left.
func (b *callLog) repeated() (joins, late, leaves int, which []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for body, runs := range b.runs {
		slices.SortFunc(runs, func(x, y run) int { return x.start.Compare(y.start) })
		for i := 1; i < len(runs); i++ {
			before := runs[i-1]
			left, gone := b.leaves[before.member]
			next, committed := b.commits[before.member][before.queue]
			switch {
			case committed && before.offset >= next:
				leaves++
				which = append(which, fmt.Sprintf("%s: %+v, committed %d", body, runs, next))
			case gone && !runs[i].start.Before(left):
				late++
			default:
				joins++
				which = append(which, fmt.Sprintf("%s: %+v", body, runs))
			}
		}
	}
	return joins, late, leaves, which
}

// Members join and leave under load while one member stays. No message is lost, no message is
// repeated because a member left, and the process does not crash. With QueueLock, no message is
// repeated at all.
func TestCycles(t *testing.T) { withEach(t, testCycles) }

func testCycles(t *testing.T, k kind) {
	cycles := soak.Pick(10, 200)
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
	b := newCallLog()
	join(t, k.newDriver(t, s, b.handler(func() int { return 0 })), "stock", all)
	var number atomic.Int64
	d := k.newDriver(t, s, b.handler(func() int { return int(number.Load()) }))

	sent, stop := startLoad(t, s)
	var took []time.Duration
	begin := runtime.NumGoroutine()
	for i := 1; i <= cycles; i++ {
		number.Store(int64(i))
		m := join(t, d, "stock", all)
		eventually.True(t, "messages for the newcomer", func() bool { return b.of(i) >= 10 })
		took = append(took, b.leave(t, s, i, m))
		if i%20 == 0 {
			t.Logf("%d cycles: %d goroutines more, %d sockets", i, runtime.NumGoroutine()-begin, sockets())
		}
	}
	stop()
	eventually.True(t, "all handled", func() bool { return b.different() >= *sent })
	if got := b.different(); got != *sent {
		t.Errorf("%d different messages handled of %d sent", got, *sent)
	}
	joins, late, leaves, which := b.repeated()
	if leaves > 0 || k.queueLock && joins+late > 0 {
		t.Errorf("%d messages handled again after a leave, %d others: %q", leaves, joins+late, which[:min(3, len(which))])
	}
	if len(b.commits) != cycles && !k.queueLock { // with QueueLock, members commit after each pull
		t.Errorf("%d of %d members committed when they left", len(b.commits), cycles)
	}
	slices.Sort(took)
	t.Logf("%d cycles, %d messages, handled again: %d by rebalances, %d more when one was gone; leave p50 %v, p90 %v, max %v",
		cycles, *sent, joins, late, took[len(took)/2], took[len(took)*9/10], took[len(took)-1])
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

// sockets returns the number of open sockets of the process, including those of the server. It
// returns 0 on systems without /proc.
func sockets() (n int) {
	files, _ := os.ReadDir("/proc/self/fd")
	for _, f := range files {
		if to, err := os.Readlink("/proc/self/fd/" + f.Name()); err == nil && len(to) > 7 && to[:7] == "socket:" {
			n++
		}
	}
	return n
}
