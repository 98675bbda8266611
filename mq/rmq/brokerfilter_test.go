package rmq_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// newOwnershipCheck returns the judge of a group.
func newOwnershipCheck(h *mq.History, group string) mq.Judge {
	return func(_ context.Context, _ string, s mq.Stamp) (bool, error) {
		return mq.GroupOf("stock", mq.Owner(h, stockOrders, s).Color) == group, nil
	}
}

// stampedMessages returns a message for each text, with the history's epoch.
func stampedMessages(h *mq.History, texts ...string) (all []*primitive.Message) {
	for i, text := range texts {
		m := primitive.NewMessage("orders", fmt.Appendf(nil, "%s %d", text, i))
		m.WithProperty(mq.KeyEpoch, h.Stamp("").Property())
		m.WithProperty(tracing.Key, text)
		all = append(all, m)
	}
	return all
}

func repeatStrings(n int, texts ...string) []string { return slices.Repeat(texts, n) }

// With the filter, each group fetches only the messages that it owns and confirms the others.
// Without the filter, it fetches all messages. If the broker does not support the filter, the
// driver works without it and logs this once.
func TestBrokerFilter(t *testing.T) { forEachMemberKind(t, testBrokerFilter) }

func testBrokerFilter(t *testing.T, k memberKind) {
	for _, tt := range []struct {
		name    string
		options []rocketmq.Option
		on      bool
		fetched int64 // by each group, of 90
		warned  int
	}{
		{"on", []rocketmq.Option{rocketmq.WithPropertyFilter()}, true, 30, 0},
		{"off", []rocketmq.Option{rocketmq.WithPropertyFilter()}, false, 90, 0},
		{"not supported", nil, true, 90, 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := rocketmq.RunT(t, append(tt.options, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"),
				rocketmq.WithGroup("stock__blue"), rocketmq.WithGroup("stock__green"))...)
			h, box, log := history(t, historyWithOneEpoch), &messageRecorder{}, &logBuffer{}
			c := rmq.Config{Group: "stock", NameServers: []string{s.NameServerAddr()}, BrokerFilter: tt.on}
			d := k.newDriverWithConfig(t, rmq.New(newLoggingTracer(t, log), withHistory(h)), c, box.handle)
			var members []mq.Member
			for _, g := range []string{"stock", "stock__blue", "stock__green"} {
				members = append(members, join(t, d, g, newOwnershipCheck(h, g)))
			}
			p := newSender(t, s)
			for _, m := range stampedMessages(h, repeatStrings(30, "#7~b:b:1", "#7~a:b:1", "#7~a:g:1")...) {
				// These belong to base: the decision is invalid.
				m.WithProperty(tracing.Key, strings.Replace(m.GetProperty(tracing.Key), "b:b:1", "c:r:1", 1))
				if _, err := p.SendSync(t.Context(), m); err != nil {
					t.Fatal(err)
				}
			}
			eventually.True(t, "all handled", func() bool { n, _ := box.count(); return n == 90 })
			for _, m := range members {
				eventually.True(t, "all fetched", func() bool { s := m.Stats(); return s.Owned+s.Skipped >= tt.fetched })
				leave(t, m)
				if got, want := m.Stats(), (mq.MemberStats{Owned: 30, Skipped: tt.fetched - 30}); got != want {
					t.Errorf("%+v, want %+v", got, want)
				}
			}
			if got := log.count("the broker does not filter messages"); got != tt.warned {
				t.Errorf("%d warnings, want %d", got, tt.warned)
			}
			if groups, err := newAdmin(t, s).Look(t.Context(), stockOrders); err != nil || len(groups[0].Unfiltered) != tt.warned {
				t.Errorf("Look: %+v, %v; want %d brokers without the filter", groups, err, tt.warned)
			}
		})
	}
}

// A member that leaves also confirms the messages that the broker filtered out, up to the offset
// of its last pull.
func TestBrokerFilterOffsets(t *testing.T) { forEachMemberKind(t, testBrokerFilterOffsets) }

