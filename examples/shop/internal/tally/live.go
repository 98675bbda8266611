package tally

import (
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// recentRequestWindow is the number of requests in the live share.
const recentRequestWindow = 500

// Stats is the current state of a run, for the view.
type Stats struct {
	Requests, CallsWithoutSDK, Calls, FailedRequests int
	Crossings                                        Crossings
	CrossingsByReason                                map[string]int64
	CallsOnDrainedColor                              int
	WrongTotals                                      int
	DrainedColors                                    map[string]sdk.Live // by channel: colours that have a certificate
	RecentBlueFraction                               map[string]float64  // by channel: blue's fraction of the recent requests
	Samples                                          map[string]SampleStats
	ShardsByColor                                    sdk.PerColor[int] // shards of the newest trigger time, by the colour that has started them
}

// SampleStats is the state of the current sample of a channel.
type SampleStats struct {
	Step         string
	WantShare    sdk.PerColor[int]
	Requests     int
	BlueFraction float64
}

// Stats returns the current state.
func (c *Collector) Stats() Stats {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := Stats{
		Requests: c.verdict.Requests, CallsWithoutSDK: c.verdict.CallsWithoutSDK, Calls: c.verdict.Calls, FailedRequests: c.verdict.FailedRequests, Crossings: c.verdict.Crossings,
		CrossingsByReason: c.verdict.CrossingsByReason, CallsOnDrainedColor: c.verdict.CallsOnDrainedColor, DrainedColors: c.drainedPeriods.drainedColors(time.Now()), RecentBlueFraction: map[string]float64{}, Samples: map[string]SampleStats{},
	}
	for _, color := range c.jobs.colorByShard {
		l.ShardsByColor = l.ShardsByColor.With(color, l.ShardsByColor.Of(color)+1)
	}
	for _, n := range c.verdict.WrongTotals {
		l.WrongTotals += n
	}
	for channel, recent := range c.recentWasBlue {
		blue := 0
		for _, b := range recent {
			if b {
				blue++
			}
		}
		l.RecentBlueFraction[channel] = float64(blue) / float64(max(1, len(recent)))
	}
	for channel, s := range c.openSamples {
		l.Samples[channel] = SampleStats{s.Step, s.WantShare, s.Requests, s.BlueFraction()}
	}
	return l
}
