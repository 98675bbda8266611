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

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// delayedSubscription is a subscription with delayed messages.
var delayedSubscription = mq.Subscription{Group: "later", Topic: "later"}

// deliveryLog records the groups that have handled each message, by key.
type deliveryLog struct {
	mu             sync.Mutex
	groupsByKey    map[string][]string
	failedAttempts int
}

func (a *deliveryLog) handleMessages(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	of, _ := primitive.GetConsumerCtx(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range msgs {
		key := string(m.Body)
		if key == "retry" && m.ReconsumeTimes == 0 {
			a.failedAttempts++
			if how, ok := primitive.GetConcurrentlyCtx(ctx); ok {
				how.DelayLevelWhenNextConsume = rocketmq.CommonDelayLevel
			}
			return consumer.ConsumeRetryLater, nil
		}
		a.groupsByKey[key] = append(a.groupsByKey[key], of.ConsumerGroup)
	}
	return consumer.ConsumeSuccess, nil
}

// testMigrationWaitsForDelayedMessages migrates back to the base group while messages of a coloured
// group are delayed, in each way that RocketMQ supports. The migration must wait for them, and the
// owner of each message must handle it.
func testMigrationWaitsForDelayedMessages(t *testing.T, names []string) {
	got := &deliveryLog{groupsByKey: map[string][]string{}}
	admin, rules := newAdmin(t, names), startDelayedConsumers(t, names, got)
	var held atomic.Bool
	desk := handover.New(store.New(rules), admin, handover.WithTimeout(eventually.Limit), handover.WithPoll(200*time.Millisecond), handover.WithSettle(time.Second),
		handover.WithObserver(func(e handover.Event) {
			if w, ok := e.(handover.Waiting); ok {
				for _, h := range w.Holds {
					held.CompareAndSwap(false, h.Group == "later__blue" && strings.Contains(h.Detail.String(), " delayed"))
				}
			}
		}))
	for _, step := range []migrationStep{desk.Prepare, desk.Commit} {
		_, err := step(t.Context(), allSubscriptions)
		mustSucceed(t, err)
	}
	commit := make(chan struct{})
	begun, begin := context.WithCancel(t.Context())
	defer begin()
	ended := sendDelayedMessages(t, names, rules, blockingTransaction{begin, commit})
	eventually.True(t, "the transaction has begun", func() bool { return begun.Err() != nil })

	retired := make(chan error, 1)
	go func() {
		_, err := desk.Retire(t.Context(), allSubscriptions)
		retired <- err
	}()
	eventually.True(t, "all are handled but that of the transaction", func() bool { return got.handledCount() == 4 })
	held.Store(false)
	eventually.True(t, "the way back waits for the transaction", held.Load)
	select {
	case err := <-retired:
		t.Fatalf("the way back did not wait for the transaction: %v", err)
	default:
	}
	close(commit)
	mustSucceed(t, <-ended)
	mustSucceed(t, <-retired)
	got.checkOwnerGroups(t)
}

// startDelayedConsumers starts a blue and a green process. It returns the store of their reports.
func startDelayedConsumers(t *testing.T, names []string, got *deliveryLog) *store.Memory {
	t.Helper()
	admin, rules := newAdmin(t, names), store.NewMemory()
	_, err := store.New(rules).Create(t.Context(), channelName, []string{serviceName})
	mustSucceed(t, err)
	mustSucceed(t, admin.EnsureTopic(t.Context(), delayedSubscription.Topic, initialQueueCount))
	mustSucceed(t, admin.EnsureGroup(t.Context(), delayedSubscription.Group))
	for _, c := range sdk.Colors {
		startProcess(t, names, rules, sdk.Identity{Service: serviceName, Color: c}, got.handleMessages, delayedSubscription)
	}
	eventually.True(t, "both processes have reported", func() bool {
		all, err := rules.Agents(t.Context())
		return err == nil && len(all) == 2 && len(all[0].Messages.Consumers)+len(all[1].Messages.Consumers) == 2
	})
	return rules
}

func (a *deliveryLog) handledCount() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.groupsByKey)
}

