package compare

import (
	"math"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
)

// percentiles are the points at which the durations of both colours are compared, with the tolerated
// odds of being slower. The limit already contains the tolerance of the plan. The slowest percent gets
// more, because a few pauses of one process can fill it.
var percentiles = [...]struct {
	percent int64
	odds    float64
}{{50, 1}, {90, 1}, {99, 3}}

const (
	// UsualSeries is about the number of series of a service with one operation.
	UsualSeries = 1 + len(percentiles)
	// MinDurations is the number of durations that a comparison of latency needs.
	MinDurations = 20
	// warmUpSlots is the time after the new code's first request in which only extreme slowness is proof.
	warmUpSlots = 2 * aggregate.SlotsPerMinute
)

// The new code is extremely slow if most of its requests take extremeFactor times as long as the tolerance allows at
// the highest compared percentile, and extremeMargin longer. Neither load nor a warm-up excuses that.
const (
	extremeFactor = 5
	extremeMargin = 250 * time.Millisecond
)

// latencySeries returns the series of durations that belong to a series of failures.
func (t *serviceTests) latencySeries(s Series) (all []*Series) {
	var took outcome.Histogram
	for i := range s.periods {
		took.Add(s.periods[i].Old.Latencies)
	}
	s.requireAllReports(t.Fleet)
	s.Harm, s.test.Margin = Slowness, 0
	s.comesWithTime = s.Kind == outcome.Entry && t.IsInChannel // health checks arrive here
	for _, p := range percentiles {
		usual := took.Percentile(p.percent)
		if took.Total() < max(MinDurations, 200/(100-p.percent)) || usual == s.usual {
			continue
		}
		s.usual, s.percentile, s.test.Ratio = usual, p.percent, p.odds
		s.limit = roundUpToBin(max(time.Duration(t.tolerance.LatencyRatio*float64(usual)), usual+*t.tolerance.LatencyMargin))
		all = append(all, new(s))
	}
	if len(all) == 0 {
		return nil
	}
	extreme := *all[0]
	extreme.Harm, extreme.limit = Breakage, roundUpToBin(max(extremeFactor*s.limit, s.limit+extremeMargin))
	extreme.references = t.References.OfDurations(s.Key, s.periods)
	if s.IsWhole {
		all = append(all, newShiftSeries(all, took))
	}
	return append(all, &extreme)
}

func roundUpToBin(d time.Duration) time.Duration { return outcome.BinUpperBound(outcome.Bin(d - 1)) }

// relativeLoad returns the requests of a new process as a multiple of those of an old one.
func (s *Series) relativeLoad(p *aggregate.Period) float64 {
	return s.oldPerNewProcess * float64(max(1, p.New.Ended)) / float64(max(1, p.Old.Ended))
}

// allowForLoad adjusts a sample of durations to what makes equal code slow. usualRate is the part of
// slow requests that the old code has had in all periods.
func (s *Series) allowForLoad(sample *stats.Sample, p *aggregate.Period, usualRate float64) {
	// While the old code is slower than usual too, the limit grows with it.
	if present := p.Old.Latencies.Percentile(s.percentile); present > s.usual {
		limit := max(present+s.limit-s.usual, time.Duration(plan.DefaultLatencyRatio*float64(present)))
		sample.New, sample.Old = s.count(p.New, limit), s.count(p.Old, present)
	}
	// The old code is faster than usual while it has little load.
	usualRate = max(usualRate, s.rateAbovePercentile())
	sample.Old.Bad = max(sample.Old.Bad, int64(math.Round(usualRate*float64(sample.Old.Total))))
	if s.Harm != Breakage && p.From < s.warmSlot {
		sample.IsTentative = true
	}
	if s.Harm == Slowness {
		sample.LoadAllowance = s.loadAllowance(p)
	}
}

// loadAllowance returns the value for [stats.Sample.LoadAllowance]. With a tenth of the requests, a process has up to ten
// times the odds of missing its cache, and the cache lags behind a growing share. With ten times the requests, it has
// longer queues.
func (s *Series) loadAllowance(p *aggregate.Period) float64 {
	load := s.relativeLoad(p)
	return 2 * (max(load, 1/load) - 1)
}
