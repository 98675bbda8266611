package rmq_test

import (
	"context"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The new code fails both messages. The old code fails the first one once, as at the end of an outage.
func TestOldCodeReportsWhatOnlyItCanHandle(t *testing.T) {
	t.Parallel()
	f, old := newTestService(t, rocketmq.WithTopic("orders", 4)), &messageRecorder{}
	opts := []consumer.Option{consumer.WithConsumerOrder(true), consumer.WithMaxReconsumeTimes(0)}
	lastID := make(chan string, 1)
	f.start(sdk.Green, func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		if _, calls := old.count(); calls == 0 {
			return old.fail(ctx, msgs...)
		}
		if string(msgs[0].Body) == "rare" && len(lastID) == 0 {
			lastID <- msgs[0].MsgId
		}
		return old.handle(ctx, msgs...)
	}, opts...)
	blue := f.start(sdk.Blue, new(messageRecorder).fail, opts...)
	f.drainBlue()
	f.shiftToBlue(1, 1, blue)
	reported := func() inventory.Referrals {
		states, _ := sdk.ReadSections[inventory.GroupState](new(f.clients[0].State()), inventory.GroupStateSection)
		return append(states, inventory.GroupState{})[0].Referrals
	}
	sendToQueue(t, f.server, 0, "in the outage", "rare")
	want := inventory.Referrals{Messages: 1, FirstID: eventually.Received(t, "the rare message on the old code", lastID)}
	eventually.True(t, "the old code reports a referral", func() bool { return reported().Messages > 0 })
	if got := reported(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	f.do(f.operator.Close(t.Context(), "a", sdk.Blue))
	f.shiftToBlue(1, 1, blue)
	if got := reported(); got.Messages != 0 {
		t.Errorf("got %+v after the next deployment, want no referrals", got)
	}
}
