package rmq_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func (f *testService) do(_ any, err error) { f.t.Helper(); must(f.t, err) }

// drainBlue begins a release in which all work follows the share.
func (f *testService) drainBlue() {
	f.t.Helper()
	f.operator = f.operator.With(store.WithCourse(store.Course{Ramps: func(_, _, _ string) bool { return true }, IsWaived: func(string, sdk.Color) bool { return false }}))
	f.do(f.operator.Activate(f.t.Context(), "a", sdk.Release{ID: "r1", Stable: sdk.Green}))
	f.do(f.operator.Close(f.t.Context(), "a", sdk.Blue))
}

func (f *testService) shiftToBlue(percent, wantQueues int, blue *rmq.Consumer) {
	f.t.Helper()
	f.do(f.operator.Open(f.t.Context(), "a", sdk.Blue))
	f.do(f.operator.Share(f.t.Context(), "a", sdk.PerColor[int]{Blue: percent, Green: 100 - percent}))
	eventually.True(f.t, "blue has its queues", func() bool { return blue.CountQueues("orders") == wantQueues })
}

func (l *messageRecorder) fail(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
	_, _ = l.handle(ctx, msgs...)
	return consumer.ConsumeRetryLater, nil
}

func (l *messageRecorder) awaitCalls(t *testing.T, want int) {
	t.Helper()
	eventually.True(t, fmt.Sprint(want, " calls"), func() bool { _, n := l.count(); return n >= want })
}

var quickRetries = rocketmq.WithDelayLevels(slices.Repeat([]time.Duration{time.Millisecond}, 18)...)

// The new code gets one queue and fails each message. The old code handles all of them, although no retry is allowed.
func TestOldCodeHandlesWhatTheNewCodeFails(t *testing.T) {
	t.Parallel()
	for name, isOrdered := range map[string]bool{"concurrent": false, "ordered": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, good, bad := newTestService(t, rocketmq.WithTopic("orders", 4), quickRetries), &messageRecorder{}, &messageRecorder{}
			opts := []consumer.Option{consumer.WithConsumerOrder(isOrdered), consumer.WithMaxReconsumeTimes(0)}
			f.start(sdk.Green, good.handle, opts...)
			blue := f.start(sdk.Blue, bad.fail, opts...)
			f.drainBlue()
			f.shiftToBlue(1, 1, blue)
			want := numberedBodies("order", 3)
			sendToQueue(t, f.server, 0, want...)
			good.awaitCalls(t, len(want))
			if tried, _ := bad.count(); tried != len(want) || isOrdered && !slices.Equal(good.bodiesInOrder, want) {
				t.Errorf("the new code tried %d messages and the old code handled %q, want %q on both", tried, good.bodiesInOrder, want)
			}
			f.shiftToBlue(100, 4, blue)
		})
	}
}

func TestOpenWaitsForBroadcasts(t *testing.T) {
	t.Parallel()
	f, box, proceed := newTestService(t, rocketmq.WithTopic("orders", 2)), &messageRecorder{}, make(chan struct{})
	f.start(sdk.Green, new(messageRecorder).handle, consumer.WithConsumerModel(consumer.BroadCasting))
	blue := f.start(sdk.Blue, func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		<-proceed
		return box.handle(ctx, msgs...)
	}, consumer.WithConsumerModel(consumer.BroadCasting))
	f.drainBlue()
	sendToQueue(t, f.server, 0, numberedBodies("price", 50)...)
	eventually.True(t, "blue has fallen behind", func() bool { return blue.GetOffsetDiffMap()["orders"] > 0 })
	opened := make(chan error, 1)
	go func() { _, err := f.operator.Open(t.Context(), "a", sdk.Blue); opened <- err }()
	eventually.True(t, "blue names the blocker", func() bool {
		state, _ := new(f.clients[1].State()).Of("a")
		return slices.Contains(state.Blind, wiretext.BroadcastsBehind.New("stock"))
	})
	close(proceed)
	must(t, eventually.Received(t, "the end of open", opened))
	if n, _ := box.count(); n != 50 {
		t.Errorf("blue is open after %d broadcasts, want 50", n)
	}
	f.do(f.operator.Close(t.Context(), "a", sdk.Blue)) // from standby
}

func TestProcessesDoTheBrokersPartOfAMigration(t *testing.T) {
	t.Parallel()
	f, sub := newTestService(t, rocketmq.WithTopic("orders", 2), rocketmq.WithoutAutoGroups()), mq.Subscription{Group: "stock", Topic: "orders"}
	migrate := func(want handover.State, wantErr string) {
		t.Helper()
		_, err := handover.Migrate(t.Context(), f.operator, "a")
		if h := f.history(); handover.StateOf(h, sub) != want || len(h.Preparers) > 0 || !strings.Contains(fmt.Sprint(err), wantErr) {
			t.Fatalf("got %s with the preparers %v and %v, want %s and %s", handover.StateOf(h, sub), h.Preparers, err, want, wantErr)
		}
	}
	f.start(sdk.Green, new(messageRecorder).handle)
	migrate(handover.Single, "no blue process")
	f.start(sdk.Blue, new(messageRecorder).handle)
	java, broker := remoting.NewCluster(nil, remoting.Options{}), remoting.Broker{Addr: f.server.BrokerAddr()}
	defer java.Close()
	must(t, java.SendHeartbeat(t.Context(), broker, remoting.Heartbeat{ClientID: "java", Group: "stock"}))
	migrate(handover.Single, "without the SDK")
	must(t, java.Unregister(t.Context(), broker, "java", "stock"))
	migrate(handover.Colored, "<nil>")
}

