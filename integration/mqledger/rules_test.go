package mqledger_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/mqledger"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// testOwnershipRules shows why the ownership of messages depends on the history. It runs the same
// load and the same migrations with two simpler rules, which must fail.
func testOwnershipRules(t *testing.T, names []string) {
	for _, r := range []struct {
		name string
		rule ownershipRule
		ok   bool
		// quiet is the time without messages after which missing ones count as lost; 0 means a long
		// time.
		quiet time.Duration
	}{
		{"history", ownerByHistory, true, 0},
		{"present-rules", ownerByCurrentRules, false, 5 * time.Second},
		{"store-time", ownerByStoreTime, false, 5 * time.Second},
	} {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			report := newOwnershipRuleTest(t, names, "rule-"+r.name, r.rule).runLoad(r.quiet)
			t.Logf("%s, in %v; by group: %v", report, report.Took.Round(time.Millisecond), report.ByGroup)
			if err := report.Err(); r.ok && err != nil {
				t.Error(err)
			}
			if !r.ok && report.Lost+report.TwoGroups == 0 {
				t.Error("nothing was lost, nor handled by two groups: what is the history good for?")
			}
		})
	}
}

// ownershipRule returns the colour of the group that owns a message. known contains the migrations
// that the process knows.
type ownershipRule func(ctx context.Context, c *ownershipRuleTest, known *mq.Follower, m *primitive.MessageExt) (sdk.Color, error)

// ownerByHistory is the rule of the module.
func ownerByHistory(ctx context.Context, c *ownershipRuleTest, known *mq.Follower, m *primitive.MessageExt) (sdk.Color, error) {
	o, err := known.Owner(ctx, c.subscription, readMessageStamp(m))
	return o.Color, err
}

// ownerByCurrentRules uses the rules that the process has when it receives the message.
func ownerByCurrentRules(_ context.Context, c *ownershipRuleTest, known *mq.Follower, m *primitive.MessageExt) (sdk.Color, error) {
	if !known.History().IsOpen(c.subscription) {
		return sdk.Neutral, nil
	}
	return mq.Decision(readMessageStamp(m).Text, channelName), nil
}

// ownerByStoreTime compares the time at which the broker has stored the message with the times of the
// migrations.
func ownerByStoreTime(_ context.Context, c *ownershipRuleTest, known *mq.Follower, m *primitive.MessageExt) (sdk.Color, error) {
	before := 0 // number of known migrations before the message
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, at := range c.migrationTimes[:known.History().Epoch] {
		if m.StoreTimestamp >= at.UnixMilli() {
			before++
		}
	}
	if before%2 == 0 {
		return sdk.Neutral, nil
	}
	return mq.Decision(readMessageStamp(m).Text, channelName), nil
}

func readMessageStamp(m *primitive.MessageExt) mq.Stamp {
	s, _ := mq.ReadStamp(m.GetProperty(mq.KeyEpoch), m.GetProperty(tracing.Key))
	return s
}

// ownershipRuleTest is a run with one rule.
type ownershipRuleTest struct {
	t            *testing.T
	nameServers  []string
	subscription mq.Subscription
	rule         ownershipRule
	processes    [3]laggingProcess // two consumers and one producer

	mu             sync.Mutex
	migrationTimes []time.Time
}

// laggingProcess learns of a migration later than the previous one.
type laggingProcess struct {
	source   *sdk.MemorySource
	history  *mq.Follower
	messages *rmq.Messages
}

// lagBetweenProcesses is the delay between two processes.
const lagBetweenProcesses = 200 * time.Millisecond

