package tracing

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/bluegreen-go/bluegreen/internal/report/lanecount"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcolor"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// maxSeries limits the number of series, because channel names come from other processes. Further
// series are counted under the channel [Others].
const maxSeries = 1024

// Others is the channel name for all channels without a counter of their own.
const Others = "(others)"

// Counters counts decisions, cross-colour calls and errors in one process. All tracers of a
// client share them. All methods may be called concurrently. Counting allocates only for a new
// series.
type Counters struct {
	decisions, crossings, carrierErrors, ignoredAttributes counterTable
	carrierConflicts                                       atomic.Int64
	registrations                                          registrations
	durations                                              durations
	outcomes                                               *outcome.Recorder  // of the client
	lostColors                                             *lostcolor.Breaker // of the client
	identity                                               sdk.Identity       // of the process
	lane                                                   *lanecount.Counter // nil if the process is in no lane
}

// series identifies one count. Each table uses only some of the fields.
type series struct {
	channel string
	color   sdk.Color
	reason  string
}

// counterTable is a map of counters. Adding a counter replaces the map.
type counterTable struct {
	mu       sync.Mutex // held to add a counter
	counters atomic.Pointer[map[series]*atomic.Int64]
}

func (t *counterTable) increment(s series) {
	if m := t.counters.Load(); m != nil {
		if n := (*m)[s]; n != nil {
			n.Add(1)
			return
		}
	}
	t.addCounter(s).Add(1)
}

func (t *counterTable) addCounter(s series) *atomic.Int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := map[series]*atomic.Int64{}
	if m := t.counters.Load(); m != nil {
		if len(*m) >= maxSeries {
			s.channel = Others
		}
		if n := (*m)[s]; n != nil {
			return n
		}
		now = maps.Clone(*m)
	}
	n := new(atomic.Int64)
	now[s] = n
	t.counters.Store(&now)
	return n
}

// each calls f for all counts, sorted by series.
func (t *counterTable) each(f func(s series, n int64)) {
	m := t.counters.Load()
	if m == nil {
		return
	}
	for _, s := range slices.SortedFunc(maps.Keys(*m), series.compare) {
		f(s, (*m)[s].Load())
	}
}

func (s series) compare(o series) int {
	return cmp.Or(strings.Compare(s.channel, o.channel), cmp.Compare(s.color, o.color), strings.Compare(s.reason, o.reason))
}

// Decision counts a decision that a request got or carried in this process. [Tracer] and
// [Trail.Pin] call it.
func (c *Counters) Decision(channel string, color sdk.Color, reason sdk.Reason) {
	if c != nil {
		c.decisions.increment(series{channel, color, string(reason)})
	}
}

// Crossing counts a cross-colour call. Adapters call it.
func (c *Counters) Crossing(channel string, reason sdk.Reason) {
	if c != nil {
		c.crossings.increment(series{channel: channel, reason: string(reason)})
	}
}

func (c *Counters) countCarrierError(carrier string, err error) {
	c.carrierErrors.increment(series{channel: carrier, reason: errorReason(err)})
}

// Snapshot contains the counts of a [Counters] at one moment, sorted.
type Snapshot struct {
	Decisions     []DecisionCount
	Crossings     []CrossingCount
	CarrierErrors []CarrierErrorCount
	Ignored       []IgnoredCount
	Conflicts     int64 // requests with different texts in the baggage and under their own key
}

// DecisionCount is the number of requests that got or carried a decision.
type DecisionCount struct {
	Channel string
	Color   sdk.Color
	Reason  sdk.Reason
	Count   int64
}

// CrossingCount is the number of cross-colour calls.
type CrossingCount struct {
	Channel string
	Reason  sdk.Reason
	Count   int64
}

// IgnoredCount is the number of requests with data that the rules could not use at the root.
type IgnoredCount struct {
	Channel string
	Reason  string // see [sdk.Ignored]
	Count   int64
}

// CarrierErrorCount is the number of received texts that could not be parsed.
type CarrierErrorCount struct {
	Carrier string // own, legacy or baggage
	Reason  string // syntax, too_long, order, color, version or doubled
	Count   int64
}

// Snapshot returns the current counts.
func (c *Counters) Snapshot() Snapshot {
	if c == nil {
		return Snapshot{}
	}
	var s Snapshot
	c.decisions.each(func(k series, n int64) {
		s.Decisions = append(s.Decisions, DecisionCount{k.channel, k.color, sdk.Reason(k.reason), n})
	})
	c.crossings.each(func(k series, n int64) {
		s.Crossings = append(s.Crossings, CrossingCount{k.channel, sdk.Reason(k.reason), n})
	})
	c.carrierErrors.each(func(k series, n int64) {
		s.CarrierErrors = append(s.CarrierErrors, CarrierErrorCount{k.channel, k.reason, n})
	})
	c.ignoredAttributes.each(func(k series, n int64) {
		s.Ignored = append(s.Ignored, IgnoredCount{k.channel, k.reason, n})
	})
	s.Conflicts = c.carrierConflicts.Load()
	return s
}
