package parts

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/benchmarks"
	"github.com/bluegreen-go/bluegreen/internal/registry/balance"
	"github.com/bluegreen-go/bluegreen/internal/registry/route/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// heapBytesInUse returns the number of heap bytes in use.
func heapBytesInUse() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// TestCallerMemoryUse measures the memory of a caller for a thousand channels, and for a thousand services
// with a thousand instances each, without the instances themselves.
func TestCallerMemoryUse(t *testing.T) {
	services := 20
	if benchmarks.InFull() {
		services = 1000
	}
	const replicas = 1000
	before := heapBytesInUse()
	rules := sdk.NewRules(sdk.FromSource, sdk.Index{}, newActiveChannels(1000))
	ofRules := heapBytesInUse() - before
	all := newInstances(replicas)
	before = heapBytesInUse()
	kept := make([]*view.View[*instance], services)
	weighed := make([]*balance.List, 0, 3*services)
	for i := range kept {
		kept[i] = buildView(all, func(_ []*instance, l *balance.List) { weighed = append(weighed, l) })
	}
	each := float64(heapBytesInUse()-before) / float64(services*replicas)
	if each > 512 {
		t.Errorf("%.0f bytes for each instance of a list, want at most 512", each)
	}
	benchmarks.Show(t, "memory", []string{
		"| kept by a caller | |", "|---|--:|",
		fmt.Sprintf("| the rules of 1,000 channels | %.1f MiB |", float64(ofRules)/(1<<20)),
		fmt.Sprintf("| for each instance of each service that it calls | %.0f bytes |", each),
		fmt.Sprintf("| lists of 1,000 services with 1,000 instances each | %.0f MiB |", each*1e6/(1<<20)),
	})
	runtime.KeepAlive(rules)
	runtime.KeepAlive(kept)
	runtime.KeepAlive(weighed)
}

// TestCostOfRuleAndInstanceChanges measures how many changes per second a caller can follow.
func TestCostOfRuleAndInstanceChanges(t *testing.T) {
	rounds := 5
	if benchmarks.InFull() {
		rounds = 31
	}
	e, all := newCallerState(t, 1), newActiveChannels(1000)
	service := newInstances(1000)
	v := buildView(service, func([]*instance, *balance.List) {})
	arms := []benchmarks.Arm{
		newArm("new rules for one channel, and the first pick after the change", func() {
			v.Pick(sdk.NewRules(sdk.FromSource, sdk.Index{}, all[:1]), e.caller, e.request, sdk.Decision{})
		}),
		newArm("new rules for 1,000 channels, and the first pick after the change", func() {
			v.Pick(sdk.NewRules(sdk.FromSource, sdk.Index{}, all), e.caller, e.request, sdk.Decision{})
		}),
		newArm("a new list of 1,000 instances, with weights", func() { buildView(service, func([]*instance, *balance.List) {}) }),
	}
	s := benchmarks.BySide(rounds, 2*time.Millisecond, arms...)
	table := []string{"| change | CPU time | in a second, on one core |", "|---|--:|--:|"}
	for _, a := range arms {
		took := s.Median(a.Name)
		table = append(table, fmt.Sprintf("| %s | %s | %s |", a.Name, benchmarks.Span(took), benchmarks.Rounded(1e9/took)))
	}
	benchmarks.Print(t, "changes", table)
}

// threadCPU returns the CPU time of the calling thread.
func threadCPU() time.Duration {
	const thread = 1 // RUSAGE_THREAD on Linux
	var r syscall.Rusage
	if err := syscall.Getrusage(thread, &r); err != nil {
		return benchmarks.CPU()
	}
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}

// snapshot is a list as readers use it.
type snapshot struct {
	view     *view.View[*instance]
	blueList *balance.List
}

func newSnapshot(all []*instance) *snapshot {
	s := &snapshot{}
	s.view = buildView(all, func(_ []*instance, l *balance.List) { s.blueList = l })
	return s
}

// repeatInBackground calls again a thousand times per second while do runs.
func repeatInBackground(again, do func()) {
	var wg sync.WaitGroup
	end := make(chan struct{})
	wg.Go(func() {
		tick := time.NewTicker(time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-end:
				return
			case <-tick.C:
				again()
			}
		}
	})
	do()
	close(end)
	wg.Wait()
}

// TestListUpdatesDoNotSlowPicks measures selections while the list is replaced a thousand times per
// second. For comparison, it measures them while an unused list is replaced, because two cores of a
// processor always influence each other.
func TestListUpdatesDoNotSlowPicks(t *testing.T) {
	if !benchmarks.InFull() {
		t.Skipf("compares only times; %s=1 measures them", benchmarks.Env)
	}
	const rounds, limit = 61, 1.05
	e, service := newCallerState(t, 1), newInstances(1000)
	var now, other atomic.Pointer[snapshot]
	now.Store(newSnapshot(service))
	pick := func(n int) {
		for range n {
			s := now.Load()
			s.view.Pick(e.rules, e.caller, e.request, sdk.Decision{})
			s.blueList.Pick()
		}
	}
	const quiet, elsewhere, changing = "nothing changes", "another list changes a thousand times a second", "this list changes a thousand times a second"
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	arms := []benchmarks.Arm{
		{Name: quiet, Do: pick},
		{Name: elsewhere, Do: func(n int) { repeatInBackground(func() { other.Store(newSnapshot(service)) }, func() { pick(n) }) }},
		{Name: changing, Do: func(n int) { repeatInBackground(func() { now.Store(newSnapshot(service)) }, func() { pick(n) }) }},
	}
	s := benchmarks.Meter{Rounds: rounds, Slice: 5 * time.Millisecond, CPU: threadCPU}.BySide(arms...)
	if got := s.Ratio(changing, elsewhere); got.IsAbove(limit) {
		t.Errorf("a pick takes %v times as long while its list changes a thousand times a second, want at most %.2f", got, limit)
	}
	table := []string{"| 1,000 instances | CPU time of colour and pick | ratio |", "|---|--:|--:|"}
	for _, a := range arms {
		ratio := "1"
		if a.Name != elsewhere {
			ratio = s.Ratio(a.Name, elsewhere).String()
		}
		table = append(table, fmt.Sprintf("| %s | %s | %s |", a.Name, benchmarks.Span(s.Median(a.Name)), ratio))
	}
	benchmarks.Print(t, "readers", table)
}
