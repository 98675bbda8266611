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

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/handover"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// all selects all subscriptions of the channel.
var all = handover.Target{Channel: release}

// observe stores the blockers of the current step.
func (w *testSubscriber) observe(e handover.Event) {
	if _, ok := e.(handover.Published); ok {
		w.note(joined)
	}
	wait, _ := e.(handover.Waiting)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.waits = wait.Holds
}

// step is a method of [handover.Handover].
type step func(context.Context, handover.Target) ([]handover.Status, error)

// take performs a step of the consumer group migration and stores its duration.
func (w *testSubscriber) take(name string, do step, want handover.State) error {
	begin := time.Now()
	got, err := do(w.t.Context(), all)
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.took[name] = append(w.took[name], time.Since(begin))
	for _, s := range got {
		if s.State != want {
			w.t.Errorf("%s: %s is %s, want %s", name, s.Subscription(), s.State, want)
		}
	}
	return nil
}

func (w *testSubscriber) prepare() error { return w.take("prepare", w.desk.Prepare, handover.Prepared) }
func (w *testSubscriber) commit() error  { return w.take("commit", w.desk.Commit, handover.Colored) }

// handOver migrates the subscription to one group for each colour.
func (w *testSubscriber) handOver() {
	w.t.Helper()
	do(w.t, w.prepare())
	do(w.t, w.commit())
	w.handovers++
	w.flow()
}

// retire migrates the subscription back to the base group. It calls meanwhile at the same time.
func (w *testSubscriber) retire(meanwhile func()) {
	w.t.Helper()
	done := make(chan error, 1)
	go func() { done <- w.take("retire", w.desk.Retire, handover.Single) }()
	if meanwhile != nil {
		meanwhile()
	}
	do(w.t, <-done)
	w.flow()
}

// late performs a migration of which one blue node learns late. The node holds messages with an
// epoch that it does not know. Then blue is drained, and the other nodes must handle these
// messages.
func (w *testSubscriber) late() {
	w.t.Helper()
	do(w.t, w.prepare())
	do(w.t, w.gate.shut(w.t.Context()))
	done := make(chan error, 1)
	go func() { done <- w.commit() }()
	eventually.True(w.t, "a message is held", func() bool { return w.held.history.Held() > 0 })
	// After a longer wait, the node would assume that the epoch was never published.
	limit := time.AfterFunc(15*time.Second, func() { _ = w.gate.open(context.Background()) })
	defer limit.Stop()
	w.drain(sdk.Blue, nil)
	do(w.t, w.gate.open(w.t.Context()))
	do(w.t, <-done)
	w.handovers++
	w.reopen()
}

// oldBinary is a process without the SDK that consumes in the base group.
type oldBinary struct {
	consumer client.PushConsumer
	handled  atomic.Int64
	taken    atomic.Int64 // messages of coloured groups among them
}

// oldInstance is part of the name of the process at the broker. If there are more members than
// queues, the members with the first names get a queue.
const oldInstance = "1-old-binary"

func (w *testSubscriber) startOld() *oldBinary {
	w.t.Helper()
	c, err := client.NewPushConsumer(consumer.WithNsResolver(primitive.NewPassthroughResolver([]string{w.broker.names})),
		consumer.WithGroupName(orders.Group), consumer.WithInstance(oldInstance), consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset))
	do(w.t, err)
	old := &oldBinary{consumer: c}
	do(w.t, c.Subscribe(orders.Topic, consumer.MessageSelector{}, func(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		for _, m := range msgs {
			old.handled.Add(1)
			s, _ := mq.ReadStamp(m.GetProperty(mq.KeyEpoch), m.GetProperty(tracing.Key))
			if owner(w.load.history.History(), orders, s) == orders.Group {
				w.handle(handling{Key: string(m.Body), Group: orders.Group, Began: time.Now()})
			} else {
				old.taken.Add(1)
			}
		}
		return consumer.ConsumeSuccess, nil
	}))
	w.note(joined)
	do(w.t, c.Start())
	return old
}

// isIn reports whether any of the blockers names the old binary.
func (o *oldBinary) isIn(holds []handover.Hold) bool {
	return slices.ContainsFunc(holds, func(h handover.Hold) bool {
		return h.Group == orders.Group && strings.Contains(h.Detail, oldInstance) && strings.Contains(h.Detail, "without the SDK")
	})
}

// refused checks that an old binary blocks a migration until the binary ends.
func (w *testSubscriber) refused() {
	w.t.Helper()
	old := w.startOld()
	eventually.True(w.t, "the old binary has messages", func() bool { return old.handled.Load() > 0 })
	done := make(chan error, 1)
	go func() { done <- w.prepare() }()
	eventually.True(w.t, "the handover waits for the old binary", func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return old.isIn(w.waits)
	})
	if w.history().Revision > 0 {
		w.t.Error("a handover has begun although an old binary is there")
	}
	w.note(joined)
	do(w.t, old.consumer.Shutdown())
	do(w.t, <-done)
	if n := old.taken.Load(); n > 0 {
		w.t.Errorf("%d messages were not the base group's before a handover", n)
	}
}

// intruded checks that the status shows an old binary that joins after a migration. The binary
// handles messages that belong to other groups.
func (w *testSubscriber) intruded() {
	w.t.Helper()
	old := w.startOld()
	eventually.True(w.t, "the old binary handles messages of coloured groups", func() bool { return old.taken.Load() > 0 })
	all, err := w.desk.Status(w.t.Context(), all)
	do(w.t, err)
	if len(all) != 1 || !old.isIn(all[0].Holds) {
		w.t.Errorf("the status does not show the old binary: %+v", all)
	}
	w.note(joined)
	do(w.t, old.consumer.Shutdown())
	w.t.Logf("an old binary took %d messages of coloured groups, which these handled as well", old.taken.Load())
}
