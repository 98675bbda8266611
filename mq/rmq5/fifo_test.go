package rmq5_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
)

func startFIFOProxy(t *testing.T, messages int) *fakeProxy {
	t.Helper()
	p := startProxy(t, "stock")
	p.mu.Lock()
	p.isFIFO = true
	p.mu.Unlock()
	for i := range messages {
		p.put(fmt.Sprint(i), nil)
	}
	return p
}

// Two members handle the messages of a FIFO group in order, and a failed message comes again before
// the next one.
func TestFIFO(t *testing.T) {
	p, b := startFIFOProxy(t, 6), &callLog{}
	for range 2 {
		d := newDriver(t, p, rmq5.Config{}, func(ctx context.Context, msg *v2.Message) error {
			if string(msg.GetBody()) == "2" && msg.GetSystemProperties().GetDeliveryAttempt() == 1 {
				return errors.Join(b.handle(ctx, msg), errors.New("the first attempt fails"))
			}
			return b.handle(ctx, msg)
		})
		m, err := d.Join(t.Context(), "stock", ownsAllMessages)
		must(t, err)
		defer func() { must(t, m.Leave(t.Context())) }()
		if got := d.Describe().Mode; got != mq.Ordered {
			t.Errorf("got mode %q, want %q", got, mq.Ordered)
		}
	}
	awaitCondition(t, "all are confirmed", func() bool { return p.countUnfinished("stock") == 0 })
	b.mu.Lock()
	defer b.mu.Unlock()
	if want := []string{"0", "1", "2", "2", "3", "4", "5"}; !slices.Equal(b.bodies, want) {
		t.Errorf("got %q, want %q", b.bodies, want)
	}
}

// A handler that outlasts the leave keeps its queue, and its message is confirmed.
func TestFIFOHandlerOutlastsLeave(t *testing.T) {
	p, entered, proceed := startFIFOProxy(t, 2), make(chan struct{}, 2), make(chan struct{})
	slow, err := newDriver(t, p, rmq5.Config{Handlers: 1}, func(context.Context, *v2.Message) error {
		entered <- struct{}{}
		<-proceed
		return nil
	}).Join(t.Context(), "stock", ownsAllMessages)
	must(t, err)
	eventually.Received(t, "the first message", entered)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := slow.Leave(ended); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
	b := &callLog{}
	next, err := newDriver(t, p, rmq5.Config{}, b.handle).Join(t.Context(), "stock", ownsAllMessages)
	must(t, err)
	close(proceed)
	awaitCondition(t, "all are confirmed, and the first member has left", func() bool { return p.countUnfinished("stock") == 0 && len(p.members("stock")) == 1 })
	must(t, next.Leave(t.Context()))
	if got := b.sortedBodies(); !slices.Equal(got, []string{"1"}) {
		t.Errorf("the next member got %q, want only the second message", got)
	}
}
