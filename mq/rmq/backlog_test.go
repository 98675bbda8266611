package rmq_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// colorCounter counts the colours of messages: the colour that each message carries and the colour that
// the calls of its handler use.
type colorCounter struct {
	mu                        sync.Mutex
	handledCount              int
	messageColors, callColors map[sdk.Color]int
	misroutedMessages         []string // messages that the wrong process or group handled
}

func (y *colorCounter) handler(process sdk.Color) rmq.Handler {
	return func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		from, _ := primitive.GetConsumerCtx(ctx)
		y.mu.Lock()
		defer y.mu.Unlock()
		for _, m := range msgs {
			y.handledCount++
			if process != sdk.Green || from.ConsumerGroup != "stock__blue" {
				y.misroutedMessages = append(y.misroutedMessages, fmt.Sprintf("%s: %v in %s", m.Body, process, from.ConsumerGroup))
			}
			_, _, carried, err := tracing.Parse(m.GetProperty(tracing.Key), nil)
			if err != nil {
				return consumer.ConsumeRetryLater, err
			}
			for _, d := range carried {
				y.messageColors[d.Color]++
			}
			for _, d := range tracing.FromContext(ctx).Decisions() {
				y.callColors[d.Color]++
			}
		}
		return consumer.ConsumeSuccess, nil
	}
}

// Messages of blue that were queued before blue was drained are still handled by the blue group.
// Green now runs the group, and the calls of the handlers do not go to blue.
func TestBacklogOfDrainedColor(t *testing.T) { forEachMemberKind(t, testBacklogOfDrainedColor) }

func testBacklogOfDrainedColor(t *testing.T, k memberKind) {
	messages := soak.Pick(200, 10_000)
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
	if err := newAdmin(t, s).Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	drained := channel("a", 0, "stock", "mail")
	drained.Revision = 18
	source, open := newMigratedSource(t, drained)
	sendBlueMessages(t, s, open, messages)

	y := &colorCounter{messageColors: map[sdk.Color]int{}, callColors: map[sdk.Color]int{}}
	awaitReady(t, 18, startProcess(t, k, s, source, sdk.Blue, y.handler(sdk.Blue)), startProcess(t, k, s, source, sdk.Green, y.handler(sdk.Green)))
	eventually.True(t, "the backlog is handled", func() bool {
		y.mu.Lock()
		defer y.mu.Unlock()
		return y.handledCount >= messages
	})
	y.mu.Lock()
	defer y.mu.Unlock()
	t.Logf("%d handled; carried %v, calls %v", y.handledCount, y.messageColors, y.callColors)
	if len(y.misroutedMessages) > 0 {
		t.Errorf("%d handled by others than green for the blue group: %q", len(y.misroutedMessages), y.misroutedMessages[:min(3, len(y.misroutedMessages))])
	}
	if y.messageColors[sdk.Blue] < messages || y.messageColors[sdk.Green] != 0 {
		t.Errorf("the messages carry %v, want blue each", y.messageColors)
	}
	if y.callColors[sdk.Blue] != 0 || y.callColors[sdk.Green] != y.handledCount {
		t.Errorf("their handlers' calls go by %v, want green each", y.callColors)
	}
}

// sendBlueMessages sends messages of requests that were decided for blue while blue was in service.
func sendBlueMessages(t *testing.T, s *rocketmq.Server, h *mq.History, n int) {
	t.Helper()
	tracer := newTracer(t, "mail", channel("a", 50, "stock", "mail"))
	p := rmq.New(tracer, withHistory(h)).Producer(newSender(t, s).Producer)
	ctx, _ := tracer.Receive(context.Background(), "#7~a:b:17", true)
	for i := range n {
		if _, err := p.SendSync(ctx, primitive.NewMessage("orders", fmt.Append(nil, i))); err != nil {
			t.Fatal(err)
		}
	}
}
