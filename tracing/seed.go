package tracing

import (
	"context"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// recentTraceSlots limits the traces that a process remembers. They take 32 KiB.
const recentTraceSlots = 4096

// recentTraces remembers the seeds of traces, so that all calls of a trace share one draw. A new trace replaces
// the one in its slot. Its methods may be called concurrently.
type recentTraces struct {
	allocate sync.Once
	slots    *[recentTraceSlots]atomic.Uint64 // the hash of a trace in the upper half, and its seed in the lower half
}

func (r *recentTraces) slotOf(hash sdk.Seed) *atomic.Uint64 {
	r.allocate.Do(func() { r.slots = new([recentTraceSlots]atomic.Uint64) })
	return &r.slots[hash%recentTraceSlots]
}

// newSeed returns the seed for random bits or a hash. It never has the mark of testers, whose requests skip the brake
// and the gate.
func newSeed(bits uint32) sdk.Seed { return sdk.Seed(outcome.UnmarkTester(bits)) }

// seedOf returns the seed for work without decisions, and reports whether earlier work has used the same draw.
// The seed of an unknown trace comes from its hash, on which all processes agree. Without a trace, it is random.
func (r *recentTraces) seedOf(ctx context.Context) (seed sdk.Seed, isRepeated bool) {
	id := trace.SpanContextFromContext(ctx).TraceID()
	if !id.IsValid() {
		return newSeed(rand.Uint32()), false
	}
	hash := sdk.SeedOf(id)
	seed = newSeed(uint32(hash))
	for slot := r.slotOf(hash); ; {
		known := slot.Load()
		if sdk.Seed(known>>32) == hash {
			return sdk.Seed(known), true
		}
		if slot.CompareAndSwap(known, uint64(hash)<<32|uint64(seed)) {
			return seed, false
		}
	}
}

// drawSeed returns a random seed for an HTTP request, because its client can choose the trace ID. Calls that keep
// only the span of the request get the same seed.
func (r *recentTraces) drawSeed(request *http.Request) sdk.Seed {
	return r.drawSeedFor(traceIDOfRequest(request))
}

// drawSeedFor returns a random seed, and makes it that of a trace. id may be invalid.
func (r *recentTraces) drawSeedFor(id trace.TraceID) sdk.Seed {
	seed := newSeed(rand.Uint32())
	if id.IsValid() {
		hash := sdk.SeedOf(id)
		r.slotOf(hash).Store(uint64(hash)<<32 | uint64(seed))
	}
	return seed
}

// traceIDOfRequest returns the trace that an outer middleware has begun, or else the one that an inner middleware
// will continue. The ID is invalid if there is neither.
func traceIDOfRequest(r *http.Request) trace.TraceID {
	id := trace.SpanContextFromContext(r.Context()).TraceID()
	if parents := r.Header["Traceparent"]; !id.IsValid() && len(parents) > 0 {
		_, rest, _ := strings.Cut(parents[0], "-")
		digits, _, _ := strings.Cut(rest, "-")
		id, _ = trace.TraceIDFromHex(digits) // an invalid header has no trace
	}
	return id
}

// isNewDraw reports whether the gate split can count a decision of the trail as an independent sample.
func (t *Trail) isNewDraw(d sdk.Decision) bool { return d.Reason == sdk.ByShare && !t.isRepeatedDraw }
