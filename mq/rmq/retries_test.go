package rmq_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
)

// requestBroker sends a request to the server's broker and returns the body of the answer.
func requestBroker(t *testing.T, s *rocketmq.Server, code int, fields map[string]string, body any) string {
	t.Helper()
	text, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	c := remoting.NewClient(remoting.Options{})
	defer c.Close()
	answer, err := c.Call(t.Context(), s.BrokerAddr(), code, fields, text)
	if err != nil {
		t.Fatal(err)
	}
	return string(answer.Body)
}

// withRetryQueues creates a group with several retry queues.
func withRetryQueues(t *testing.T, s *rocketmq.Server, group string, queues int) {
	t.Helper()
	requestBroker(t, s, remoting.ReqUpdateGroup, nil, map[string]any{"groupName": group, "retryQueueNums": queues})
}

// The base group has retryQueueNums 4. Each message is retried after a failed handler, also in the
// coloured groups, which have the same settings, and also if an earlier release created their
// retry topics with one queue.
func TestRetriesInSeveralQueues(t *testing.T) { forEachMemberKind(t, testRetriesInSeveralQueues) }

func testRetriesInSeveralQueues(t *testing.T, k memberKind) {
	const messages = 40
	for name, narrow := range map[string]bool{"new groups": false, "groups of an earlier release": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 2), rocketmq.WithDelayLevels(time.Millisecond, time.Millisecond, time.Millisecond))
			withRetryQueues(t, s, "stock", 4)
			a := newAdmin(t, s)
			if err := a.Prepare(t.Context(), stockOrders); err != nil {
				t.Fatal(err)
			}
			if narrow {
				s.CreateTopic("%RETRY%stock__blue", 1)
			}
			again := &messageRecorder{}
			d := k.newDriver(t, s, func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
				if msgs[0].ReconsumeTimes == 0 {
					return consumer.ConsumeRetryLater, nil
				}
				return again.handle(ctx, msgs...)
			})
			join(t, d, "stock__blue", ownsAllMessages)
			newSender(t, s).send(t, "", numberedBodies("order", messages)...)
			eventually.True(t, "all come again", func() bool { n, _ := again.count(); return n == messages })
		})
	}
}

// A group with gRPC members has its retries in separate topics, with one of two names.
func TestProxyRetryTopicsAreCounted(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	a := newAdmin(t, s)
	if err := a.Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	for _, topic := range []string{"%RETRY%stock__blue_orders", "%RETRY%stock__blue+orders"} {
		s.CreateTopic(topic, 1)
		groups, err := a.Look(t.Context(), stockOrders)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(groups[1].Retries, func(q handover.Queue) bool { return strings.Contains(q.Name, " "+topic+" ") }) {
			t.Errorf("the retries of %s are %+v, want those of %s among them", groups[1].Name, groups[1].Retries, topic)
		}
	}
}

// Brokers with ROCKETMQ_SERIALIZE_TYPE=ROCKETMQ in their environment answer with binary headers.
func TestBinaryHeaders(t *testing.T) { forEachMemberKind(t, testBinaryHeaders) }

func testBinaryHeaders(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 2), rocketmq.WithGroup("stock"), rocketmq.WithBinaryHeaders())
	if err := newAdmin(t, s).Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	box := &messageRecorder{}
	join(t, k.newDriver(t, s, box.handle), "stock__blue", ownsAllMessages)
	newSender(t, s).send(t, "", numberedBodies("order", 20)...)
	eventually.True(t, "all are handled", func() bool { n, _ := box.count(); return n == 20 })
}

// If the name of a coloured group or of a lane's group is longer than brokers accept, nothing is
// created.
func TestLongGroupNames(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1))
	a := newAdmin(t, s)
	prepare := func(group string) error {
		return a.Prepare(t.Context(), mq.Subscription{Group: group, Topic: "orders"})
	}
	lane := func(group string) error {
		return a.PrepareLane(t.Context(), "feature", mq.Subscription{Group: group, Topic: "orders"})
	}
	for _, c := range []struct {
		name   string
		length int
		do     func(group string) error
		want   string
	}{
		{"colours", 113, prepare, ""},
		{"colours, too long", 114, prepare, "__green"},
		{"lane", 106, lane, ""},
		{"lane, too long", 107, lane, "__lane_feature"},
	} {
		t.Run(c.name, func(t *testing.T) {
			group := strings.Repeat("g", c.length)
			s.CreateGroup(group)
			err := c.do(group)
			switch {
			case c.want == "" && err != nil:
				t.Error(err)
			case c.want != "" && (err == nil || !strings.Contains(err.Error(), group+c.want) || !strings.Contains(err.Error(), fmt.Sprint(remoting.MaxGroupName))):
				t.Errorf("got %v, want it refused with the name and the limit", err)
			}
			for _, topic := range s.Topics() {
				if c.want != "" && strings.HasPrefix(topic, remoting.RetryTopic(group)+"__") {
					t.Errorf("%s was made", topic)
				}
			}
		})
	}
}

// If a broker refuses to create a group for another reason than missing permissions, Prepare does
// not assume that the group exists.
func TestPrepareFailsIfBrokerRefusesGroup(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name    string
		request rocketmq.Code
		code    int
		ok      bool
	}{
		{"group refused", rocketmq.CreateGroup, rocketmq.SystemError, false},
		{"retry topic refused", rocketmq.CreateTopic, rocketmq.SystemError, false},
		{"retry topic forbidden", rocketmq.CreateTopic, rocketmq.NoPermission, true}, // the first retry creates it
	} {
		t.Run(c.name, func(t *testing.T) {
			s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
			s.RefuseRequests(c.request, -1, c.code)
			if err := newAdmin(t, s).Prepare(t.Context(), stockOrders); (err == nil) != c.ok {
				t.Errorf("got %v, want success: %t", err, c.ok)
			}
		})
	}
	t.Run("retry topic stays narrow", func(t *testing.T) {
		s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithTopic("%RETRY%stock__blue", 1))
		withRetryQueues(t, s, "stock", 4)
		s.RefuseRequests(rocketmq.CreateTopic, -1, rocketmq.NoPermission)
		if err := newAdmin(t, s).Prepare(t.Context(), stockOrders); err == nil || !strings.Contains(err.Error(), "has 1 of 4 queues") {
			t.Errorf("got %v, want an error: retries would be lost", err)
		}
	})
}
