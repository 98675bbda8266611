package compare

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// At a small share, the allowance for cold caches hides slow code. The shape of the durations still tells them apart,
// because a cold cache leaves one end in place. If the old code rarely misses, the new code still has hits, and they are
// fast. If the old code often misses, its slowest requests are misses, and those of the new code are no slower.

const (
	// maxLoadRatio is the ratio between the loads of two processes up to which their durations are comparable.
	maxLoadRatio = 6
	// fastPercent is the percentile below which the old code's requests count as fast.
	fastPercent = 20
	// minDurationsWithoutHits is the number of durations among which even a cache with few hits has some fast ones.
	minDurationsWithoutHits = 150
	// convictingTail is the part of the requests beyond [shiftLimits.tail] from which a shift convicts the code.
	convictingTail = 1.0 / 3
)

// shiftLimits describes the durations of the old code.
type shiftLimits struct {
	fast, median time.Duration
	// The tolerated durations at the median, and at the highest compared percentile.
	middle, tail time.Duration
}

// newShiftSeries returns the series of a [Shift]. It tests the second percentile, which needs far fewer requests than
// the median.
func newShiftSeries(byPercentile []*Series, old outcome.Histogram) *Series {
	median, last := byPercentile[0], len(byPercentile)-1
	s := *byPercentile[min(1, last)]
	s.Harm = Shift
	s.shift = shiftLimits{fast: old.Percentile(fastPercent), median: median.usual, middle: median.limit, tail: byPercentile[last].limit}
	return &s
}

// hasLittleLoad reports whether the allowance for cold caches hides even code that is several times slower.
func (s *Series) hasLittleLoad(p *aggregate.Period) bool { return s.relativeLoad(p)*maxLoadRatio < 1 }

// requireWholeShift discards the evidence unless the middle and both ends of the durations have moved. A shift that the
// small load cannot explain becomes [Slowness].
func (s *Series) requireWholeShift() {
	if s.evidence.PeakStrength == 0 {
		return
	}
	took := s.sumAfter(s.Onset()).New.Latencies
	all := took.Total()
	end := all / MinDurations // the number of durations at each end
	isAboveMedian := all-took.CountAtLeast(s.shift.median) <= end
	lacksFastRequests := all-took.CountAtLeast(s.shift.fast) <= (all+99)/100
	switch {
	case end == 0,
		!isAboveMedian && !lacksFastRequests,
		2*took.CountAtLeast(s.shift.middle) <= all,
		took.CountAtLeast(s.shift.tail) < end:
		s.evidence = stats.Evidence{}
	case end < stats.MinEvents, !isAboveMedian && all < minDurationsWithoutHits:
		s.evidence.IsWorse = false
	case s.exceedsCacheMisses():
		s.Harm = Slowness
	}
}

// exceedsCacheMisses reports whether many requests after the warm-up take longer than the old code almost ever does.
// With a tenth of the load, a cache explains about ten times the old code's part of such requests.
func (s *Series) exceedsCacheMisses() bool {
	warm := s.sumAfter(max(s.Onset(), s.warmSlot))
	is, was := s.count(warm.New, s.shift.tail), s.oldCode(s.shift.tail).All
	explained := was.RateUpperBound() * (1 + s.loadAllowance(&warm))
	return is.Total >= MinDurations && is.Rate() > max(convictingTail, explained)
}

// sumAfter adds up the periods that end after a slot.
func (s *Series) sumAfter(slot outcome.Slot) (sum aggregate.Period) {
	for i := range s.periods {
		if p := &s.periods[i]; p.To > slot {
			sum.New.Add(p.New)
			sum.Old.Add(p.Old)
		}
	}
	return sum
}
