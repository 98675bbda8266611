package lanes

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/polarismesh/polaris-go/pkg/config"
	"github.com/polarismesh/polaris-go/pkg/log"
	"github.com/polarismesh/polaris-go/pkg/model"
	"github.com/polarismesh/polaris-go/pkg/model/local"
	"github.com/polarismesh/polaris-go/pkg/model/pb"
	"github.com/polarismesh/polaris-go/pkg/plugin"
	"github.com/polarismesh/polaris-go/pkg/plugin/servicerouter"
	polarissdk "github.com/polarismesh/polaris-go/pkg/sdk"
	"github.com/polarismesh/polaris-go/plugin/servicerouter/lane"
	apimodel "github.com/polarismesh/specification/source/go/api/v1/model"
	"github.com/polarismesh/specification/source/go/api/v1/service_manage"
	"github.com/polarismesh/specification/source/go/api/v1/traffic_manage"
	"go.uber.org/goleak"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/polarismesh/polaris-go/pkg/clock.(*clockImpl).updateTime"))
}

const (
	laneCount = 100
	namespace = "default"
)

// userOfLane returns the user to which a lane applies. Only the last lane applies to ann.
func userOfLane(lane int) string {
	if lane == laneCount-1 {
		return "ann"
	}
	return fmt.Sprintf("user-%d", lane)
}

// routeFunc routes a number of requests of ann and returns how many reach the last lane. It includes
// the complete evaluation: the attributes are set again for each request, as in a server.
type routeFunc func(requests int) (hits int)

func newSDKRouter() routeFunc {
	ix := sdk.Index{Lanes: map[string]sdk.Lane{}}
	for i := range laneCount {
		ix.Lanes[fmt.Sprintf("lane-%02d", i)] = sdk.Lane{Services: []string{"order"}, When: []condition.Condition{
			{Attribute: "country", In: []string{"cn", "de"}}, {Attribute: "user", In: []string{userOfLane(i)}},
		}}
	}
	all := sdk.NewRules(sdk.FromSource, ix, nil)
	return func(requests int) (hits int) {
		for range requests {
			country, who := "de", "ann"
			attributes := func(name string) (string, bool) {
				switch name {
				case "country":
					return country, true
				case "user":
					return who, true
				}
				return "", false
			}
			lane, _ := all.EnterLane(sdk.Caller{}, sdk.Request{Attributes: attributes, Now: time.Now})
			if serving, _ := all.ServingLane(lane, "order", func(lane string) bool { return lane == "lane-99" }); serving == "lane-99" {
				hits++
			}
		}
		return hits
	}
}

// laneRules contains the rules in the format of polaris-go.
type laneRules struct {
	model.ServiceRule

	value *pb.LaneWrapper
}

func (r laneRules) GetValue() any { return r.value }

// disabledLogger prevents log messages of polaris-go during a request.
type disabledLogger struct{ log.Logger }

func (disabledLogger) IsLevelEnabled(int) bool { return false }

// headerCondition returns a condition for a header.
func headerCondition(key, value string, how apimodel.MatchString_MatchStringType) *traffic_manage.SourceMatch {
	return &traffic_manage.SourceMatch{
		Type: traffic_manage.SourceMatch_HEADER, Key: key,
		Value: &apimodel.MatchString{Type: how, Value: wrapperspb.String(value)},
	}
}

// newPolarisLaneRules returns the same lanes for polaris-go.
func newPolarisLaneRules(t testing.TB) laneRules {
	t.Helper()
	gateway, err := anypb.New(&traffic_manage.ServiceSelector{Namespace: namespace, Service: "gateway"})
	if err != nil {
		t.Fatal(err)
	}
	group := &traffic_manage.LaneGroup{
		Name: "shop", Entries: []*traffic_manage.TrafficEntry{{Type: "polarismesh.cn/service", Selector: gateway}},
		Destinations: []*traffic_manage.DestinationGroup{{Namespace: namespace, Service: "order"}},
	}
	for i := range laneCount {
		group.Rules = append(group.Rules, &traffic_manage.LaneRule{
			Name: fmt.Sprintf("rule-%d", i), GroupName: group.Name, Enable: true, Priority: uint32(i), DefaultLabelValue: fmt.Sprintf("lane-%02d", i),
			TrafficMatchRule: &traffic_manage.TrafficMatchRule{MatchMode: traffic_manage.TrafficMatchRule_AND, Arguments: []*traffic_manage.SourceMatch{
				headerCondition("country", "cn,de", apimodel.MatchString_IN), headerCondition("user", userOfLane(i), apimodel.MatchString_EXACT),
			}},
		})
	}
	return laneRules{value: &pb.LaneWrapper{LaneGroups: []*traffic_manage.LaneGroup{group}}}
}

