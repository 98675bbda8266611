package mqledger_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// testMigrateManySubscriptions migrates all subscriptions of several services. Each service has a
// blue and a green process.
func testMigrateManySubscriptions(t *testing.T, names []string) {
	services, each := soak.Pick(3, 5), soak.Pick(4, 10)
	admin := newAdmin(t, names)
	rules := store.NewMemory()
	control := store.New(rules)
	var called []string
	for i := range services {
		called = append(called, fmt.Sprintf("service-%d", i))
	}
	_, err := control.Create(t.Context(), channelName, called)
	mustSucceed(t, err)
	for _, name := range called {
		var subs []mq.Subscription
		for i := range each {
			sub := mq.Subscription{Group: fmt.Sprintf("%s-%d", name, i), Topic: fmt.Sprintf("%s-%d", name, i)}
			mustSucceed(t, admin.EnsureTopic(t.Context(), sub.Topic, initialQueueCount))
			mustSucceed(t, admin.EnsureGroup(t.Context(), sub.Group))
			subs = append(subs, sub)
		}
		for _, c := range sdk.Colors {
			startProcess(t, names, rules, sdk.Identity{Service: name, Color: c}, consumeSuccessfully, subs...)
		}
	}
	eventually.True(t, "all processes have reported all their consumers", func() bool {
		reports, err := control.Agents(t.Context())
		n := 0
		for _, r := range reports {
			n += len(r.Messages.Consumers)
		}
		return err == nil && n == 2*services*each
	})
	desk := handover.New(control, admin, handover.WithTimeout(eventually.Limit))
	begin := time.Now()
	_, err = desk.Prepare(t.Context(), allSubscriptions)
	mustSucceed(t, err)
	prepared := time.Since(begin)
	got, err := desk.Commit(t.Context(), allSubscriptions)
	mustSucceed(t, err)
	t.Logf("%d subscriptions handed over in %v, prepared after %v", len(got), time.Since(begin), prepared)
	if len(got) != services*each {
		t.Errorf("%d subscriptions were handed over, want %d", len(got), services*each)
	}
	for _, s := range got {
		if s.State != handover.Colored {
			t.Errorf("%s is %s", s.Subscription(), s.State)
		}
	}
}

// startProcess starts a process with several subscribers.
func startProcess(t *testing.T, names []string, rules *store.Memory, id sdk.Identity, handle rmq.Handler, subs ...mq.Subscription) {
	t.Helper()
	c := sdktest.NewClient(t, id, rules, sdk.WithReporter(rules.Reporter()), sdk.WithJitter(shortJitter))
	history := mq.Follow(c)
	messages := rmq.New(tracing.New(c), rmq.WithHistory(history.History))
	for _, sub := range subs {
		d, err := messages.Driver(rmq.Config{Group: sub.Group, NameServers: names, QueueLock: true})
		mustSucceed(t, err)
		mustSucceed(t, d.Subscribe(sub.Topic, consumer.MessageSelector{}, handle))
		_, err = d.Run(history)
		mustSucceed(t, err)
	}
}

func consumeSuccessfully(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	return consumer.ConsumeSuccess, nil
}
