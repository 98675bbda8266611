package tracing

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Series that are exported as 0 before the first event. If a counter appeared only with its first
// event, functions such as Prometheus' rate would miss that event.
var (
	decisionReasons       = []sdk.Reason{sdk.Carried, sdk.Arrived, sdk.OwnColor, sdk.ByKey, sdk.ByShare, sdk.Late}
	crossingReasons       = []sdk.Reason{sdk.Corrected, sdk.Empty, "load-balancer"}
	reasonsWithoutChannel = []sdk.Reason{"direct", "ambiguous", "lane-empty"} // crossings without a channel
	carriers              = []string{carrierOwn, carrierLegacy, carrierBaggage}
	carrierErrorReasons   = []string{"syntax", "too_long", "order", "color", "version", "doubled"}
)

// withZeroCounts adds a count of 0 for each known series that has no count yet.
func (s Snapshot) withZeroCounts(channels []*sdk.Channel) Snapshot {
	decisions, crossings := newSeriesSet(s.Decisions, DecisionCount.key), newSeriesSet(s.Crossings, CrossingCount.key)
	errors, ignored := newSeriesSet(s.CarrierErrors, CarrierErrorCount.key), newSeriesSet(s.Ignored, IgnoredCount.key)
	for _, ch := range channels {
		for _, reason := range decisionReasons {
			for _, color := range sdk.Colors {
				decisions.addIfMissing(DecisionCount{Channel: ch.Name, Color: color, Reason: reason})
			}
		}
		for _, reason := range crossingReasons {
			crossings.addIfMissing(CrossingCount{Channel: ch.Name, Reason: reason})
		}
		ignored.addIfMissing(IgnoredCount{Channel: ch.Name, Reason: sdk.IgnoredAttribute.String()})
	}
	for _, reason := range reasonsWithoutChannel {
		crossings.addIfMissing(CrossingCount{Reason: reason})
	}
	for _, carrier := range carriers {
		for _, reason := range carrierErrorReasons {
			errors.addIfMissing(CarrierErrorCount{Carrier: carrier, Reason: reason})
		}
	}
	ignored.addIfMissing(IgnoredCount{Reason: sdk.IgnoredLane.String()})
	s.Decisions, s.Crossings, s.CarrierErrors, s.Ignored = decisions.counts, crossings.counts, errors.counts, ignored.counts
	return s
}

// seriesSet is a list of counts without duplicate series.
type seriesSet[T any] struct {
	counts []T
	key    func(T) series
	seen   map[series]bool
}

func newSeriesSet[T any](counts []T, key func(T) series) *seriesSet[T] {
	c := &seriesSet[T]{counts: slices.Clip(counts), key: key, seen: make(map[series]bool, len(counts))}
	for _, x := range counts {
		c.seen[key(x)] = true
	}
	return c
}

func (c *seriesSet[T]) addIfMissing(zero T) {
	if s := c.key(zero); !c.seen[s] {
		c.seen[s] = true
		c.counts = append(c.counts, zero)
	}
}

func (c DecisionCount) key() series { return series{c.Channel, c.Color, string(c.Reason)} }
func (c CrossingCount) key() series { return series{channel: c.Channel, reason: string(c.Reason)} }
func (c CarrierErrorCount) key() series {
	return series{channel: c.Carrier, reason: c.Reason}
}
func (c IgnoredCount) key() series { return series{channel: c.Channel, reason: c.Reason} }