func TestCheckedMigrationLosesNeitherSettingsNorDeadLetters(t *testing.T) {
	t.Parallel()
	f, sub := newTestService(t, rocketmq.WithTopic("orders", 2), rocketmq.WithGroup("stock")), mq.Subscription{Group: "stock", Topic: "orders"}
	migrate := func(group string, want handover.State, wantErr string) {
		t.Helper()
		_, err := handover.Migrate(t.Context(), f.operator, "a", group)
		if h := f.history(); handover.StateOf(h, sub) != want || len(h.Preparers)+len(h.Checked) > 0 || !strings.Contains(fmt.Sprint(err), wantErr) {
			t.Fatalf("got %s with the preparers %v for %v and %v, want %s and %s", handover.StateOf(h, sub), h.Preparers, h.Checked, err, want, wantErr)
		}
	}
	for _, c := range sdk.Colors {
		f.start(c, new(messageRecorder).handle)
	}
	migrate("another", handover.Single, "<nil>")

	var mayCreate atomic.Bool // the broker still creates a group at its first use, with default settings
	f.server.Control(remoting.ReqUpdateGroup, func(rocketmq.Request) rocketmq.Verdict {
		return rocketmq.Verdict{Refuse: !mayCreate.Load(), Code: remoting.CodeNoPermission}
	})
	migrate("stock", handover.Single, "cannot copy its settings")
	mayCreate.Store(true)

	java, broker := remoting.NewCluster(nil, remoting.Options{}), remoting.Broker{Addr: f.server.BrokerAddr()}
	defer java.Close()
	subscribe := func(topics ...string) {
		t.Helper()
		h := remoting.Heartbeat{ClientID: "java", Group: "alarm"}
		for _, topic := range topics {
			h.Subscriptions = append(h.Subscriptions, remoting.Subscription{Topic: topic})
		}
		must(t, java.SendHeartbeat(t.Context(), broker, h))
	}
	subscribe("%DLQ%stock")
	migrate("stock", handover.Single, "group alarm reads its dead letters")
	subscribe(inventory.DeadLetterTopics("stock")...)
	migrate("stock", handover.Colored, "<nil>")
}

func TestReplayReachesTheOwnerOfEachMessage(t *testing.T) {
	t.Parallel()
	f, box, began := newTestService(t, rocketmq.WithTopic("orders", 2), quickRetries), &messageRecorder{}, time.Now()
	for _, c := range sdk.Colors {
		f.start(c, box.fail, consumer.WithMaxReconsumeTimes(0))
	}
	f.migrate()
	f.do(f.operator.Activate(t.Context(), "a", sdk.Release{ID: "r1"}))
	f.do(newSender(t, f.server).SendSync(t.Context(), stampedMessages(f.history(), "#1~a:b:2", "#2~a:g:2", "#3")...))
	eventually.True(t, "the processes report three dead letters", func() bool {
		n := int64(0)
		for _, c := range f.clients {
			states, _ := sdk.ReadSections[inventory.GroupState](new(c.State()), inventory.GroupStateSection)
			for _, s := range states {
				n += s.DeadLetters
			}
		}
		return n == 3
	})
	h, calls := f.handover(), 3
	for span, want := range map[handover.Span]int{
		{Since: began, Until: time.Now(), IsDeadLetters: true}: 3,
		{Since: began, Until: time.Now()}:                      3,
		{Since: began.Add(-time.Hour), Until: began}:           0,
	} {
		var found []handover.Replay
		eventually.True(t, fmt.Sprint(want, " messages in ", span), func() bool {
			var err error
			found, err = h.FindReplays(t.Context(), checkout, span)
			must(t, err)
			return found[0].Messages == want
		})
		must(t, h.Replay(t.Context(), &found[0]))
		calls += want
		box.awaitCalls(t, calls)
	}
}

func TestConsoleReachesAMember(t *testing.T) {
	t.Parallel()
	f, box := newTestService(t, rocketmq.WithTopic("orders", 1)), &messageRecorder{}
	f.start(sdk.Green, box.handle)
	sendToQueue(t, f.server, 0, "order")
	box.awaitCalls(t, 1)
	console := remoting.NewClient(remoting.Options{Timeout: eventually.Limit})
	defer console.Close()
	fields := map[string]string{"consumerGroup": "stock", "clientId": f.server.Members("stock")[0].ClientID, "msgId": f.server.Messages("orders")[0].ID}
	for code, want := range map[int]string{remoting.ReqConsumeDirectly: "CR_SUCCESS", remoting.ReqGetRunningInfo: `"queueId":0}:{"cachedMsgCount"`} {
		answer, err := console.Call(t.Context(), f.server.BrokerAddr(), code, fields, nil)
		if must(t, err); !strings.Contains(string(answer.Body), want) {
			t.Errorf("%s: got %s, want %s in it", remoting.RequestName(code), answer.Body, want)
		}
	}
	box.awaitCalls(t, 2)
}
