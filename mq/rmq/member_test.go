package rmq

import (
	"context"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Without the broker's filter, a member skips most messages. That does not allocate.
func TestSkippingAllocatesNothing(t *testing.T) {
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	client := sdktest.NewClient(t, sdk.Identity{Service: "stock", Color: sdk.Blue}, source)
	if err := client.WaitLoaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	m := &member{handlerCalls: mq.NewCalls(client, "stock", func(_ context.Context, topic string, s mq.Stamp) (bool, error) {
		return topic != "orders" || s.Epoch != 1, nil
	})}
	msg := &primitive.MessageExt{Topic: "orders"}
	msg.WithProperty(tracing.Key, "#7~a:b:16")
	msg.WithProperty(mq.KeyEpoch, "1.aaaaaaaa")
	got := testing.AllocsPerRun(200, func() {
		if isOwn, err := m.ownsMessage(t.Context(), msg); isOwn || err != nil {
			t.Fatalf("got %t, %v; want the message skipped", isOwn, err)
		}
	})
	if got != 0 {
		t.Errorf("got %v allocations, want none", got)
	}
}
