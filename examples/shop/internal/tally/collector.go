package tally

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// AbortWindow is how long after an abort crossings are allowed. They are still counted.
const AbortWindow = 3 * time.Second

// maxErrors limits the number of errors whose text is kept.
const maxErrors = 5

// Collector collects the events of a release. Its methods may be called concurrently.
type Collector struct {
	mu       sync.Mutex
	channels Channels
	price    int
	current  map[string]*Sample
	drained  drains
	messages ledger
	jobs     jobs
	aborts   []Span
	watched  map[string]time.Time // channels in which requests must stay on one colour, with the start of this requirement
	recent   map[string][]bool    // by channel: whether each of the last requests went to blue
	changes  []time.Time
	edges    map[pair]*Edge
	v        Verdict
}

// NewCollector returns a collector for a shop in which the correct price of an order is price
// cents.
func NewCollector(channels Channels, price int) *Collector {
	return &Collector{
		channels: channels, price: price, watched: map[string]time.Time{}, current: map[string]*Sample{}, drained: drains{}, recent: map[string][]bool{},
		messages: newLedger(nil),
		v:        Verdict{Wrong: map[string]int{}, Reasons: map[string]int64{}},
	}
}

// Request is a request between Begin and End.
type Request struct {
	start time.Time
	plain bool
	steps []*Sample
}

// Begin records the start of a request. A plain request comes from the caller without the SDK. It
// contains no decision and does not count as a root.
func (c *Collector) Begin(plain bool) *Request {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := &Request{start: time.Now(), plain: plain}
	if plain {
		c.v.PlainCalls++
		return r
	}
	c.v.Roots++
	for _, s := range c.current {
		s.open++
		r.steps = append(r.steps, s)
	}
	return r
}

// End records the end of a request. A failed request does not count for any share.
func (c *Collector) End(r *Request, tree *Node, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range r.steps {
		s.open--
	}
	if err != nil {
		c.failed(r, err)
		return
	}
	from := &Node{Service: "gateway"}
	if r.plain {
		from.Service = "plain"
	}
	c.follow(from, tree, func(channel string) bool { return c.watches(channel, r) })
	if tree.Total != c.price {
		c.v.Wrong[tree.Version]++
		if n := len(c.aborts); n > 0 && !r.plain && c.aborts[n-1].Before(r.start) {
			c.v.WrongLate++
		}
	}
	for channel, colors := range c.channels.Colors(tree) {
		if c.watches(channel, r) {
			c.verify(r, tree, channel, colors)
		}
	}
}

func (c *Collector) failed(r *Request, err error) {
	c.v.Failed++
	c.recordProblem(r.start.Format("15:04:05.000 ") + err.Error())
}

// recordProblem keeps the text of an error if there are fewer than maxErrors.
func (c *Collector) recordProblem(text string) {
	if len(c.v.Errors) < maxErrors {
		c.v.Errors = append(c.v.Errors, text)
	}
}

// Watch sets whether requests in a channel must stay on one colour from now on. Requests that start
// or end while this is off are not checked.
func (c *Collector) Watch(channel string, on bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watched[channel] = time.Time{}
	if on {
		c.watched[channel] = time.Now()
	}
}

// watches reports whether a request that ends now had to stay on one colour in the channel during
// its whole duration.
func (c *Collector) watches(channel string, r *Request) bool {
	since := c.watched[channel]
	return !since.IsZero() && !r.start.Before(since)
}

// verify checks the part of a request in one channel.
func (c *Collector) verify(r *Request, tree *Node, channel string, colors sdk.Live) {
	if Crossed(colors) {
		c.crossed(r, tree, channel)
		return
	}
	if r.plain {
		return
	}
	blue := colors.Has(sdk.Blue)
	c.recent[channel] = append(c.recent[channel], blue)
	if n := len(c.recent[channel]); n > recentRoots {
		c.recent[channel] = c.recent[channel][n-recentRoots:]
	}
	for _, s := range r.steps {
		if s.Channel == channel {
			s.Roots++
			if blue {
				s.Blue++
			}
		}
	}
}

func (c *Collector) crossed(r *Request, tree *Node, channel string) {
	switch {
	case r.plain:
		c.v.Crossings.Plain++
	case c.inAbort(Span{r.start, time.Now()}):
		c.v.Crossings.Abort++
	default:
		c.v.Crossings.Outside++
		if text, err := tree.Encode(); err == nil {
			c.recordProblem(fmt.Sprintf("%s crossing in %s: %s", r.start.Format("15:04:05.000"), channel, text))
		}
	}
}

// inAbort reports whether the span overlaps an abort window.
func (c *Collector) inAbort(s Span) bool {
	return slices.ContainsFunc(c.aborts, func(a Span) bool { return !a.Before(s.Begin) && s.End.After(a.Begin) })
}

// Aborting records the start of an abort.
func (c *Collector) Aborting(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.aborts = append(c.aborts, Span{Begin: t})
	c.v.Aborts++
}

// Aborted records that the abort was published. Its window ends AbortWindow later. Further calls
// have no effect.
func (c *Collector) Aborted(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.aborts); n > 0 && c.aborts[n-1].End.IsZero() {
		c.aborts[n-1].End = t.Add(AbortWindow)
	}
}

// Certified records that a colour is drained from now on, until Reopened.
func (c *Collector) Certified(channel string, color sdk.Color, t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drained.begin(side{channel, color}, t)
	c.v.Certificates++
}

// Reopened records that a drained colour may receive calls again.
func (c *Collector) Reopened(channel string, color sdk.Color, t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drained.end(side{channel, color}, t)
}

// Received records the times at which a process of the service has received calls.
func (c *Collector) Received(service string, color sdk.Color, times []time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.v.Calls += len(times)
	channel, ok := c.channels[service]
	if !ok {
		return
	}
	for _, t := range times {
		if c.drained.holds(side{channel, color}, t) {
			c.v.OnDrained++
		}
	}
}

// Published records the publish of a rule document.
func (c *Collector) Published(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changes = append(c.changes, t)
}

// Reasons sets the number of crossings that the SDK has counted, by reason.
func (c *Collector) Reasons(byReason map[string]int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.v.Reasons = maps.Clone(byReason)
}

// Wrong returns the number of orders with a wrong total for a version.
func (c *Collector) Wrong(version string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.v.Wrong[version]
}
