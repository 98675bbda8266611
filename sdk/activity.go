package sdk

import (
	"maps"
	"sync"
	"sync/atomic"
)

// Activity counts the in-flight requests in this process by channel and colour, so that control
// can detect when a colour is drained. A request counts from the moment when its decisions are
// known until it ends, even if the process does not belong to the channel. All methods may be
// called concurrently.
type Activity struct {
	overflowCounter Counter    // all channels beyond maxChannelCounters
	mu              sync.Mutex // guards the replacement of counters
	counters        atomic.Pointer[map[string]*Counter]
	onBusyChange    func(channel string, color Color) // inFlight changed 0→1 or 1→0
	// isDraining is true while the rules give the colour of this process no new work.
	isDraining atomic.Bool
	taskShards [taskShardCount]taskShard
}

// maxChannelCounters limits the number of channels with a counter of their own. The names of channels
// come from other processes.
const maxChannelCounters = 4096

// Counter counts the requests of one channel.
type Counter struct {
	channel       string
	onBusyChange  func(channel string, color Color)
	countsByColor [3]struct{ inFlight, starts, decidedByShare, errors, warnings, failed atomic.Int64 }
	// strayCounts counts stray requests; colors does not. since is the revision from which a decision for
	// the colour is stray, or 0.
	strayCounts [3]struct{ inFlight, starts, since atomic.Int64 }
	latencies   latencies
	// lastUndecidedRequestRevision is the revision of the rules when a request without decisions last arrived.
	lastUndecidedRequestRevision atomic.Int64
}

// Undecided records that a request arrived from a caller that may not report, while this process
// had the rules at the revision. The caller has no SDK, or does not know the release yet.
func (c *Counter) Undecided(revision int64) {
	if c.lastUndecidedRequestRevision.Load() != revision { // spares most requests a write to shared memory
		c.lastUndecidedRequestRevision.Store(revision)
	}
}

// Begin counts a request of the colour as started and in flight.
func (c *Counter) Begin(color Color) {
	// The order matters: Begin increases inFlight before starts, and Client.State reads starts
	// before inFlight. So a reader that sees no in-flight requests and no new starts has missed
	// no request.
	first := c.countsByColor[color].inFlight.Add(1) == 1
	c.countsByColor[color].starts.Add(1)
	if first && c.onBusyChange != nil {
		c.onBusyChange(c.channel, color)
	}
}

// End removes a request of the colour from the in-flight requests.
func (c *Counter) End(color Color) {
	if c.countsByColor[color].inFlight.Add(-1) == 0 && c.onBusyChange != nil {
		c.onBusyChange(c.channel, color)
	}
}

// BeginDecision works like Begin, and reports whether the request is stray: it got its colour when
// the rules no longer gave that colour any work. A caller without the SDK causes such requests
// until the colour is disabled, so a drain must not wait for their end before that. End a stray
// request with EndStray, and any other with End.
func (c *Counter) BeginDecision(d Decision) (isStray bool) {
	s := &c.strayCounts[d.Color]
	if since := s.since.Load(); since == 0 || d.Revision < since {
		c.Begin(d.Color)
		return false
	}
	first := s.inFlight.Add(1) == 1
	s.starts.Add(1)
	if first && c.onBusyChange != nil {
		c.onBusyChange(c.channel, d.Color)
	}
	return true
}

// EndStray removes a stray request of the colour from the in-flight requests.
func (c *Counter) EndStray(color Color) {
	if c.strayCounts[color].inFlight.Add(-1) == 0 && c.onBusyChange != nil {
		c.onBusyChange(c.channel, color)
	}
}

// InFlight returns the number of in-flight requests.
func (c *Counter) InFlight(color Color) int64 {
	return c.countsByColor[color].inFlight.Load() + c.strayCounts[color].inFlight.Load()
}

// addToReport sets the counters of a report. It reads the starts first, see Begin.
func (c *Counter) fillReport(p *ChannelReport) {
	for _, color := range Colors {
		starts, strayStarts := c.countsByColor[color].starts.Load(), c.strayCounts[color].starts.Load()
		inFlight, strayInFlight := c.countsByColor[color].inFlight.Load(), c.strayCounts[color].inFlight.Load()
		p.Starts, p.StrayStarts = p.Starts.With(color, starts+strayStarts), p.StrayStarts.With(color, strayStarts)
		p.InFlight, p.StrayInFlight = p.InFlight.With(color, inFlight+strayInFlight), p.StrayInFlight.With(color, strayInFlight)
	}
}

// Drew counts a request whose colour this process chose by the share alone.
func (c *Counter) Drew(color Color) { c.countsByColor[color].decidedByShare.Add(1) }

// Starts returns the number of requests started in the life of this process.
func (c *Counter) Starts(color Color) int64 {
	return c.countsByColor[color].starts.Load() + c.strayCounts[color].starts.Load()
}

// LoggedError counts an error that was logged for a request of the colour.
func (c *Counter) LoggedError(color Color) { c.countsByColor[color].errors.Add(1) }

// LoggedWarning counts a warning that was logged for a request of the colour.
func (c *Counter) LoggedWarning(color Color) { c.countsByColor[color].warnings.Add(1) }

// Failed counts a request of the colour that ended with an error.
func (c *Counter) Failed(color Color) { c.countsByColor[color].failed.Add(1) }

// Failures returns how many requests have ended with an error in the life of this process.
func (c *Counter) Failures(color Color) int64 { return c.countsByColor[color].failed.Load() }

// Errors returns the number of errors logged in the life of this process.
func (c *Counter) Errors(color Color) int64 { return c.countsByColor[color].errors.Load() }

// Warnings returns the number of warnings logged in the life of this process.
func (c *Counter) Warnings(color Color) int64 { return c.countsByColor[color].warnings.Load() }

// Counter returns the counter of a channel and creates it on first use. Later calls for the same
// channel do not allocate.
func (a *Activity) Counter(channel string) *Counter {
	if m := a.counters.Load(); m != nil {
		if c := (*m)[channel]; c != nil {
			return c
		}
	}
	return a.addCounter(channel)
}

// lanePrefix begins the names under which lanes are counted. No channel name begins with it.
const lanePrefix = "@"

// Lane returns the counter of a lane. It counts the lane's requests under the colour [Neutral].
// The same requests also count in the channels of their decisions.
func (a *Activity) Lane(name string) *Counter { return a.Counter(lanePrefix + name) }

func (a *Activity) addCounter(channel string) *Counter {
	a.mu.Lock()
	defer a.mu.Unlock()
	next := map[string]*Counter{}
	if m := a.counters.Load(); m != nil {
		if c := (*m)[channel]; c != nil {
			return c
		}
		if len(*m) >= maxChannelCounters {
			return &a.overflowCounter
		}
		next = maps.Clone(*m)
	}
	c := &Counter{channel: channel, onBusyChange: a.onBusyChange}
	next[channel] = c
	a.counters.Store(&next)
	return c
}
