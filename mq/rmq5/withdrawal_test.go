package rmq5_test

import (
	"context"
	"slices"
	"testing"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestAbandonedMessageComesAgain(t *testing.T) {
	for name, hangs := range map[string]bool{"hangs": true, "claims success": false} {
		t.Run(name, func(t *testing.T) {
			p, client, calls := startFIFOProxy(t, 2), newBlueClient(t), make(chan struct{}, 4)
			d, err := rmq5.New(tracing.New(client)).Driver(rmq5.Config{Group: "stock", Endpoint: p.addr, Handlers: 1})
			must(t, err)
			defer d.Close()
			must(t, d.Subscribe("orders", nil, func(ctx context.Context, _ *v2.Message) error {
				calls <- struct{}{}
				<-ctx.Done()
				if calls <- struct{}{}; hangs {
					<-t.Context().Done()
				}
				return nil
			}))
			m, err := d.Join(t.Context(), "stock", ownsAllMessages)
			must(t, err)
			eventually.Received(t, "the first call", calls)
			sdktest.Withdraw(t, client, 0)
			eventually.Received(t, "the end of its context", calls)
			_ = m.Leave(t.Context()) // fails if the handler still runs
			b := &callLog{}
			next, err := newDriver(t, p, rmq5.Config{}, b.handle).Join(t.Context(), "stock", ownsAllMessages)
			must(t, err)
			awaitCondition(t, "all are confirmed", func() bool { return p.countUnfinished("stock") == 0 })
			must(t, next.Leave(t.Context()))
			if want := []string{"0", "1"}; !slices.Equal(b.bodies, want) {
				t.Errorf("got %q at the next member, want %q", b.bodies, want)
			}
		})
	}
}