// newPolarisRouter returns the lane router of polaris-go, with one instance in the last lane and one without
// a lane.
func newPolarisRouter(t testing.TB) routeFunc {
	t.Helper()
	log.SetRouteLogger(disabledLogger{})
	router := &lane.LaneRouter{}
	values := polarissdk.NewValueContext()
	if err := router.Init(&plugin.InitContext{Config: config.NewDefaultConfiguration([]string{"127.0.0.1:1"}), ValueCtx: values}); err != nil {
		t.Fatal(err)
	}
	order := model.ServiceInfo{Namespace: namespace, Service: "order"}
	instance := func(id string, metadata map[string]string) model.Instance {
		return pb.NewInstanceInProto(&service_manage.Instance{
			Id: wrapperspb.String(id), Host: wrapperspb.String("127.0.0.1"), Port: wrapperspb.UInt32(1), Weight: wrapperspb.UInt32(100),
			Healthy: wrapperspb.Bool(true), Metadata: metadata,
		}, &model.ServiceKey{Namespace: namespace, Service: "order"}, local.NewInstanceLocalValue())
	}
	clusters := model.NewServiceClusters(model.NewDefaultServiceInstances(order, []model.Instance{
		instance("base", nil), instance("laned", map[string]string{"lane": "lane-99"}),
	}))
	of := newPolarisLaneRules(t)
	return func(requests int) (hits int) {
		for range requests {
			info := &servicerouter.RouteInfo{
				SourceService: &model.ServiceInfo{Namespace: namespace, Service: "gateway", Metadata: map[string]string{
					model.LabelKeyHeader + "country": "de", model.LabelKeyHeader + "user": "ann",
				}},
				DestService: &order, DestLaneRule: of,
			}
			result, err := router.GetFilteredInstances(info, clusters, model.NewCluster(clusters, nil))
			if err == nil && result.OutputCluster.GetClusterValue().GetInstancesSet(false, true).Count() == 1 {
				hits++
			}
		}
		return hits
	}
}

// TestRoutingCostWithHundredLanes checks that a request finds the last of a hundred lanes in at most a fiftieth of
// the time that the lane router of polaris-go needs for the same lanes. Without BLUEGREEN_BENCH, it
// checks only allocations and results.
func TestRoutingCostWithHundredLanes(t *testing.T) {
	ours := newSDKRouter()
	if n := testing.AllocsPerRun(10, func() { ours(10) }); n != 0 {
		t.Errorf("%.1f allocations in ten requests, want 0", n)
	}
	rounds, requests := 5, 20
	inFull := os.Getenv("BLUEGREEN_BENCH") != ""
	if inFull {
		rounds, requests = 41, 200
	}
	arms := []struct {
		name string
		run  routeFunc
		n    int
		took float64 // nanoseconds per request in this round
	}{{name: "bluegreen", run: ours, n: 100 * requests}, {name: "polaris-go", run: newPolarisRouter(t), n: requests}}
	var times []float64
	for round := range rounds {
		for i := range arms {
			a := &arms[(round+i)%len(arms)]
			began := time.Now()
			if hits := a.run(a.n); hits != a.n {
				t.Fatalf("%s: %d of %d requests come to the lane", a.name, hits, a.n)
			}
			a.took = float64(time.Since(began).Nanoseconds()) / float64(a.n)
		}
		times = append(times, arms[1].took/arms[0].took)
	}
	slices.Sort(times)
	t.Logf("polaris-go takes %.0f times as long, of %d rounds from %.0f to %.0f; in the last one %.0f ns and %.0f ns",
		times[rounds/2], rounds, times[0], times[rounds-1], arms[1].took, arms[0].took)
	if inFull && times[rounds/2] < 50 {
		t.Error("want at least 50")
	}
}
