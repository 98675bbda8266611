package outcome

import (
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxOperations limits the streams of one kind and colour. Further operations count under the
	// name "".
	maxOperations = 64
	// ColdStart is the time after a colour's first request in which durations are not recorded.
	// Connections, caches and the heap are still cold then.
	ColdStart = 30 * time.Second
	// Untimed is the duration of a request that was not timed.
	Untimed time.Duration = -1
)

// Channel counts the outcomes of one release. All methods may be called concurrently.
type Channel struct {
	recorder        *Recorder
	name, releaseID string
	isMember        bool

	streams        atomic.Pointer[streams]
	totals         [colorCount]atomic.Pointer[colorTotals]
	requestCount   atomic.Int64
	promptCount    atomic.Int64             // the part of requestCount for [Release.IsPrompt]
	firstRevision  [colorCount]atomic.Int64 // of the decisions for the present code of a colour
	isBrief        atomic.Bool
	brake          brake
	recentFailures [1024]atomic.Uint64 // recent failures: stream and seed

	mu                 sync.Mutex // held to add a stream and to change or read the fields below
	step               step
	limit              Limit
	isPrompt           [colorCount]bool
	totalsBytes        int // of the last text of the totals
	lastSampleAt       time.Time
	isColorAtStageOut  [colorCount]bool
	reopenedSlot       [colorCount]Slot
	isColdStartPending [colorCount]bool      // the next request begins a cold start
	coldStartEnd       [colorCount]time.Time // end of the cold start
}

// streams is immutable after it was published.
type streams struct {
	byKey map[Key]*stream
	count [kindCount][colorCount]int
}

// stream contains the requests since the last sample, and the intervals before it.
type stream struct {
	id                uint64
	succeeded, failed atomic.Int64
	latencies         [BinCount]atomic.Int32
	intervals         []Interval // guarded by Channel.mu
}

func newChannel(recorder *Recorder, now time.Time, r Release) *Channel {
	isCold := recorder.ReceivedRequests.Load() == 0
	c := &Channel{recorder: recorder, name: r.Channel, releaseID: r.ID, isMember: r.IsMember, lastSampleAt: now, isColdStartPending: [colorCount]bool{isCold, isCold, isCold}}
	c.streams.Store(&streams{byKey: map[Key]*stream{}})
	for color := range c.totals {
		c.totals[color].Store(newColorTotals())
		c.firstRevision[color].Store(r.Revision)
	}
	return c
}

// IsMember reports whether the process has a colour and belongs to the channel.
func (c *Channel) IsMember() bool { return c.isMember }

// Count counts a request that has ended. seed identifies the request across its retries and calls.
// Further failures of the same request do not count: one request can fail many times, and that is
// no more evidence than one failure. Count returns false for them. It counts only in the history.
func (c *Channel) Count(k Key, seed uint32, hasFailed bool, took time.Duration) bool {
	s := c.stream(k)
	if hasFailed {
		failure := s.id<<32 | uint64(seed)
		if c.recentFailures[(s.id*31+uint64(seed))%uint64(len(c.recentFailures))].Swap(failure) == failure {
			return false
		}
		s.failed.Add(1)
		return true
	}
	s.succeeded.Add(1)
	if took != Untimed {
		s.latencies[Bin(took)].Add(1)
	}
	return true
}

// find returns the stream that counts for a key, or nil and the key of the stream to add.
func (all *streams) find(k Key) (*stream, Key) {
	s := all.byKey[k]
	if s == nil && all.count[k.Kind][k.Color] >= maxOperations {
		k.Name = ""
		s = all.byKey[k]
	}
	return s, k
}

