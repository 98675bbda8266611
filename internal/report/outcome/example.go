package outcome

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// MaxExamples is the number of examples of one operation with one result.
	MaxExamples = 3
	// maxExampleSets limits the pairs of an operation and a result in an [examplePool].
	maxExampleSets = 256
	// examplesPerInterval limits the new examples of an [examplePool] in one report interval, and so the log lines.
	examplesPerInterval = 12
)

// TraceState says where people can look up the ID of an [Example]. A higher one is more useful. The numbers are
// part of the report's format.
type TraceState uint8

// The states of a trace.
const (
	Untraced  TraceState = iota // the ID is random, and only the log of the process has it
	Unsampled                   // the logs of all services may have the trace ID
	Sampled                     // the tracing backend has the trace too
)

// Trace identifies a request. The zero Trace is that of a request without tracing.
type Trace struct {
	ID    [16]byte
	State TraceState
}

// String returns the ID as OpenTelemetry writes it.
func (t Trace) String() string { return hex.EncodeToString(t.ID[:]) }

// Example is one request with a bad result. The log of its process has a line with its ID.
type Example struct {
	Trace Trace
	At    time.Time
}

// CompareExamples sorts the most useful examples first: the sampled ones, and among them the newest.
func CompareExamples(a, b Example) int {
	return cmp.Or(cmp.Compare(b.Trace.State, a.Trace.State), b.At.Compare(a.At))
}

// ExampleSet has the examples of one operation with one result, the most useful one first.
type ExampleSet struct {
	Key
	Result   Mark
	Count    int64 // of the requests with this result
	Examples []Example
}

// IsFailure reports whether a mark counts failed requests.
func (m Mark) IsFailure() bool { return m.Kind == Failed || m.Kind == FailedWith || m.Kind == FailedAs }

// examplePool selects the examples of one colour. In each step of a release it takes the first three requests of
// a set, and then one whenever their number has doubled. So a late fault replaces the usual failures, and the log
// stays short. Sampled requests count separately, so that rare ones are not missed.
type examplePool struct {
	mu    sync.Mutex
	sets  map[exampleKey]*pooledSet
	taken int // in the present report interval
}

type exampleKey struct {
	operation Key
	result    Mark
}

type pooledSet struct {
	ExampleSet
	inStep [Sampled + 1]struct{ count, nextExample int64 }
}

// offer counts a request, and reports whether it has become an example. It gives an untraced example its ID.
func (p *examplePool) offer(k Key, result Mark, e *Example) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.findOrAddSet(k, result)
	if s == nil {
		return false
	}
	s.Count++
	n := &s.inStep[e.Trace.State]
	n.count++
	allowed := examplesPerInterval
	if e.Trace.State == Sampled { // the other requests must not use up their turn
		allowed += MaxExamples
	}
	isOutranked := len(s.Examples) == MaxExamples && s.Examples[MaxExamples-1].Trace.State > e.Trace.State
	if n.count < n.nextExample || p.taken >= allowed || isOutranked {
		return false
	}
	if n.count >= MaxExamples {
		n.nextExample = 2 * n.count
	}
	p.taken++
	if e.Trace.State == Untraced {
		binary.BigEndian.PutUint64(e.Trace.ID[:8], rand.Uint64())
		binary.BigEndian.PutUint64(e.Trace.ID[8:], rand.Uint64())
	}
	s.Examples = slices.Insert(s.Examples, 0, *e)
	slices.SortStableFunc(s.Examples, CompareExamples)
	s.Examples = s.Examples[:min(len(s.Examples), MaxExamples)]
	return true
}

// findOrAddSet returns nil if the pool is full.
func (p *examplePool) findOrAddSet(k Key, result Mark) *pooledSet {
	s := p.sets[exampleKey{k, result}]
	if s != nil || len(p.sets) >= maxExampleSets {
		return s
	}
	if p.sets == nil {
		p.sets = map[exampleKey]*pooledSet{}
	}
	s = &pooledSet{Key: Key{k.Kind, k.Color, strings.Clone(k.Name)}, Result: Mark{result.Kind, strings.Clone(result.Name)}}
	p.sets[exampleKey{s.Key, s.Result}] = s
	return s
}

// advance begins a report interval or a step.
func (p *examplePool) advance(isNewStep bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.taken = 0
	if isNewStep {
		for _, s := range p.sets {
			clear(s.inStep[:])
		}
	}
}

func (p *examplePool) appendTo(all []ExampleSet) []ExampleSet {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.sets {
		if len(s.Examples) > 0 {
			all = append(all, ExampleSet{s.Key, s.Result, s.Count, slices.Clone(s.Examples)})
		}
	}
	return all
}

// CountAttempt counts an [Attempt] in the history. A failed one may become an example.
func (c *Channel) CountAttempt(r *Request) {
	if c.Count(r.Key, r.Seed, r.HasFailed, Untimed) && r.HasFailed {
		c.offerExample(r.Key, r.failureMark(), r)
	}
}

// CountSaved counts an earlier [Attempt] of a request as [Saved].
func (c *Channel) CountSaved(color Color, service string, seed uint32) {
	c.Count(Key{Saved, color, service}, seed, true, Untimed)
}

// failureMark returns the most precise mark of a failed request.
func (r *Request) failureMark() Mark {
	if r.Cause != "" {
		return Mark{FailedAs, r.Cause}
	}
	return ResultMark(r.Code, true)
}

// offerExample logs a request with a bad result if it becomes an example.
func (c *Channel) offerExample(k Key, result Mark, r *Request) {
	totals := c.totals[k.Color].Load()
	pool := &totals.failureExamples
	if !result.IsFailure() {
		pool = &totals.rejectionExamples
	}
	k.Kind = k.Kind.Base()
	e := Example{r.Trace, time.Now()}
	if pool.offer(k, result, &e) {
		c.logExample(k, result, e.Trace, r.Err)
	}
}
