package benchmarks

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) {
	dubbotest.Main()
	consumerMain()
	goleak.VerifyTestMain(m,
		// Ignore goroutines that dubbo-go, nacos-sdk-go and rocketmq-client-go start when they are
		// linked.
		goleak.IgnoreCurrent(),
		goleak.IgnoreAnyFunction("github.com/apache/rocketmq-client-go/v2/primitive.WithRecover"), // of a closed producer, for some time
	)
}

// envResultsFile is the environment variable with the path of a file for the raw results.
const envResultsFile = "BLUEGREEN_BENCH_JSON"

// allocationBudgets is the maximum number of allocations that an arm may add to a call. In the caller, the SDK
// saves at least as many allocations of dubbo-go as it adds. In the provider, dubbo-go needs 10 for any further
// attachment. The start of a request needs some in addition to those of its calls.
var allocationBudgets = map[string]struct{ caller, provider float64 }{
	Idle:    {-8, 0},
	Carried: {-2, 11},
	Root:    {0, 12},
}

const roundingTolerance = 0.5

// maxAttempts is how often an arm may exceed its budget before the test fails.
const maxAttempts = 4

// callVariant is a caller and its provider, in separate processes, with the way in which it calls.
type callVariant struct {
	name              string
	caller, provider  *dubbotest.Node
	iface             string
	usesSingleRequest bool // all calls belong to one request
}

// startCallerAndProvider starts a provider and a caller. The names have the same length in all arms.
func startCallerAndProvider(t testing.TB, dev *devstack.Server, iface, group string) (caller, provider *dubbotest.Node) {
	cfg := dubbotest.Config{Registry: dev.Addr(), RulesGroup: group, WithoutSDK: group == "", Version: "v1"}
	p, c := cfg, cfg
	p.App, p.Color, p.Provide = "order", "blue", []string{iface}
	c.App, c.Consume = "gateway", []string{iface}
	provider = dubbotest.Start(t, p)
	return dubbotest.Start(t, c), provider
}

