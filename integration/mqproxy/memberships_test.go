package mqproxy_test

import (
	"context"
	"testing"
	"time"

	golang "github.com/apache/rocketmq-clients/golang/v5"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/integration/mqledger"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// testMembershipChurn covers groups with two members each, which leave and join in turn under load. The
// group that owns a message must handle it exactly once.
func testMembershipChurn(t *testing.T, s *rocketmq.Server) {
	sub := mq.Subscription{Group: "proxy-members", Topic: "proxy-members"}
	createTopicAndGroups(t, s, sub)
	start, err := mq.ParseHistory("")
	mustSucceed(t, err)
	history, err := start.Open(mq.NewMark(), mq.Entry{Service: serviceName, Subscription: sub, Channel: channelName})
	mustSucceed(t, err)
	source, err := sdk.NewMemorySource()
	mustSucceed(t, err)
	endpoint, remoting := s.Proxy()
	all := rmq5.New(tracing.New(newClient(t, sdk.Identity{Service: serviceName}, source)))
	p := startProducer(t, s, sub.Topic)
	var groups []string
	for _, c := range groupColors {
		groups = append(groups, mq.GroupOf(sub.Group, c))
	}
	owner := func(s mq.Stamp) string { return mq.GroupOf(sub.Group, mq.Owner(history, sub, s).Color) }
	report, err := mqledger.Run(t.Context(), mqledger.Config{
		Nodes: 2, Groups: groups, Producers: 4, Messages: soak.Pick(1000, 20_000), Pause: 5 * time.Millisecond, Churn: 300 * time.Millisecond,
		Driver: func(_ int, _ string, handled func(string)) (mq.Driver, error) {
			d, err := all.Driver(rmq5.Config{Group: sub.Group, Endpoint: endpoint, Remoting: remoting})
			if err != nil {
				return nil, err
			}
			t.Cleanup(func() { _ = d.Close() })
			return d, d.Subscribe(sub.Topic, nil, func(_ context.Context, msg *v2.Message) error {
				simulateWork(string(msg.GetBody()))
				handled(string(msg.GetBody()))
				return nil
			})
		},
		Judge: func(group string) mq.Judge {
			return func(_ context.Context, _ string, s mq.Stamp) (bool, error) { return owner(s) == group, nil }
		},
		Send: func(ctx context.Context, key string) (string, error) {
			stamp := history.Stamp(decisionTextForKey(key))
			msg := &golang.Message{Topic: sub.Topic, Body: []byte(key)}
			msg.AddProperty(mq.KeyEpoch, stamp.Property())
			msg.AddProperty(tracing.Key, stamp.Text)
			_, err := p.Send(ctx, msg)
			return owner(stamp), err
		},
	})
	mustSucceed(t, err)
	t.Logf("%s, in %v; %d joins, the longest leave %v; by group: %v", report, report.Took.Round(time.Millisecond), report.Joins,
		report.LongestLeave.Round(time.Millisecond), report.ByGroup)
	if err := report.Err(); err != nil {
		t.Error(err)
	}
	if report.Forced > 0 || report.Duplicates > 0 {
		t.Errorf("%d of %d leaves failed, %d messages were handled again", report.Forced, report.Leaves, report.Duplicates)
	}
}

// simulateWork needs some milliseconds.
func simulateWork(key string) {
	timer := time.NewTimer(time.Duration(hashKey(key)%8) * time.Millisecond)
	<-timer.C
}

// decisionTextForKey returns the decision of a message, which depends only on its key.
func decisionTextForKey(key string) string {
	n := hashKey(key)
	var ds []sdk.Decision
	if c := groupColors[n%3]; c != sdk.Neutral {
		ds = append(ds, sdk.Decision{Channel: channelName, Color: c, Revision: 1})
	}
	return string(tracing.Append(nil, "", sdk.Seed(n), ds))
}
