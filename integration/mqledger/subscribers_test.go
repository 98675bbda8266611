package mqledger_test

import (
	"context"
	"maps"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/mqledger"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ordersSubscription is the subscription of the releases.
var ordersSubscription = mq.Subscription{Group: "stock", Topic: "orders"}

// testSubscriber is a subscriber with two nodes of each colour: one in this process, and one in a child
// process that can be killed.
type testSubscriber struct {
	t             *testing.T
	broker        restartableBroker
	admin         *rmq.Admin
	rules         *store.Memory // documents and the reports of all processes
	migrator      *handover.Handover
	laggingSource *freezableSource     // between the documents and laggingNode
	laggingNode   *inProcessSubscriber // a blue node
	load          *loadGenerator
	ledger        mqledger.Ledger

	channel            *sdk.Channel
	drainedPeriods     []drainedPeriod
	killCount          int
	brokerRestartCount int
	migrationCount     int
	stepDurations      map[string][]time.Duration // by step of the migration

	mu                sync.Mutex
	nodes             map[string]subscriberNode
	handlerStartTimes map[sdk.Color][]time.Time   // start times of all handler calls
	deliveriesByKey   map[string][]handledMessage // by key
	migrationBlockers []handover.Hold             // blockers of the current migration step
	redeliveryCauses  []redeliveryCause
}

// restartableBroker is a RocketMQ that can be restarted.
type restartableBroker struct {
	nameServerAddr string // address of the name server
	setQueueCount  func(topic string, queues int) error
	restart        func(clean bool) error // clean: an orderly restart instead of a crash
}

// drainedPeriod is a period in which a colour was drained and its nodes were ready.
type drainedPeriod struct {
	color              sdk.Color
	startTime, endTime time.Time
}

func newTestSubscriber(t *testing.T, b restartableBroker, pause time.Duration) *testSubscriber {
	t.Helper()
	names := b.nameServerAddr
	w := &testSubscriber{
		t: t, broker: b, admin: newAdmin(t, []string{names}), rules: store.NewMemory(),
		nodes: map[string]subscriberNode{}, handlerStartTimes: map[sdk.Color][]time.Time{}, deliveriesByKey: map[string][]handledMessage{}, stepDurations: map[string][]time.Duration{},
	}
	mustSucceed(t, w.admin.EnsureTopic(t.Context(), ordersSubscription.Topic, initialQueueCount))
	mustSucceed(t, w.admin.EnsureGroup(t.Context(), ordersSubscription.Group))
	w.migrator = handover.New(store.New(w.rules), w.admin, handover.WithTimeout(eventually.Limit), handover.WithPoll(100*time.Millisecond),
		handover.WithSettle(time.Second), handover.WithObserver(w.observeMigrationEvent))

	w.channel = &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: channelName, State: sdk.Idle, Services: []string{serviceName},
		Share: sdk.Both(50), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	index := &sdk.Index{APIVersion: sdk.APIVersion, Revision: 1, Channels: map[string]int64{channelName: 1}}
	text, err := index.Document()
	mustSucceed(t, err)
	w.rules.Put(catalog.Index, text)
	w.publishChannel(func(*sdk.Channel) {})

	w.laggingSource = &freezableSource{Source: w.rules}
	w.laggingNode, err = startSubscriber(sdk.Blue, names, w.laggingSource, w.rules.Reporter(), w.recordHandledMessage)
	mustSucceed(t, err)
	w.addNode("blue-1", w.laggingNode)
	green, err := startSubscriber(sdk.Green, names, w.rules, w.rules.Reporter(), w.recordHandledMessage)
	mustSucceed(t, err)
	w.addNode("green-1", green)
	w.startChild("blue-2", sdk.Blue)
	w.startChild("green-2", sdk.Green)
	w.load = newLoadGenerator(t, names, w.rules, &w.ledger, pause)
	return w
}

func (w *testSubscriber) addNode(name string, n subscriberNode) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes[name] = n
	w.t.Cleanup(func() {
		w.mu.Lock()
		now := w.nodes[name]
		w.mu.Unlock()
		if now != n {
			return // killed
		}
		if err := n.stop(); err != nil {
			w.t.Errorf("stop %s: %v", name, err)
		}
	})
}

func (w *testSubscriber) startChild(name string, color sdk.Color) {
	w.t.Helper()
	cfg := childConfig{Color: color, Names: w.broker.nameServerAddr, Late: 100 * time.Millisecond, Documents: map[string]string{}}
	for _, id := range []string{catalog.Index, sdk.ChannelDataID(channelName), catalog.Migrations} {
		doc, err := w.rules.Load(w.t.Context(), id)
		mustSucceed(w.t, err)
		cfg.Documents[id] = doc
	}
	c, err := startChild(cfg, w.rules, w.recordHandledMessage)
	mustSucceed(w.t, err)
	for id := range cfg.Documents {
		_, err := w.rules.Watch(id, func(doc string) { c.sendDocument(id, doc) })
		mustSucceed(w.t, err)
		for reported := false; !reported; { // notify all watchers again if the document has changed since
			doc, err := w.rules.Load(w.t.Context(), id)
			mustSucceed(w.t, err)
			reported = doc == "" || w.rules.Publish(w.t.Context(), id, doc, doc) == nil
		}
	}
	w.addNode(name, c)
}

// killAndReplaceChild kills a child and starts a replacement.
func (w *testSubscriber) killAndReplaceChild(name string, color sdk.Color) {
	w.t.Helper()
	w.mu.Lock()
	c := w.nodes[name].(*childProcess)
	delete(w.nodes, name)
	w.mu.Unlock()
	c.kill()
	w.killCount++
	w.recordRedeliveryCause(causeProcessKilled)
	w.startChild(name, color)
}

func (w *testSubscriber) recordHandledMessage(h handledMessage) {
	w.ledger.Handled(h.Key, h.Group)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.handlerStartTimes[h.Color] = append(w.handlerStartTimes[h.Color], h.Began)
	w.deliveriesByKey[h.Key] = append(w.deliveriesByKey[h.Key], h)
}

func (w *testSubscriber) publishChannel(change func(*sdk.Channel)) {
	w.t.Helper()
	w.channel = w.channel.Clone()
	change(w.channel)
	w.channel.Revision++
	text, err := w.channel.Document()
	mustSucceed(w.t, err)
	w.recordRedeliveryCause(causeMembershipChange)
	w.rules.Put(sdk.ChannelDataID(channelName), text)
}

// loadHistory returns the newest history of migrations.
func (w *testSubscriber) loadHistory() *mq.History {
	w.t.Helper()
	doc, err := w.rules.Load(w.t.Context(), catalog.Migrations)
	mustSucceed(w.t, err)
	h, err := mq.ParseHistory(doc)
	mustSucceed(w.t, err)
	return h
}

// awaitNodesReady waits for all nodes. While laggingSource is frozen, laggingNode has an older history.
func (w *testSubscriber) awaitNodesReady() {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), eventually.Limit)
	defer cancel()
	w.mu.Lock()
	nodes := maps.Clone(w.nodes)
	w.mu.Unlock()
	epoch := w.loadHistory().Epoch
	w.runAsRedeliveryCause(causeMembershipChange, func() {
		for name, n := range nodes {
			p := documentVersion{w.channel.Revision, epoch}
			if n == subscriberNode(w.laggingNode) && w.laggingSource.isFrozen() {
				p.Epoch = 0
			}
			if err := n.awaitReady(ctx, p); err != nil {
				w.t.Fatalf("%s: %v", name, err)
			}
		}
	})
}
