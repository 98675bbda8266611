package progress

import (
	"math"
	"time"
)

const (
	// Rates cover the last maxPeriods, and need minPeriods.
	minPeriods, maxPeriods = 2, 4
	// maxPeriodLength excludes the rare reads between releases from rates.
	maxPeriodLength = 4 * ReadInterval
	// longPollTime is how long a broker may hold a request while it filters out all new messages. The offset of the
	// group stands still in that time.
	longPollTime = 30 * time.Second
)

// Backlog follows the offsets of one topic in one consumer group. It compares only queues that the member has had in
// two reads in a row, so a queue that moves to another member changes no figure. The zero value is ready to use.
type Backlog struct {
	readAt  time.Time
	queues  map[QueueID]queueBacklog
	periods []period
	pause   longestPause
	// behind is the sum of the last periods in each of which the backlog has grown. largestStep is their largest growth.
	behind      period
	largestStep int64
}

type queueBacklog struct {
	Offsets
	stallFrom time.Time // zero: no message waits for the member
	passed    int64     // messages that the member has taken from other queues since then
}

// period counts the messages between two reads.
type period struct {
	length  time.Duration
	offered int64 // to all queues
	arrived int64 // in the queues of the member
	growth  int64 // of the backlog of these queues
}

func (p period) plus(o period) period {
	return period{p.length + o.length, p.offered + o.offered, p.arrived + o.arrived, p.growth + o.growth}
}

// Add adds a read of all queues of the topic, and returns the present figures without a name.
func (b *Backlog) Add(now time.Time, all []Offsets) Topic {
	p := b.periodUntil(now, all)
	b.followStalls(now, all, max(0, p.arrived-p.growth))
	b.readAt = now
	if p.length > maxPeriodLength {
		b.periods, p = nil, period{}
	} else {
		b.periods = append(b.periods[max(0, len(b.periods)+1-maxPeriods):], p)
	}
	b.behind, b.largestStep = b.behind.plus(p), max(b.largestStep, p.growth)
	if p.growth <= 0 {
		b.behind, b.largestStep = period{}, 0
	}
	t := b.describeRates()
	if len(all) > 0 && all[0].State == Shared {
		t.GroupShortfall, t.Shortfall = t.Shortfall, 0
	}
	return t.Plus(b.describeStalls())
}

func (b *Backlog) periodUntil(now time.Time, all []Offsets) period {
	p := period{length: now.Sub(b.readAt)}
	for _, o := range all {
		last, isKnown := b.queues[o.Queue]
		if !isKnown || o.End < last.End { // a slave has replaced its master
			continue
		}
		p.offered += o.End - last.End
		hasSameReader := o.State != Elsewhere && last.State != Elsewhere && (o.State == Shared) == (last.State == Shared)
		if hasSameReader {
			p.arrived += o.End - last.End
			p.growth += o.waiting() - last.waiting()
		}
	}
	return p
}

// followStalls replaces the queues. taken counts the messages that the member has taken since the last read.
func (b *Backlog) followStalls(now time.Time, all []Offsets, taken int64) {
	next := make(map[QueueID]queueBacklog, len(all))
	for _, o := range all {
		q, last := queueBacklog{Offsets: o}, b.queues[o.Queue]
		switch {
		case o.waiting() == 0, o.State == Busy:
		case last.stallFrom.IsZero(), o.Position != last.Position:
			q.stallFrom = now
		default:
			q.stallFrom, q.passed = last.stallFrom, last.passed+taken
		}
		if last.State == Reading && o.Next > last.Next {
			b.pause.add(now, b.stallTime(last))
		}
		// Under a rate limit the queues take turns. A queue is not stalled while its turn may still come.
		if taken > 0 && q.passed > 0 && q.passed <= int64(len(all)) {
			q.stallFrom = now
		}
		next[o.Queue] = q
	}
	b.queues = next
}

func (b *Backlog) stallTime(q queueBacklog) time.Duration {
	if q.stallFrom.IsZero() {
		return 0
	}
	return b.readAt.Sub(q.stallFrom)
}

func (b *Backlog) describeStalls() Topic {
	t := Topic{Pause: toSeconds(b.pause.at(b.readAt))}
	for _, q := range b.queues {
		switch lasted := b.stallTime(q); {
		case q.State == Shared && lasted >= longPollTime:
			t.UnreadFor = max(t.UnreadFor, toSeconds(lasted))
		case q.State == Reading && lasted >= minStall:
			t = t.Plus(Topic{Stalled: 1, StalledFor: toSeconds(lasted), NewestStall: toSeconds(lasted)})
		}
	}
	return t
}

func (b *Backlog) describeRates() (t Topic) {
	if len(b.periods) < minPeriods {
		return t
	}
	var sum period
	for _, p := range b.periods {
		sum = sum.plus(p)
	}
	t.Offered = perSecond(sum.offered, sum.length)
	// One burst or one pause is no trend, so the largest step does not count.
	part := float64(b.behind.growth-b.largestStep) / float64(max(1, b.behind.arrived))
	if growth := time.Duration(min(part, 1) * float64(b.behind.length)); growth >= minDelay {
		t.BehindFor, t.Growth = toSeconds(b.behind.length), toSeconds(growth)
		t.Shortfall = perSecond(max(0, sum.growth), sum.length)
	}
	return t
}

// perSecond rounds a rate to eighths, because their sums have few digits.
func perSecond(count int64, d time.Duration) float64 {
	return math.Round(8*float64(count)/max(d, time.Second).Seconds()) / 8
}
