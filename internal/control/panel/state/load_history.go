package state

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Load is the load of all processes of one colour, for one service or for the channel. An
// unknown value is NaN.
type Load struct {
	RequestRate   float64 // requests per second
	FailureRatio  float64 // failed requests as a fraction of all requests
	ErrorLogRatio float64 // logged errors per request
	P50, P99      float64 // seconds
	Backlog       float64 // messages that wait for the colour
}

func convertLoad(l verdict.Load) Load {
	return Load{l.Rate, l.Failed, l.Logged, valueOrNaN(l.P50.Seconds(), l.P50 > 0), valueOrNaN(l.P99.Seconds(), l.P99 > 0), math.NaN()}
}

// LoadSample is the load of a channel at one time. The first element of Rows has the requests of customers;
// the others are its services.
type LoadSample struct {
	Time time.Time
	Rows []sdk.PerColor[Load]
}

// reportedLoads returns the rows of a sample.
func reportedLoads(at time.Time, ch *sdk.Channel, traffic *verdict.Traffic) []sdk.PerColor[Load] {
	all := make([]sdk.PerColor[Load], 0, len(ch.Services)+1)
	for _, service := range append([]string{""}, ch.Services...) {
		l := traffic.LoadAt(service, at)
		all = append(all, sdk.PerColor[Load]{Blue: convertLoad(l.Blue), Green: convertLoad(l.Green)})
	}
	return all
}

// addBacklogs sets the backlogs in the loads of a channel.
func addBacklogs(loads []sdk.PerColor[Load], ch *sdk.Channel, b Backlogs) {
	for i := range loads {
		services := ch.Services
		if i > 0 {
			services = services[i-1 : i]
		}
		waits := b.Sum(services...).Messages
		loads[i].Blue.Backlog, loads[i].Green.Backlog = waits.Blue, waits.Green
	}
}

func valueOrNaN(v float64, isKnown bool) float64 {
	if !isKnown {
		return math.NaN()
	}
	return v
}

// ratio returns a/b, or NaN if b is not positive.
func ratio(a, b float64) float64 { return valueOrNaN(a/b, b > 0) }

// ZeroIfNaN returns v, or 0 if v is NaN.
func ZeroIfNaN(v float64) float64 {
	if math.IsNaN(v) {
		return 0
	}
	return v
}

// LoadHistory contains the samples of a channel while it is active. Its size is bounded: when it is
// full, it drops every second sample and doubles the time between them. The last sample is always a
// recent one: the next sample replaces it until that time has passed.
type LoadHistory struct {
	release      string
	interval     time.Duration
	Samples      []LoadSample
	source       LoadSource // of the last sample
	calls        Calls
	countedSince time.Time    // processes count only in a release
	readIn       outcome.Slot // when the reports were last read
}

const (
	maxLoadSamples     = 160
	loadSampleInterval = outcome.SlotLength
	// correctionPeriod is how long a sample may change. No sample waits for an idle process, so its first requests come late.
	correctionPeriod = 20 * time.Second
)

// Record adds a sample for each interval that all processes have reported. A sample has the time of its
// requests, so a curve changes where its step begins, however late the reports come.
func (h *LoadHistory) Record(now time.Time, ch *sdk.Channel, reports []sdk.Report, b Backlogs, measured ExternalLoads) {
	if !ch.IsActive() {
		h.calls = h.calls.withLatest(nil)
		return // the last release stays visible
	}
	if n := len(h.Samples); h.release != ch.Release.ID || n > 0 && len(h.Samples[n-1].Rows) != len(ch.Services)+1 {
		*h = LoadHistory{release: ch.Release.ID, countedSince: ch.Publish.At}
	}
	if h.readIn == outcome.SlotOf(now) {
		return
	}
	traffic := verdict.ReadTraffic(ch, reports, now)
	h.readIn, h.calls = outcome.SlotOf(now), h.calls.withLatest(traffic.Calls())
	h.Samples = slices.Clone(h.Samples) // snapshots use the old array
	for at := traffic.From.Add(loadSampleInterval); !at.After(traffic.Until); at = at.Add(loadSampleInterval) {
		i, exists := slices.BinarySearchFunc(h.Samples, at, func(m LoadSample, t time.Time) int { return m.Time.Compare(t) })
		isCorrection := exists && traffic.Until.Sub(at) < correctionPeriod
		if i < len(h.Samples) && !isCorrection {
			continue
		}
		rows := reportedLoads(at, ch, traffic)
		if at.Sub(h.countedSince) <= loadSampleInterval {
			for j := range rows {
				rows[j].Blue.RequestRate, rows[j].Green.RequestRate = math.NaN(), math.NaN()
			}
		}
		h.source = measured.replaceReportedLoads(ch, rows)
		if isCorrection {
			for j, was := range h.Samples[i].Rows {
				rows[j].Blue.Backlog, rows[j].Green.Backlog = was.Blue.Backlog, was.Green.Backlog
			}
			h.Samples[i].Rows = rows
			continue
		}
		addBacklogs(rows, ch, b)
		h.add(LoadSample{at, rows})
	}
}

func (h *LoadHistory) add(m LoadSample) {
	h.interval = max(h.interval, loadSampleInterval)
	n := len(h.Samples)
	if n > 1 && h.Samples[n-1].Time.Sub(h.Samples[n-2].Time) < h.interval {
		h.Samples = h.Samples[:n-1]
	}
	if len(h.Samples) >= maxLoadSamples {
		half := make([]LoadSample, 0, maxLoadSamples)
		for i := 1; i < len(h.Samples); i += 2 {
			half = append(half, h.Samples[i])
		}
		h.Samples, h.interval = half, 2*h.interval
	}
	h.Samples = append(h.Samples, m)
}
