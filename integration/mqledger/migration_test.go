package mqledger_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	client "github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// allSubscriptions selects all subscriptions of the channel.
var allSubscriptions = handover.Target{Channel: channelName}

// observeMigrationEvent stores the blockers of the current step.
func (w *testSubscriber) observeMigrationEvent(e handover.Event) {
	if _, ok := e.(handover.Published); ok {
		w.recordRedeliveryCause(causeMembershipChange)
	}
	wait, _ := e.(handover.Waiting)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.migrationBlockers = wait.Holds
}

// migrationStep is a method of [handover.Handover].
type migrationStep func(context.Context, handover.Target) ([]handover.Status, error)

// runMigrationStep performs a step of the consumer group migration and stores its duration.
func (w *testSubscriber) runMigrationStep(name string, do migrationStep, want handover.State) error {
	begin := time.Now()
	got, err := do(w.t.Context(), allSubscriptions)
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stepDurations[name] = append(w.stepDurations[name], time.Since(begin))
	for _, s := range got {
		if s.State != want {
			w.t.Errorf("%s: %s is %s, want %s", name, s.Subscription(), s.State, want)
		}
	}
	return nil
}

func (w *testSubscriber) prepareMigration() error {
	return w.runMigrationStep("prepare", w.migrator.Prepare, handover.Prepared)
}
func (w *testSubscriber) commitMigration() error {
	return w.runMigrationStep("commit", w.migrator.Commit, handover.Colored)
}

// migrateBackAndForth migrates the subscription to one group for each colour.
func (w *testSubscriber) migrateToColoredGroups() {
	w.t.Helper()
	mustSucceed(w.t, w.prepareMigration())
	mustSucceed(w.t, w.commitMigration())
	w.migrationCount++
	w.awaitMoreMessages()
}

// migrateToBaseGroup migrates the subscription back to the base group. It calls meanwhile at the
// same time.
func (w *testSubscriber) migrateToBaseGroup(meanwhile func()) {
	w.t.Helper()
	done := make(chan error, 1)
	go func() { done <- w.runMigrationStep("retire", w.migrator.Retire, handover.Single) }()
	if meanwhile != nil {
		meanwhile()
	}
	mustSucceed(w.t, <-done)
	w.awaitMoreMessages()
}

// migrateWithLaggingNode performs a migration of which one blue node learns late. The node holds
// messages with an epoch that it does not know. Then blue is drained, and the other nodes must
// handle these messages.
func (w *testSubscriber) migrateWithLaggingNode() {
	w.t.Helper()
	mustSucceed(w.t, w.prepareMigration())
	mustSucceed(w.t, w.laggingSource.freeze(w.t.Context()))
	done := make(chan error, 1)
	go func() { done <- w.commitMigration() }()
	eventually.True(w.t, "a message is held", func() bool { return w.laggingNode.history.Held() > 0 })
	// After a longer wait, the node would assume that the epoch was never published.
	limit := time.AfterFunc(15*time.Second, func() { _ = w.laggingSource.unfreeze(context.Background()) })
	defer limit.Stop()
	w.drainColor(sdk.Blue, nil)
	mustSucceed(w.t, w.laggingSource.unfreeze(w.t.Context()))
	mustSucceed(w.t, <-done)
	w.migrationCount++
	w.reopenDrainedColor()
}

// plainConsumer is a process without the SDK that consumes in the base group.
type plainConsumer struct {
	consumer        client.PushConsumer
	handledCount    atomic.Int64
	wrongGroupCount atomic.Int64 // messages of coloured groups among them
}

// plainConsumerInstanceName is part of the name of the process at the broker. If there are more
// members than queues, the members with the first names get a queue.
const plainConsumerInstanceName = "1-old-binary"

func (w *testSubscriber) startPlainConsumer() *plainConsumer {
	w.t.Helper()
	c, err := client.NewPushConsumer(consumer.WithNsResolver(primitive.NewPassthroughResolver([]string{w.broker.nameServerAddr})),
		consumer.WithGroupName(ordersSubscription.Group), consumer.WithInstance(plainConsumerInstanceName), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	mustSucceed(w.t, err)
	old := &plainConsumer{consumer: c}
	mustSucceed(w.t, c.Subscribe(ordersSubscription.Topic, consumer.MessageSelector{}, func(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range msgs {
			old.handledCount.Add(1)
			s, _ := mq.ReadStamp(m.GetProperty(mq.KeyEpoch), m.GetProperty(tracing.Key))
			if ownerGroup(w.load.history.History(), ordersSubscription, s) == ordersSubscription.Group {
				w.recordHandledMessage(handledMessage{Key: string(m.Body), Group: ordersSubscription.Group, Began: time.Now()})
			} else {
				old.wrongGroupCount.Add(1)
			}
		}
		return consumer.ConsumeSuccess, nil
	}))
	w.recordRedeliveryCause(causeMembershipChange)
	mustSucceed(w.t, c.Start())
	return old
}

// isNamedInBlockers reports whether any of the blockers names the old binary.
func (o *plainConsumer) isNamedInBlockers(holds []handover.Hold) bool {
	return slices.ContainsFunc(holds, func(h handover.Hold) bool {
		return h.Group == ordersSubscription.Group && strings.Contains(h.Detail.String(), plainConsumerInstanceName) && strings.Contains(h.Detail.String(), "without the SDK")
	})
}

// checkPlainConsumerBlocksMigration checks that an old binary blocks a migration until the binary ends.
func (w *testSubscriber) checkPlainConsumerBlocksMigration() {
	w.t.Helper()
	old := w.startPlainConsumer()
	eventually.True(w.t, "the old binary has messages", func() bool { return old.handledCount.Load() > 0 })
	done := make(chan error, 1)
	go func() { done <- w.prepareMigration() }()
	eventually.True(w.t, "the handover waits for the old binary", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return old.isNamedInBlockers(w.migrationBlockers)
	})
	if w.loadHistory().Revision > 0 {
		w.t.Error("a handover has begun although an old binary is there")
	}
	w.recordRedeliveryCause(causeMembershipChange)
	mustSucceed(w.t, old.consumer.Shutdown())
	mustSucceed(w.t, <-done)
	if n := old.wrongGroupCount.Load(); n > 0 {
		w.t.Errorf("%d messages were not the base group's before a handover", n)
	}
}

// checkStatusShowsPlainConsumer checks that the status shows an old binary that joins after a
// migration. The binary handles messages that belong to other groups.
func (w *testSubscriber) checkStatusShowsPlainConsumer() {
	w.t.Helper()
	old := w.startPlainConsumer()
	eventually.True(w.t, "the old binary handles messages of coloured groups", func() bool { return old.wrongGroupCount.Load() > 0 })
	all, err := w.migrator.Status(w.t.Context(), allSubscriptions)
	mustSucceed(w.t, err)
	if len(all) != 1 || !old.isNamedInBlockers(all[0].Holds) {
		w.t.Errorf("the status does not show the old binary: %+v", all)
	}
	w.recordRedeliveryCause(causeMembershipChange)
	mustSucceed(w.t, old.consumer.Shutdown())
	w.t.Logf("an old binary took %d messages of coloured groups, which these handled as well", old.wrongGroupCount.Load())
}