// publishRules writes the rules of a group to the devstack.
func publishRules(t testing.TB, dev *devstack.Server, group string, channels ...*sdk.Channel) {
	t.Helper()
	zero := sdk.Duration(0)
	index := &sdk.Index{APIVersion: sdk.APIVersion, Revision: 1, Channels: map[string]int64{}}
	index.Settings.JitterMax = &zero
	put := func(dataID string, doc interface{ Document() (string, error) }) {
		text, err := doc.Document()
		if err == nil {
			err = dev.Publish(group, dataID, text)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, ch := range channels {
		index.Channels[ch.Name] = ch.Revision
		put(sdk.ChannelDataID(ch.Name), ch)
	}
	put(catalog.Index, index)
}

const (
	idleRulesGroup   = "BG_IDLE"
	activeRulesGroup = "BG_BUSY"
)

// startVariants starts all processes and waits until every caller gets answers.
func startVariants(t testing.TB) []callVariant {
	dev := devstack.RunT(t)
	publishRules(t, dev, idleRulesGroup)
	publishRules(t, dev, activeRulesGroup, &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 1, State: sdk.Active, Services: []string{"order"},
		Share: sdk.PerColor[int]{Blue: 1}, Stage: sdk.PerColor[sdk.Stage]{Blue: sdk.Full}, WhenEmpty: sdk.UseOther,
	})
	var arms []callVariant
	for _, a := range []struct{ name, iface, group string }{
		{Plain, "bench.EchoA", ""}, {Again, "bench.EchoB", ""}, {Idle, "bench.EchoC", idleRulesGroup}, {Carried, "bench.EchoD", activeRulesGroup},
	} {
		caller, provider := startCallerAndProvider(t, dev, a.iface, a.group)
		arms = append(arms, callVariant{a.name, caller, provider, a.iface, a.name == Carried})
	}
	last := arms[len(arms)-1]
	last.name, last.usesSingleRequest = Root, false
	arms = append(arms, last)
	for _, a := range arms {
		a.warmUp(t)
	}
	return arms
}

// warmUpCalls is the number of calls that fill the pools of dubbo-go and the counters of the SDK
// before a measurement.
const warmUpCalls = 300

func (a *callVariant) warmUp(t testing.TB) {
	t.Helper()
	eventually.NoError(t, a.name+" gets answers", func() error {
		if r := a.caller.Call(a.iface, "", 1, 1); len(r.Errors) > 0 {
			return fmt.Errorf("the call failed: %v", r.Errors)
		}
		if a.name == Carried && a.caller.State().Channels[0].Converged != 1 {
			return errors.New("the caller has not converged")
		}
		return nil
	})
	a.measure(warmUpCalls)
}

// callsPerChunk is the number of calls in one measurement. Background work, such as reports and heartbeats,
// can only add allocations, so the chunk with the fewest counts.
const callsPerChunk = 25

// measure makes the calls, rounded up to whole chunks.
func (a *callVariant) measure(calls int) Sample {
	var callerAllocs, providerAllocs, callerBytes, providerBytes, took []float64
	var cpu time.Duration
	for done := 0; done < calls; done += callsPerChunk {
		before := a.provider.Usage()
		load := a.caller.Load(a.iface, callsPerChunk, a.usesSingleRequest)
		p := a.provider.Usage().Sub(before)
		cpu += load.Usage.CPU + p.CPU
		callerAllocs = append(callerAllocs, float64(load.Usage.Mallocs)/callsPerChunk)
		providerAllocs = append(providerAllocs, float64(p.Mallocs)/callsPerChunk)
		callerBytes = append(callerBytes, float64(load.Usage.Bytes)/callsPerChunk)
		providerBytes = append(providerBytes, float64(p.Bytes)/callsPerChunk)
		took = append(took, toMicroseconds(load.P50))
	}
	median := func(sample []float64) float64 { return MedianOf(sample).Median }
	return Sample{
		CallerAllocs: slices.Min(callerAllocs), ProviderAllocs: slices.Min(providerAllocs),
		CallerBytes: slices.Min(callerBytes), ProviderBytes: slices.Min(providerBytes),
		CPUMicros: toMicroseconds(cpu) / float64(len(took)*callsPerChunk), P50Micros: median(took),
	}
}

func toMicroseconds(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }

// measureVariants measures every arm in every round. The order rotates, so that no arm is always the first
// after a pause.
func measureVariants(arms []callVariant, rounds, calls int) *Report {
	r := &Report{Go: runtime.Version(), CPUs: runtime.NumCPU(), Calls: calls, Rounds: map[string][]Sample{}}
	for _, a := range arms {
		r.Arms = append(r.Arms, a.name)
	}
	for round := range rounds {
		for i := range arms {
			a := &arms[(round+i)%len(arms)]
			r.Rounds[a.name] = append(r.Rounds[a.name], a.measure(calls))
		}
	}
	return r
}

// TestCallCost checks the budgets for whole calls: allocations always, and ratios only with
// BLUEGREEN_BENCH.
func TestCallCost(t *testing.T) {
	withRatios := InFull()
	rounds, calls := 3, 500
	if withRatios {
		rounds, calls = 15, 500
	}
	// Two processes of the same arm can permanently differ by one allocation per call. If an arm
	// exceeds its budget, all processes are therefore started again.
	var r *Report
	for range maxAttempts {
		t.Run("processes", func(t *testing.T) { r = measureVariants(startVariants(t), rounds, calls) })
		if t.Failed() || len(r.budgetViolations()) == 0 {
			break
		}
		t.Logf("starting again: %v", r.budgetViolations())
	}
	if r == nil {
		t.FailNow()
	}
	for _, problem := range r.budgetViolations() {
		t.Error(problem)
	}
	checkRatios(t, r, withRatios)
	Show(t, "ends", r.Table())
	writeRawResults(t, r)
}

// budgetViolations lists the arms that exceed their budget.
func (r *Report) budgetViolations() (problems []string) {
	for _, arm := range []string{Idle, Carried, Root} {
		most := allocationBudgets[arm]
		caller, provider := r.AddedAtLeast(arm, callerAllocs), r.AddedAtLeast(arm, providerAllocs)
		if caller >= most.caller+roundingTolerance {
			problems = append(problems, fmt.Sprintf("%s: %.1f allocations added in the caller, want at most %.0f", arm, caller, most.caller))
		}
		if provider >= most.provider+roundingTolerance {
			problems = append(problems, fmt.Sprintf("%s: %.1f allocations added in the provider, want at most %.0f", arm, provider, most.provider))
		}
	}
	return problems
}

func checkRatios(t *testing.T, r *Report, gate bool) {
	for _, arm := range []string{Idle, Carried, Root} {
		for what, field := range map[string]func(Sample) float64{"CPU time": cpuMicros, "p50": p50Micros} {
			verdict, ok := r.compareWithNoise(arm, what, field)
			r.Verdicts = append(r.Verdicts, verdict)
			if gate && !ok {
				t.Error(verdict)
			} else {
				t.Log(verdict)
			}
		}
	}
}

func writeRawResults(t *testing.T, r *Report) {
	t.Helper()
	path := os.Getenv(envResultsFile)
	if path == "" {
		return
	}
	raw, err := json.MarshalIndent(r, "", " ")
	if err == nil {
		err = os.WriteFile(path, append(raw, '\n'), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// BenchmarkCall gives a quick result for a single arm. Use TestCallCost to compare arms.
func BenchmarkCall(b *testing.B) {
	for _, a := range startVariants(b) {
		b.Run(a.name, func(b *testing.B) {
			s := a.measure(b.N)
			b.ReportMetric(s.CallerAllocs, "caller-allocs/op")
			b.ReportMetric(s.ProviderAllocs, "provider-allocs/op")
			b.ReportMetric(s.CPUMicros*1000, "cpu-ns/op")
			b.ReportMetric(s.P50Micros*1000, "p50-ns/op")
		})
	}
}
