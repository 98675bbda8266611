package web

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// figures is the load of all processes of one colour, for one service or for the channel. An
// unknown value is NaN.
type figures struct {
	rate     float64 // requests per second
	failed   float64 // failed requests as a fraction of all requests
	logged   float64 // logged errors per request
	p50, p99 float64 // seconds; means of the processes, weighted by their requests
	backlog  float64 // messages that wait for the colour
}

// sum adds up the reports of the processes of one colour.
type sum struct {
	rate, failed, logged       float64
	countsFailed, countsLogged float64 // rate of the processes that count them
	p50, p99, timed50, timed99 float64
	processes                  int
}

// moment is the load of a channel at one time. The first element of loads is the whole channel;
// the others are its services.
type moment struct {
	at    time.Time
	loads []sdk.PerColor[figures]
}

// failuresPart is the name of the part that processes have if they count failed requests.
const failuresPart = "failures"

// loads sums the reports of the channel's processes. Each process belongs to one colour, so all
// requests that it handles count for that colour. Measured loads replace the values of the reports.
func loads(ch *sdk.Channel, reports []sdk.Report, measured measuredLoads) ([]sdk.PerColor[figures], origin) {
	rows := make(map[string]int, len(ch.Services))
	for i, service := range ch.Services {
		rows[service] = i + 1
	}
	sums := make([][2]sum, len(ch.Services)+1)
	for i := range reports {
		r := &reports[i]
		row, c := rows[r.Identity.Service], r.Identity.Color
		if row == 0 || c == sdk.Neutral || r.Leaving {
			continue
		}
		if of, known := r.Of(ch.Name); known {
			side := slices.Index(sdk.Colors[:], c)
			sums[row][side].add(r, &of.Load)
		}
	}
	from := measured.measure(ch, sums)
	for _, service := range sums[1:] {
		for side := range service {
			sums[0][side] = sums[0][side].plus(service[side])
		}
	}
	all := make([]sdk.PerColor[figures], len(sums))
	for i := range sums {
		for side, c := range sdk.Colors {
			all[i] = all[i].With(c, sums[i][side].figures())
		}
	}
	return all, from
}

func (s *sum) add(r *sdk.Report, l *sdk.Load) {
	rate := l.Started.Blue + l.Started.Green
	s.processes++
	s.rate += rate
	if slices.Contains(r.Caps, failuresPart) {
		s.countsFailed += rate
		s.failed += float64(l.Failed.Blue + l.Failed.Green)
	}
	if slices.Contains(r.Caps, gate.LogsPart) {
		s.countsLogged += rate
		s.logged += float64(l.Errors.Blue + l.Errors.Green)
	}
	if l.P50 > 0 {
		s.p50, s.timed50 = s.p50+rate*l.P50.Seconds(), s.timed50+rate
	}
	if l.P99 > 0 {
		s.p99, s.timed99 = s.p99+rate*l.P99.Seconds(), s.timed99+rate
	}
}

func (s *sum) figures() figures {
	return figures{
		rate:    known(s.rate, s.processes > 0),
		failed:  min(1, ratio(s.failed, s.countsFailed*time.Minute.Seconds())),
		logged:  ratio(s.logged, s.countsLogged*time.Minute.Seconds()),
		p50:     ratio(s.p50, s.timed50),
		p99:     ratio(s.p99, s.timed99),
		backlog: math.NaN(),
	}
}

// addBacklogs sets the backlogs in the loads of a channel.
func addBacklogs(loads []sdk.PerColor[figures], ch *sdk.Channel, b backlogs) {
	for i := range loads {
		services := ch.Services
		if i > 0 {
			services = services[i-1 : i]
		}
		waits := b.of(services...).waits
		loads[i].Blue.backlog, loads[i].Green.backlog = waits.Blue, waits.Green
	}
}

func known(v float64, is bool) float64 {
	if !is {
		return math.NaN()
	}
	return v
}

// ratio returns a/b, or NaN if b is not positive.
func ratio(a, b float64) float64 { return known(a/b, b > 0) }

// history contains the moments of a channel while it is active. Its size is bounded: when it is
// full, it drops every second moment and doubles the time between them. The last moment is always a
// recent one: the next moment replaces it until that time has passed.
type history struct {
	release string
	every   time.Duration
	moments []moment
	from    origin // of the last moment
}

const (
	maxMoments  = 160
	momentEvery = 5 * time.Second
)

