package rmq5_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
)

func TestGroupsShareTheHandlerLimit(t *testing.T) {
	groups := []string{"stock", "stock__blue", "stock__green"}
	p := startProxy(t, groups...)
	var running, handled atomic.Int64
	d := newDriver(t, p, rmq5.Config{Handlers: 1}, func(ctx context.Context, _ *v2.Message) error {
		if n := running.Add(1); n > 1 {
			t.Errorf("got %d handlers at once, want 1", n)
		}
		pause.For(ctx, longPollTimeout/2) // a shorter wait could only miss a fault
		running.Add(-1)
		handled.Add(1)
		return nil
	})
	for _, group := range groups {
		m, err := d.Join(t.Context(), group, ownsAllMessages)
		must(t, err)
		defer func() { must(t, m.Leave(t.Context())) }()
	}
	p.put("1", nil)
	p.put("2", nil)
	awaitCondition(t, "each group has handled both messages", func() bool { return handled.Load() == 6 })
}

func TestMissingTopicDoesNotStopTheOthers(t *testing.T) {
	p := startProxy(t, "stock")
	var handled atomic.Bool
	d := newDriver(t, p, rmq5.Config{}, func(context.Context, *v2.Message) error {
		handled.Store(true)
		return nil
	})
	must(t, d.Subscribe("typo", nil, new(callLog).handle))
	p.put("order", nil)
	runner, err := d.Run(mq.Follow(newBlueClient(t)))
	must(t, err)
	awaitCondition(t, "the message is handled", handled.Load)
	must(t, runner.Stop())
	if got := d.Describe().MissingTopics; !slices.Equal(got, []string{"typo"}) {
		t.Errorf("got the missing topics %q, want typo", got)
	}
}

func TestLateTopicGetsItsStartOffsets(t *testing.T) {
	p, broker := startProxy(t, "stock"), rocketmq.RunT(t, rocketmq.WithTopic("orders", 2), rocketmq.WithGroup("stock"))
	d := newDriver(t, p, rmq5.Config{NameServers: broker.NameServerAddr()}, new(callLog).handle)
	p.hidesTopic.Store(true)
	if _, err := d.Join(t.Context(), "stock", ownsAllMessages); err == nil {
		t.Fatal("got no error for a join without a topic")
	}
	p.hidesTopic.Store(false)
	m, err := d.Join(t.Context(), "stock", ownsAllMessages)
	must(t, err)
	must(t, m.Leave(t.Context()))
	if got := broker.Offsets("stock"); len(got) != 2 {
		t.Errorf("got the offsets %v, want one for each queue", got)
	}
}
