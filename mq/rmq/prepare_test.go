package rmq_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
)

// Two operators prepare at the same time. Messages that are sent after the first operator is done
// may belong to the coloured groups, and the second operator must not skip them.
func TestConcurrentPrepare(t *testing.T) {
	t.Parallel()
	for name, step := range map[string]func(*rmq.Admin, context.Context, ...mq.Subscription) error{
		"prepare": (*rmq.Admin).Prepare,
		"skip":    (*rmq.Admin).Skip,
	} {
		t.Run(name, func(t *testing.T) {
			s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
			a, p := newAdmin(t, s), newSender(t, s)
			p.send(t, "", numberedBodies("before", 20)...)
			if name == "skip" {
				if err := a.Prepare(t.Context(), stockOrders); err != nil {
					t.Fatal(err)
				}
			}
			var once sync.Once
			s.Control(rocketmq.CommitOffset, func(rocketmq.Request) rocketmq.Verdict {
				// The request waits meanwhile and has a deadline, so each queue gets only one message.
				once.Do(func() { p.send(t, "a:b:17", numberedBodies("after", 4)...) })
				return rocketmq.Verdict{}
			})
			if err := step(a, t.Context(), stockOrders); err != nil {
				t.Fatal(err)
			}
			if got := sumOffsets(s.Offsets("stock__blue"), "orders"); got != 20 {
				t.Errorf("stock__blue begins after %d messages, want 20", got)
			}
		})
	}
}

// A group with members is not moved, because it may already own messages.
func TestSkipLeavesGroupsWithMembersUnchanged(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
	a := newAdmin(t, s)
	if err := a.Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	newSender(t, s).send(t, "a:b:17", numberedBodies("after", 20)...)
	member := remoting.NewCluster([]string{s.NameServerAddr()}, remoting.Options{})
	defer member.Close()
	beat := remoting.Heartbeat{ClientID: "10.0.0.7@one", Group: "stock__blue", ConsumeFromWhere: "CONSUME_FROM_FIRST_OFFSET"}
	if err := member.SendHeartbeat(t.Context(), remoting.Broker{Name: "broker-a", Addr: s.BrokerAddr()}, beat); err != nil {
		t.Fatal(err)
	}
	if err := a.Skip(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	if blue, green := sumOffsets(s.Offsets("stock__blue"), "orders"), sumOffsets(s.Offsets("stock__green"), "orders"); blue != 0 || green != 20 {
		t.Errorf("%d messages were skipped for blue, %d for green, want 0 and 20", blue, green)
	}
}

func TestPrepareCopiesAttributes(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1))
	requestBroker(t, s, remoting.ReqUpdateGroup, nil, map[string]any{"groupName": "stock", "attributes": map[string]string{"+a": "1"}})
	if err := newAdmin(t, s).Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	const want = `"attributes":{"a":"1"}`
	if got := requestBroker(t, s, remoting.ReqGetGroupConfig, map[string]string{"group": "stock__blue"}, nil); !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

// RocketMQ 4 refuses the name of the newer retry topic, and has its own flag to delete offsets.
func TestEndLaneOnRocketMQ4(t *testing.T) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock__lane_f-1"))
	s.Control(remoting.ReqDeleteTopicBroker, func(r rocketmq.Request) rocketmq.Verdict {
		return rocketmq.Verdict{Refuse: strings.Contains(r.Fields["topic"], "+"), Code: 1, Remark: "The specified topic contains illegal characters"}
	})
	s.Control(remoting.ReqDeleteGroup, func(r rocketmq.Request) rocketmq.Verdict {
		return rocketmq.Verdict{Refuse: r.Fields["removeOffset"] != "true", Code: 1, Remark: "the offsets would stay"}
	})
	if err := newAdmin(t, s).EndLane(t.Context(), "f-1", stockOrders); err != nil {
		t.Fatal(err)
	}
	if groups := s.Brokers()[0].Groups(); slices.Contains(groups, "stock__lane_f-1") {
		t.Errorf("the broker has the groups %v, want that of the lane deleted", groups)
	}
}

// RocketMQ before 5.3 accepts offsets of a group that does not exist, so only a check of the group shows the refusal.
func TestPrepareAfterARefusal(t *testing.T) {
	t.Parallel()
	const remark = "org.apache.rocketmq.acl.common.AclException: Need admin permission for request code=200, org.apache.rocketmq.acl.plain.Manager.check(Manager.java:1)"
	for name, c := range map[string]struct {
		options    []rocketmq.Option
		retries    int
		isPrepared bool
	}{
		"the broker creates no groups":         {[]rocketmq.Option{rocketmq.WithoutAutoGroups()}, 16, false},
		"the operator has created them":        {[]rocketmq.Option{rocketmq.WithoutAutoGroups(), rocketmq.WithGroup("stock__blue"), rocketmq.WithGroup("stock__green")}, 3, true},
		"the broker creates them":              {nil, 16, true},
		"the broker would change the settings": {nil, 3, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := rocketmq.RunT(t, append(c.options, rocketmq.WithTopic("orders", 1))...)
			requestBroker(t, s, remoting.ReqUpdateGroup, nil, map[string]any{"groupName": "stock", "consumeEnable": true, "retryMaxTimes": c.retries})
			s.Control(remoting.ReqUpdateGroup, func(rocketmq.Request) rocketmq.Verdict {
				return rocketmq.Verdict{Refuse: true, Code: remoting.CodeSystemError, Remark: remark}
			})
			commits := countRequests(s, rocketmq.CommitOffset)
			err := newAdmin(t, s).Prepare(t.Context(), stockOrders)
			if hasGroups := slices.Contains(s.Brokers()[0].Groups(), "stock__blue"); (err == nil) != c.isPrepared || hasGroups != c.isPrepared {
				t.Fatalf("got %v and the groups %v, want them prepared: %t", err, s.Brokers()[0].Groups(), c.isPrepared)
			}
			const want = "AclException: Need admin permission for request code=200 (with access control, the account needs admin: true)"
			if err != nil && (!errors.Is(err, mq.ErrNoGroup) || !strings.HasSuffix(err.Error(), want) || commits.Load() > 0) {
				t.Errorf("got %v after %d commits, want no commit and %q", err, commits.Load(), want)
			}
		})
	}
}
