package mqledger_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/handover"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// later is a subscription with delayed messages.
var later = mq.Subscription{Group: "later", Topic: "later"}

// arrivals records the groups that have handled each message, by key.
type arrivals struct {
	mu     sync.Mutex
	groups map[string][]string
	failed int
}

func (a *arrivals) handle(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	of, _ := primitive.GetConsumerCtx(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range msgs {
		key := string(m.Body)
		if key == "retry" && m.ReconsumeTimes == 0 {
			a.failed++
			if how, ok := primitive.GetConcurrentlyCtx(ctx); ok {
				how.DelayLevelWhenNextConsume = rocketmq.CommonDelayLevel
			}
			return consumer.ConsumeRetryLater, nil
		}
		a.groups[key] = append(a.groups[key], of.ConsumerGroup)
	}
	return consumer.ConsumeSuccess, nil
}

// testDelayed migrates back to the base group while messages of a coloured group are delayed, in
// each way that RocketMQ supports. The migration must wait for them, and the owner of each message
// must handle it.
func testDelayed(t *testing.T, names []string) {
	got := &arrivals{groups: map[string][]string{}}
	admin, rules := newAdmin(t, names), startLater(t, names, got)
	var held atomic.Bool
	desk := handover.New(store.New(rules), admin, handover.WithTimeout(eventually.Limit), handover.WithPoll(200*time.Millisecond), handover.WithSettle(time.Second),
		handover.WithObserver(func(e handover.Event) {
			if w, ok := e.(handover.Waiting); ok {
				for _, h := range w.Holds {
					held.CompareAndSwap(false, h.Group == "later__blue" && strings.Contains(h.Detail, " delayed"))
				}
			}
		}))
	for _, step := range []step{desk.Prepare, desk.Commit} {
		_, err := step(t.Context(), all)
		do(t, err)
	}
	commit := make(chan struct{})
	begun, begin := context.WithCancel(t.Context())
	defer begin()
	ended := sendLater(t, names, rules, transaction{begin, commit})
	eventually.True(t, "the transaction has begun", func() bool { return begun.Err() != nil })

	retired := make(chan error, 1)
	go func() {
		_, err := desk.Retire(t.Context(), all)
		retired <- err
	}()
	eventually.True(t, "all are handled but that of the transaction", func() bool { return got.count() == 4 })
	held.Store(false)
	eventually.True(t, "the way back waits for the transaction", held.Load)
	select {
	case err := <-retired:
		t.Fatalf("the way back did not wait for the transaction: %v", err)
	default:
	}
	close(commit)
	do(t, <-ended)
	do(t, <-retired)
	got.check(t)
}

// startLater starts a blue and a green process. It returns the store of their reports.
func startLater(t *testing.T, names []string, got *arrivals) *store.Memory {
	t.Helper()
	admin, rules := newAdmin(t, names), store.NewMemory()
	_, err := store.New(rules).Create(t.Context(), release, []string{service})
	do(t, err)
	do(t, admin.EnsureTopic(t.Context(), later.Topic, queues))
	do(t, admin.EnsureGroup(t.Context(), later.Group))
	for _, c := range sdk.Colors {
		startProcess(t, names, rules, sdk.Identity{Service: service, Color: c}, got.handle, later)
	}
	eventually.True(t, "both processes have reported", func() bool {
		all, err := rules.Agents(t.Context())
		return err == nil && len(all) == 2 && len(all[0].Messages.Consumers)+len(all[1].Messages.Consumers) == 2
	})
	return rules
}

func (a *arrivals) count() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.groups)
}

func (a *arrivals) check(t *testing.T) {
	t.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	for key, want := range map[string]string{
		"level": "later__blue", "timer": "later__blue", "retry": "later__blue", "transaction": "later__blue", "base": "later",
	} {
		if got := a.groups[key]; !slices.Equal(got, []string{want}) {
			t.Errorf("%s was handled by %v, want %s", key, got, want)
		}
	}
	if a.failed != 1 {
		t.Errorf("%d messages failed, want 1", a.failed)
	}
}

// transaction calls begin when the broker has its message. It is committed when commit is closed.
type transaction struct {
	begin  func()
	commit <-chan struct{}
}

func (tr transaction) ExecuteLocalTransaction(*primitive.Message) primitive.LocalTransactionState {
	tr.begin()
	<-tr.commit
	return primitive.CommitMessageState
}

