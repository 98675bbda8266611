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

// members is a subscription with members that leave and join all the time.
var members = mq.Subscription{Group: "members", Topic: "members"}

// testMemberships covers groups with two members each, which leave and join in turn under load. The
// group that owns a message must handle it.
func testMemberships(t *testing.T, names []string) {
	groups := groupsOf(members)
	admin := newAdmin(t, names)
	do(t, admin.EnsureTopic(t.Context(), members.Topic, queues))
	for _, g := range groups {
		do(t, admin.EnsureGroup(t.Context(), g))
	}
	history := open(t, members)
	source, err := sdk.NewMemorySource()
	do(t, err)
	c := sdktest.NewClient(t, sdk.Identity{Service: service}, source)
	messages, p := rmq.New(tracing.New(c)), startProducer(t, names, "memberships")
	report, err := mqledger.Run(t.Context(), mqledger.Config{
		Nodes: 2, Groups: groups, Producers: 4, Messages: 2000, Pause: 5 * time.Millisecond, Churn: 300 * time.Millisecond,
		Driver: func(node int, _ string, handled func(string)) (mq.Driver, error) {
			d, err := messages.Driver(rmq.Config{
				Group: members.Group, NameServers: names, QueueLock: withQueueLock(node),
				Options: []consumer.Option{consumer.WithConsumeFromWhere(consumer.ConsumeFromFirstOffset)},
			})
			if err != nil {
				return nil, err
			}
			t.Cleanup(func() { _ = d.Close() })
			return d, d.Subscribe(members.Topic, consumer.MessageSelector{}, func(_ context.Context, all ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
				for _, m := range all {
					handled(string(m.Body))
				}
				return consumer.ConsumeSuccess, nil
			})
		},
		Judge: func(group string) mq.Judge {
			return func(_ context.Context, _ string, s mq.Stamp) (bool, error) {
				return owner(history, members, s) == group, nil
			}
		},
		Send: func(ctx context.Context, key string) (string, error) {
			stamp := history.Stamp(textOf(key))
			m := primitive.NewMessage(members.Topic, []byte(key))
			m.WithProperty(mq.KeyEpoch, stamp.Property())
			m.WithProperty(tracing.Key, stamp.Text)
			_, err := p.SendSync(ctx, m)
			return owner(history, members, stamp), err
		},
	})
	do(t, err)
	t.Logf("%s, in %v; %d joins, the longest leave %v; by group: %v", report, report.Took.Round(time.Millisecond), report.Joins,
		report.LongestLeave.Round(time.Millisecond), report.ByGroup)
	if err := report.Err(); err != nil {
		t.Error(err)
	}
	if withQueueLock(0) && report.Duplicates > 0 {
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

// textOf returns the decision of a message, which depends only on its key.
func textOf(key string) string {
	n := hash(key)
	c := colors[n%3]
	if c == sdk.Neutral {
		return "#13~"
	}
	return string(tracing.Append(nil, "", sdk.Seed(n), []sdk.Decision{{Channel: release, Color: c, Revision: 1}}))
}
