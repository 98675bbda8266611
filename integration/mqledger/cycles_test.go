package mqledger_test

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// testJoinLeaveCycles tests members with and without locks that repeatedly join and leave.
func testJoinLeaveCycles(t *testing.T, names []string) {
	t.Run("queue lock", func(t *testing.T) { testCyclingMember(t, names, "cycles-lock", true) })
	t.Run("no lock", func(t *testing.T) { testCyclingMember(t, names, "cycles-no-lock", false) })
}

// handlerCall records that a member has handled a message.
type handlerCall struct {
	memberID, queueID  int // member 0 never leaves
	startTime, endTime time.Time
}

// handlerCallLog contains all handler calls by message.
type handlerCallLog struct {
	mu            sync.Mutex
	callsByKey    map[string][]handlerCall
	countByMember map[int]int
	leaveTimes    map[int]time.Time // time of the call to Leave
}

func (b *handlerCallLog) newHandler(member func() int) rmq.Handler {
	return func(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		key := string(msgs[0].Body)
		n := handlerCall{memberID: member(), queueID: msgs[0].Queue.QueueId, startTime: time.Now()}
		work := time.NewTimer(time.Duration(hashKey(key)%8) * time.Millisecond)
		<-work.C
		n.endTime = time.Now()
		b.mu.Lock()
		defer b.mu.Unlock()
		b.callsByKey[key] = append(b.callsByKey[key], n)
		b.countByMember[n.memberID]++
		return consumer.ConsumeSuccess, nil
	}
}

func (b *handlerCallLog) handledCount(member int) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.countByMember[member]
}

// unhandledKeys returns the keys that were never handled.
func (b *handlerCallLog) unhandledKeys(keys []string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(keys, func(k string) bool { return len(b.callsByKey[k]) > 0 })
}

// countRedeliveries counts the messages that were handled more than once. leaves counts the cases
// after the previous member started to leave; joins counts all others.
func (b *handlerCallLog) countRedeliveries() (leaves, joins int) {
	for _, all := range b.callsByKey {
		slices.SortFunc(all, func(x, y handlerCall) int { return x.startTime.Compare(y.startTime) })
		for i := 1; i < len(all); i++ {
			if left, gone := b.leaveTimes[all[i-1].memberID]; gone && all[i].startTime.After(left) {
				leaves++
			} else {
				joins++
			}
		}
	}
	return leaves, joins
}

// queueReassignmentDelays returns, for each change of a queue's owner after a leave, the time from
// the last message of the old member to the first one of the new member.
func (b *handlerCallLog) queueReassignmentDelays() (took []time.Duration) {
	queues := map[int][]handlerCall{}
	for _, all := range b.callsByKey {
		for _, n := range all {
			queues[n.queueID] = append(queues[n.queueID], n)
		}
	}
	for _, all := range queues {
		slices.SortFunc(all, func(x, y handlerCall) int { return x.startTime.Compare(y.startTime) })
		for i := 1; i < len(all); i++ {
			if all[i-1].memberID != 0 && all[i].memberID != all[i-1].memberID {
				took = append(took, max(0, all[i].startTime.Sub(all[i-1].endTime)))
			}
		}
	}
	return took
}

// testCyclingMember tests one member that repeatedly joins and leaves.
func testCyclingMember(t *testing.T, names []string, name string, queueLock bool) {
	cycles := soak.Pick(4, 50)
	admin := newAdmin(t, names)
	mustSucceed(t, admin.EnsureTopic(t.Context(), name, initialQueueCount))
	mustSucceed(t, admin.EnsureGroup(t.Context(), name))
	source, err := sdk.NewMemorySource()
	mustSucceed(t, err)
	client := sdktest.NewClient(t, sdk.Identity{Service: serviceName}, source)
	messages, book := rmq.New(tracing.New(client)), &handlerCallLog{callsByKey: map[string][]handlerCall{}, countByMember: map[int]int{}, leaveTimes: map[int]time.Time{}}
	driver := func(member func() int) *rmq.Driver {
		d, err := messages.Driver(rmq.Config{
			Group: name, NameServers: names, QueueLock: queueLock,
			Options: []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
		})
		mustSucceed(t, err)
		t.Cleanup(func() { _ = d.Close() })
		mustSucceed(t, d.Subscribe(name, consumer.MessageSelector{}, book.newHandler(member)))
		return d
	}
	stays, err := driver(func() int { return 0 }).Join(t.Context(), name, ownEveryMessage)
	mustSucceed(t, err)
	defer leaveWithTimeout(stays)
	var number atomic.Int64
	d := driver(func() int { return int(number.Load()) })
	sent, stop := startSendingMessages(t, names, name)
	defer stop()
	joins, leaves, leaks := runJoinLeaveCycles(t, d, name, book, &number, cycles)
	stop()
	eventually.True(t, "all are handled", func() bool { return len(book.unhandledKeys(sent.copyKeys())) == 0 })
	stored := sent.copyKeys()
	byLeave, byJoin := book.countRedeliveries()
	total := 0
	for _, n := range book.countByMember {
		total += n
	}
	t.Logf("%d cycles, %d sent, %d handled, lost %d, repeated: %d since a leave, %d others; join to first messages %s; leave %s; take-over %s; %s",
		cycles, len(stored), total, len(book.unhandledKeys(stored)), byLeave, byJoin, formatPercentiles(joins), formatPercentiles(leaves), formatPercentiles(book.queueReassignmentDelays()), leaks)
	if queueLock && byLeave+byJoin > 0 {
		t.Errorf("%d messages were handled again", byLeave+byJoin)
	}
}

