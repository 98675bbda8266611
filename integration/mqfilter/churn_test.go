package mqfilter_test

import (
	"context"
	"hash/fnv"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/mqledger"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// testMembershipChurn covers groups with two members each: one with queue locks and one that knows
// an older history. The members leave and join in turn under load. The group that owns a message
// must handle it, whatever its properties are.
func testMembershipChurn(t *testing.T, s *rocketmq.Server) {
	w := newTestSubscription(t, s, "churn")
	h := w.newHistory(3)
	source, err := sdk.NewMemorySource()
	mustSucceed(t, err)
	of := newClient(t, source, sdk.Identity{Service: "shop"})
	known := []*mq.History{h, w.newHistory(1)}
	report, err := mqledger.Run(t.Context(), mqledger.Config{
		Nodes: 2, Groups: w.consumerGroups(), Producers: 4, Messages: 2000, Pause: 5 * time.Millisecond, Churn: 300 * time.Millisecond,
		Driver: func(node int, _ string, handled func(string)) (mq.Driver, error) {
			history := rmq.WithHistory(func() *mq.History { return known[node%2] })
			d, err := rmq.New(tracing.New(of), history).Driver(rmq.Config{
				Group: w.subscription.Group, NameServers: w.nameServers, BrokerFilter: true, QueueLock: node%2 == 0,
				Options: []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
			})
			if err != nil {
				return nil, err
			}
			t.Cleanup(func() { _ = d.Close() })
			return d, d.Subscribe(w.subscription.Topic, consumer.MessageSelector{}, func(_ context.Context, all ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
				for _, m := range all {
					handled(string(m.Body))
				}
				return consumer.ConsumeSuccess, nil
			})
		},
		Judge: func(group string) mq.Judge { return w.ownershipFunc(group, h) },
		Send: func(ctx context.Context, key string) (string, error) {
			n := fnv.New32a()
			_, _ = n.Write([]byte(key))
			k := messageKinds[n.Sum32()%uint32(len(messageKinds))]
			m := w.newMessage(key, k.epoch, k.text, "")
			return w.ownerGroup(h, m), sendBatch(ctx, w.producer, []*primitive.Message{m})
		},
	})
	mustSucceed(t, err)
	t.Logf("%s, in %v; %d joins, the longest leave %v; by group: %v", report, report.Took.Round(time.Millisecond), report.Joins,
		report.LongestLeave.Round(time.Millisecond), report.ByGroup)
	if err := report.Err(); err != nil {
		t.Error(err)
	}
	for _, g := range w.consumerGroups() {
		if report.ByGroup[g] == 0 {
			t.Errorf("%s has handled nothing", g)
		}
	}
}
