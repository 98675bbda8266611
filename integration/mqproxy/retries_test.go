package mqproxy_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	golang "github.com/apache/rocketmq-clients/golang/v5"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestRetryTopicV2CountsAsBacklog(t *testing.T) {
	if !soak.On() {
		t.Skipf("runs only with %s=1: needs a separate broker", soak.Env)
	}
	opts := rocketmq.Common()
	opts.Properties["enableRetryTopicV2"] = "true"
	checkRetryTopic(t, rocketmq.RunT(t, opts), "+")
}

func testRetryTopicCountsAsBacklog(t *testing.T, s *rocketmq.Server) { checkRetryTopic(t, s, "_") }

// checkRetryTopic checks that a retry that is due counts as backlog, and blocks the end of a group.
func checkRetryTopic(t *testing.T, s *rocketmq.Server, separator string) {
	t.Helper()
	sub := mq.Subscription{Group: "proxy-due", Topic: "proxy-due"}
	begin := time.Now()
	admin, d := consumeWithOneFailure(t, s, sub, 1000)
	var delayed int64
	mustSucceed(t, admin.Delayed(t.Context(), func(topic string, _ *mq.Stamp, n int64) {
		if topic == "%RETRY%proxy-due__blue" {
			delayed += n
		}
	}))
	if delayed == 0 && time.Since(begin) < time.Minute { // it counts for a minute after it was due
		t.Error("a retry after one second, which needs no timer, does not count as delayed")
	}
	topic := "%RETRY%proxy-due__blue" + separator + sub.Topic
	eventually.True(t, "a message waits in "+topic, func() bool {
		groups, err := admin.Look(t.Context(), sub)
		return err == nil && slices.ContainsFunc(groups[1].Retries, func(q handover.Queue) bool { return strings.Contains(q.Name, topic) && q.End > q.Next })
	})
	eventually.NoError(t, "it is the backlog", func() error {
		n, err := d.Backlog(t.Context(), "proxy-due__blue")
		if err == nil && n != 1 {
			return fmt.Errorf("the backlog is %d, want 1", n)
		}
		return err
	})
}

// testPendingRetryCountsAsDelayed checks that a message counts as delayed while it waits for a
// retry, and that confirmed messages do not. No offset shows such a message.
func testPendingRetryCountsAsDelayed(t *testing.T, s *rocketmq.Server) {
	admin, _ := consumeWithOneFailure(t, s, mq.Subscription{Group: "proxy-waits", Topic: "proxy-waits"}, 3_600_000)
	eventually.NoError(t, "the message counts as delayed", func() error {
		delayed := map[string]int64{}
		err := admin.Delayed(t.Context(), func(topic string, _ *mq.Stamp, n int64) { delayed[topic] += n })
		if err == nil && delayed["%RETRY%proxy-waits__blue"] != 1 {
			return fmt.Errorf("delayed: %v", delayed)
		}
		return err
	})
}

// consumeWithOneFailure lets a member of the blue group handle three messages and leave. One of
// them fails. The group retries after the given number of milliseconds.
func consumeWithOneFailure(t *testing.T, s *rocketmq.Server, sub mq.Subscription, delay int) (*rmq.Admin, *rmq5.Driver) {
	t.Helper()
	raw := remoting.NewClient(remoting.Options{Timeout: eventually.Limit})
	defer raw.Close()
	_, err := raw.Call(t.Context(), s.Broker().Addr(), remoting.ReqUpdateGroup, nil,
		fmt.Appendf(nil, `{"groupName":%q,"groupRetryPolicy":{"type":"CUSTOMIZED","customizedRetryPolicy":{"next":[%d]}}}`, sub.Group, delay))
	mustSucceed(t, err)
	createTopicAndGroups(t, s, sub)
	source, err := sdk.NewMemorySource()
	mustSucceed(t, err)
	_, both := s.Proxy()
	d, err := rmq5.New(tracing.New(newClient(t, sdk.Identity{Service: serviceName}, source))).Driver(rmq5.Config{
		Group: sub.Group, Endpoint: both, NameServers: s.NameServer().Addr(),
	})
	mustSucceed(t, err)
	t.Cleanup(func() { _ = d.Close() })
	var handled, failed atomic.Int64
	mustSucceed(t, d.Subscribe(sub.Topic, nil, func(_ context.Context, msg *v2.Message) error {
		if string(msg.GetBody()) == "bad" {
			failed.Add(1)
			return errors.New("bad")
		}
		handled.Add(1)
		return nil
	}))
	p := startProducer(t, s, sub.Topic)
	for _, body := range []string{"good", "bad", "good"} {
		_, err := p.Send(t.Context(), &golang.Message{Topic: sub.Topic, Body: []byte(body)})
		mustSucceed(t, err)
	}
	m, err := d.Join(t.Context(), mq.GroupOf(sub.Group, sdk.Blue), func(context.Context, string, mq.Stamp) (bool, error) { return true, nil })
	mustSucceed(t, err)
	eventually.True(t, "all are delivered", func() bool { return handled.Load() >= 2 && failed.Load() > 0 })
	mustSucceed(t, m.Leave(t.Context()))
	admin, err := rmq.NewAdmin([]string{s.NameServer().Addr()}, primitive.Credentials{})
	mustSucceed(t, err)
	t.Cleanup(admin.Close)
	return admin, d
}
