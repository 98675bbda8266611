package mqledger_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/mqledger"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// testRules shows why the ownership of messages depends on the history. It runs the same load and
// the same migrations with two simpler rules, which must fail.
func testRules(t *testing.T, names []string) {
	for _, r := range []struct {
		name string
		rule rule
		ok   bool
		// quiet is the time without messages after which missing ones count as lost; 0 means a long
		// time.
		quiet time.Duration
	}{
		{"history", byHistory, true, 0},
		{"present-rules", byPresentRules, false, 5 * time.Second},
		{"store-time", byStoreTime, false, 5 * time.Second},
	} {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			report := newContest(t, names, "rule-"+r.name, r.rule).run(r.quiet)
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

// rule returns the colour of the group that owns a message. known contains the migrations that the
// process knows.
type rule func(ctx context.Context, c *contest, known *mq.Follower, m *primitive.MessageExt) (sdk.Color, error)

// byHistory is the rule of the module.
func byHistory(ctx context.Context, c *contest, known *mq.Follower, m *primitive.MessageExt) (sdk.Color, error) {
	o, err := known.Owner(ctx, c.sub, stampOf(m))
	return o.Color, err
}

// byPresentRules uses the rules that the process has when it receives the message.
func byPresentRules(_ context.Context, c *contest, known *mq.Follower, m *primitive.MessageExt) (sdk.Color, error) {
	if !known.History().IsOpen(c.sub) {
		return sdk.Neutral, nil
	}
	return mq.Decision(stampOf(m).Text, release), nil
}

// byStoreTime compares the time at which the broker has stored the message with the times of the
// migrations.
func byStoreTime(_ context.Context, c *contest, known *mq.Follower, m *primitive.MessageExt) (sdk.Color, error) {
	before := 0 // number of known migrations before the message
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, at := range c.handovers[:known.History().Epoch] {
		if m.StoreTimestamp >= at.UnixMilli() {
			before++
		}
	}
	if before%2 == 0 {
		return sdk.Neutral, nil
	}
	return mq.Decision(stampOf(m).Text, release), nil
}

func stampOf(m *primitive.MessageExt) mq.Stamp {
	s, _ := mq.ReadStamp(m.GetProperty(mq.KeyEpoch), m.GetProperty(tracing.Key))
	return s
}

// contest is a run with one rule.
type contest struct {
	t       *testing.T
	names   []string
	sub     mq.Subscription
	rule    rule
	parties [3]lateProcess // two consumers and one producer

	mu        sync.Mutex
	handovers []time.Time
}

// lateProcess learns of a migration later than the previous one.
type lateProcess struct {
	source  *sdk.MemorySource
	history *mq.Follower
	rmq     *rmq.Messages
}

// apart is the delay between two parties.
const apart = 200 * time.Millisecond

func newContest(t *testing.T, names []string, name string, r rule) *contest {
	t.Helper()
	c := &contest{t: t, names: names, sub: mq.Subscription{Group: name, Topic: name}, rule: r}
	admin := newAdmin(t, c.names)
	do(t, admin.EnsureTopic(t.Context(), name, queues))
	for _, g := range groupsOf(c.sub) {
		do(t, admin.EnsureGroup(t.Context(), g))
	}
	for i := range c.parties {
		source, err := sdk.NewMemorySource()
		do(t, err)
		of := sdktest.NewClient(t, sdk.Identity{Service: service}, source)
		c.parties[i] = lateProcess{source, mq.Follow(of), rmq.New(tracing.New(of))}
		do(t, c.parties[i].history.Loaded(t.Context()))
	}
	return c
}

// run sends messages while the subscription is migrated back and forth.
func (c *contest) run(quiet time.Duration) mqledger.Report {
	c.t.Helper()
	p := startProducer(c.t, c.names, c.sub.Group)
	ctx, cancel := context.WithCancel(c.t.Context())
	var operator sync.WaitGroup
	defer operator.Wait()
	defer cancel()
	var once sync.Once
	report, err := mqledger.Run(ctx, mqledger.Config{
		Nodes: 2, Groups: groupsOf(c.sub), Producers: 4, Messages: 1500, Pause: 8 * time.Millisecond, Quiet: quiet,
		Driver: c.driver,
		Judge:  func(string) mq.Judge { return ownAll }, // the handler applies the rule
		Send: func(ctx context.Context, key string) (string, error) {
			once.Do(func() { operator.Go(func() { c.handOver(ctx) }) })
			history := c.parties[2].history.History()
			stamp := history.Stamp(textOf(key))
			m := primitive.NewMessage(c.sub.Topic, []byte(key))
			m.WithProperty(mq.KeyEpoch, stamp.Property())
			m.WithProperty(tracing.Key, stamp.Text)
			_, err := p.SendSync(ctx, m)
			return "", err
		},
	})
	do(c.t, err)
	return report
}

// handOver repeatedly migrates the subscription and reverts this, until ctx ends.
func (c *contest) handOver(ctx context.Context) {
	tick := time.NewTicker(3 * apart)
	defer tick.Stop()
	history, err := mq.ParseHistory("")
	for i := 0; err == nil; i++ {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		if i%2 == 0 {
			history, err = history.Open(mq.NewMark(), mq.Entry{Service: service, Subscription: c.sub, Channel: release})
		} else {
			history, err = history.Close(mq.NewMark(), c.sub)
		}
		if err == nil {
			err = c.publish(history)
		}
	}
	c.t.Error(err)
}

func (c *contest) publish(h *mq.History) error {
	doc, err := h.Document()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.handovers = append(c.handovers, time.Now())
	for i, p := range c.parties {
		time.AfterFunc(time.Duration(i)*apart, func() { p.source.Put(mq.DataID, doc) })
	}
	return err
}

func (c *contest) driver(node int, group string, handled func(string)) (mq.Driver, error) {
	d, err := c.parties[node].rmq.Driver(rmq.Config{
		Group: c.sub.Group, NameServers: c.names, QueueLock: withQueueLock(node),
		Options: []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
	})
	if err != nil {
		return nil, err
	}
	c.t.Cleanup(func() { _ = d.Close() })
	return d, d.Subscribe(c.sub.Topic, consumer.MessageSelector{}, func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range msgs {
			color, err := c.rule(ctx, c, c.parties[node].history, m)
			if err != nil {
				return consumer.ConsumeRetryLater, err
			}
			if mq.GroupOf(c.sub.Group, color) != group {
				continue
			}
			if hash(string(m.Body))%20 == 0 && m.ReconsumeTimes == 0 {
				return consumer.ConsumeRetryLater, nil
			}
			handled(string(m.Body))
		}
		return consumer.ConsumeSuccess, nil
	})
}
