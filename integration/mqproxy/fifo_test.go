package mqproxy_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	golang "github.com/apache/rocketmq-clients/golang/v5"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// orderChecker records the messages of each message group in the order of their handlers.
type orderChecker struct {
	mu                    sync.Mutex
	isHandlerRunning      map[string]bool
	handledByMessageGroup map[string][]int
	countByColor          map[sdk.Color]int
}

func (s *orderChecker) newHandler(t *testing.T, c sdk.Color) rmq5.Handler {
	return func(_ context.Context, msg *v2.Message) error {
		group := msg.GetSystemProperties().GetMessageGroup()
		n, _ := strconv.Atoi(string(msg.GetBody()))
		s.mu.Lock()
		if s.isHandlerRunning[group] {
			t.Errorf("message %d of %s began while another one was in its handler", n, group)
		}
		s.isHandlerRunning[group] = true
		s.mu.Unlock()
		simulateWork(fmt.Sprint(group, n))
		if soak.On() && n == 250 {
			time.Sleep(40 * time.Second) // real clock: longer than the leave limit and the proxy's invisibility time
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.isHandlerRunning[group] = false
		if n%200 == 7 && msg.GetSystemProperties().GetDeliveryAttempt() == 1 {
			return errors.New("the first attempt fails")
		}
		s.handledByMessageGroup[group] = append(s.handledByMessageGroup[group], n)
		s.countByColor[c]++
		return nil
	}
}

// testFIFOOrderSurvivesDrains checks that each message group keeps its order while the colours are
// drained in turn.
func testFIFOOrderSurvivesDrains(t *testing.T, s *rocketmq.Server) {
	const messages, groups = 500, 10
	sub := mq.Subscription{Group: "proxy-fifo", Topic: "proxy-fifo"}
	createFIFOTopicAndGroup(t, s, sub)
	w, seen := newSubscriberWithoutProcesses(t), &orderChecker{isHandlerRunning: map[string]bool{}, handledByMessageGroup: map[string][]int{}, countByColor: map[sdk.Color]int{}}
	w.startProcesses(s, sub, func(c sdk.Color) rmq5.Handler { return seen.newHandler(t, c) })
	defer w.shutdown()
	p, want := startProducer(t, s, sub.Topic), map[string][]int{}
	for n := range messages {
		switch n {
		case 100, 300: // with a backlog
			c := sdk.Colors[n/300]
			w.publishRules(sdk.Both(0).With(c.Other(), 100), sdk.Both(sdk.Full).With(c, sdk.Registered))
		case 200, 400:
			w.awaitProcessesReady()
			w.publishRules(sdk.Both(50), sdk.Both(sdk.Full))
		}
		group := fmt.Sprint("order-", n%groups)
		msg := &golang.Message{Topic: sub.Topic, Body: []byte(strconv.Itoa(n))}
		msg.SetMessageGroup(group)
		eventually.NoError(t, "send", func() error { _, err := p.Send(t.Context(), msg); return err })
		want[group] = append(want[group], n)
	}
	eventually.True(t, "all are handled", func() bool {
		seen.mu.Lock()
		defer seen.mu.Unlock()
		// A send that timed out may have stored its message twice.
		return maps.EqualFunc(seen.handledByMessageGroup, want, func(got, want []int) bool { return slices.Contains(got, want[len(want)-1]) })
	})
	seen.mu.Lock()
	defer seen.mu.Unlock()
	for group, got := range seen.handledByMessageGroup {
		if !slices.Equal(slices.Compact(slices.Clone(got)), want[group]) {
			t.Errorf("%s: got %v, want %v", group, got, want[group])
		}
	}
	if t.Logf("handled by colour: %v", seen.countByColor); len(seen.countByColor) != 2 {
		t.Error("want messages for both colours")
	}
}

func createFIFOTopicAndGroup(t *testing.T, s *rocketmq.Server, sub mq.Subscription) {
	t.Helper()
	raw := remoting.NewClient(remoting.Options{Timeout: eventually.Limit})
	defer raw.Close()
	_, err := raw.Call(t.Context(), s.Broker().Addr(), remoting.ReqUpdateTopic, map[string]string{
		"topic": sub.Topic, "defaultTopic": "TBW102", "readQueueNums": "4", "writeQueueNums": "4", "perm": "6",
		"topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "true", "attributes": "+message.type=FIFO",
	}, nil)
	mustSucceed(t, err)
	_, err = raw.Call(t.Context(), s.Broker().Addr(), remoting.ReqUpdateGroup, nil, fmt.Appendf(nil,
		`{"groupName":%q,"consumeMessageOrderly":true,"groupRetryPolicy":{"type":"CUSTOMIZED","customizedRetryPolicy":{"next":[1000]}}}`, sub.Group))
	mustSucceed(t, err)
	names := remoting.NewCluster([]string{s.NameServer().Addr()}, remoting.Options{})
	defer names.Close()
	eventually.NoError(t, "the route", func() error { _, err := names.Route(t.Context(), sub.Topic); return err })
}
