package rmq_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/hooks"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// When Join returns, the brokers list the member. It handles the messages that it owns and skips
// the others. After Leave the brokers no longer list it.
func TestJoinAndLeave(t *testing.T) { forEachMemberKind(t, testJoinAndLeave) }

func testJoinAndLeave(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
	box := &messageRecorder{}
	d := k.newDriver(t, s, box.handle)
	p := newSender(t, s)
	p.send(t, "mine", numberedBodies("mine", 40)...)
	p.send(t, "other", numberedBodies("other", 60)...)

	m := join(t, d, "stock", ownsMessagesWithDecisions("mine"))
	if got := s.Members("stock"); len(got) != 1 || !strings.Contains(got[0].ClientID, "@bg1-none-unknown-") {
		t.Errorf("members after Join: %v", got)
	}
	members, foreign, err := d.Members(t.Context(), "stock")
	if err != nil || !slices.Equal(members, []sdk.Caller{{}}) || foreign != 0 {
		t.Errorf("members %v and %d others, %v", members, foreign, err)
	}
	eventually.True(t, "40 handled", func() bool { n, _ := box.count(); return n == 40 })
	eventually.True(t, "60 skipped", func() bool { return m.Stats().Skipped == 60 })
	leave(t, m)
	if want := (mq.MemberStats{Owned: 40, Skipped: 60}); m.Stats() != want {
		t.Errorf("stats %+v, want %+v", m.Stats(), want)
	}
	for body := range box.countsByBody {
		if !strings.HasPrefix(body, "mine") {
			t.Errorf("handled %s, which the group does not own", body)
		}
	}
	eventually.True(t, "no member", func() bool { return len(s.Members("stock")) == 0 })
	if got := sumOffsets(s.Offsets("stock"), "orders"); got != 100 {
		t.Errorf("%d of 100 committed", got)
	}
	if n, err := d.Backlog(t.Context(), "stock"); n != 0 || err != nil {
		t.Errorf("backlog %d, %v", n, err)
	}
	p.send(t, "", "more", "of it")
	if n, err := d.Backlog(t.Context(), "stock"); n != 2 || err != nil {
		t.Errorf("backlog %d, %v; want 2", n, err)
	}
	if err := m.Leave(t.Context()); err != nil {
		t.Errorf("leaving again: %v", err)
	}
}

// A group that owns none of the messages still commits their offsets. Otherwise the backlog would
// grow without limit.
func TestSkippedMessagesAreCommitted(t *testing.T) {
	forEachMemberKind(t, testSkippedMessagesAreCommitted)
}

func testSkippedMessagesAreCommitted(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 2), rocketmq.WithGroup("stock__blue"))
	box := &messageRecorder{}
	d := k.newDriver(t, s, box.handle)
	newSender(t, s).send(t, "", numberedBodies("other", 300)...)
	committed := func() int64 { return sumOffsets(s.Offsets("stock__blue"), "orders") }
	// A member that leaves during a pull leaves its messages to the next member.
	eventually.True(t, "all committed", func() bool {
		left := 300 - committed()
		m := join(t, d, "stock__blue", ownsMessagesWithDecisions("mine"))
		eventually.True(t, "the rest skipped", func() bool { return m.Stats().Skipped >= left })
		leave(t, m)
		if m.Stats().Owned != 0 {
			t.Fatalf("%d handled that the group does not own", m.Stats().Owned)
		}
		return committed() == 300
	})
	if _, n := box.count(); n != 0 {
		t.Errorf("%d handled that the group does not own", n)
	}
}

func TestGroupMissing(t *testing.T) { forEachMemberKind(t, testGroupMissing) }

func testGroupMissing(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	closed := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithoutAutoGroups())
	tests := []struct {
		name, group string
		server      *rocketmq.Server
	}{
		{"coloured, where groups come by themselves", "stock__blue", s},
		{"base", "stock", closed},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := k.newDriver(t, tt.server, (&messageRecorder{}).handle).Join(t.Context(), tt.group, ownsAllMessages)
			if !errors.Is(err, mq.ErrNoGroup) || !strings.Contains(err.Error(), tt.group) || !strings.Contains(err.Error(), rocketmq.BrokerName) {
				t.Errorf("got %v, want %v with the names of group and broker", err, mq.ErrNoGroup)
			}
			if got := tt.server.Members(tt.group); len(got) != 0 {
				t.Errorf("members %v", got)
			}
		})
	}
	t.Run("base, where groups come by themselves", func(t *testing.T) {
		fresh := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1))
		join(t, k.newDriver(t, fresh, (&messageRecorder{}).handle), "stock", ownsAllMessages)
	})
}

