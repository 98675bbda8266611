package bggrpc

import (
	"context"
	"fmt"
	"testing"
	"time"

	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/endpointsharding"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/resolver"

	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func classOf(color sdk.Color) view.Class { return view.Class{Service: "stock", Color: color} }

// fakeConnection counts its picks.
type fakeConnection struct{ picks int }

func (c *fakeConnection) Pick(balancer.PickInfo) (balancer.PickResult, error) {
	c.picks++
	return balancer.PickResult{}, nil
}

// TestPickAllocatesNothing does not run next to other tests, because their allocations would count.
func TestPickAllocatesNothing(t *testing.T) {
	c := newSerialCluster(t)
	p := processOf(c.start(sdk.Identity{Service: "gateway"}))
	var instances []*instance
	var children []endpointsharding.ChildState
	connections := make([]fakeConnection, 100)
	isEligible := func(i int) bool { return sdk.Colors[i%2] == sdk.Green && i%3 != 0 && i%5 != 0 }
	for i := range connections {
		in := &instance{address: fmt.Sprint(i), class: classOf(sdk.Colors[i%2]), weight: int64(min(1, i%5)), hasAdapter: true}
		state := balancer.State{ConnectivityState: connectivity.Ready, Picker: &connections[i]}
		if i%3 == 0 {
			state.ConnectivityState = connectivity.Connecting
		}
		instances = append(instances, in)
		children = append(children, endpointsharding.ChildState{Endpoint: resolver.Endpoint{Addresses: []resolver.Address{{Addr: in.address}}}, State: state})
	}
	picker := newPicker(p, "stock.grpc", instances, children)
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	call := p.beginCall(ctx, stockTarget, unaryMethod)
	defer call.route.End()
	if n := testing.AllocsPerRun(5000, func() {
		if _, err := picker.Pick(balancer.PickInfo{Ctx: call, FullMethodName: unaryMethod}); err != nil {
			t.Fatal(err)
		}
	}); n != 0 {
		t.Errorf("a pick allocates %v times, want 0", n)
	}
	for i, conn := range connections {
		if conn.picks > 0 != isEligible(i) {
			t.Errorf("instance %d has %d picks; want picks exactly for ready green instances with a weight", i, conn.picks)
		}
	}

	c.publish(func(ch *sdk.Channel) { ch.State = sdk.Idle })
	if n := testing.AllocsPerRun(5000, func() { p.beginCall(ctx, stockTarget, unaryMethod) }); n != 0 {
		t.Errorf("a call outside of a release allocates %v times, want 0", n)
	}
}
