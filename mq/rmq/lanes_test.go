package rmq_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

const laneGroup = "stock__lane_f-1"

// laneCluster contains the subscription stock with two colours and the lane f-1.
type laneCluster struct {
	t      *testing.T
	kind   memberKind
	broker *rocketmq.Server
	source *sdk.MemorySource

	mu             sync.Mutex
	handlersByBody map[string][]string // process, group and lane of the request for each message
}

func (w *laneCluster) start(id sdk.Identity) process {
	w.t.Helper()
	id.Service = "stock"
	name := cmp.Or(id.Lane, id.Color.String())
	return startProcessWithIdentity(w.t, w.kind, w.broker, w.source, id, func(ctx context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		c, _ := primitive.GetConsumerCtx(ctx)
		w.mu.Lock()
		defer w.mu.Unlock()
		for _, m := range msgs {
			w.handlersByBody[string(m.Body)] = append(w.handlersByBody[string(m.Body)], fmt.Sprintf("%s %s %s", name, c.ConsumerGroup, tracing.FromContext(ctx).Lane()))
		}
		return consumer.ConsumeSuccess, nil
	}, mq.WithWatchInterval(50*time.Millisecond))
}

// members returns the number of members of the lane's group, by process of the lane and other
// processes.
func (w *laneCluster) members() (lane, others int) {
	for _, m := range w.broker.Members(laneGroup) {
		if strings.Contains(m.ClientID, "@bg1-lane.f.1-") {
			lane++
		} else {
			others++
		}
	}
	return lane, others
}

func (w *laneCluster) awaitMembers(what string, lane, others int) {
	w.t.Helper()
	eventually.True(w.t, what, func() bool { l, o := w.members(); return l == lane && o == others })
}

// sendBatch sends 20 messages and waits until they are handled. It checks that one of the processes
// handled each of them, in the given group and in a request of the given lane.
func (w *laneCluster) sendBatch(p sender, name, text string, h *mq.History, processes, group, lane string) {
	w.t.Helper()
	for i := range 20 {
		msg := primitive.NewMessage("orders", fmt.Appendf(nil, "%s %d", name, i))
		msg.WithProperty(tracing.Key, text)
		msg.WithProperty(mq.KeyEpoch, h.Stamp("").Property())
		if _, err := p.SendSync(w.t.Context(), msg); err != nil {
			w.t.Fatal(err)
		}
	}
	eventually.True(w.t, name, func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		for i := range 20 {
			if len(w.handlersByBody[fmt.Sprintf("%s %d", name, i)]) == 0 {
				return false
			}
		}
		return true
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range 20 {
		for _, got := range w.handlersByBody[fmt.Sprintf("%s %d", name, i)] {
			process, where, _ := strings.Cut(got, " ")
			if !slices.Contains(strings.Fields(processes), process) || where != group+" "+lane {
				w.t.Errorf("%s %d was handled by %q, want %s in %q", name, i, got, processes, group+" "+lane)
			}
		}
	}
}

// A lane's process handles the messages of the lane. While there is none, the baseline handles
// them. After the end of the lane, its group and topics are deleted.
func TestLaneProcessHandlesLaneMessages(t *testing.T) {
	forEachMemberKind(t, testLaneProcessHandlesLaneMessages)
}

func testLaneProcessHandlesLaneMessages(t *testing.T, k memberKind) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 4), rocketmq.WithGroup("stock"))
	admin := newAdmin(t, s)
	p := newSender(t, s)
	p.send(t, "@f-1#7~a:b:17", numberedBodies("before", 10)...)
	if err := admin.Prepare(t.Context(), stockOrders); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := admin.PrepareLane(t.Context(), "f-1", stockOrders); err != nil {
			t.Fatal(err)
		}
	}
	source, colored := newMigratedSource(t, channel("a", 50, "stock"))
	allowed, err := colored.WithLanes()
	if err != nil {
		t.Fatal(err)
	}
	open, err := allowed.SetLanes(mq.NewMark(), mq.Entry{Service: "stock", Subscription: stockOrders, Lane: "f-1", By: []string{"f-1"}})
	if err != nil {
		t.Fatal(err)
	}
	putDocument(t, source, catalog.Migrations, open)
	w := &laneCluster{t: t, kind: k, broker: s, source: source, handlersByBody: map[string][]string{}}
	lane := w.start(sdk.Identity{Lane: "f-1"})
	w.awaitMembers("the lane's process runs its group", 1, 0)
	// They start later, and run the groups that have no member.
	blue, green := w.start(sdk.Identity{Color: sdk.Blue}), w.start(sdk.Identity{Color: sdk.Green})
	awaitReady(t, 17, blue, green, lane)
	w.awaitMembers("the lane's process alone runs its group", 1, 0)
	w.sendBatch(p, "lane", "@f-1#7~a:b:17", open, "f-1", laneGroup, "f-1")
	w.sendBatch(p, "blue", "#7~a:b:17", open, "blue", "stock__blue", "")
	w.sendBatch(p, "other lane", "@f-2#7~a:g:17", open, "green", "stock__green", "f-2")
	w.sendBatch(p, "nothing", "#7", open, "blue green", "stock", "")

	if err := lane.client.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
	w.sendBatch(p, "orphaned", "@f-1#7~a:b:17", open, "blue green", laneGroup, "f-1")
	w.awaitMembers("the baseline has taken over", 0, 2)
	lane = w.start(sdk.Identity{Lane: "f-1"})
	w.awaitMembers("the lane is back", 1, 0)
	w.sendBatch(p, "back", "@f-1#7~a:b:17", open, "f-1", laneGroup, "f-1")

	closed, err := open.SetLanes(mq.NewMark())
	if err != nil {
		t.Fatal(err)
	}
	putDocument(t, source, catalog.Migrations, closed)
	w.sendBatch(p, "late", "@f-1#7~a:b:17", open, "f-1", laneGroup, "f-1")
	retired, err := closed.RetireLane("stock", "f-1")
	if err != nil {
		t.Fatal(err)
	}
	putDocument(t, source, catalog.Migrations, retired)
	w.awaitMembers("nobody runs it", 0, 0)
	if g, err := admin.LookLane(t.Context(), "f-1", stockOrders); err != nil || g.Waiting() != 0 {
		t.Errorf("%d messages wait, %v", g.Waiting(), err)
	}
	w.sendBatch(p, "after", "@f-1#7~a:b:17", closed, "blue", "stock__blue", "f-1")
	w.deleteLaneGroup(admin)
}

// deleteLaneGroup deletes the lane's group and checks that nothing remains.
func (w *laneCluster) deleteLaneGroup(admin *rmq.Admin) {
	w.t.Helper()
	for range 2 {
		if err := admin.EndLane(w.t.Context(), "f-1", stockOrders); err != nil {
			w.t.Fatal(err)
		}
	}
	if groups := w.broker.Groups(); slices.Contains(groups, laneGroup) || slices.Contains(w.broker.Topics(), "%RETRY%"+laneGroup) || len(w.broker.Offsets(laneGroup)) > 0 {
		w.t.Errorf("left are groups %q, topics %q, offsets %v", groups, w.broker.Topics(), w.broker.Offsets(laneGroup))
	}
}