// take adds the current loads if the last moment is old enough.
func (h *history) take(now time.Time, ch *sdk.Channel, reports []sdk.Report, b backlogs, measured measuredLoads) {
	if !ch.IsActive() {
		return // the last release stays visible
	}
	if n := len(h.moments); h.release != ch.Release.ID || n > 0 && len(h.moments[n-1].loads) != len(ch.Services)+1 {
		*h = history{release: ch.Release.ID}
	}
	h.every = max(h.every, momentEvery)
	n := len(h.moments)
	if n > 0 && now.Sub(h.moments[n-1].at) < momentEvery {
		return
	}
	if n > 1 && h.moments[n-1].at.Sub(h.moments[n-2].at) < h.every {
		h.moments = slices.Clone(h.moments[:n-1]) // snapshots use the old array
	}
	if len(h.moments) >= maxMoments {
		half := make([]moment, 0, maxMoments)
		for i := 1; i < len(h.moments); i += 2 {
			half = append(half, h.moments[i])
		}
		h.moments, h.every = half, 2*h.every
	}
	m := moment{at: now}
	m.loads, h.from = loads(ch, reports, measured)
	addBacklogs(m.loads, ch, b)
	h.moments = append(h.moments, m)
}

// measured is a figure that is compared between the colours.
type measured struct {
	name  string // key of its text
	of    func(figures) float64
	worse *plan.Comparison // decides whether a higher value is worse; nil: it never is
	text  func(float64) string
	least float64 // smallest value for the top of its chart
}

// Thresholds for a relevant difference. Small numbers can have large ratios, so the absolute
// difference counts, too.
var (
	worseRatio    = 1.5
	worseFailures = 0.01
	worseLatency  = 0.01 // seconds
)

// The names of the measures that can come from other sources than the agent reports. The backlog
// always comes from the brokers; the others come from the function of [WithLoads] if it has them.
const (
	measuredRate    = "rate"
	measuredFailed  = "failed"
	measuredP50     = "p50"
	measuredP99     = "p99"
	measuredBacklog = "backlog"
)

// measures returns the compared figures in display order.
func measures() []measured {
	failures := &plan.Comparison{Ratio: &worseRatio, Difference: &worseFailures}
	latency := &plan.Comparison{Ratio: &worseRatio, Difference: &worseLatency}
	return []measured{
		{measuredRate, func(l figures) float64 { return l.rate }, nil, perSecond, 1},
		{measuredFailed, func(l figures) float64 { return l.failed }, failures, percent, 0.01},
		{measuredP50, func(l figures) float64 { return l.p50 }, latency, seconds, 0.001},
		{measuredP99, func(l figures) float64 { return l.p99 }, latency, seconds, 0.001},
		{"logged", func(l figures) float64 { return l.logged }, failures, percent, 0.01},
		{measuredBacklog, func(l figures) float64 { return l.backlog }, nil, count, 10},
	}
}

// comparison compares the new code with the old one.
type comparison struct {
	samples sdk.PerColor[float64] // requests in a minute
	enough  bool
	same    []string // names of measures without a relevant difference
	worse   []string // names of measures in which the new code is worse
	better  []string
}

// compareLoads compares the loads in the same way as the gates of a release: [gate.Enough] decides
// whether there are enough requests, [gate.Compare] whether a difference is relevant.
func compareLoads(is sdk.PerColor[figures], newCode sdk.Color) (j comparison) {
	j.enough = true
	for _, c := range sdk.Colors {
		n := is.Of(c).rate * time.Minute.Seconds()
		if math.IsNaN(n) {
			n = 0
		}
		j.samples = j.samples.With(c, n)
		j.enough = j.enough && gate.Enough(n, plan.DefaultSplitSamples).Verdict == gate.Passes
	}
	if !j.enough {
		return j
	}
	for _, m := range measures() {
		if m.worse == nil {
			continue
		}
		a, b := m.of(is.Of(newCode)), m.of(is.Of(newCode.Other()))
		switch worse, better := gate.Compare(m.worse, a, b).Verdict, gate.Compare(m.worse, b, a).Verdict; {
		case worse == gate.Fails:
			j.worse = append(j.worse, m.name)
		case better == gate.Fails:
			j.better = append(j.better, m.name)
		case worse == gate.Passes:
			j.same = append(j.same, m.name)
		}
	}
	j.enough = len(j.same)+len(j.worse)+len(j.better) > 0
	return j
}

// ranked returns the rows of the services. Services in which the new code is worse come first,
// then those with more requests.
func ranked(m moment, newCode sdk.Color) []int {
	rows := make([]int, 0, len(m.loads))
	worse, rate := make([]int, len(m.loads)), make([]float64, len(m.loads))
	for i := 1; i < len(m.loads); i++ {
		rows = append(rows, i)
		j := compareLoads(m.loads[i], newCode)
		worse[i], rate[i] = len(j.worse), j.samples.Blue+j.samples.Green
	}
	slices.SortStableFunc(rows, func(a, b int) int {
		return cmp.Or(cmp.Compare(worse[b], worse[a]), cmp.Compare(rate[b], rate[a]))
	})
	return rows
}
