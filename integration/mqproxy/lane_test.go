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
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// feature is the subscription of the lane.
var feature = mq.Subscription{Group: "proxy-feature", Topic: "proxy-feature"}

// arrivals records the process, group and lane in which each message was handled.
type arrivals struct {
	mu sync.Mutex
	of map[string][]string
}

func (a *arrivals) of20(name string) (places []string, all bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i := range 20 {
		at := a.of[fmt.Sprint(name, i)]
		if len(at) == 0 {
			return nil, false
		}
		places = append(places, at...)
	}
	slices.Sort(places)
	return slices.Compact(places), true
}

// testLane checks that the process of a lane handles the messages of the lane, and that the
// baseline handles them while this process is stopped.
func testLane(t *testing.T, s *rocketmq.Server) {
	prepare(t, s, feature)
	admin, err := rmq.NewAdmin([]string{s.NameServer().Addr()}, primitive.Credentials{})
	do(t, err)
	defer admin.Close()
	do(t, admin.PrepareLane(t.Context(), "f-1", feature))
	history := laneHistory(t)
	source, err := sdk.NewMemorySource()
	do(t, err)
	text, err := history.Document()
	do(t, err)
	source.Put(mq.DataID, text)

	got := &arrivals{of: map[string][]string{}}
	_, both := s.Proxy()
	run := func(name string, id sdk.Identity) (*sdk.Client, *mq.Runner) {
		id.Service = service
		client := newClient(t, id, source)
		follower := mq.Follow(client)
		d, err := rmq5.New(tracing.New(client), rmq5.WithHistory(follower.History)).Driver(rmq5.Config{Group: feature.Group, Endpoint: both, BrokerFilter: true})
		do(t, err)
		do(t, d.Subscribe(feature.Topic, nil, func(ctx context.Context, msg *v2.Message) error {
			got.mu.Lock()
			defer got.mu.Unlock()
			key := string(msg.GetBody())
			got.of[key] = append(got.of[key], fmt.Sprintf("%s in %s, lane %q", name, rmq5.GroupOf(ctx), tracing.FromContext(ctx).Lane()))
			return nil
		}))
		r, err := d.Run(follower, mq.WithWatchInterval(200*time.Millisecond))
		do(t, err)
		return client, r
	}
	lane, ofLane := run("f-1", sdk.Identity{Lane: "f-1"})
	eventually.True(t, "the lane's process runs its group", func() bool { return runs(ofLane) })
	// Start it later, because it handles the messages of lanes without a member.
	_, baseline := run("baseline", sdk.Identity{})
	do(t, baseline.Ready(t.Context()))
	p := startProducer(t, s, feature.Topic)
	batch := func(name, text, want string) {
		t.Helper()
		for i := range 20 {
			msg := &golang.Message{Topic: feature.Topic, Body: fmt.Append(nil, name, i)}
			msg.AddProperty(mq.KeyEpoch, history.Stamp("").Property())
			msg.AddProperty(tracing.Key, text)
			_, err := p.Send(t.Context(), msg)
			do(t, err)
		}
		eventually.True(t, name+" is handled", func() bool { _, all := got.of20(name); return all })
		if places, _ := got.of20(name); !slices.Equal(places, []string{want}) {
			t.Errorf("%s was handled by %q, want %s", name, places, want)
		}
	}
	if runs(baseline) {
		t.Error("the baseline runs the lane's group as well")
	}
	batch("of the lane ", "@f-1#7", `f-1 in proxy-feature__lane_f-1, lane "f-1"`)
	batch("of none ", "#7", `baseline in proxy-feature, lane ""`)
	do(t, lane.Shutdown(context.Background()))
	eventually.True(t, "the baseline runs it", func() bool { return runs(baseline) })
	batch("orphaned ", "@f-1#7", `baseline in proxy-feature__lane_f-1, lane "f-1"`)
}

// laneHistory returns a history in which the lane f-1 has a separate group.
func laneHistory(t *testing.T) *mq.History {
	t.Helper()
	none, err := mq.ParseHistory("")
	do(t, err)
	allowed, err := none.WithLanes()
	do(t, err)
	open, err := allowed.SetLanes(mq.NewMark(), mq.Entry{Service: service, Subscription: feature, Lane: "f-1", By: []string{"f-1"}})
	do(t, err)
	return open
}

// runs reports whether a process is a member of the lane's group.
func runs(r *mq.Runner) bool {
	return slices.ContainsFunc(r.Status().Groups, func(g mq.GroupStatus) bool { return g.Lane == "f-1" && g.Joined })
}
