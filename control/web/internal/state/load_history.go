package state

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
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

func convertLoad(l gate.Load) Load {
	return Load{l.Rate, l.Failed, l.Logged, valueOrNaN(l.P50.Seconds(), l.P50 > 0), valueOrNaN(l.P99.Seconds(), l.P99 > 0), math.NaN()}
}

// LoadSample is the load of a channel at one time. The first element of Rows is the whole channel;
// the others are its services.
type LoadSample struct {
	Time time.Time
	Rows []sdk.PerColor[Load]
}

// currentLoads returns the loads of the channel and its services. Measured loads replace the values of the
// reports.
func currentLoads(now time.Time, ch *sdk.Channel, reports []sdk.Report, measured ExternalLoads) ([]sdk.PerColor[Load], LoadSource) {
	reported := gate.Loads(ch, reports, now)
	all := make([]sdk.PerColor[Load], 0, len(ch.Services)+1)
	for _, service := range append([]string{""}, ch.Services...) {
		all = append(all, sdk.PerColor[Load]{Blue: convertLoad(reported[service].Blue), Green: convertLoad(reported[service].Green)})
	}
	return all, measured.replaceReportedLoads(ch, all)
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
	release  string
	interval time.Duration
	Samples  []LoadSample
	source   LoadSource // of the last sample
}

const (
	maxLoadSamples     = 160
	loadSampleInterval = 5 * time.Second
)

// Record adds the current loads if the last sample is old enough.
func (h *LoadHistory) Record(now time.Time, ch *sdk.Channel, reports []sdk.Report, b Backlogs, measured ExternalLoads) {
	if !ch.IsActive() {
		return // the last release stays visible
	}
	if n := len(h.Samples); h.release != ch.Release.ID || n > 0 && len(h.Samples[n-1].Rows) != len(ch.Services)+1 {
		*h = LoadHistory{release: ch.Release.ID}
	}
	h.interval = max(h.interval, loadSampleInterval)
	n := len(h.Samples)
	if n > 0 && now.Sub(h.Samples[n-1].Time) < loadSampleInterval {
		return
	}
	if n > 1 && h.Samples[n-1].Time.Sub(h.Samples[n-2].Time) < h.interval {
		h.Samples = slices.Clone(h.Samples[:n-1]) // snapshots use the old array
	}
	if len(h.Samples) >= maxLoadSamples {
		half := make([]LoadSample, 0, maxLoadSamples)
		for i := 1; i < len(h.Samples); i += 2 {
			half = append(half, h.Samples[i])
		}
		h.Samples, h.interval = half, 2*h.interval
	}
	m := LoadSample{Time: now}
	m.Rows, h.source = currentLoads(now, ch, reports, measured)
	addBacklogs(m.Rows, ch, b)
	h.Samples = append(h.Samples, m)
}
