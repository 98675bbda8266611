package caller

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common/constant"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/trace"

	"github.com/bluegreen-go/bluegreen/benchmarks"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/rpc"
)

// fullCallBenchmark compares complete triple calls over the loopback interface to a provider without the SDK.
type fullCallBenchmark struct {
	provider  *dubbotest.Node
	scenarios []*scenario
}

// scenario is a service with a number of instances.
type scenario struct {
	instanceCount int
	isTraced      bool
	arms          []benchmarks.Arm // without the SDK, one at a time
}

// Prefixes of the interfaces for complete calls.
var interfacePrefixes = []string{"w1", "w2", "sdkw"}

// newScenarios returns the services. A single one is enough to check that the test works.
func newScenarios() (all []*scenario) {
	if !benchmarks.InFull() {
		return []*scenario{{instanceCount: 100}}
	}
	for _, n := range []int{1, 10, 100, 1000} {
		all = append(all, &scenario{instanceCount: n}, &scenario{instanceCount: n, isTraced: true})
	}
	return all
}

// interfacePrefix returns a different prefix for references with OpenTelemetry.
func (s *scenario) interfacePrefix(p string) string {
	if s.isTraced {
		return p + "t"
	}
	return p
}

// startOrderProvider starts the provider.
func startOrderProvider(t *testing.T) *dubbotest.Node {
	t.Helper()
	var offered []string
	for _, s := range newScenarios() {
		for _, p := range interfacePrefixes {
			offered = append(offered, serviceName(s.interfacePrefix(p), s.instanceCount))
		}
	}
	return dubbotest.Start(t, dubbotest.Config{App: "order", Registry: devstack.RunT(t).Addr(), WithoutSDK: true, Provide: offered})
}

func (s *scenario) newReference(t *testing.T, prefix string, opts ...client.ReferenceOption) *reference {
	if s.isTraced {
		opts = append(opts, client.WithFilter(constant.OTELClientTraceKey))
	}
	return newReference(t, sharedConnProtocolName, s.interfacePrefix(prefix), s.instanceCount, opts...)
}

func newFullCallBenchmark(t *testing.T, order *dubbotest.Node) *fullCallBenchmark {
	t.Helper()
	otel.SetTracerProvider(trace.NewTracerProvider())
	otel.SetTextMapPropagator(propagation.NewCompositeTextMapPropagator(propagation.TraceContext{}, propagation.Baggage{}))
	w := &fullCallBenchmark{order, newScenarios()}
	for _, s := range w.scenarios {
		s.arms = []benchmarks.Arm{newCallArm(t.Context(), t, armWithoutSDK, s.newReference(t, interfacePrefixes[0])), newCallArm(t.Context(), t, armWithoutSDKRepeated, s.newReference(t, interfacePrefixes[1]))}
	}
	return w
}

// withConcurrentCallers returns an arm that distributes its calls over several concurrent callers.
func withConcurrentCallers(a benchmarks.Arm, callers int) benchmarks.Arm {
	return benchmarks.Arm{Name: a.Name, Do: func(n int) {
		var wg sync.WaitGroup
		var left atomic.Int64
		left.Store(int64(n))
		for range callers {
			wg.Go(func() {
				for left.Add(-1) >= 0 {
					a.Do(1)
				}
			})
		}
		wg.Wait()
	}}
}

// compareScenarios measures every scenario. The CPU time includes both processes.
func (w *fullCallBenchmark) compareScenarios(ctx context.Context, t *testing.T) {
	meter := benchmarks.Meter{Rounds: 1, CPU: func() time.Duration { return benchmarks.CPU() + w.provider.Usage().CPU }}
	callers := []int{1}
	if benchmarks.InFull() {
		meter.Rounds, callers = 21, []int{1, 16, 64}
	}
	table := []string{
		"| instances | callers | CPU time of a call, without → with the SDK | ratio | dubbo-go again | allocations |", "|--:|--:|--:|--:|--:|--:|",
	}
	for _, s := range w.scenarios {
		s.arms = append(s.arms, newCallArm(ctx, t, armWithSDKBalancer, s.newReference(t, interfacePrefixes[2], client.WithLoadBalance(rpc.LoadBalancer))))
		for _, k := range callers {
			meter.Slice = max(20, time.Duration(3*k)) * time.Millisecond // enough for several calls of each caller
			side := meter.BySide(withConcurrentCallers(s.arms[0], k), withConcurrentCallers(s.arms[1], k), withConcurrentCallers(s.arms[2], k))
			row := fmt.Sprintf("| %d | %d | %s → %s | %v | %v | %.0f → %.0f |", s.instanceCount, k,
				benchmarks.Span(side.Median(armWithoutSDK)), benchmarks.Span(side.Median(armWithSDKBalancer)),
				side.Ratio(armWithSDKBalancer, armWithoutSDK), side.Ratio(armWithoutSDKRepeated, armWithoutSDK), side.Allocs[armWithoutSDK], side.Allocs[armWithSDKBalancer])
			if k <= 16 && !s.isTraced {
				table = append(table, row)
			}
			t.Logf("%s OpenTelemetry: %t, calls in the same time: %v", row, s.isTraced, side.Speed(armWithSDKBalancer, armWithoutSDK))
			if problem := s.checkCPURatio(side, k); problem != "" && benchmarks.InFull() {
				t.Error(problem)
			}
		}
	}
	benchmarks.Show(t, "whole", table)
}

// checkCPURatio returns an error text if a complete call is slower with the SDK, beyond the noise of the same run.
func (s *scenario) checkCPURatio(side *benchmarks.Side, callers int) string {
	got, most := side.Ratio(armWithSDKBalancer, armWithoutSDK), side.Ratio(armWithoutSDKRepeated, armWithoutSDK).High+0.03
	if s.instanceCount >= 100 { // dubbo-go reads each instance
		most = 1
	}
	if !got.IsAbove(most) {
		return ""
	}
	return fmt.Sprintf("%d instances, %d callers, traced %t: %v times the CPU time of dubbo-go without, want at most %.2f", s.instanceCount, callers, s.isTraced, got, most)
}
