package mqledger_test

import (
	"context"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/mqledger"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// churnSubscription is a subscription with members that leave and join all the time.
var churnSubscription = mq.Subscription{Group: "members", Topic: "members"}

// testMembershipChurn covers groups with two members each, which leave and join in turn under load. The
// group that owns a message must handle it.
func testMembershipChurn(t *testing.T, names []string) {
	groups := consumerGroups(churnSubscription)
	admin := newAdmin(t, names)
	mustSucceed(t, admin.EnsureTopic(t.Context(), churnSubscription.Topic, initialQueueCount))
	for _, g := range groups {
		mustSucceed(t, admin.EnsureGroup(t.Context(), g))
	}
	history := newMigratedHistory(t, churnSubscription)
	source, err := sdk.NewMemorySource()
	mustSucceed(t, err)
	c := sdktest.NewClient(t, sdk.Identity{Service: serviceName}, source)
	messages, p := rmq.New(tracing.New(c)), startProducer(t, names, "memberships")
	report, err := mqledger.Run(t.Context(), mqledger.Config{
		Nodes: 2, Groups: groups, Producers: 4, Messages: 2000, Pause: 5 * time.Millisecond, Churn: 300 * time.Millisecond,
		Driver: func(node int, _ string, handled func(string)) (mq.Driver, error) {
			d, err := messages.Driver(rmq.Config{
				Group: churnSubscription.Group, NameServers: names, QueueLock: usesQueueLock(node),
				Options: []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
			})
			if err != nil {
				return nil, err
			}
			t.Cleanup(func() { _ = d.Close() })
			return d, d.Subscribe(churnSubscription.Topic, consumer.MessageSelector{}, func(_ context.Context, all ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
				for _, m := range all {
					handled(string(m.Body))
				}
				return consumer.ConsumeSuccess, nil
			})
		},
		Judge: func(group string) mq.Judge {
			return func(_ context.Context, _ string, s mq.Stamp) (bool, error) {
				return ownerGroup(history, churnSubscription, s) == group, nil
			}
		},
		Send: func(ctx context.Context, key string) (string, error) {
			stamp := history.Stamp(decisionTextForKey(key))
			m := primitive.NewMessage(churnSubscription.Topic, []byte(key))
			m.WithProperty(mq.KeyEpoch, stamp.Property())
			m.WithProperty(tracing.Key, stamp.Text)
			_, err := p.SendSync(ctx, m)
			return ownerGroup(history, churnSubscription, stamp), err
		},
	})
	mustSucceed(t, err)
	t.Logf("%s, in %v; %d joins, the longest leave %v; by group: %v", report, report.Took.Round(time.Millisecond), report.Joins,
		report.LongestLeave.Round(time.Millisecond), report.ByGroup)
	if err := report.Err(); err != nil {
		t.Error(err)
	}
	if usesQueueLock(0) && report.Duplicates > 0 {
		t.Errorf("%d messages were repeated although all members lock their queues", report.Duplicates)
	}
	if report.Forced > 0 {
		t.Errorf("%d of %d leaves failed", report.Forced, report.Leaves)
	}
	for _, g := range groups {
		if report.ByGroup[g] == 0 {
			t.Errorf("%s has handled nothing", g)
		}
	}
}

// decisionTextForKey returns the decision of a message, which depends only on its key.
func decisionTextForKey(key string) string {
	n := hashKey(key)
	c := groupColors[n%3]
	if c == sdk.Neutral {
		return "#13~"
	}
	return string(tracing.Append(nil, "", sdk.Seed(n), []sdk.Decision{{Channel: channelName, Color: c, Revision: 1}}))
}
