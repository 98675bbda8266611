package rmq_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var coloredGroups = []string{"stock__blue", "stock__green"}

// startWithSpareBroker returns a cluster whose first broker has the topic and all groups. The second one is empty.
func startWithSpareBroker(t *testing.T) (s *rocketmq.Server, spare *rocketmq.Broker) {
	t.Helper()
	s = rocketmq.RunT(t, rocketmq.WithBrokers(2), rocketmq.WithoutAutoGroups(), rocketmq.WithoutAutoTopics())
	s.Brokers()[0].CreateTopic("orders", 1)
	s.Brokers()[0].CreateGroup("stock")
	must(t, newAdmin(t, s).Prepare(t.Context(), stockOrders))
	return s, s.Brokers()[1]
}

func TestRepairGroups(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		hasBase                 bool
		refused                 rocketmq.Code
		wantMissing, wantReason string
	}{
		"created":            {hasBase: true},
		"no base group":      {false, 0, "stock stock__blue stock__green", "base group"},
		"no right to create": {true, remoting.ReqUpdateGroup, "stock__blue stock__green", "needs Create on the group"},
		"no right to list":   {true, remoting.ReqGetAllGroups, "stock__blue stock__green", "needs List on Group:*"},
	} {
		t.Run(name, func(t *testing.T) {
			s, spare := startWithSpareBroker(t)
			d := memberKind{}.newDriver(t, s, (&messageRecorder{}).handle)
			if c.refused != 0 {
				s.RefuseRequests(c.refused, -1, rocketmq.NoPermission)
			}
			if got := d.RepairGroups(t.Context(), coloredGroups, false); got != nil {
				t.Errorf("got %v before the broker has the topic, want none", got)
			}
			if spare.CreateTopic("orders", 1); c.hasBase {
				spare.CreateGroup("stock")
			}
			var missing []string
			for _, m := range d.RepairGroups(t.Context(), coloredGroups, false) {
				if missing = append(missing, m.Group); m.Broker != spare.Name() || !strings.Contains(m.Reason, c.wantReason) {
					t.Errorf("got %+v, want %s and %q", m, spare.Name(), c.wantReason)
				}
				spare.CreateGroup(m.Group)
			}
			if got := strings.Join(missing, " "); got != c.wantMissing {
				t.Errorf("got the missing groups %q, want %q", got, c.wantMissing)
			}
			if got := d.RepairGroups(t.Context(), coloredGroups, false); got != nil || !slices.Contains(spare.Groups(), "stock__green") {
				t.Errorf("the broker has %v and lacks %v, want all groups", spare.Groups(), got)
			}
		})
	}
}

// countRequests counts the requests with a code from now on.
func countRequests(s *rocketmq.Server, code rocketmq.Code) *atomic.Int64 {
	var n atomic.Int64
	s.Control(code, func(rocketmq.Request) rocketmq.Verdict {
		n.Add(1)
		return rocketmq.Verdict{}
	})
	return &n
}

func TestRepairChecksGroupsAgainOnlyOnRequest(t *testing.T) {
	t.Parallel()
	s, _ := startWithSpareBroker(t)
	checks := countRequests(s, remoting.ReqPullMessage)
	d := memberKind{}.newDriver(t, s, (&messageRecorder{}).handle)
	for _, mustReread := range []bool{false, false, true, false} {
		d.RepairGroups(t.Context(), coloredGroups, mustReread)
	}
	if got := checks.Load(); got != 2*3 {
		t.Errorf("got %d requests, want 2 for each of the 3 groups", got)
	}
}

// The list of all groups grows with the company.
func TestConsumerReadsNoListOfGroups(t *testing.T) {
	t.Parallel()
	s, _ := startWithSpareBroker(t)
	lists := countRequests(s, remoting.ReqGetAllGroups)
	d := memberKind{}.newDriver(t, s, (&messageRecorder{}).handle)
	for _, groups := range [][]string{nil, coloredGroups} {
		if missing := d.RepairGroups(t.Context(), groups, true); missing != nil {
			t.Errorf("got the missing groups %v, want none", missing)
		}
	}
	for _, group := range []string{"stock", "stock__blue"} {
		leave(t, join(t, d, group, ownsAllMessages))
	}
	if got := lists.Load(); got != 0 {
		t.Errorf("got %d requests for the list, want none", got)
	}
}

// A broker would create the groups at their first use, with default settings.
func TestRepairCopiesSettingsOnABrokerThatCreatesGroups(t *testing.T) {
	t.Parallel()
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1))
	withRetryQueues(t, s, "stock", 4)
	memberKind{}.newDriver(t, s, (&messageRecorder{}).handle).RepairGroups(t.Context(), coloredGroups, false)
	if got := requestBroker(t, s, remoting.ReqGetGroupConfig, map[string]string{"group": "stock__green"}, nil); !strings.Contains(got, `"retryQueueNums":4`) {
		t.Errorf("got %s, want the settings of the base group", got)
	}
}

