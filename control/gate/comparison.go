package gate

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

// comparison is one measure of one subject on both colours.
type comparison struct {
	seriesKey
	coversAllOperations bool // it has all operations of its kind
	// A request is bad if it has failed. If limit is above 0, it is bad if it is slow instead: the new
	// code's from limit on, the old code's from usual on.
	oldSlowThreshold, newSlowThreshold time.Duration
	periods                            []period
	// maxOldToNewRequestRatio, if it is above 0, limits the old code's requests to this multiple of the new code's.
	// It is for events that may come with time and not with requests, such as the errors of a
	// background task. Each process has as many of them, whatever its share is.
	maxOldToNewRequestRatio float64
	// usesBaseline means that the new code is compared with the old code's earlier requests in periods
	// in which the old code has almost none.
	usesBaseline bool

	test     sequentialTest
	samples  []sample
	evidence evidence
}

// comparedPercentiles are the points at which the durations of both colours are compared, with the tolerated
// odds of being slower. The limit already contains the tolerance of the plan. The slowest percent gets
// more, because a few pauses of one process can fill it.
var comparedPercentiles = [...]struct {
	percent int64
	odds    float64
}{{50, 1}, {90, 1}, {99, 3}}

// minLatencySamples is the number of durations that a comparison of latency needs.
const minLatencySamples = 20

// withLatencyComparisons returns the comparison of failures and those of latency.
func (c comparison) withLatencyComparisons(t plan.Tolerance, oldExposure float64) []comparison {
	all := []comparison{c}
	var took outcome.Histogram
	for i := range c.periods {
		took.Add(c.periods[i].oldCode.Latencies)
	}
	for _, p := range comparedPercentiles {
		usual := took.Percentile(p.percent)
		if took.Total() < max(minLatencySamples, 200/(100-p.percent)) || usual == c.oldSlowThreshold {
			continue
		}
		limit := max(time.Duration(t.LatencyRatio*float64(usual)), usual+*t.LatencyMargin)
		c.oldSlowThreshold, c.newSlowThreshold, c.maxOldToNewRequestRatio = usual, outcome.BinUpperBound(outcome.Bin(limit-1)), oldExposure
		c.test.toleratedRatio, c.test.toleratedMargin = p.odds, 0
		all = append(all, c)
	}
	return all
}

// countBadRequests counts the bad events in requests. slow is the duration from which on a request is slow.
func (c *comparison) countBadRequests(requests outcome.Counts, slow time.Duration) requestCounts {
	if c.newSlowThreshold > 0 {
		return requestCounts{requests.Latencies.CountAtLeast(slow), requests.Latencies.Total()}
	}
	return requestCounts{requests.Failed, requests.Ended}
}

// needsBaseline reports whether the baseline replaces the old code's requests in a period.
func (c *comparison) needsBaseline(p *period) bool {
	const fewer = 20
	return c.usesBaseline && p.oldCode.Ended*fewer < p.newCode.Ended
}

// oldCodeBaseline returns all that the old code has shown, and the last minute of that.
func (c *comparison) oldCodeBaseline(slow time.Duration) (all, recent requestCounts) {
	end := outcome.Slot(0)
	for i := range slices.Backward(c.periods) {
		p := &c.periods[i]
		if t := c.countBadRequests(p.oldCode, slow); t.total > 0 && !c.needsBaseline(p) {
			if end = max(end, p.endSlot); p.endSlot > end-slotsPerMinute {
				recent = recent.plus(t)
			}
			all = all.plus(t)
		}
	}
	return all, recent
}

// runTest tests the comparison.
func (c *comparison) runTest() {
	all, recent := c.oldCodeBaseline(c.oldSlowThreshold)
	for i := range c.periods {
		p := &c.periods[i]
		s := sample{startSlot: p.startSlot, endSlot: p.endSlot, newCode: c.countBadRequests(p.newCode, c.newSlowThreshold), oldCode: c.countBadRequests(p.oldCode, c.oldSlowThreshold)}
		switch {
		case s.newCode.total == 0 || all.total == 0:
			continue
		case c.needsBaseline(p): // an outage that began on both colours may last
			s.oldCode, s.baselineRate = requestCounts{}, max(all.badRateUpperBound(), recent.badRate())
		case s.oldCode.total == 0:
			continue
		case c.newSlowThreshold > 0: // the old code is faster than usual while it has little load
			s.oldCode.bad = max(s.oldCode.bad, int64(all.badRate()*float64(s.oldCode.total)))
		}
		if c.maxOldToNewRequestRatio > 0 && s.baselineRate == 0 {
			s.oldCode.total = min(s.oldCode.total, max(1, s.oldCode.bad, int64(c.maxOldToNewRequestRatio*float64(s.newCode.total))))
		}
		c.samples = append(c.samples, s)
	}
	c.evidence = c.test.evaluate(c.samples)
}

// countsAfterSlot returns the requests in the periods that end after a slot and have requests of the new code.
// If the old code has too few in them, it returns all of the old code's requests.
func (c *comparison) countsAfterSlot(slot outcome.Slot) (is, was requestCounts) {
	for i := range c.periods {
		if p := &c.periods[i]; p.endSlot > slot && p.newCode.Ended > 0 {
			is, was = is.plus(c.countBadRequests(p.newCode, c.newSlowThreshold)), was.plus(c.countBadRequests(p.oldCode, c.newSlowThreshold))
		}
	}
	if all, _ := c.oldCodeBaseline(c.newSlowThreshold); was.total < minBaselineRequests && all.total > was.total {
		was = all
	}
	return is, was
}

// passesAfterSlot reports whether the requests after a slot show that the new code is not much worse.
func (c *comparison) passesAfterSlot(slot outcome.Slot) bool {
	is, was := c.countsAfterSlot(slot)
	if c.newSlowThreshold > 0 {
		return is.total >= minLatencySamples
	}
	return c.test.rulesOutSevereRegression(is, was)
}

// errorLogPeriods returns the periods of logged errors, with the requests that the service has handled
// in them. A period with more errors than requests counts as if each request had one.
func errorLogPeriods(logsAndWork []period, logs []period) []period {
	all := make([]period, len(logsAndWork))
	for i, p := range logsAndWork {
		all[i] = period{startSlot: p.startSlot, endSlot: p.endSlot}
		for ; len(logs) > 0 && logs[0].startSlot < p.endSlot; logs = logs[1:] {
			all[i].newCode.Failed += logs[0].newCode.Failed
			all[i].oldCode.Failed += logs[0].oldCode.Failed
		}
		all[i].newCode.Ended = max(p.newCode.Ended-all[i].newCode.Failed, all[i].newCode.Failed)
		all[i].oldCode.Ended = max(p.oldCode.Ended-all[i].oldCode.Failed, all[i].oldCode.Failed)
	}
	return all
}
