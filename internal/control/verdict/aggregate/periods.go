package aggregate

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// SlotsPerMinute is a minute in slots.
const SlotsPerMinute = outcome.Slot(time.Minute / outcome.SlotLength)

// Interval is an interval of one colour in one process.
type Interval struct {
	Color    sdk.Color
	Host     string
	Reporter string // the service of the process; for attempts, the caller
	*outcome.Interval
}

// IntervalsOf returns the intervals of a subject in all processes.
func (f *Fleet) IntervalsOf(k counts.Key) iter.Seq[Interval] {
	return func(yield func(Interval) bool) {
		for _, s := range f.streams[k] {
			for i := range s.Intervals {
				if !yield(Interval{sdk.Color(s.Color), s.process.Host, s.process.Service, &s.Intervals[i]}) {
					return
				}
			}
		}
	}
}

// Period contains the requests of both colours in the same seconds.
type Period struct {
	From, To outcome.Slot
	New, Old outcome.Counts
}

// SumByPeriod adds up the intervals of the subjects. Where processes have intervals of different lengths,
// the longest applies. It leaves out what the colour of the new code counted before it was opened.
func (f *Fleet) SumByPeriod(subjects ...counts.Key) []Period {
	// The sums are sorted, with a long period before those in it. Processes mostly have the same intervals, so
	// the next interval usually belongs to the next sum.
	sums, at, opened := f.periodBuffer[:0], 0, f.openingSlots.Of(f.New)
	for _, s := range subjects {
		for in := range f.IntervalsOf(s) {
			if in.Color == f.New && in.To <= opened {
				continue
			}
			if at++; at >= len(sums) || !sums[at].hasSlotsOf(in.Interval) {
				var exists bool
				at, exists = sort.Find(len(sums), func(i int) int { return int(cmp.Or(in.From-sums[i].From, sums[i].To-in.To)) })
				if !exists {
					sums = slices.Insert(sums, at, Period{From: in.From, To: in.To})
				}
			}
			if in.Color == f.New {
				sums[at].New.Add(in.Counts)
			} else {
				sums[at].Old.Add(in.Counts)
			}
		}
	}
	all := sums[:0]
	for _, p := range sums {
		if last := len(all) - 1; last >= 0 && p.From < all[last].To {
			all[last].New.Add(p.New)
			all[last].Old.Add(p.Old)
		} else {
			all = append(all, p)
		}
	}
	for i := range all {
		all[i].New.Clamp()
		all[i].Old.Clamp()
	}
	f.periodBuffer = sums
	return slices.Clone(all)
}

func (p *Period) hasSlotsOf(in *outcome.Interval) bool { return p.From == in.From && p.To == in.To }

// SumEvents returns the periods of events, such as logged errors or clients that have left, with the requests
// in those periods. A period with more events than requests counts as if each request had one.
func (f *Fleet) SumEvents(eventKeys, eventAndWorkKeys []counts.Key) []Period {
	events, all := f.SumByPeriod(eventKeys...), f.SumByPeriod(eventAndWorkKeys...)
	for i, p := range all {
		var is, was int64
		for ; len(events) > 0 && events[0].From < p.To; events = events[1:] {
			is, was = is+events[0].New.Failed, was+events[0].Old.Failed
		}
		all[i].New = outcome.Counts{Failed: is, Ended: max(p.New.Ended-is, is)}
		all[i].Old = outcome.Counts{Failed: was, Ended: max(p.Old.Ended-was, was)}
	}
	return all
}

// FirstSlotOf returns the slot of the first request that the new code of a service has served.
func (f *Fleet) FirstSlotOf(s *Service) outcome.Slot {
	first, opened := outcome.SlotOf(f.ReportedUntil), f.openingSlots.Of(f.New)
	for _, k := range s.Keys {
		if k.Kind == outcome.Log {
			continue
		}
		for in := range f.IntervalsOf(k) {
			if in.Color == f.New && in.To > opened {
				first = min(first, max(in.From, opened))
			}
		}
	}
	return first
}

// OldCodeReopenedAt returns the slot in which the old code's colour returned from the stage out, and whether that
// happened after the new code was opened.
func (f *Fleet) OldCodeReopenedAt() (slot outcome.Slot, isAfterNewCode bool) {
	slot = f.openingSlots.Of(f.New.Other())
	return slot, slot > f.openingSlots.Of(f.New)
}