func newOwnershipRuleTest(t *testing.T, names []string, name string, r ownershipRule) *ownershipRuleTest {
	t.Helper()
	c := &ownershipRuleTest{t: t, nameServers: names, subscription: mq.Subscription{Group: name, Topic: name}, rule: r}
	admin := newAdmin(t, c.nameServers)
	mustSucceed(t, admin.EnsureTopic(t.Context(), name, initialQueueCount))
	for _, g := range consumerGroups(c.subscription) {
		mustSucceed(t, admin.EnsureGroup(t.Context(), g))
	}
	for i := range c.processes {
		source, err := sdk.NewMemorySource()
		mustSucceed(t, err)
		of := sdktest.NewClient(t, sdk.Identity{Service: serviceName}, source)
		c.processes[i] = laggingProcess{source, mq.Follow(of), rmq.New(tracing.New(of))}
		mustSucceed(t, c.processes[i].history.Loaded(t.Context()))
	}
	return c
}

// runLoad sends messages while the subscription is migrated back and forth.
func (c *ownershipRuleTest) runLoad(quiet time.Duration) mqledger.Report {
	c.t.Helper()
	p := startProducer(c.t, c.nameServers, c.subscription.Group)
	ctx, cancel := context.WithCancel(c.t.Context())
	var operator sync.WaitGroup
	defer operator.Wait()
	defer cancel()
	var once sync.Once
	report, err := mqledger.Run(ctx, mqledger.Config{
		Nodes: 2, Groups: consumerGroups(c.subscription), Producers: 4, Messages: 1500, Pause: 8 * time.Millisecond, Quiet: quiet,
		Driver: c.newDriver,
		Judge:  func(string) mq.Judge { return ownEveryMessage }, // the handler applies the rule
		Send: func(ctx context.Context, key string) (string, error) {
			once.Do(func() { operator.Go(func() { c.migrateBackAndForth(ctx) }) })
			history := c.processes[2].history.History()
			stamp := history.Stamp(decisionTextForKey(key))
			m := primitive.NewMessage(c.subscription.Topic, []byte(key))
			m.WithProperty(mq.KeyEpoch, stamp.Property())
			m.WithProperty(tracing.Key, stamp.Text)
			_, err := p.SendSync(ctx, m)
			return "", err
		},
	})
	mustSucceed(c.t, err)
	return report
}

// migrateBackAndForth repeatedly migrates the subscription and reverts this, until ctx ends.
func (c *ownershipRuleTest) migrateBackAndForth(ctx context.Context) {
	tick := time.NewTicker(3 * lagBetweenProcesses)
	defer tick.Stop()
	history, err := mq.ParseHistory("")
	for i := 0; err == nil; i++ {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		if i%2 == 0 {
			history, err = history.Open(mq.NewMark(), mq.Entry{Service: serviceName, Subscription: c.subscription, Channel: channelName})
		} else {
			history, err = history.Close(mq.NewMark(), c.subscription)
		}
		if err == nil {
			err = c.publishHistory(history)
		}
	}
	c.t.Error(err)
}

func (c *ownershipRuleTest) publishHistory(h *mq.History) error {
	doc, err := h.Document()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.migrationTimes = append(c.migrationTimes, time.Now())
	for i, p := range c.processes {
		time.AfterFunc(time.Duration(i)*lagBetweenProcesses, func() { p.source.Put(catalog.Migrations, doc) })
	}
	return err
}

func (c *ownershipRuleTest) newDriver(node int, group string, handled func(string)) (mq.Driver, error) {
	d, err := c.processes[node].messages.Driver(rmq.Config{
		Group: c.subscription.Group, NameServers: c.nameServers, QueueLock: usesQueueLock(node),
		Options: []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
	})
	if err != nil {
		return nil, err
	}
	c.t.Cleanup(func() { _ = d.Close() })
	return d, d.Subscribe(c.subscription.Topic, consumer.MessageSelector{}, func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range msgs {
			color, err := c.rule(ctx, c, c.processes[node].history, m)
			if err != nil {
				return consumer.ConsumeRetryLater, err
			}
			if mq.GroupOf(c.subscription.Group, color) != group {
				continue
			}
			if hashKey(string(m.Body))%20 == 0 && m.ReconsumeTimes == 0 {
				return consumer.ConsumeRetryLater, nil
			}
			handled(string(m.Body))
		}
		return consumer.ConsumeSuccess, nil
	})
}
