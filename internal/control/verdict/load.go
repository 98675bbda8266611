package verdict

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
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

// Loads returns the load of each service of an active channel in the last minute, and their sum under "". It
// uses the same counts as [Judge]. Processes that do not report these counts add their own rates, but
// no durations: percentiles cannot be added. [ReadTraffic] follows changes sooner.
func Loads(ch *sdk.Channel, reports []sdk.Report, now time.Time) map[string]sdk.PerColor[Load] {
	sums := map[serviceColor]*loadSum{}
	for _, service := range append([]string{""}, ch.Services...) {
		for _, color := range sdk.Colors {
			sums[serviceColor{service, color}] = &loadSum{}
		}
	}
	fleet := aggregate.ReadIntervals(ch, sdk.Neutral, counts.Read(ch.Name, reports), now, nil)
	from, to := lastReportedMinute(fleet)
	for _, service := range ch.Services {
		for _, k := range fleet.Service(service).Keys {
			for in := range fleet.IntervalsOf(k) {
				if k.Kind != outcome.Attempt {
					sums[serviceColor{service, in.Color}].addInterval(k.Kind, in.Interval, from, to)
					sums[serviceColor{"", in.Color}].addInterval(k.Kind, in.Interval, from, to)
				}
			}
		}
	}
	for i := range reports {
		if id := reports[i].Identity; id.Color != sdk.Neutral && ch.Has(id.Service) && !reports[i].Leaving {
			sums[newServiceColor(id)].addProcess(ch.Name, &reports[i], now)
			sums[serviceColor{"", id.Color}].addProcess(ch.Name, &reports[i], now)
		}
	}
	loads := map[string]sdk.PerColor[Load]{}
	for at, sum := range sums {
		loads[at.service] = loads[at.service].With(at.color, sum.toLoad())
	}
	return loads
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
	hasProcess                             bool
	hasFailureCounts, hasLogCounts         bool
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

// failureCountCapability is the capability that a process reports if it counts failed requests in its load.
const failureCountCapability = "failures"

// maxLoadReportAge is the age at which the rates in a report count as 0. A process with requests reports more
// often, and older versions do not report the end of their requests.
const maxLoadReportAge = 90 * time.Second

// addProcess notes what a process counts, and adds its rates if it reports no history.
func (s *loadSum) addProcess(channel string, r *sdk.Report, now time.Time) {
	c, isKnown := r.Of(channel)
	if !isKnown {
		return
	}
	s.hasProcess, s.hasLogCounts = true, s.hasLogCounts || slices.Contains(r.Caps, LogsPart)
	s.hasFailureCounts = s.hasFailureCounts || c.Outcomes != "" || slices.Contains(r.Caps, failureCountCapability)
	if c.Outcomes == "" && now.Sub(r.At) < maxLoadReportAge {
		s.requestRate += c.Load.Started.Blue + c.Load.Started.Green
		s.failureRate += float64(c.Load.Failed.Blue+c.Load.Failed.Green) / time.Minute.Seconds()
		s.errorLogRate += float64(c.Load.Errors.Blue+c.Load.Errors.Green) / time.Minute.Seconds()
	}
}

func (s *loadSum) toLoad() Load {
	l := Load{Rate: math.NaN(), Failed: math.NaN(), Logged: math.NaN()}
	if s.hasProcess {
		l.Rate = s.requestRate
	}
	if s.requestRate > 0 && s.hasFailureCounts {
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
