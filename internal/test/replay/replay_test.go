package replay

import (
	cryptorand "crypto/rand"
	oldrand "math/rand"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/metrics"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// trace has what a probe has seen.
type trace struct {
	mu     sync.Mutex
	values []any
}

func (tr *trace) add(value any) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.values = append(tr.values, value)
}

// probe shows one source of chance. Its work takes another real time in each run.
type probe struct {
	name     string
	usesSeed bool
	run      func(tr *trace, work func())
}

var probes = []probe{
	{"math/rand", true, func(tr *trace, _ func()) { tr.add(oldrand.Uint64()) }},
	{"math/rand/v2", true, func(tr *trace, _ func()) { tr.add(rand.Uint64()) }},
	{"crypto/rand", true, func(tr *trace, _ func()) { tr.add(cryptorand.Text()) }},
	{"select", true, probeSelect},
	{"timers", true, probeTimers},
	{"map", true, probeMap},
	{"mutex", false, probeMutex},
	{"goroutines", false, probeGoroutines},
}

func probeSelect(tr *trace, _ func()) {
	ready := make(chan struct{})
	close(ready)
	for range 64 {
		select {
		case <-ready:
			tr.add(0)
		case <-ready:
			tr.add(1)
		}
	}
}

func probeTimers(tr *trace, _ func()) {
	var all sync.WaitGroup
	for i := range 32 {
		all.Add(1)
		time.AfterFunc(time.Second, func() { tr.add(i); all.Done() })
	}
	all.Wait()
}

func probeMap(tr *trace, _ func()) {
	byAddress := map[*int]bool{}
	for i := range 100 {
		byAddress[&i] = true
	}
	for i := range byAddress {
		tr.add(*i)
	}
}

// probeMutex lets a goroutine release a mutex and take it again, while another one waits for it.
func probeMutex(tr *trace, work func()) {
	var mu sync.Mutex
	var all sync.WaitGroup
	for i := range 2 {
		all.Go(func() {
			for range 10 {
				mu.Lock()
				tr.add(i)
				runtime.Gosched()
				work()
				mu.Unlock()
			}
		})
	}
	all.Wait()
}

// probeGoroutines lets goroutines start, wake each other, yield and end.
func probeGoroutines(tr *trace, work func()) {
	tokens := make(chan int)
	for i := range 4 {
		go func() {
			work()
			tr.add(i)
			tokens <- i
			work()
			tr.add(i)
		}()
		work()
		tr.add("started")
	}
	for range 4 {
		tr.add(<-tokens)
		work()
		tr.add("received")
		runtime.Gosched()
	}
	synctest.Wait()
}

var garbage atomic.Pointer[[]byte]

// busyWork returns a function that makes a system call and causes a garbage collection, a number of times.
func busyWork(times int) func() {
	return func() {
		for range times {
			_, _ = os.Getwd()
			garbage.Store(new(make([]byte, 4<<20)))
		}
	}
}

// A goroutine that keeps its turn in Gosched would wait for ever in a loop.
func TestGoschedPassesTheTurn(t *testing.T) {
	if !IsOn {
		t.Skip("needs the changed runtime: run make stories")
	}
	Test(t, 1, func(t *testing.T) {
		var hasRun atomic.Bool
		go hasRun.Store(true)
		if runtime.Gosched(); !hasRun.Load() {
			t.Error("got a goroutine that has not run, want it to have had its turn")
		}
	})
}

func TestLiveHeapDoesNotDependOnTheTest(t *testing.T) {
	if !IsOn {
		t.Skip("needs the changed runtime: run make stories")
	}
	liveHeap := func() uint64 {
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		runtime.GC()
		Test(t, 1, func(*testing.T) { metrics.Read(sample) })
		return sample[0].Value.Uint64()
	}
	before, ballast := liveHeap(), make([]byte, 8<<20)
	if after := liveHeap(); after != before {
		t.Errorf("got a live heap of %d bytes, and of %d after an allocation of the test", before, after)
	}
	runtime.KeepAlive(ballast)
}

func TestSeedDecidesEachSourceOfChance(t *testing.T) {
	if !IsOn {
		t.Skip("needs the changed runtime: run make stories")
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, p := range probes {
		t.Run(p.name, func(t *testing.T) {
			traceOf := func(seed uint64, effort int) []any {
				var tr trace
				runtime.GOMAXPROCS(1 + effort%3)
				Test(t, seed, func(*testing.T) { p.run(&tr, busyWork(effort)) })
				return tr.values
			}
			want := traceOf(1, 0)
			for effort := 1; effort <= 5; effort++ {
				if got := traceOf(1, effort); !slices.Equal(got, want) {
					t.Fatalf("got %v and %v for one seed", got, want)
				}
			}
			if p.usesSeed && slices.Equal(traceOf(2, 0), want) {
				t.Errorf("got %v for two seeds", want)
			}
		})
	}
}