func testBrokerFilterOffsets(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithPropertyFilter(), rocketmq.WithTopic("orders", 2), rocketmq.WithGroup("stock__blue"))
	h, box := history(t, historyWithOneEpoch), &messageRecorder{}
	d := k.newDriverWithConfig(t, rmq.New(newTracer(t, "mail"), withHistory(h)),
		rmq.Config{Group: "stock", NameServers: []string{s.NameServerAddr()}, BrokerFilter: true}, box.handle)
	p := newSender(t, s)
	for _, m := range stampedMessages(h, append(repeatStrings(100, "#7~a:g:1"), "#7~a:b:1", "#7~a:b:1")...) {
		if _, err := p.SendSync(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
	for _, m := range stampedMessages(h, repeatStrings(100, "#7~a:g:1")...) {
		if _, err := p.SendSync(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
	// A member that leaves during the pull that passes over them leaves them to the next member.
	eventually.True(t, "all 202 are confirmed", func() bool {
		var pulls atomic.Int64
		s.Control(rocketmq.Pull, func(r rocketmq.Request) rocketmq.Verdict {
			if r.Fields["queueOffset"] == "101" {
				pulls.Add(1)
			}
			return rocketmq.Verdict{}
		})
		m := join(t, d, "stock__blue", newOwnershipCheck(h, "stock__blue"))
		eventually.True(t, "both queues are read", func() bool { n, _ := box.count(); return n == 2 && pulls.Load() >= 2 })
		leave(t, m)
		if m.Stats().Skipped > 0 {
			t.Fatalf("%+v: messages were fetched that are not blue's", m.Stats())
		}
		return sumOffsets(s.Offsets("stock__blue"), "orders") == 202
	})
	if _, again := box.count(); again != 2 {
		t.Errorf("handled %d times, want 2", again)
	}
}

// A broker refuses the filter only after the join, as after a restart without its setting. The
// members continue without the filter.
func TestBrokerStopsFiltering(t *testing.T) { forEachMemberKind(t, testBrokerStopsFiltering) }

func testBrokerStopsFiltering(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithPropertyFilter(), rocketmq.WithTopic("orders", 1), rocketmq.WithGroup("stock__green"))
	source, h := newMigratedSource(t, channel("a", 50, "stock"))
	box, p := &messageRecorder{}, newSender(t, s)
	var filters, refuses atomic.Bool
	s.Control(rocketmq.AnyRequest, func(r rocketmq.Request) rocketmq.Verdict {
		filtered := r.Code == rocketmq.Pull && r.Fields["expressionType"] == "SQL92"
		filters.CompareAndSwap(false, filtered)
		return rocketmq.Verdict{Refuse: refuses.Load() && (filtered || r.Code == remoting.ReqCheckClientConfig), Code: rocketmq.SystemError}
	})
	awaitReady(t, 17, startProcessWithIdentity(t, k, s, source, sdk.Identity{Service: "stock", Color: sdk.Green}, box.handle, mq.WithWatchInterval(50*time.Millisecond)))
	eventually.True(t, "the filter is on by default", filters.Load)
	for i, m := range stampedMessages(h, repeatStrings(3, "#7~a:g:17")...) { // a pull that already waits gets the second one
		if _, err := p.SendSync(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		eventually.True(t, "it is handled", func() bool { n, _ := box.count(); return n > i })
		refuses.Store(true)
	}
}

// The filter of the base group follows a migration without a new join.
func TestBrokerFilterFollowsHistory(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithPropertyFilter(), rocketmq.WithTopic("orders", 1))
	var known atomic.Pointer[mq.History]
	h, box, p := history(t, historyWithOneEpoch), &messageRecorder{}, newSender(t, s)
	c := rmq.Config{Group: "stock", NameServers: []string{s.NameServerAddr()}, BrokerFilter: true}
	m := join(t, memberKind{usesQueueLock: true}.newDriverWithConfig(t, rmq.New(newTracer(t, "mail"), rmq.WithHistory(known.Load)), c, box.handle), "stock", newOwnershipCheck(h, "stock"))
	for i, texts := range [][]string{{"#1"}, {"#2"}, {"#7~a:b:1", "#7~a:g:1", "#3"}} {
		if _, err := p.SendSync(t.Context(), stampedMessages(h, texts...)...); err != nil {
			t.Fatal(err)
		}
		eventually.True(t, "it is handled", func() bool { n, _ := box.count(); return n > i })
		known.Store(h)
	}
	if got := m.Stats().Skipped; got > 0 {
		t.Errorf("the base group fetched %d coloured messages, want 0", got)
	}
}

// logBuffer is a log.
type logBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (l *logBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.Write(b)
}

func (l *logBuffer) count(what string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.buf.String(), what)
}

func newLoggingTracer(t *testing.T, to *logBuffer) *tracing.Tracer {
	t.Helper()
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	client := sdktest.NewClient(t, sdk.Identity{Service: "mail"}, source, sdk.WithLogger(slog.New(slog.NewTextHandler(to, nil))))
	return tracing.New(client)
}