func TestNameServerDownThenUp(t *testing.T) { forEachMemberKind(t, testNameServerDownThenUp) }

func testNameServerDownThenUp(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	d := k.newDriver(t, s, (&messageRecorder{}).handle)
	s.Refuse(true)
	if _, err := d.Join(t.Context(), "stock", ownsAllMessages); err == nil || !strings.Contains(err.Error(), s.NameServerAddr()) {
		t.Errorf("got %v, want an error that names %s", err, s.NameServerAddr())
	}
	if _, _, err := d.Members(t.Context(), "stock"); err == nil {
		t.Error("the members of a group behind a name server that is away")
	}
	if _, err := d.Backlog(t.Context(), "stock"); err == nil {
		t.Error("the backlog of a group behind a name server that is away")
	}
	s.Refuse(false)
	join(t, d, "stock", ownsAllMessages)
}

func TestTopicMissing(t *testing.T) { forEachMemberKind(t, testTopicMissing) }

func testTopicMissing(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithGroup("stock"))
	if _, err := k.newDriver(t, s, (&messageRecorder{}).handle).Join(t.Context(), "stock", ownsAllMessages); err == nil || !strings.Contains(err.Error(), "topic orders") {
		t.Errorf("got %v, want an error that names the topic", err)
	}
}

// A message is retried with the same context if its handler panics or fails.
func TestFailedMessageIsRetried(t *testing.T) { forEachMemberKind(t, testFailedMessageIsRetried) }

func testFailedMessageIsRetried(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"),
		rocketmq.WithDelayLevels(time.Millisecond, time.Millisecond, 10*time.Millisecond))
	messages := rmq.New(newTracer(t, "mail", channel("a", 0, "stock")))
	box := &inbox{}
	var calls atomic.Int64
	d := k.newDriverWithConfig(t, messages, rmq.Config{Group: "stock", NameServers: []string{s.NameServerAddr()}},
		func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			box.add(handledMessage{decisions: tracing.FromContext(ctx).Text(), sendForm: msgs[0].Topic})
			switch calls.Add(1) {
			case 1:
				panic("first")
			case 2:
				return consumer.ConsumeRetryLater, errors.New("second")
			}
			return consumer.ConsumeSuccess, nil
		})
	m := join(t, d, "stock", ownsMessagesWithDecisions("#7~a:b:16"))
	newSender(t, s).send(t, "#7~a:b:16", "order")
	eventually.True(t, "the third try", func() bool { return calls.Load() == 3 && m.Stats().InFlight == 0 })
	leave(t, m)
	if want := (mq.MemberStats{Owned: 3, Failed: 2}); m.Stats() != want {
		t.Errorf("stats %+v, want %+v", m.Stats(), want)
	}
	for _, h := range box.list() {
		if h.decisions != "#7~a:g:17" || h.sendForm != "orders" {
			t.Errorf("handled with decisions %q, as of topic %q", h.decisions, h.sendForm)
		}
	}
	if n, err := d.Backlog(t.Context(), "stock"); n != 0 || err != nil {
		t.Errorf("backlog %d, %v", n, err)
	}
}

// A message in the handler counts as in-flight work of the process.
func TestRunningHandlerCountsAsInFlight(t *testing.T) {
	forEachMemberKind(t, testRunningHandlerCountsAsInFlight)
}

