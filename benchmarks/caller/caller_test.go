package caller

import (
	"context"
	"fmt"
	"testing"
	"time"

	"dubbo.apache.org/dubbo-go/v3/client"
	_ "dubbo.apache.org/dubbo-go/v3/imports" // all clusters, balancers, filters and routers, as in most services

	"github.com/dubbogo/gost/log/logger"

	"github.com/bluegreen-go/bluegreen/benchmarks"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// installSDK adds the SDK to this process, which then acts as a gateway for a channel with an active
// release.
func installSDK(t *testing.T) *tracing.Tracer {
	t.Helper()
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 1, State: sdk.Active, Services: []string{"order"},
		Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	})
	if err != nil {
		t.Fatal(err)
	}
	c, err := sdk.NewClient(sdk.Identity{Service: "gateway"}, source, sdk.WithLastGoodFile(""))
	if err != nil {
		t.Fatal(err)
	}
	if err := c.WaitLoaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.State() // from its first report on, a process counts outcomes
	tracer, dir := tracing.New(c), t.TempDir()
	if _, err := rpc.Install(tracer, []rpc.Registry{{Address: devstack.RunT(t).Addr(), CacheDir: dir, LogDir: dir}}); err != nil {
		t.Fatal(err)
	}
	return tracer
}

// Names of the arms. The two arms without the SDK are identical.
const (
	armWithoutSDK         = "dubbo-go"
	armWithoutSDKRepeated = "dubbo-go again"
	armWithSDK            = "with the SDK"
	armWithSDKBalancer    = "with the SDK and its load balancer"
)

// newCallArm returns an arm that makes calls in the request of ctx.
func newCallArm(ctx context.Context, t *testing.T, name string, r *reference) benchmarks.Arm {
	return benchmarks.Arm{Name: name, Do: func(n int) {
		for range n {
			if err := r.call(ctx); err != nil {
				t.Error(err)
			}
		}
	}}
}

// TestCaller compares calls before and after the SDK is added to the process. References that were
// created before do not use the SDK.
func TestCaller(t *testing.T) {
	logger.SetLoggerLevel("error")
	order := startOrderProvider(t)
	registerDubboExtensions(order.Cfg.Port)
	sizes, rounds := []int{1, 100}, 9
	if benchmarks.InFull() {
		sizes, rounds = []int{1, 10, 100, 1000}, 31
	}
	arms := map[int][]benchmarks.Arm{}
	for _, n := range sizes {
		arms[n] = []benchmarks.Arm{newCallArm(t.Context(), t, armWithoutSDK, newReference(t, noopProtocolName, "one", n)), newCallArm(t.Context(), t, armWithoutSDKRepeated, newReference(t, noopProtocolName, "two", n))}
	}
	picks, whole := dubboPickers(), newFullCallBenchmark(t, order)
	tracer := installSDK(t)
	ctx, trail := tracer.Start(t.Context(), nil)
	if trail.Open(tracer.Client().Activity()) {
		defer trail.Close()
	}
	t.Run("call", func(t *testing.T) {
		table := []string{"| instances | | CPU time of a call | allocations | ratio |", "|--:|---|--:|--:|--:|"}
		nanos := map[int]float64{}
		for _, n := range sizes {
			arms[n] = append(arms[n], newCallArm(ctx, t, armWithSDK, newReference(t, noopProtocolName, "sdk1", n)),
				newCallArm(ctx, t, armWithSDKBalancer, newReference(t, noopProtocolName, "sdk2", n, client.WithLoadBalance(rpc.LoadBalancer))))
			s := benchmarks.BySide(rounds, 3*time.Millisecond, arms[n]...)
			table = append(table, s.Rows(fmt.Sprint(n), armWithoutSDK, arms[n]...)...)
			checkCheaperThanPlainDubbo(t, s, n)
			nanos[n] = s.Median(armWithSDKBalancer)
			if benchmarks.InFull() && nanos[n] > maxCPUGrowth*nanos[1] {
				t.Errorf("%.0f ns with %d instances, %.0f ns with one: want about the same", nanos[n], n, nanos[1])
			}
		}
		benchmarks.Show(t, "caller", table)
	})
	t.Run("whole", func(t *testing.T) { whole.compareScenarios(ctx, t) })
	t.Run("pick", func(t *testing.T) { comparePickers(ctx, t, picks) })
}

// maxCPUGrowth limits the time of a call with the SDK's load balancer, in relation to a call with one instance. Work for
// each instance would multiply that time by about a hundred.
const maxCPUGrowth = 10

func checkCheaperThanPlainDubbo(t *testing.T, s *benchmarks.Side, n int) {
	t.Helper()
	for _, name := range []string{armWithSDK, armWithSDKBalancer} {
		if got := s.Ratio(name, armWithoutSDK); benchmarks.InFull() && got.IsAbove(1) {
			t.Errorf("%d instances, %s: %v times the CPU time of dubbo-go without, want at most 1", n, name, got)
		}
		if got, most := s.Allocs[name], s.Allocs[armWithoutSDK]; got > most {
			t.Errorf("%d instances, %s: %.1f allocations a call, want at most the %.1f of dubbo-go without", n, name, got, most)
		}
	}
}