// A broker without the groups stops only its own messages. They are all handled when the process may create the groups.
func TestBrokerWithoutGroupsDuringARelease(t *testing.T) {
	t.Parallel()
	s, spare := startWithSpareBroker(t)
	var mayCreate atomic.Bool
	s.Control(remoting.ReqUpdateGroup, func(rocketmq.Request) rocketmq.Verdict {
		return rocketmq.Verdict{Refuse: !mayCreate.Load(), Code: rocketmq.NoPermission}
	})
	spare.CreateGroup("stock")
	spare.CreateTopic("orders", 1)
	source, history := newMigratedSource(t, channel("a", 50, "stock"))
	sender, box := newSender(t, s), &messageRecorder{}
	for _, m := range stampedMessages(history, repeatStrings(10, "#7~a:b:17")...) {
		_, err := sender.SendSync(t.Context(), m)
		must(t, err)
	}
	id := sdk.Identity{Service: "stock", Color: sdk.Blue}
	blue := startProcessWithIdentity(t, memberKind{usesQueueLock: true}, s, source, id, box.handle, mq.WithWatchInterval(150*time.Millisecond))
	awaitReady(t, 17, blue)
	hasState := func(handled, missing int) bool {
		states, _ := sdk.ReadSections[inventory.GroupState](new(blue.client.State()), inventory.GroupStateSection)
		for _, s := range states {
			missing -= len(s.Missing)
		}
		n, _ := box.count()
		return n == handled && missing == 0
	}
	eventually.True(t, "the process reads one broker and reports the other", func() bool { return hasState(5, 2) })
	mayCreate.Store(true)
	eventually.True(t, "the process reads both brokers", func() bool { return hasState(10, 0) })
}

func TestBrokerWithoutTimerWheelHasNoTimerMessages(t *testing.T) {
	t.Parallel()
	for remark, wantsError := range map[string]bool{"The timer message store is null": false, "Unknown": true} {
		s := rocketmq.RunT(t)
		s.Control(remoting.ReqGetTimerMetrics, func(rocketmq.Request) rocketmq.Verdict {
			return rocketmq.Verdict{Refuse: true, Code: remoting.CodeSystemError, Remark: remark}
		})
		if err := newAdmin(t, s).Delayed(t.Context(), func(string, *mq.Stamp, int64) {}); (err != nil) != wantsError {
			t.Errorf("%q: got %v, want an error: %t", remark, err, wantsError)
		}
	}
}

func TestDrainedProcessReportsAMissingTopicAtOnce(t *testing.T) {
	t.Parallel()
	source, _ := newMigratedSource(t, channel("a", 0, "stock"))
	id := sdk.Identity{Service: "stock", Color: sdk.Blue}
	blue := startProcessWithIdentity(t, memberKind{}, rocketmq.RunT(t), source, id, (&messageRecorder{}).handle, mq.WithWatchInterval(time.Hour))
	eventually.True(t, "the report has the missing topic", func() bool {
		parts, _ := sdk.ReadSections[inventory.Inventory](new(blue.client.State()), inventory.Section)
		return slices.ContainsFunc(parts, func(in inventory.Inventory) bool { return in.Groups["stock"].Topics["orders"].IsMissing })
	})
}

// A pull of an existing queue would move the position of a group that uses the gRPC protocol, and take away a pending reset.
func TestChecksOfGroupsPullNoQueue(t *testing.T) {
	t.Parallel()
	s, _ := startWithSpareBroker(t)
	s.RefuseRequests(remoting.ReqGetAllGroups, -1, rocketmq.NoPermission)
	var pulls atomic.Int64
	s.Control(remoting.ReqPullMessage, func(r rocketmq.Request) rocketmq.Verdict {
		if pulls.Add(1); r.Fields["queueId"] != "-1" {
			t.Errorf("a check has pulled queue %s for group %s", r.Fields["queueId"], r.Fields["consumerGroup"])
		}
		return rocketmq.Verdict{}
	})
	d := memberKind{}.newDriver(t, s, (&messageRecorder{}).handle)
	got := d.RepairGroups(t.Context(), append([]string{"stock__lane_x"}, coloredGroups...), true)
	if len(got) != 1 || got[0].Group != "stock__lane_x" || pulls.Load() == 0 {
		t.Errorf("got the missing groups %v after %d pulls, want that of the lane", got, pulls.Load())
	}
}
