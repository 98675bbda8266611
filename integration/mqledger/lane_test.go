package mqledger_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// testLaneHandlesItsMessagesOnce opens and closes a lane twice, each time with a message that is
// retried. The process of the lane must handle each message exactly once, and nothing may remain on
// the broker.
func testLaneHandlesItsMessagesOnce(t *testing.T, names []string) {
	sub := mq.Subscription{Group: "feature", Topic: "feature"}
	admin, rules := newAdmin(t, names), store.NewMemory()
	operator := store.New(rules, store.WithTimeout(eventually.Limit))
	mustSucceed(t, admin.EnsureTopic(t.Context(), sub.Topic, initialQueueCount))
	mustSucceed(t, admin.EnsureGroup(t.Context(), sub.Group))
	everybody, lane := &deliveryLog{groupsByKey: map[string][]string{}}, &deliveryLog{groupsByKey: map[string][]string{}}
	startProcess(t, names, rules, sdk.Identity{Service: serviceName, Color: sdk.Blue}, everybody.handleMessages, sub)
	startProcess(t, names, rules, sdk.Identity{Service: serviceName, Lane: "f-1"}, lane.handleMessages, sub)
	eventually.True(t, "both processes have reported", func() bool {
		all, err := rules.Agents(t.Context())
		return err == nil && len(all) == 2 && len(all[0].Messages.Consumers)+len(all[1].Messages.Consumers) == 2
	})
	migrator := handover.New(operator, admin, handover.WithTimeout(eventually.Limit), handover.WithPoll(200*time.Millisecond), handover.WithSettle(time.Second))
	p := startProducer(t, names, "lane")
	for round := range 2 {
		_, err := operator.SetLane(t.Context(), "f-1", sdk.Lane{Services: []string{serviceName}})
		mustSucceed(t, err)
		mustSucceed(t, migrator.Lanes(t.Context()))
		eventually.True(t, "the lane's process alone runs its group", func() bool {
			g, err := admin.LookLane(t.Context(), "f-1", sub)
			return err == nil && len(g.Members) == 1 && g.Members[0].Lane == "f-1"
		})
		doc, err := rules.Load(t.Context(), catalog.Migrations)
		mustSucceed(t, err)
		history, err := mq.ParseHistory(doc)
		mustSucceed(t, err)
		lane.mu.Lock()
		delete(lane.groupsByKey, "retry")
		lane.mu.Unlock()
		for i := range 12 {
			m := primitive.NewMessage(sub.Topic, fmt.Appendf(nil, "%d of round %d", i, round))
			if i == 0 {
				m.Body = []byte("retry")
			}
			m.WithProperty(mq.KeyEpoch, history.Stamp("").Property())
			m.WithProperty(tracing.Key, "@f-1#7")
			sendWithRetry(t, p, m)
		}
		mustSucceed(t, operator.CloseLane(t.Context(), "f-1"))
		mustSucceed(t, migrator.Lanes(t.Context()))
		mustSucceed(t, migrator.EndLane(t.Context(), "f-1"))
		// RocketMQ 4 shows a missing offset as 0.
		if g, err := admin.LookLane(t.Context(), "f-1", sub); err != nil || len(g.Missing) != 1 || len(g.Retries) > 0 || g.Queues[0].Next > 0 || !g.Queues[0].Unread && !rocketmq.IsVersion4 {
			t.Errorf("%+v, %v: want nothing left of the lane", g, err)
		}
		if got := lane.handledCount(); got != 11*(round+1)+1 || lane.failedAttempts != round+1 {
			t.Errorf("%d messages were handled and %d failed, want %d and %d", got, lane.failedAttempts, 11*(round+1)+1, round+1)
		}
	}
	for key, got := range lane.groupsByKey {
		if !slices.Equal(got, []string{"feature__lane_f-1"}) {
			t.Errorf("%s was handled by %v, want the lane's group once", key, got)
		}
	}
	if n := everybody.handledCount(); n > 0 {
		t.Errorf("%d messages of the lane were handled by the baseline", n)
	}
}