func (transaction) CheckLocalTransaction(*primitive.MessageExt) primitive.LocalTransactionState {
	return primitive.UnknowState
}

// sendLater sends one message of each kind, including one of the base group. The transaction ends
// later.
func sendLater(t *testing.T, names []string, rules *store.Memory, tr transaction) (ended <-chan error) {
	t.Helper()
	doc, err := rules.Load(t.Context(), mq.DataID)
	do(t, err)
	history, err := mq.ParseHistory(doc)
	do(t, err)
	const blue, base = "#11~" + release + ":b:1", "#13~"
	message := func(key, text string) *primitive.Message {
		m := primitive.NewMessage(later.Topic, []byte(key))
		m.WithProperty(mq.KeyEpoch, history.Stamp("").Property())
		m.WithProperty(tracing.Key, text)
		return m
	}
	p := startProducer(t, names, "later")
	for _, m := range []struct{ key, text, property, value string }{
		{"retry", blue, "", ""},
		{"level", blue, primitive.PropertyDelayTimeLevel, strconv.Itoa(rocketmq.CommonDelayLevel)},
		{"timer", blue, "TIMER_DELAY_SEC", strconv.Itoa(int(rocketmq.CommonDelay / time.Second))},
		{"base", base, primitive.PropertyDelayTimeLevel, strconv.Itoa(rocketmq.CommonDelayLevel)},
	} {
		msg := message(m.key, m.text)
		if m.property != "" {
			msg.WithProperty(m.property, m.value)
		}
		send(t, p, msg)
	}
	transactions, err := client.NewTransactionProducer(tr, producer.WithNsResolver(primitive.NewPassthroughResolver(names)),
		producer.WithGroupName("p-transactions"), producer.WithInstanceName("p-transactions"))
	do(t, err)
	do(t, transactions.Start())
	t.Cleanup(func() { _ = transactions.Shutdown() })
	done := make(chan error, 1)
	go func() {
		m := message("transaction", blue)
		m.WithProperty("CHECK_IMMUNITY_TIME_IN_SECONDS", "600") // otherwise the broker gives it up after 15 checks
		_, err := transactions.SendMessageInTransaction(context.Background(), m)
		done <- err
	}()
	return done
}

// testDelayedListed checks that the broker lists each kind of delayed message with its stamp, also
// at a delay level above 18.
func testDelayedListed(t *testing.T, names []string) {
	const name = "listed"
	admin, cluster := newAdmin(t, names), remoting.NewCluster(names, remoting.Options{Timeout: eventually.Limit})
	defer cluster.Close()
	do(t, admin.EnsureTopic(t.Context(), name, 1))
	do(t, admin.EnsureGroup(t.Context(), name))
	p := startProducer(t, names, name)
	put := func(text, property string, value int) *primitive.SendResult {
		m := primitive.NewMessage(name, []byte(text))
		m.WithProperty(tracing.Key, text)
		m.WithProperty(property, strconv.Itoa(value))
		return send(t, p, m)
	}
	put("#18", primitive.PropertyDelayTimeLevel, rocketmq.CommonHourLevel)
	put("#19", primitive.PropertyDelayTimeLevel, rocketmq.CommonHourLevel+1)
	put("#1", "TIMER_DELAY_SEC", 3600)
	position, err := strconv.ParseInt(put("#2", "", 0).OffsetMsgID[16:], 16, 64) // after the broker's address
	do(t, err)
	do(t, cluster.SendBack(t.Context(), remoting.Returned{
		Group: name, Broker: rocketmq.BrokerName, Topic: name, LogOffset: position, Level: rocketmq.CommonHourLevel, MaxTries: 1,
	}))
	want := map[string]int64{"listed#18": 1, "listed#19": 1, "listed": 1, "%RETRY%listed#2": 1}
	if rocketmq.IsVersion4 {
		delete(want, "listed") // it has no timers
	}
	eventually.NoError(t, "all are listed", func() error {
		got := map[string]int64{}
		err := admin.Delayed(t.Context(), func(topic string, s *mq.Stamp, n int64) {
			if strings.HasSuffix(topic, name) {
				got[topic+cmp.Or(s, &mq.Stamp{}).Text] += n
			}
		})
		if err == nil && !maps.Equal(got, want) {
			return fmt.Errorf("got %v, want %v", got, want)
		}
		return err
	})
}
