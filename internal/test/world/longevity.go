package world

import (
	"fmt"
	"maps"
	"math"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/test/metertest"
)

// Footprint is what the product holds between two releases.
type Footprint struct {
	HeapBytes                int // estimated from samples at runtime.MemProfileRate
	Goroutines               int
	Series                   int // of the metrics of all processes
	Documents, DocumentBytes int // in Nacos
	WrittenBytes             int // of all versions of documents so far
}

// releaseRepeatedly applies [Story.Repeats] plans, and returns the footprint after each.
func (w *world) releaseRepeatedly() (all []Footprint) {
	var meters []*metertest.Meter
	for i, h := range w.fleet.all() {
		meters = append(meters, &metertest.Meter{})
		w.judge.checkSetup(h.process.Load().Metrics(meters[i]))
	}
	for i := range w.Repeats {
		release := fmt.Sprint("v", 1001+i) // all names have one length
		if !w.command("apply", w.writePlan(release), "--fail-fast") {
			w.judge.breaks(unattended, "release %s has not completed", release)
			return all
		}
		time.Sleep(coolDownTime)
		all = append(all, w.measureFootprint(meters))
	}
	return all
}

func (w *world) measureFootprint(meters []*metertest.Meter) (f Footprint) {
	for _, m := range meters {
		series, err := m.Collect(w.ctx)
		w.judge.checkSetup(err)
		f.Series += len(series)
	}
	// The models must not keep the clients of the commands, which have all ended.
	withLock(&w.operator.mu, func() { w.operator.commands = nil })
	withLock(&w.nacos.mu, func() {
		maps.DeleteFunc(w.nacos.links, func(_ string, l *link) bool { return l.isDead.Load() })
		f.WrittenBytes = w.nacos.writtenBytes
		for _, content := range w.nacos.stored {
			f.Documents, f.DocumentBytes = f.Documents+min(1, len(content)), f.DocumentBytes+len(content)
		}
	})
	f.Goroutines, f.HeapBytes = runtime.NumGoroutine(), productHeap()
	return f
}

// productHeap returns the live bytes that the packages of a service have allocated. The judge's records and the
// commands share the heap with them.
func productHeap() (bytes int) {
	for range 3 { // a profile is up to two cycles old
		runtime.GC()
	}
	n, _ := runtime.MemProfile(nil, false)
	records := make([]runtime.MemProfileRecord, 2*n)
	n, _ = runtime.MemProfile(records, false)
	for _, r := range records[:n] {
		if isAllocatedByService(census.FunctionNames(r.Stack())) {
			size := float64(r.InUseBytes()) / float64(max(1, r.InUseObjects()))
			sampledPart := -math.Expm1(-max(1, size) / float64(runtime.MemProfileRate))
			bytes += int(float64(r.InUseBytes()) / sampledPart)
		}
	}
	return bytes
}

func isAllocatedByService(stack []string) bool {
	const module = "github.com/bluegreen-go/bluegreen"
	stack = slices.DeleteFunc(stack, func(function string) bool { return !strings.HasPrefix(function, module) })
	isCommand := func(function string) bool {
		return strings.HasPrefix(function, module+"/cmd/") || strings.HasPrefix(function, module+"/control/")
	}
	return len(stack) > 0 && !strings.HasPrefix(stack[0], module+"/internal/test/") && !slices.ContainsFunc(stack, isCommand)
}
