package tally

import (
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// recentRoots is the number of requests in the live share.
const recentRoots = 500

// Live is the current state of a run, for the view.
type Live struct {
	Roots, Plain, Calls, Failed int
	Crossings                   Crossings
	Reasons                     map[string]int64
	OnDrained                   int
	Wrong                       int
	Drained                     map[string]sdk.Live // by channel: colours that have a certificate
	Blue                        map[string]float64  // by channel: blue's part of the last roots
	Step                        map[string]StepLive
	Items                       sdk.PerColor[int] // shards of the newest trigger time, by the colour that has started them
}

// StepLive is the state of the current sample of a channel.
type StepLive struct {
	Step  string
	Want  sdk.PerColor[int]
	Roots int
	Blue  float64
}

// Live returns the current state.
func (c *Collector) Live() Live {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := Live{
		Roots: c.v.Roots, Plain: c.v.PlainCalls, Calls: c.v.Calls, Failed: c.v.Failed, Crossings: c.v.Crossings,
		Reasons: c.v.Reasons, OnDrained: c.v.OnDrained, Drained: c.drained.at(time.Now()), Blue: map[string]float64{}, Step: map[string]StepLive{},
	}
	for _, color := range c.jobs.begun {
		l.Items = l.Items.With(color, l.Items.Of(color)+1)
	}
	for _, n := range c.v.Wrong {
		l.Wrong += n
	}
	for channel, recent := range c.recent {
		blue := 0
		for _, b := range recent {
			if b {
				blue++
			}
		}
		l.Blue[channel] = float64(blue) / float64(max(1, len(recent)))
	}
	for channel, s := range c.current {
		l.Step[channel] = StepLive{s.Step, s.Want, s.Roots, s.PartBlue()}
	}
	return l
}
