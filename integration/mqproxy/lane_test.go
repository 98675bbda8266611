package mqproxy_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	golang "github.com/apache/rocketmq-clients/golang/v5"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// laneSubscription is the subscription of the lane.
var laneSubscription = mq.Subscription{Group: "proxy-feature", Topic: "proxy-feature"}

// deliveryLog records the process, group and lane in which each message was handled.
type deliveryLog struct {
	mu             sync.Mutex
	consumersByKey map[string][]string
}

func (a *deliveryLog) consumersOfBatch(name string) (places []string, all bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i := range 20 {
		at := a.consumersByKey[fmt.Sprint(name, i)]
		if len(at) == 0 {
			return nil, false
		}
		places = append(places, at...)
	}
	slices.Sort(places)
	return slices.Compact(places), true
}

// testLaneFallsBackToBaseline checks that the process of a lane handles the messages of the lane,
// and that the baseline handles them while this process is stopped.
func testLaneFallsBackToBaseline(t *testing.T, s *rocketmq.Server) {
	createTopicAndGroups(t, s, laneSubscription)
	admin, err := rmq.NewAdmin([]string{s.NameServer().Addr()}, primitive.Credentials{})
	mustSucceed(t, err)
	defer admin.Close()
	mustSucceed(t, admin.PrepareLane(t.Context(), "f-1", laneSubscription))
	history := newLaneHistory(t)
	source, err := sdk.NewMemorySource()
	mustSucceed(t, err)
	text, err := history.Document()
	mustSucceed(t, err)
	source.Put(catalog.Migrations, text)

	got := &deliveryLog{consumersByKey: map[string][]string{}}
	_, both := s.Proxy()
	run := func(name string, id sdk.Identity) (*sdk.Client, *mq.Runner) {
		id.Service = serviceName
		client := newClient(t, id, source)
		follower := mq.Follow(client)
		d, err := rmq5.New(tracing.New(client), rmq5.WithHistory(follower.History)).Driver(rmq5.Config{Group: laneSubscription.Group, Endpoint: both, BrokerFilter: true})
		mustSucceed(t, err)
		mustSucceed(t, d.Subscribe(laneSubscription.Topic, nil, func(ctx context.Context, msg *v2.Message) error {
			got.mu.Lock()
			defer got.mu.Unlock()
			key := string(msg.GetBody())
			got.consumersByKey[key] = append(got.consumersByKey[key], fmt.Sprintf("%s in %s, lane %q", name, rmq5.GroupOf(ctx), tracing.FromContext(ctx).Lane()))
			return nil
		}))
		r, err := d.Run(follower, mq.WithWatchInterval(200*time.Millisecond))
		mustSucceed(t, err)
		return client, r
	}
	lane, ofLane := run("f-1", sdk.Identity{Lane: "f-1"})
	eventually.True(t, "the lane's process runs its group", func() bool { return isLaneGroupMember(ofLane) })
	// Start it later, because it handles the messages of lanes without a member.
	_, baseline := run("baseline", sdk.Identity{})
	mustSucceed(t, baseline.Ready(t.Context()))
	p := startProducer(t, s, laneSubscription.Topic)
	batch := func(name, text, want string) {
		t.Helper()
		for i := range 20 {
			msg := &golang.Message{Topic: laneSubscription.Topic, Body: fmt.Append(nil, name, i)}
			msg.AddProperty(mq.KeyEpoch, history.Stamp("").Property())
			msg.AddProperty(tracing.Key, text)
			_, err := p.Send(t.Context(), msg)
			mustSucceed(t, err)
		}
		eventually.True(t, name+" is handled", func() bool { _, all := got.consumersOfBatch(name); return all })
		if places, _ := got.consumersOfBatch(name); !slices.Equal(places, []string{want}) {
			t.Errorf("%s was handled by %q, want %s", name, places, want)
		}
	}
	if isLaneGroupMember(baseline) {
		t.Error("the baseline runs the lane's group as well")
	}
	batch("of the lane ", "@f-1#7", `f-1 in proxy-feature__lane_f-1, lane "f-1"`)
	batch("of none ", "#7", `baseline in proxy-feature, lane ""`)
	mustSucceed(t, lane.Shutdown(context.Background()))
	eventually.True(t, "the baseline runs it", func() bool { return isLaneGroupMember(baseline) })
	batch("orphaned ", "@f-1#7", `baseline in proxy-feature__lane_f-1, lane "f-1"`)
}

// newLaneHistory returns a history in which the lane f-1 has a separate group.
func newLaneHistory(t *testing.T) *mq.History {
	t.Helper()
	none, err := mq.ParseHistory("")
	mustSucceed(t, err)
	allowed, err := none.WithLanes()
	mustSucceed(t, err)
	open, err := allowed.SetLanes(mq.NewMark(), mq.Entry{Service: serviceName, Subscription: laneSubscription, Lane: "f-1", By: []string{"f-1"}})
	mustSucceed(t, err)
	return open
}

// isLaneGroupMember reports whether a process is a member of the lane's group.
func isLaneGroupMember(r *mq.Runner) bool {
	return slices.ContainsFunc(r.Status().Groups, func(g mq.GroupStatus) bool { return g.Lane == "f-1" && g.Joined })
}
