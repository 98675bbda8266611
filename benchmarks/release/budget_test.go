package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/registry/jitter"
	"github.com/bluegreen-go/bluegreen/internal/test/namingmodel"
	"github.com/bluegreen-go/bluegreen/internal/test/regload"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// writeLog records the times of writes.
type writeLog struct {
	mu                                   sync.Mutex
	startTime                            time.Time
	instanceWriteTimes, reportWriteTimes []time.Duration
}

func (r *writeLog) add(times *[]time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	*times = append(*times, time.Since(r.startTime))
}

// takeWriteTimes returns the writes since its last call.
func (r *writeLog) takeWriteTimes() (records, reports []time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	records, reports, r.instanceWriteTimes, r.reportWriteTimes = r.instanceWriteTimes, r.reportWriteTimes, nil, nil
	return records, reports
}

type countingReporter struct {
	sdk.Reporter

	writes *writeLog
}

func (c countingReporter) Report(ctx context.Context, r sdk.Report) error {
	c.writes.add(&c.writes.reportWriteTimes)
	return c.Reporter.Report(ctx, r)
}

// startSimulatedProcesses starts n processes of 50 services. Their registry writes have seeded delays.
func startSimulatedProcesses(t *testing.T, memory *store.Memory, n int) (r *writeLog, services []string) {
	r = &writeLog{startTime: time.Now()}
	server := &namingmodel.Registry{}
	const count = 50
	for i := range count {
		services = append(services, fmt.Sprint("service-", i))
	}
	for i := range n {
		id := sdk.Identity{Service: services[i%count], Color: sdk.Colors[i/count%2], Boot: fmt.Sprint(i)}
		source := struct{ sdk.Source }{memory} // read-only, so that the cleanup writes no goodbyes
		c, err := sdk.NewClient(id, source, sdk.WithLogger(discardLogger), sdk.WithLastGoodFile(""), sdk.WithReporter(countingReporter{memory.Reporter(), r}))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Shutdown(context.Background()) })
		part := rand.New(rand.NewPCG(1, uint64(i))).Float64()
		inner := server.NewClient(nil)
		inner.OnWrite = func(string) { r.add(&r.instanceWriteTimes) }
		naming := registry.Decorate(inner, c, registry.WithJitter(func(limit time.Duration) time.Duration { return time.Duration(part * float64(limit)) }))
		if _, err := naming.RegisterInstance(vo.RegisterInstanceParam{ServiceName: id.Service, Ip: "192.0.2.1", Port: uint64(i + 1), Weight: 1, Enable: true}); err != nil {
			t.Fatal(err)
		}
	}
	return r, services
}

// With default settings, control chooses a delay that keeps the writes of instance records within
// the budget.
func TestRegistryWritesStayWithinBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		processes := soak.Pick(300, 2000)
		ctx, memory := t.Context(), store.NewMemory()
		r, services := startSimulatedProcesses(t, memory, processes)
		s := store.New(memory)
		if _, err := s.Create(ctx, channelName, services); err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Second) // all processes report
		r.takeWriteTimes()
		const budget = jitter.WritesPerSecond
		step := func(name string) func(any, error) {
			return func(_ any, err error) {
				t.Helper()
				if err != nil {
					t.Fatalf("%s: %v", name, err)
				}
				records, reports := r.takeWriteTimes()
				peak := regload.Peak(records, time.Second)
				t.Logf("%s: %d records, at most %d in 1 s; %d reports, at most %d in 1 s", name, len(records), peak, len(reports), regload.Peak(reports, time.Second))
				if len(records) < processes/2 || peak > budget {
					t.Errorf("%s: got %d writes and %d in 1 s, want at least %d and at most %d in 1 s", name, len(records), peak, processes/2, budget)
				}
			}
		}
		step("first activation")(s.Activate(ctx, channelName, sdk.Release{ID: "r1", Stable: sdk.Green}))
		step("share 3:1")(s.Share(ctx, channelName, sdk.PerColor[int]{Blue: 3, Green: 1}))
		step("share 1:3")(s.Share(ctx, channelName, sdk.PerColor[int]{Blue: 1, Green: 3}))
		if soak.On() {
			step("close")(s.Close(ctx, channelName, sdk.Blue))
			step("open")(s.Open(ctx, channelName, sdk.Blue))
			step("share 1:9")(s.Share(ctx, channelName, sdk.PerColor[int]{Blue: 1, Green: 9}))
			step("finish")(s.Finish(ctx, channelName))
		}
	})
}
