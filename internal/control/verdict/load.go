package verdict

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Load is what the processes of one colour have handled in a period. An unknown number is NaN,
// and an unknown duration is 0.
type Load struct {
	Rate     float64 // requests per second
	Failed   float64 // part of the requests
	Logged   float64 // errors per request
	P50, P99 time.Duration
}

// lastReportedMinute returns the last minute that all processes have reported, or the part of it that has
// requests and is in all reports.
func lastReportedMinute(fleet *aggregate.Fleet) (from, to outcome.Slot) {
	to = min(fleet.FirstIncompleteSlot, outcome.SlotOf(fleet.Now))
	from = to - 1
	for _, s := range fleet.Services {
		for _, k := range s.Keys {
			for in := range fleet.IntervalsOf(k) {
				from = min(from, in.From)
			}
		}
	}
	return max(from, to-aggregate.SlotsPerMinute, min(fleet.FirstCommonSlot, to-1)), to
}

// loadSum adds up the processes of one colour. The rates are per second.
type loadSum struct {
	requestRate, failureRate, errorLogRate float64
	latencies                              outcome.Histogram
	hasProcess, hasLogCounts               bool
}

// addInterval adds the part of an interval that lies between two slots.
func (s *loadSum) addInterval(kind outcome.Kind, in *outcome.Interval, from, to outcome.Slot) {
	inside := min(in.To, to) - max(in.From, from)
	if inside <= 0 {
		return
	}
	perSecond := float64(inside) / float64(in.To-in.From) / (float64(to-from) * outcome.SlotLength.Seconds())
	if kind == outcome.Log {
		s.errorLogRate += float64(in.Failed) * perSecond
		return
	}
	s.requestRate, s.failureRate = s.requestRate+float64(in.Ended)*perSecond, s.failureRate+float64(in.Failed)*perSecond
	s.latencies.Add(in.Latencies)
}

// addProcess notes what a process counts. A process without a history adds nothing.
func (s *loadSum) addProcess(channel string, r *sdk.Report) {
	if c, _ := r.Of(channel); c.Outcomes != "" {
		s.hasProcess, s.hasLogCounts = true, s.hasLogCounts || slices.Contains(r.Caps, LogsPart)
	}
}

func (s *loadSum) toLoad() Load {
	l := Load{Rate: math.NaN(), Failed: math.NaN(), Logged: math.NaN()}
	if s.hasProcess {
		l.Rate = s.requestRate
	}
	if s.requestRate > 0 && s.hasProcess {
		l.Failed = min(1, max(0, s.failureRate)/s.requestRate)
	}
	if s.requestRate > 0 && s.hasLogCounts {
		l.Logged = s.errorLogRate / s.requestRate
	}
	if timed := s.latencies.Total(); timed >= compare.MinDurations {
		if l.P50 = s.latencies.Percentile(50); timed >= 100 {
			l.P99 = s.latencies.Percentile(99)
		}
	}
	return l
}