func testRunningHandlerCountsAsInFlight(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	tracer := newTracer(t, "mail", channel("a", 0, "stock"))
	entered, proceed := make(chan struct{}), make(chan struct{})
	d := k.newDriverWithConfig(t, rmq.New(tracer), rmq.Config{Group: "stock", NameServers: []string{s.NameServerAddr()}},
		func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
			entered <- struct{}{}
			<-proceed
			return consumer.ConsumeSuccess, nil
		})
	m := join(t, d, "stock", ownsAllMessages)
	newSender(t, s).send(t, "#7~a:b:16", "order")
	<-entered
	counter := tracer.Client().Activity().Counter("a")
	if got := counter.InFlight(sdk.Green); got != 1 || m.Stats().InFlight != 1 {
		t.Errorf("%d under way, %d in the handler; want 1", got, m.Stats().InFlight)
	}
	close(proceed)
	eventually.True(t, "none under way", func() bool { return counter.InFlight(sdk.Green) == 0 })
}

// Leave waits for the running handler, but only until its context ends.
func TestHandlerOutlivesLeave(t *testing.T) { forEachMemberKind(t, testHandlerOutlivesLeave) }

func testHandlerOutlivesLeave(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	entered, proceed := make(chan struct{}), make(chan struct{})
	var once sync.Once
	slow := k.newDriver(t, s, func(context.Context, ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		once.Do(func() { close(entered) })
		<-proceed
		return consumer.ConsumeSuccess, nil
	})
	newSender(t, s).send(t, "", numberedBodies("order", 10)...)
	m, err := slow.Join(t.Context(), "stock", ownsAllMessages)
	if err != nil {
		t.Fatal(err)
	}
	<-entered
	ctx, cancel := context.WithCancel(t.Context())
	left := make(chan error)
	go func() { left <- m.Leave(ctx) }()
	select {
	case err := <-left:
		t.Fatalf("left while a handler runs: %v", err)
	case <-time.After(100 * time.Millisecond):
	}
	cancel()
	if err := <-left; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
	box := &messageRecorder{}
	join(t, k.newDriver(t, s, box.handle), "stock", ownsAllMessages)
	eventually.True(t, "all ten at another member", func() bool { n, _ := box.count(); return n == 10 })
	close(proceed)
	eventually.True(t, "no handler", func() bool { return m.Stats().InFlight == 0 })
}

// A message without a known owner is neither handled nor confirmed, and it does not delay Leave.
func TestMessageWithUnknownOwnerDoesNotDelayLeave(t *testing.T) {
	forEachMemberKind(t, testMessageWithUnknownOwnerDoesNotDelayLeave)
}

func testMessageWithUnknownOwnerDoesNotDelayLeave(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	box := &messageRecorder{}
	d := k.newDriver(t, s, box.handle)
	m := join(t, d, "stock", func(ctx context.Context, _ string, _ mq.Stamp) (bool, error) {
		<-ctx.Done()
		return true, ctx.Err()
	})
	newSender(t, s).send(t, "", "early")
	eventually.True(t, "held", func() bool { return m.Stats().Held == 1 })
	leave(t, m)
	if want := (mq.MemberStats{}); m.Stats() != want {
		t.Errorf("stats %+v, want none", m.Stats())
	}
	if got := sumOffsets(s.Offsets("stock"), "orders"); got != 0 {
		t.Errorf("committed up to %d", got)
	}
	join(t, d, "stock", ownsAllMessages)
	eventually.True(t, "handled by the next member", func() bool { n, _ := box.count(); return n == 1 })
}

// The user's hooks receive the messages that the group owns. Messages that they reject are
// confirmed.
func TestUserHooks(t *testing.T) { forEachMemberKind(t, testUserHooks) }

func testUserHooks(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	newSender(t, s).send(t, "mine", "a1", "b1", "a2", "b2")
	newSender(t, s).send(t, "", "a3", "b3")
	box := &messageRecorder{}
	odd := func(c *hooks.FilterMessageContext) ([]*primitive.MessageExt, error) {
		return slices.DeleteFunc(slices.Clone(c.Msg), func(m *primitive.MessageExt) bool { return m.Body[0] == 'b' }), nil
	}
	d := k.newDriverWithConfig(t, rmq.New(newTracer(t, "mail")), rmq.Config{
		Group: "stock", NameServers: []string{s.NameServerAddr()}, Hooks: []hooks.FilterMessageHook{odd},
	}, box.handle)
	m := join(t, d, "stock", ownsMessagesWithDecisions("mine"))
	eventually.True(t, "two", func() bool { n, _ := box.count(); return n == 2 })
	eventually.True(t, "all looked at", func() bool { return m.Stats().Skipped == 2 })
	leave(t, m)
	if got := slices.Sorted(maps.Keys(box.countsByBody)); !slices.Equal(got, []string{"a1", "a2"}) {
		t.Errorf("handled %q", got)
	}
	if got := sumOffsets(s.Offsets("stock"), "orders"); got != 6 {
		t.Errorf("%d of 6 committed", got)
	}
}

