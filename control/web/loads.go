package web

import (
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// ServiceLoad is the load of one colour of a service, as measured outside of its processes. A zero
// value means that there is none, or that it is unknown.
type ServiceLoad struct {
	Requests float64 // per second
	Failed   float64 // failed requests per second
	P50, P99 time.Duration
}

// measuredLoads contains the result of the function from [WithLoads].
type measuredLoads struct {
	at       time.Time
	problem  string
	services map[string]sdk.PerColor[ServiceLoad]
}

// maxLoadAge is the age after which the reports replace measured loads. A slow source can have
// results that are older.
const maxLoadAge = time.Minute

// recentLoads returns the measured loads unless they are too old.
func recentLoads(f fact[map[string]sdk.PerColor[ServiceLoad]], now time.Time) measuredLoads {
	if now.Sub(f.at) > maxLoadAge {
		return measuredLoads{}
	}
	return measuredLoads{f.at, f.problem, f.value}
}

// origin tells which values of a moment are measured loads. All others come from the reports.
type origin struct {
	at       time.Time
	problem  string     // why measured loads are missing
	measures [][]string // names of the measures by row; row 0 has those of all services
	services int        // services with at least one measured value
}

// measure replaces the sums of the reports with the measured loads of the channel's services. It
// returns the source of the values. It does not change the first element of sums, the whole channel.
func (l measuredLoads) measure(ch *sdk.Channel, sums [][2]sum) origin {
	from := origin{at: l.at, problem: l.problem, measures: make([][]string, len(sums))}
	for i, service := range ch.Services {
		names := replace(&sums[i+1], l.services[service])
		from.measures[i+1] = names
		if len(names) > 0 {
			from.services++
		}
	}
	for _, m := range measures() {
		if slices.ContainsFunc(from.measures, func(names []string) bool { return slices.Contains(names, m.name) }) {
			from.measures[0] = append(from.measures[0], m.name)
		}
	}
	return from
}

// replace sets the measured values of a service and returns the names of their measures. Both
// colours always have the same source, because two sources count and time requests differently. So
// it leaves out a measure that is known for only one colour.
func replace(sums *[2]sum, is sdk.PerColor[ServiceLoad]) (names []string) {
	blue, green := is.Blue, is.Green
	counted := blue.Requests > 0 && green.Requests > 0
	failed := counted && (blue.Failed > 0 || green.Failed > 0) // a counter exists only after the first failure
	p50, p99 := blue.P50 > 0 && green.P50 > 0, blue.P99 > 0 && green.P99 > 0
	for side, c := range sdk.Colors {
		s, l := &sums[side], is.Of(c)
		if counted {
			s.rate, s.processes = l.Requests, max(1, s.processes)
		}
		if failed {
			s.failed, s.countsFailed = l.Failed*time.Minute.Seconds(), l.Requests
		}
		if p50 {
			s.p50, s.timed50 = s.rate*l.P50.Seconds(), s.rate
		}
		if p99 {
			s.p99, s.timed99 = s.rate*l.P99.Seconds(), s.rate
		}
	}
	for _, m := range []struct {
		name string
		is   bool
	}{{measuredRate, counted}, {measuredFailed, failed}, {measuredP50, p50}, {measuredP99, p99}} {
		if m.is {
			names = append(names, m.name)
		}
	}
	return names
}

// plus returns the sum of two groups of processes.
func (s sum) plus(o sum) sum {
	return sum{
		rate: s.rate + o.rate, failed: s.failed + o.failed, logged: s.logged + o.logged,
		countsFailed: s.countsFailed + o.countsFailed, countsLogged: s.countsLogged + o.countsLogged,
		p50: s.p50 + o.p50, p99: s.p99 + o.p99, timed50: s.timed50 + o.timed50, timed99: s.timed99 + o.timed99,
		processes: s.processes + o.processes,
	}
}
