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
	mu               sync.Mutex
	channels         Channels
	correctPrice     int
	openSamples      map[string]*Sample
	drainedPeriods   drainedPeriods
	messages         messageLog
	jobs             jobLog
	abortWindows     []Period
	stickyCheckStart map[string]time.Time // channels in which requests must stay on one colour, with the start of this requirement
	recentWasBlue    map[string][]bool    // by channel: whether each of the last requests went to blue
	publishTimes     []time.Time
	edges            map[edgeKey]*Edge
	verdict          Verdict
}

// NewCollector returns a collector for a shop in which the correct price of an order is price
// cents.
func NewCollector(channels Channels, price int) *Collector {
	return &Collector{
		channels: channels, correctPrice: price, stickyCheckStart: map[string]time.Time{}, openSamples: map[string]*Sample{}, drainedPeriods: drainedPeriods{}, recentWasBlue: map[string][]bool{},
		messages: newMessageLog(nil),
		verdict:  Verdict{WrongTotals: map[string]int{}, CrossingsByReason: map[string]int64{}},
	}
}

// Request is a request between BeginRequest and EndRequest.
type Request struct {
	start        time.Time
	isWithoutSDK bool
	samples      []*Sample
}

// BeginRequest records the start of a request. If plain is true, it comes from the caller without the SDK. It then
// contains no decision and counts for no share.
func (c *Collector) BeginRequest(plain bool) *Request {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := &Request{start: time.Now(), isWithoutSDK: plain}
	if plain {
		c.verdict.CallsWithoutSDK++
		return r
	}
	c.verdict.Requests++
	for _, s := range c.openSamples {
		s.inFlightRequests++
		r.samples = append(r.samples, s)
	}
	return r
}

// EndRequest records the end of a request. A failed request does not count for any share.
func (c *Collector) EndRequest(r *Request, tree *CallNode, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range r.samples {
		s.inFlightRequests--
	}
	if err != nil {
		c.recordFailure(r, err)
		return
	}
	from := &CallNode{Service: "gateway"}
	if r.isWithoutSDK {
		from.Service = "plain"
	}
	c.countEdges(from, tree, func(channel string) bool { return c.mustBeSticky(channel, r) })
	if tree.Total != c.correctPrice {
		c.verdict.WrongTotals[tree.Version]++
		if n := len(c.abortWindows); n > 0 && !r.isWithoutSDK && c.abortWindows[n-1].HasEndedBy(r.start) {
			c.verdict.WrongTotalsAfterAbort++
		}
	}
	for channel, colors := range c.channels.Colors(tree) {
		if c.mustBeSticky(channel, r) {
			c.recordColors(r, tree, channel, colors)
		}
	}
}

func (c *Collector) recordFailure(r *Request, err error) {
	c.verdict.FailedRequests++
	c.recordProblem(r.start.Format("15:04:05.000 ") + err.Error())
}

// recordProblem keeps the text of an error if there are fewer than maxErrors.
func (c *Collector) recordProblem(text string) {
	if len(c.verdict.Errors) < maxErrors {
		c.verdict.Errors = append(c.verdict.Errors, text)
	}
}

// SetStickyCheck sets whether requests in a channel must stay on one colour from now on. Requests that start
// or end while this is off are not checked.
func (c *Collector) SetStickyCheck(channel string, on bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stickyCheckStart[channel] = time.Time{}
	if on {
		c.stickyCheckStart[channel] = time.Now()
	}
}

// mustBeSticky reports whether a request that ends now had to stay on one colour in the channel during
// its whole duration.
func (c *Collector) mustBeSticky(channel string, r *Request) bool {
	since := c.stickyCheckStart[channel]
	return !since.IsZero() && !r.start.Before(since)
}

// recordColors checks the part of a request in one channel.
func (c *Collector) recordColors(r *Request, tree *CallNode, channel string, colors sdk.Live) {
	if HasBothColors(colors) {
		c.recordCrossing(r, tree, channel)
		return
	}
	if r.isWithoutSDK {
		return
	}
	blue := colors.Has(sdk.Blue)
	c.recentWasBlue[channel] = append(c.recentWasBlue[channel], blue)
	if n := len(c.recentWasBlue[channel]); n > recentRequestWindow {
		c.recentWasBlue[channel] = c.recentWasBlue[channel][n-recentRequestWindow:]
	}
	for _, s := range r.samples {
		if s.Channel == channel {
			s.Requests++
			if blue {
				s.BlueRequests++
			}
		}
	}
}

func (c *Collector) recordCrossing(r *Request, tree *CallNode, channel string) {
	switch {
	case r.isWithoutSDK:
		c.verdict.Crossings.WithoutSDK++
	case c.overlapsAbortWindow(Period{r.start, time.Now()}):
		c.verdict.Crossings.DuringAbort++
	default:
		c.verdict.Crossings.Unexpected++
		if text, err := tree.Encode(); err == nil {
			c.recordProblem(fmt.Sprintf("%s cross-colour request in channel %s: %s", r.start.Format("15:04:05.000"), channel, text))
		}
	}
}

// overlapsAbortWindow reports whether the span overlaps an abort window.
func (c *Collector) overlapsAbortWindow(s Period) bool {
	return slices.ContainsFunc(c.abortWindows, func(a Period) bool { return !a.HasEndedBy(s.Begin) && s.End.After(a.Begin) })
}

// RecordAbortStart records the start of an abort.
func (c *Collector) RecordAbortStart(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.abortWindows = append(c.abortWindows, Period{Begin: t})
	c.verdict.Aborts++
}

// RecordAbortPublish records that the abort was published. Its window ends AbortWindow later. Further calls
// have no effect.
func (c *Collector) RecordAbortPublish(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.abortWindows); n > 0 && c.abortWindows[n-1].End.IsZero() {
		c.abortWindows[n-1].End = t.Add(AbortWindow)
	}
}

// RecordCertificate records that a colour is drained from now on, until RecordReopening.
func (c *Collector) RecordCertificate(channel string, color sdk.Color, t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drainedPeriods.begin(channelColor{channel, color}, t)
	c.verdict.Certificates++
}

// RecordReopening records that a drained colour may receive calls again.
func (c *Collector) RecordReopening(channel string, color sdk.Color, t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drainedPeriods.end(channelColor{channel, color}, t)
}

// RecordCalls records the times at which a process of the service has received calls.
func (c *Collector) RecordCalls(service string, color sdk.Color, times []time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.verdict.Calls += len(times)
	channel, ok := c.channels[service]
	if !ok {
		return
	}
	for _, t := range times {
		if c.drainedPeriods.wasDrained(channelColor{channel, color}, t) {
			c.verdict.CallsOnDrainedColor++
		}
	}
}

// RecordPublish records the publish of a rule document.
func (c *Collector) RecordPublish(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.publishTimes = append(c.publishTimes, t)
}

// SetCrossingReasons sets the number of crossings that the SDK has counted, by reason.
func (c *Collector) SetCrossingReasons(byReason map[string]int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.verdict.CrossingsByReason = maps.Clone(byReason)
}

// WrongTotalCount returns the number of orders with a wrong total for a version.
func (c *Collector) WrongTotalCount(version string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.verdict.WrongTotals[version]
}
