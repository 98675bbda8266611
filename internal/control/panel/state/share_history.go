package state

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store/documents"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ShareSample is blue's share of new requests at one time, from 0 to 1.
type ShareSample struct {
	Time                          time.Time
	PublishedShare, MeasuredShare float64 // NaN: unknown
}

const (
	// maxShareSamples is the largest number of samples that are kept for a channel.
	maxShareSamples = 600
	// shareSampleInterval is the shortest time between two samples while the share does not change.
	shareSampleInterval = 10 * time.Second
)

// channelHistory contains the samples of a channel while it is active.
type channelHistory struct {
	release string
	shares  []ShareSample
	loads   LoadHistory
}

// recordShare adds a sample if the share has changed or the last sample is old enough.
func (h *channelHistory) recordShare(now time.Time, b *status.Board) {
	ch := b.Channel
	if !ch.IsActive() {
		return // the last release stays visible
	}
	if h.release != ch.Release.ID {
		h.release, h.shares = ch.Release.ID, nil
	}
	s := ShareSample{Time: now, PublishedShare: verdict.Part(ch.Share, sdk.Blue), MeasuredShare: math.NaN()}
	if m := b.Measured; m != nil && m.Blue+m.Green > 0 {
		s.MeasuredShare = float64(m.Blue) / float64(m.Blue+m.Green)
	}
	if n := len(h.shares); n > 0 {
		last := h.shares[n-1]
		first := math.IsNaN(last.MeasuredShare) && !math.IsNaN(s.MeasuredShare)
		if last.PublishedShare == s.PublishedShare && !first && now.Sub(last.Time) < shareSampleInterval {
			return
		}
		if n > 1 && hasSameShares(last, s) && hasSameShares(h.shares[n-2], s) { // a horizontal line needs only its two ends
			h.shares = append(slices.Clone(h.shares[:n-1]), s)
			return
		}
	}
	h.shares = append(h.shares, s)
	if len(h.shares) > maxShareSamples {
		h.shares = slices.Clone(h.shares[len(h.shares)-maxShareSamples/2:])
	}
}

func hasSameShares(a, b ShareSample) bool {
	return a.PublishedShare == b.PublishedShare && (a.MeasuredShare == b.MeasuredShare || math.IsNaN(a.MeasuredShare) && math.IsNaN(b.MeasuredShare))
}

// restorePublishedShares adds the published shares of the running release from the channel's history.
func (h *channelHistory) restorePublishedShares(ch *sdk.Channel, entries []documents.Entry) {
	h.release = ch.Release.ID
	for _, e := range entries {
		was, err := e.Channel()
		if err != nil || !was.IsActive() || was.Release.ID != ch.Release.ID {
			continue
		}
		part := verdict.Part(was.Share, sdk.Blue)
		if n := len(h.shares); n == 0 || h.shares[n-1].PublishedShare != part {
			h.shares = append(h.shares, ShareSample{Time: e.At, PublishedShare: part, MeasuredShare: math.NaN()})
		}
	}
}

// shareSamples returns a copy of the samples.
func (h *channelHistory) shareSamples() []ShareSample { return slices.Clip(h.shares) }