func (a *deliveryLog) checkOwnerGroups(t *testing.T) {
	t.Helper()
	a.mu.Lock()
	defer a.mu.Unlock()
	for key, want := range map[string]string{
		"level": "later__blue", "timer": "later__blue", "retry": "later__blue", "transaction": "later__blue", "base": "later",
	} {
		if got := a.groupsByKey[key]; !slices.Equal(got, []string{want}) {
			t.Errorf("%s was handled by %v, want %s", key, got, want)
		}
	}
	if a.failedAttempts != 1 {
		t.Errorf("%d messages failed, want 1", a.failedAttempts)
	}
}

// blockingTransaction calls begin when the broker has its message. It is committed when commit is
// closed.
type blockingTransaction struct {
	onBegin      func()
	commitSignal <-chan struct{}
}

func (tr blockingTransaction) ExecuteLocalTransaction(*primitive.Message) primitive.LocalTransactionState {
	tr.onBegin()
	<-tr.commitSignal
	return primitive.CommitMessageState
}

func (blockingTransaction) CheckLocalTransaction(*primitive.MessageExt) primitive.LocalTransactionState {
	return primitive.UnknowState
}

// sendDelayedMessages sends one message of each kind, including one of the base group. The
// transaction ends later.
func sendDelayedMessages(t *testing.T, names []string, rules *store.Memory, tr blockingTransaction) (ended <-chan error) {
	t.Helper()
	doc, err := rules.Load(t.Context(), catalog.Migrations)
	mustSucceed(t, err)
	history, err := mq.ParseHistory(doc)
	mustSucceed(t, err)
	const blue, base = "#11~" + channelName + ":b:1", "#13~"
	message := func(key, text string) *primitive.Message {
		m := primitive.NewMessage(delayedSubscription.Topic, []byte(key))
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
		sendWithRetry(t, p, msg)
	}
	transactions, err := client.NewTransactionProducer(tr, producer.WithNsResolver(primitive.NewPassthroughResolver(names)),
		producer.WithGroupName("p-transactions"), producer.WithInstanceName("p-transactions"))
	mustSucceed(t, err)
	mustSucceed(t, transactions.Start())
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

// testBrokerListsDelayedMessages checks that the broker lists each kind of delayed message with its
// stamp, also at a delay level above 18.
func testBrokerListsDelayedMessages(t *testing.T, names []string) {
	const name = "listed"
	admin, cluster := newAdmin(t, names), remoting.NewCluster(names, remoting.Options{Timeout: eventually.Limit})
	defer cluster.Close()
	mustSucceed(t, admin.EnsureTopic(t.Context(), name, 1))
	mustSucceed(t, admin.EnsureGroup(t.Context(), name))
	p := startProducer(t, names, name)
	put := func(text, property string, value int) *primitive.SendResult {
		m := primitive.NewMessage(name, []byte(text))
		m.WithProperty(tracing.Key, text)
		m.WithProperty(property, strconv.Itoa(value))
		return sendWithRetry(t, p, m)
	}
	put("#18", primitive.PropertyDelayTimeLevel, rocketmq.CommonHourLevel)
	put("#19", primitive.PropertyDelayTimeLevel, rocketmq.CommonHourLevel+1)
	put("#1", "TIMER_DELAY_SEC", 3600)
	position, err := strconv.ParseInt(put("#2", "", 0).OffsetMsgID[16:], 16, 64) // after the broker's address
	mustSucceed(t, err)
	mustSucceed(t, cluster.SendBack(t.Context(), remoting.FailedMessage{
		Group: name, Broker: rocketmq.BrokerName, Topic: name, CommitLogOffset: position, DelayLevel: rocketmq.CommonHourLevel, MaxTries: 1,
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
