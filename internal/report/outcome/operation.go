package outcome

import (
	"maps"
	"math/bits"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// maxTotalledOperations limits the operations with totals of one colour. Further ones count under "".
const maxTotalledOperations = 512

// colorTotals counts the [Totals] of one colour since it was opened.
type colorTotals struct {
	mu                          sync.Mutex // held to add an operation or a counter
	operations                  atomic.Pointer[map[Key]*operation]
	failingUsers, rejectedUsers frequentUsers
	tests                       testedOperations

	failureExamples, rejectionExamples examplePool
}

func newColorTotals() *colorTotals {
	t := &colorTotals{}
	t.operations.Store(&map[Key]*operation{})
	return t
}

// stuckGenerations is the age at which a running request is stuck. A generation is one report interval.
const stuckGenerations = 4

// operation counts an [Operation].
type operation struct {
	key     Key
	owner   *colorTotals
	unnamed [Answered]counter
	named   atomic.Pointer[[]*counter]

	generation atomic.Uint32
	running    [2 * stuckGenerations]atomic.Int32 // by the generation in which they began
	stuck      atomic.Int32
}

// counter counts a [Tally].
type counter struct {
	mark                      uint8
	count                     atomic.Int64
	atStep, settled, settling int64 // earlier values of count; guarded by Channel.mu
}

func (t *colorTotals) find(k Key) (*operation, Key) {
	all := *t.operations.Load()
	o := all[k]
	if o == nil && len(all) >= maxTotalledOperations {
		k.Name = ""
		o = all[k]
	}
	return o, k
}

func (t *colorTotals) operation(k Key) *operation {
	if o, _ := t.find(k); o != nil {
		return o
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	o, k := t.find(k)
	if o == nil {
		o = &operation{key: Key{k.Kind, k.Color, strings.Clone(k.Name)}, owner: t}
		o.named.Store(new([]*counter))
		for i := range o.unnamed {
			o.unnamed[i].mark = uint8(i)
		}
		all := maps.Clone(*t.operations.Load())
		all[o.key] = o
		t.operations.Store(&all)
	}
	return o
}

func (o *operation) findCounter(mark uint8) *counter {
	for _, c := range *o.named.Load() {
		if c.mark == mark {
			return c
		}
	}
	return nil
}

func (o *operation) countMark(mark uint8) {
	c := o.findCounter(mark)
	if c == nil {
		o.owner.mu.Lock()
		if c = o.findCounter(mark); c == nil {
			c = &counter{mark: mark}
			o.named.Store(new(append(slices.Clip(*o.named.Load()), c)))
		}
		o.owner.mu.Unlock()
	}
	c.count.Add(1)
}

func (o *operation) forEachCounter(f func(*counter)) {
	for i := range o.unnamed {
		f(&o.unnamed[i])
	}
	for _, c := range *o.named.Load() {
		f(c)
	}
}

// Running is a request that has begun. The zero value counts nothing.
type Running struct {
	operation  *operation
	generation uint32
}

// Begin counts a request as running until [Running.End].
func (c *Channel) Begin(k Key) Running {
	o := c.totals[k.Color].Load().operation(k)
	r := Running{o, o.generation.Load()}
	o.runningSince(r.generation).Add(1)
	return r
}

// End ends the request. Call it once.
func (r Running) End() {
	switch o := r.operation; {
	case o == nil:
	case o.generation.Load()-r.generation >= stuckGenerations:
		o.stuck.Add(-1)
	default: // if the request becomes stuck just now, the next turn of the ring corrects the count
		o.runningSince(r.generation).Add(-1)
	}
}

func (o *operation) runningSince(generation uint32) *atomic.Int32 {
	return &o.running[generation%uint32(len(o.running))]
}

// beginGeneration ages the running requests, and reports whether one has become late or stuck.
func (o *operation) beginGeneration() bool {
	g := o.generation.Add(1)
	late, stuck := max(0, o.runningSince(g-2).Load()), o.runningSince(g-stuckGenerations).Swap(0)
	o.unnamed[BecameLate].count.Add(int64(late))
	o.stuck.Add(stuck)
	return late > 0 || stuck > 0
}

// Request is a request that this process has handled.
type Request struct {
	Key
	Route     string // if it is not "", it replaces the name in the totals
	Seed      uint32
	HasFailed bool
	IsRetry   bool   // a later attempt of a message
	Code      string // see [ResultMark]
	Cause     string // of a failure, see [FailedAs]; may be ""
	Took      time.Duration
	Marks     MarkSet
	Trace     Trace
	Err       error // only for the log; may be nil
}

// CountRequest counts a request that has ended, in the history and in the totals.
func (c *Channel) CountRequest(r *Request) {
	key, totals := r.Key, c.totals[r.Color].Load()
	if r.Route != "" {
		key.Name = r.Route
	}
	o := totals.operation(key)
	if r.IsRetry {
		if r.HasFailed {
			o.unnamed[RetryFailed].count.Add(1)
			c.requestCount.Add(1)
		}
		return
	}
	if !c.Count(r.Key, r.Seed, r.HasFailed, r.Took) {
		return
	}
	result, marks := ResultMark(r.Code, r.HasFailed), r.Marks
	o.unnamed[Ended].count.Add(1)
	if r.HasFailed {
		o.unnamed[Failed].count.Add(1)
		totals.failingUsers.count(r.Seed)
		c.offerExample(key, r.failureMark(), r)
	} else if r.Took != Untimed && result.Kind == Answered {
		o.unnamed[Timed].count.Add(1)
		o.unnamed[BinSum].count.Add(int64(Bin(r.Took)))
	}
	c.recorder.AddMark(&marks, result)
	if r.HasFailed && r.Cause != "" {
		c.recorder.AddMark(&marks, c.recorder.marks.load().causeMark(r.Cause))
	}
	known, isRejected := c.recorder.marks.load().marks, false
	for i, word := range marks {
		for ; word != 0; word &= word - 1 {
			number := uint8(64*i + bits.TrailingZeros64(word))
			kind := known[number].Kind
			if kind != Called && kind != Sent || result.Kind == Answered && c.isMember {
				o.countMark(number)
			}
			isRejected = isRejected || kind == Rejected || kind == Missed
			if c.isMember && !r.HasFailed && (kind == Rejected || kind == Missed) {
				c.offerExample(key, known[number], r)
			}
		}
	}
	if isRejected {
		totals.rejectedUsers.count(r.Seed)
	}
}