func (c *Channel) stream(k Key) *stream {
	if s, _ := c.streams.Load().find(k); s != nil {
		return s
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	all := *c.streams.Load()
	s, k := all.find(k)
	if s == nil {
		s, k.Name = &stream{id: uint64(len(all.byKey) + 1)}, strings.Clone(k.Name)
		all.byKey = maps.Clone(all.byKey)
		all.byKey[k] = s
		all.count[k.Kind][k.Color]++
		c.streams.Store(&all)
	}
	return s
}

// sample moves the new counts into the intervals. A colour that returns from the stage out may have
// other code, so its counts begin again.
func (c *Channel) sample(now time.Time, r Release) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.collectNewCounts(now)
	c.isBrief.Store(r.Limit.IsBrief)
	for color := range Color(colorCount) {
		if r.IsOut[color] {
			c.firstRevision[color].Store(r.Revision + 1)
		}
		if !c.isColorAtStageOut[color] || r.IsOut[color] {
			continue
		}
		c.reopenedSlot[color], c.isColdStartPending[color] = SlotOf(now), true
		c.totals[color].Store(newColorTotals())
		for k, s := range c.streams.Load().byKey {
			if k.Color == color {
				s.intervals = nil
			}
		}
	}
	c.isColorAtStageOut, c.limit, c.isPrompt = r.IsOut, r.Limit, r.IsPrompt
	if c.brake.update(now, r.MayBrake) {
		c.requestCount.Add(1)
	}
	c.advanceTotals(now, r)
}

// collectNewCounts adds the counts since the last call to the slot of that call.
func (c *Channel) collectNewCounts(now time.Time) {
	slot := SlotOf(c.lastSampleAt)
	for k, s := range c.streams.Load().byKey {
		counts := s.takeCounts()
		if counts.Ended == 0 {
			continue
		}
		if c.isColdStartPending[k.Color] && k.Kind != Log {
			c.isColdStartPending[k.Color], c.coldStartEnd[k.Color] = false, now.Add(ColdStart)
		}
		if now.Before(c.coldStartEnd[k.Color]) {
			counts.Latencies = Histogram{}
		}
		if last := len(s.intervals) - 1; last >= 0 && s.intervals[last].From == slot {
			s.intervals[last].Add(counts)
		} else {
			s.intervals = mergeOldIntervals(append(s.intervals, Interval{slot, slot + 1, counts}), slot)
		}
		c.requestCount.Add(counts.Ended)
		c.brake.count(k, counts)
		if c.isPrompt[k.Color] {
			c.promptCount.Add(counts.Ended)
		}
	}
	c.lastSampleAt = now
}

// takeCounts returns the counts since its last call.
func (s *stream) takeCounts() (c Counts) {
	c.Failed = s.failed.Swap(0)
	if c.Ended = c.Failed + s.succeeded.Swap(0); c.Ended == 0 {
		return c
	}
	var counts [BinCount]int64
	first, end := BinCount, 0
	for bin := range s.latencies {
		if s.latencies[bin].Load() != 0 {
			counts[bin], first, end = int64(s.latencies[bin].Swap(0)), min(first, bin), bin+1
		}
	}
	if end > 0 {
		c.Latencies.Add(Histogram{first, counts[first:end]})
	}
	return c
}

// Text returns the history up to now in the form of the agent report. pace is [History.MaxReportInterval].
func (c *Channel) Text(now time.Time, pace time.Duration) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.collectNewCounts(now)
	h := History{CompleteUntil: now, MaxReportInterval: pace, ReopenedSlot: c.reopenedSlot, CountsDelivery: true, LaterScopes: FullScope - WithDelivery}
	for k, s := range c.streams.Load().byKey {
		if s.intervals = mergeOldIntervals(s.intervals, SlotOf(now)); len(s.intervals) > 0 {
			h.Streams = append(h.Streams, Stream{k, s.intervals})
		}
	}
	left := c.maxReportBytes() - c.totalsBytes
	if c.limit == (Limit{}) {
		return h.encodeWithinLimit(left)
	}
	return h.encodeWindow(Limit{left, c.limit.IsBrief})
}

// maxReportBytes returns the limit of the history and the totals together.
func (c *Channel) maxReportBytes() int {
	channels := c.recorder.historyCount()
	most := min(MaxHistoryBytes, MaxAllHistoriesBytes/channels)
	switch {
	case c.limit == Limit{}:
		return most
	case c.isMember:
		return min(most, c.limit.Bytes)
	}
	return min(most, c.limit.Bytes/channels)
}
