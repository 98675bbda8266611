package gate

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

// comparison is one measure of one subject on both colours.
type comparison struct {
	seriesKey
	parts               []seriesKey // what the periods add up
	coversAllOperations bool        // it has all operations of its kind
	// A request is bad if it has failed. If limit is above 0, it is bad if it is slow instead: the new
	// code's from limit on, the old code's from usual on.
	oldSlowThreshold, newSlowThreshold time.Duration
	percentile                         int64 // of the old code's durations, at oldSlowThreshold
	isExtreme                          bool  // neither load nor a warm-up excuses newSlowThreshold
	periods                            []period
	oldPerNewProcess                   float64      // the old code's processes divided by the new code's
	warmSlot                           outcome.Slot // the end of the new code's warm-up
	// maxOldToNewRequestRatio, if it is above 0, limits the old code's requests to this multiple of the new code's.
	// It is for events that may come with time and not with requests, such as the errors of a
	// background task. Each process has as many of them, whatever its share is.
	maxOldToNewRequestRatio float64
	// usesBaseline means that the new code is compared with the old code's earlier requests in periods
	// in which the old code has almost none.
	usesBaseline     bool
	hasAllRequests   bool // the new code has them at present
	returnsWithShare bool // see [healthAnalysis.returnsWithShare]

	test     sequentialTest
	samples  []sample
	evidence evidence
	isProven bool // the evidence decides without the tentative samples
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

// warmUpSlots is the time after the new code's first request in which only extreme slowness is proof.
const warmUpSlots = 2 * slotsPerMinute

// The new code is extremely slow if most of its requests take extremeLatencyFactor times as long as the
// tolerance allows at the highest compared percentile, and extremeLatencyMargin longer.
const (
	extremeLatencyFactor = 5
	extremeLatencyMargin = 250 * time.Millisecond
)

func (c *comparison) isLatency() bool { return c.newSlowThreshold > 0 }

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
		c.test.toleratedRatio, c.test.toleratedMargin, c.percentile = p.odds, 0, p.percent
		all = append(all, c)
	}
	if len(all) > 1 {
		extreme := all[1]
		limit := max(extremeLatencyFactor*c.newSlowThreshold, c.newSlowThreshold+extremeLatencyMargin)
		extreme.isExtreme, extreme.newSlowThreshold = true, outcome.BinUpperBound(outcome.Bin(limit-1))
		all = append(all, extreme)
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
		} else if recent.total > 0 && c.needsBaseline(p) {
			end = math.MaxInt64 // a retest shows the present, and an outage may have begun just before it
		}
	}
	return all, recent
}

// expectedBadRate returns the part of bad requests that the old code may have at present. An outage that began
// on both colours may last, and the few requests of a retest can make it look milder than it is.
func expectedBadRate(all, recent requestCounts) float64 {
	if isOutage(all, recent) {
		return recent.badRateUpperBound()
	}
	return max(all.badRateUpperBound(), recent.badRate())
}

// isOutage reports whether the old code's recent requests are clearly worse than all of its requests.
func isOutage(all, recent requestCounts) bool {
	return recent.evidenceAbove(all.badRateUpperBound()) >= noticeableEvidenceThreshold
}

// followsShare reports whether a share gives the old code such work again.
func (k seriesKey) followsShare() bool { return outcome.FollowsShare(k.kind, k.name) }

// runTest tests the comparison.
func (c *comparison) runTest() {
	all, recent := c.oldCodeBaseline(c.oldSlowThreshold)
	for i := range c.periods {
		p := &c.periods[i]
		s := sample{startSlot: p.startSlot, endSlot: p.endSlot, newCode: c.countBadRequests(p.newCode, c.newSlowThreshold), oldCode: c.countBadRequests(p.oldCode, c.oldSlowThreshold)}
		switch {
		case s.newCode.total == 0 || all.total == 0:
			continue
		case c.needsBaseline(p):
			s.oldCode, s.baselineRate = requestCounts{}, expectedBadRate(all, recent)
			s.isTentative = c.followsShare() || c.isLatency()
		case s.oldCode.total == 0:
			continue
		case c.isLatency():
			c.allowForConditions(&s, p, all.badRate())
		}
		if s.baselineRate == 0 {
			s.isTentative = s.isTentative || c.followsShare() && c.mayMixSeconds(i)
			if c.maxOldToNewRequestRatio > 0 {
				s.oldCode.total = min(s.oldCode.total, max(1, s.oldCode.bad, int64(c.maxOldToNewRequestRatio*float64(s.newCode.total))))
			}
			for n := len(c.samples); n > 0 && c.samples[n-1].baselineRate > 0 && c.followsShare(); n-- {
				c.samples = c.samples[:n-1] // a retest replaces what rested on the past
			}
		}
		c.samples = append(c.samples, s)
	}
	if c.evidence = c.test.evaluate(c.samples); c.evidence.isWorse {
		firm := slices.DeleteFunc(slices.Clone(c.samples), func(s sample) bool { return s.isTentative })
		c.isProven = len(firm) == len(c.samples) || c.test.evaluate(firm).isWorse
	}
}

// mayMixSeconds reports whether a period may have both seconds of a retest and seconds in which the new code had all
// requests. That holds for the first period of a retest. After a retest it holds for all, because old periods are joined.
func (c *comparison) mayMixSeconds(i int) bool {
	const (
		minRequests = 20 // fewer can all go to the new code by chance
		fewer       = 3  // a retest for failures gives the old code clearly less
	)
	if i > 0 && c.periods[i-1].oldCode.Ended == 0 && c.periods[i-1].newCode.Ended >= minRequests {
		return true
	}
	return c.hasAllRequests && c.periods[i].oldCode.Ended*fewer < c.periods[i].newCode.Ended
}

// allowForConditions adjusts a sample of durations to what makes equal code slow. usualRate is the part of
// slow requests that the old code has had in all periods.
func (c *comparison) allowForConditions(s *sample, p *period, usualRate float64) {
	// While the old code is slower than usual too, the limit grows with it.
	if present := p.oldCode.Latencies.Percentile(c.percentile); present > c.oldSlowThreshold {
		limit := max(present+c.newSlowThreshold-c.oldSlowThreshold, time.Duration(plan.DefaultLatencyRatio*float64(present)))
		s.newCode, s.oldCode = c.countBadRequests(p.newCode, limit), c.countBadRequests(p.oldCode, present)
	}
	// The old code is faster than usual while it has little load.
	s.oldCode.bad = max(s.oldCode.bad, int64(math.Round(max(usualRate, float64(100-c.percentile)/100)*float64(s.oldCode.total))))
	if c.isExtreme {
		return
	}
	// With a tenth of the requests, a process has up to ten times the odds of missing its cache, and the
	// cache lags behind a growing share. With ten times the requests, it has longer queues.
	load := c.oldPerNewProcess * float64(max(1, p.newCode.Ended)) / float64(max(1, p.oldCode.Ended))
	s.loadAllowance, s.isTentative = 2*(max(load, 1/load)-1), p.startSlot < c.warmSlot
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
