package web

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/gate"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// sample is blue's share of new requests at one time, from 0 to 1.
type sample struct {
	at               time.Time
	wanted, measured float64 // NaN: unknown
}

const (
	// maxSamples is the largest number of samples that are kept for a channel.
	maxSamples = 600
	// sampleEvery is the shortest time between two samples while the share does not change.
	sampleEvery = 10 * time.Second
)

// measure contains the samples of a channel while it is active.
type measure struct {
	release string
	all     []sample
	history history
}

// take adds a sample if the share has changed or the last sample is old enough.
func (m *measure) take(now time.Time, b *view.Board, reports []sdk.Report) {
	ch := b.Channel
	if !ch.IsActive() {
		return // the last release stays visible
	}
	if m.release != ch.Release.ID {
		m.release, m.all = ch.Release.ID, nil
	}
	s := sample{at: now, wanted: gate.Part(ch.Share, sdk.Blue), measured: math.NaN()}
	if rate := gate.Drawn(ch, reports); rate.Blue+rate.Green > 0 {
		s.measured = rate.Blue / (rate.Blue + rate.Green)
	}
	if n := len(m.all); n > 0 {
		last := m.all[n-1]
		first := math.IsNaN(last.measured) && !math.IsNaN(s.measured)
		if last.wanted == s.wanted && !first && now.Sub(last.at) < sampleEvery {
			return
		}
		if n > 1 && same(last, s) && same(m.all[n-2], s) { // a horizontal line needs only its two ends
			m.all = append(slices.Clone(m.all[:n-1]), s)
			return
		}
	}
	m.all = append(m.all, s)
	if len(m.all) > maxSamples {
		m.all = slices.Clone(m.all[len(m.all)-maxSamples/2:])
	}
}

func same(a, b sample) bool {
	return a.wanted == b.wanted && (a.measured == b.measured || math.IsNaN(a.measured) && math.IsNaN(b.measured))
}

// remember adds the published shares of the running release from the channel's history.
func (m *measure) remember(ch *sdk.Channel, entries []store.Entry) {
	m.release = ch.Release.ID
	for _, e := range entries {
		was, err := e.Channel()
		if err != nil || !was.IsActive() || was.Release.ID != ch.Release.ID {
			continue
		}
		part := gate.Part(was.Share, sdk.Blue)
		if n := len(m.all); n == 0 || m.all[n-1].wanted != part {
			m.all = append(m.all, sample{at: e.At, wanted: part, measured: math.NaN()})
		}
	}
}

// samples returns a copy of the samples.
func (m *measure) samples() []sample { return slices.Clip(m.all) }