// runJoinLeaveCycles repeatedly adds and removes a member.
func runJoinLeaveCycles(t *testing.T, d *rmq.Driver, group string, book *handlerCallLog, number *atomic.Int64, cycles int) (joins, leaves []time.Duration, leaks string) {
	t.Helper()
	begin, all := runtime.NumGoroutine(), []string{}
	for i := 1; i <= cycles; i++ {
		number.Store(int64(i))
		joining := time.Now()
		m, err := d.Join(t.Context(), group, ownEveryMessage)
		mustSucceed(t, err)
		eventually.True(t, "the newcomer has messages", func() bool { return book.handledCount(i) > 0 })
		joins = append(joins, time.Since(joining))
		eventually.True(t, "the newcomer has some more", func() bool { return book.handledCount(i) >= 20 })
		leaving := time.Now()
		book.mu.Lock()
		book.leaveTimes[i] = leaving
		book.mu.Unlock()
		ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
		mustSucceed(t, m.Leave(ctx))
		cancel()
		leaves = append(leaves, time.Since(leaving))
		if i%max(1, cycles/5) == 0 {
			all = append(all, fmt.Sprintf("%d/%d", runtime.NumGoroutine()-begin, countOpenSockets()))
		}
	}
	return joins, leaves, "goroutines more/sockets at each fifth: " + strings.Join(all, " ")
}

func ownEveryMessage(context.Context, string, mq.Stamp) (bool, error) { return true, nil }

// sentMessages contains the messages that the broker has accepted.
type sentMessages struct {
	mu   sync.Mutex
	keys []string
}

func (o *sentMessages) copyKeys() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.keys)
}

// startSendingMessages sends about 400 messages per second until stop is called.
func startSendingMessages(t *testing.T, names []string, topic string) (sent *sentMessages, stop func()) {
	t.Helper()
	p := startProducer(t, names, topic)
	ctx, cancel := context.WithCancel(context.Background())
	var load sync.WaitGroup
	sent = &sentMessages{}
	load.Go(func() {
		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()
		for n := 0; ctx.Err() == nil; n++ {
			key := strconv.Itoa(n)
			if _, err := p.SendSync(context.Background(), primitive.NewMessage(topic, []byte(key))); err == nil { // otherwise the broker was busy
				sent.mu.Lock()
				sent.keys = append(sent.keys, key)
				sent.mu.Unlock()
			}
			if n%2 == 1 {
				<-tick.C
			}
		}
	})
	return sent, func() {
		cancel()
		load.Wait()
	}
}

func formatPercentiles(all []time.Duration) string {
	if len(all) == 0 {
		return "none"
	}
	slices.Sort(all)
	at := func(part int) time.Duration { return all[(len(all)-1)*part/100].Round(100 * time.Microsecond) }
	return fmt.Sprintf("p50 %v, p90 %v, max %v (%d)", at(50), at(90), at(100), len(all))
}

// countOpenSockets returns the number of open sockets of the process, or 0 if the system does not
// show them.
func countOpenSockets() (n int) {
	files, _ := os.ReadDir("/proc/self/fd")
	for _, f := range files {
		if to, err := os.Readlink("/proc/self/fd/" + f.Name()); err == nil && strings.HasPrefix(to, "socket:") {
			n++
		}
	}
	return n
}