func TestInvalidConfigIsRejected(t *testing.T) {
	t.Setenv("NAMESRV_ADDR", "")
	tests := []struct {
		name, want string
		config     rmq.Config
	}{
		{"no group", "group", rmq.Config{NameServers: []string{"x"}}},
		{"no name server", "name server", rmq.Config{Group: "g"}},
		{"no strategy", "strategy", configWithOptions(consumer.WithStrategy(nil))},
		{"nil", "nil", configWithOptions(nil)},
	}
	messages := rmq.New(newTracer(t, "mail"))
	for _, tt := range tests {
		if _, err := messages.Driver(tt.config); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want an error with %q", tt.name, err, tt.want)
		}
	}
	d, err := messages.Driver(configWithOptions(consumer.WithPullBatchSize(8), consumer.WithConsumeMessageBatchMaxSize(1)))
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	h := (&messageRecorder{}).handle
	for _, topic := range []string{"a", "b"} {
		if err := d.Subscribe(topic, consumer.MessageSelector{}, h); err != nil {
			t.Error(err)
		}
	}
	if err := d.Subscribe("a", consumer.MessageSelector{}, h); err == nil || !strings.Contains(err.Error(), "already subscribes to topic a") {
		t.Errorf("a topic for the second time: %v", err)
	}
	if err := d.Subscribe("c", consumer.MessageSelector{}, nil); err == nil {
		t.Error("a subscription without a handler")
	}
	if got := d.Topics(); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("topics %q", got)
	}
}

func configWithOptions(o ...consumer.Option) rmq.Config {
	return rmq.Config{Group: "stock", NameServers: []string{"127.0.0.1:1"}, Options: o}
}

// Join fails at once if a broker does not support a SQL selector.
func TestSelectorUnsupported(t *testing.T) { forEachMemberKind(t, testSelectorUnsupported) }

func testSelectorUnsupported(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithTopic("refunds", 1), rocketmq.WithGroup("stock"))
	d := k.newDriver(t, s, (&messageRecorder{}).handle)
	if err := d.Subscribe("refunds", consumer.MessageSelector{Type: consumer.SQL92, Expression: "a > 1"}, (&messageRecorder{}).handle); err != nil {
		t.Fatal(err)
	}
	if got := d.Describe().Selectors["refunds"]; got.Expression != "a > 1" || !got.IsSQL {
		t.Errorf("got the reported selector %+v, want the SQL expression", got)
	}
	if _, err := d.Join(t.Context(), "stock", ownsAllMessages); err == nil || !strings.Contains(err.Error(), "refunds") || !strings.Contains(err.Error(), "enablePropertyFilter") {
		t.Errorf("got %v", err)
	}
	if err := d.Subscribe("late", consumer.MessageSelector{}, (&messageRecorder{}).handle); err == nil || !strings.Contains(err.Error(), "is already running") {
		t.Errorf("a subscription after the first Join: %v", err)
	}
}

// Leave returns an error if the broker does not confirm the last offsets.
func TestLeaveReportsRefusedCommit(t *testing.T) { forEachMemberKind(t, testLeaveReportsRefusedCommit) }

func testLeaveReportsRefusedCommit(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock"))
	box := &messageRecorder{}
	d := k.newDriver(t, s, box.handle)
	m, err := d.Join(t.Context(), "stock", ownsAllMessages)
	if err != nil {
		t.Fatal(err)
	}
	s.RefuseRequests(rocketmq.CommitOffset, -1, rocketmq.SystemBusy)
	newSender(t, s).send(t, "", "order")
	eventually.True(t, "handled", func() bool { n, _ := box.count(); return n == 1 })
	if err := m.Leave(t.Context()); err == nil || !strings.Contains(err.Error(), "commit offset 1 of group stock") {
		t.Errorf("got %v, want an error that names the commit", err)
	}
}
