package rpc_test

import (
	"slices"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// callsPerNode returns how many calls each node has received since before, in ascending order.
func callsPerNode(nodes []*dubbotest.Node, before map[*dubbotest.Node]int) (each []int) {
	for _, n := range nodes {
		each = append(each, startedRequests(n)-before[n])
	}
	slices.Sort(each)
	return each
}

// Some cluster strategies make several attempts, or return a result for a failed call. All attempts
// of a request stay on its colour. Each case is a single request, so the nodes of its colour
// receive only its calls.
func TestAttemptsKeepTheirColour(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	const calls = 5
	gateway, orders := startTwoOrderNodesPerColor(t)
	nodes := slices.Concat(orders.Blue, orders.Green)
	for _, c := range []struct {
		cluster string
		plan    string // @fail(n): each node fails the first n calls
		calls   int
		want    [2]int // calls at the two nodes of the colour, ascending; -1: any
		sum     int
		failed  int  // calls that return an error
		waits   bool // another attempt follows after the call has returned
	}{
		// The first reply cancels the other attempt, which may then never arrive. After a failure it goes on.
		{constant.ClusterKeyForking, "@fail(1000)", calls, [2]int{calls, calls}, 2 * calls, calls, false},
		{constant.ClusterKeyAvailable, "", calls, [2]int{0, calls}, calls, 0, false},
		{constant.ClusterKeyFailsafe, "@fail(1000)", calls, [2]int{-1, -1}, calls, 0, false},
		// dubbo-go v3.3.3 makes one more attempt for its clients, whatever "retries" says. This
		// case must be the last one: nothing reports that the second attempt was the last one.
		{constant.ClusterKeyFailback, "@fail(1000)", 1, [2]int{1, 1}, 2, 0, true},
	} {
		t.Run(c.cluster, func(t *testing.T) {
			before := map[*dubbotest.Node]int{}
			for _, n := range nodes {
				before[n] = startedRequests(n)
			}
			got := gateway.CallInOneRequest("x.order@"+c.cluster, c.plan, c.calls, 1)
			if sum(got.Replies) != c.calls-c.failed || sum(got.Errors) != c.failed {
				t.Errorf("replies %v, errors %v; want %d replies and %d errors", got.Replies, got.Errors, c.calls-c.failed, c.failed)
			}
			if f := gateway.State().Channels[0].InFlight; c.waits && f.Blue+f.Green != 1 {
				t.Errorf("%+v in flight while a further attempt is to come, want 1", f)
			}
			var blue, green []int
			eventually.True(t, "all attempts have arrived", func() bool {
				blue, green = callsPerNode(orders.Blue, before), callsPerNode(orders.Green, before)
				return blue[0]+blue[1]+green[0]+green[1] == c.sum
			})
			if blue[1] > 0 && green[1] > 0 {
				t.Errorf("blue got %d, green %d; want one colour", blue, green)
			}
			if each := slices.MaxFunc([][]int{blue, green}, slices.Compare); c.want[0] >= 0 && [2]int(each) != c.want {
				t.Errorf("the nodes of the colour got %d, want %d", each, c.want)
			}
			for _, n := range nodes {
				wantNoMisroutedCalls(t, n)
				wantInFlight(t, n, 0)
			}
			if !c.waits {
				wantInFlight(t, gateway, 0)
			}
		})
	}
}
