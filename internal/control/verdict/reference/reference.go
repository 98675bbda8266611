// Package reference is the second stage of the verdict: it chooses what the new code is compared with.
//
// The best reference is the old code in the same seconds, because an outage behind both colours then shows on both.
// The recorded shares say when it exists. Without them, only the time since the last publish can prove anything.
package reference

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Kind is a kind of reference.
type Kind int

// The kinds.
const (
	// None means that the requests are not compared.
	None Kind = iota
	// Concurrent is the old code in the same seconds.
	Concurrent
	// Mixed is the old code in a period in which it may have had a share only for some seconds. It proves nothing.
	Mixed
	// Past is the old code at an earlier time. It proves nothing if a share can give the old code such work again.
	Past
)

// Limit replaces the old code's requests for work that only the new code has: a tenth may be bad.
var Limit = stats.Counts{Bad: 1000, Total: 10_000}

// Chooser chooses the references of one verdict.
type Chooser struct {
	fleet  *aggregate.Fleet
	shares Timeline

	ignoredFrom, ignoredUntil time.Time
	mayBeWithheld             bool
}

// NewChooser returns a chooser that knows the recorded shares, which may be nil, and the present one.
func NewChooser(f *aggregate.Fleet, recorded Timeline) Chooser {
	return Chooser{fleet: f, shares: recorded.With(f.Channel)}
}

// Without returns a chooser that compares no period which overlaps a time.
func (c Chooser) Without(from, until time.Time) Chooser {
	c.ignoredFrom = from
	c.ignoredUntil = until
	return c
}

// AfterSharedHarm returns a chooser for new code that loses its share if both colours suffer. It then has the seconds
// with the harm, and the old code has the calm ones too. So the chooser compares no period in which the new code has lacked a
// share, and no totals until the share returns.
func (c Chooser) AfterSharedHarm(hasOccurred bool) Chooser {
	c.mayBeWithheld = hasOccurred
	return c
}

// IsNewCodeAlone reports whether the old code has no share at present.
func (c Chooser) IsNewCodeAlone() bool { return c.fleet.Channel.Share.Of(c.fleet.New.Other()) == 0 }

// FollowsShare reports whether a share gives the old code such work again under the present rules.
func (c Chooser) FollowsShare(k counts.Key) bool {
	if outcome.FollowsShare(k.Kind, k.Operation) {
		return true
	}
	if k.Kind != outcome.Message {
		return false
	}
	_, part := c.fleet.Channel.RampOf(sdk.KindMQ, k.Service, k.WithoutTopic().Operation)
	return part >= 1 // the new code has all queues of a base group, and a retest would give some back
}

// OfPeriods returns the reference of each period of a subject.
func (c Chooser) OfPeriods(k counts.Key, periods []aggregate.Period) []Kind {
	share, followsShare := c.fleet.Channel.Share, c.FollowsShare(k)
	usesPast := min(share.Blue, share.Green) == 0 && c.dependsOnChannel(k.Service)
	kinds := make([]Kind, len(periods))
	for i := range periods {
		if kind := c.ofPeriod(&periods[i], followsShare); kind != Past || usesPast {
			kinds[i] = kind
		}
	}
	return kinds
}

// OfDurations is [Chooser.OfPeriods] for durations. If a retest has reopened the old code, that records none at first.
// The past then remains the reference until the retest has had time to replace it.
func (c Chooser) OfDurations(k counts.Key, periods []aggregate.Period) []Kind {
	kinds := c.OfPeriods(k, periods)
	reopened, isRetest := c.fleet.OldCodeReopenedAt()
	if !isRetest || !c.dependsOnChannel(k.Service) {
		return kinds
	}
	if c.fleet.ReportedUntil.Sub(reopened.Time()) >= outcome.ColdStart+stats.MinEvents*outcome.SlotLength {
		return kinds
	}
	for i := range periods {
		if kinds[i] == None || periods[i].To > reopened {
			kinds[i] = Past
		}
	}
	return kinds
}

func (c Chooser) ofPeriod(p *aggregate.Period, followsShare bool) Kind {
	if p.From.Time().Before(c.ignoredUntil) && p.To.Time().After(c.ignoredFrom) {
		return None
	}
	if c.mayBeWithheld && followsShare && c.shares.kindBetween(c.fleet.New, p.From.Time(), p.To.Time()) != Concurrent {
		return None
	}
	kind := Concurrent // no share says where a job runs
	if followsShare {
		if kind = c.shares.kindBetween(c.fleet.New.Other(), p.From.Time(), p.To.Time()); kind != Mixed {
			return kind
		}
	}
	if p.Old.Ended == 0 {
		return Past
	}
	return kind
}

// OfTotals returns the reference of an operation in the present step.
func (c Chooser) OfTotals(o *aggregate.Operation) Kind {
	if c.mayBeWithheld && c.fleet.Channel.Share.Of(c.fleet.New) == 0 && outcome.FollowsShare(o.Kind, o.Operation) {
		return None
	}
	isAlone := c.IsNewCodeAlone()
	if isAlone && !c.dependsOnChannel(o.Service) {
		return None
	}
	if !c.FollowsShare(o.Key) {
		isAlone = o.Old.Sum(outcome.Ended).Step() == 0
	}
	if isAlone {
		return Past
	}
	return Concurrent
}

// dependsOnChannel reports whether a service is in the channel or calls it. Any other service may fail for reasons of
// its own, so its past says nothing.
func (c Chooser) dependsOnChannel(service string) bool {
	s := c.fleet.Service(service)
	return s.IsInChannel || len(s.Callees) > 0
}

// OldCode contains what the old code has shown while it had a share.
type OldCode struct{ All, Recent stats.Counts }

// SumOldCode adds up the old code's requests in periods with the given references. Recent is its last minute.
func SumOldCode(periods []aggregate.Period, kinds []Kind, count func(outcome.Counts) stats.Counts) (o OldCode) {
	end := outcome.Slot(0)
	for i := range slices.Backward(periods) {
		p := &periods[i]
		switch n := count(p.Old); {
		case kinds[i] == Past:
			if o.Recent.Total > 0 {
				end = math.MaxInt64 // a retest shows the present, and an outage may have begun just before it
			}
		case n.Total > 0:
			o.All = o.All.Plus(n)
			if end = max(end, p.To); p.To > end-aggregate.SlotsPerMinute {
				o.Recent = o.Recent.Plus(n)
			}
		}
	}
	return o
}

// IsInOutage reports whether the recent requests are clearly worse than all requests.
func (o OldCode) IsInOutage() bool {
	return o.Recent.EvidenceAbove(o.All.RateUpperBound()) >= stats.Noticeable
}

// ExpectedRate returns the part of bad requests that the old code may have at present. An outage that began
// on both colours may last, and the few requests of a retest can make it look milder than it is.
func (o OldCode) ExpectedRate() float64 {
	if o.IsInOutage() {
		return o.Recent.RateUpperBound()
	}
	return max(o.All.RateUpperBound(), o.Recent.Rate())
}
