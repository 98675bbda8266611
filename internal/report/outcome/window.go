package outcome

import (
	"cmp"
	"hash/crc32"
	"slices"
	"time"
)

// Limit is the space of one channel in a report. The zero Limit selects the whole history, which earlier
// readers need.
type Limit struct {
	// Bytes limits the history and the totals together. The sums of the newest intervals may exceed it.
	Bytes int
	// IsBrief means that calls are added up, without the names of their methods and routes.
	IsBrief bool
}

const (
	// windowMargin is the time that two successive reports have in common.
	windowMargin = 15 * time.Second
	// smallHistoryBytes is the size up to which a history has more intervals than its window.
	smallHistoryBytes = 2 << 10
	// minTotalsBytes leaves room for the sums and for a few consumer groups and jobs.
	minTotalsBytes = 400
)

// WindowStart returns the first slot that a history has even if it is cut.
func (h History) WindowStart() Slot {
	return SlotOf(h.CompleteUntil.Add(-h.MaxReportInterval - windowMargin))
}

// encodeWindow returns the text of the newest intervals, with as many operations as fit into the limit.
// Older intervals follow while the text is small.
func (h History) encodeWindow(limit Limit) string {
	all, now := h.Streams, SlotOf(h.CompleteUntil)
	sortByRequests(all)
	if h.IsBrief = limit.IsBrief; h.IsBrief {
		for i := range all {
			all[i].Key = all[i].withoutMethod()
		}
	}
	span, text := now+1-h.WindowStart(), ""
	for named, timed := 2*MaxNamedOperations, 2*MaxTimedOperations; text == "" || named > 0 && len(text) > limit.Bytes; {
		named, timed = named/2, timed/2
		h.Streams = mergeRareOperations(all, named, timed, now)
		if text = h.newest(span).Text(); len(text) > limit.Bytes && h.IsBrief { // the witnesses have durations
			h.Streams = withoutDurations(h.Streams)
			text = h.newest(span).Text()
		}
	}
	for longer := h.newest(span); longer.IsCut; {
		span *= 2
		longer = h.newest(span)
		next := longer.Text()
		if len(next) > min(limit.Bytes, smallHistoryBytes) {
			break
		}
		text = next
	}
	return text
}

// withoutMethod returns the key under which a brief report counts. Consumer groups and jobs keep their
// names, because no witness may run them.
func (k Key) withoutMethod() Key {
	if kind := k.Kind.Base(); kind == Call || kind == Entry {
		k.Name = ""
	}
	return k
}

// newest returns the last slots up to the last request of each kind and colour. So a colour that has lost
// its share still shows how it has worked. A kind with only bad requests gets the slots of [Kind.Among]: without
// those requests, an old interval would look as if all had been bad.
func (h History) newest(span Slot) History {
	var end [kindCount][colorCount]Slot
	for _, s := range h.Streams {
		last := &end[s.Kind.Among()][s.Color]
		*last = max(*last, s.Intervals[len(s.Intervals)-1].To)
	}
	all := h.Streams
	h.Streams = make([]Stream, 0, len(all))
	for _, s := range all {
		older := s.countIntervalsUntil(end[s.Kind.Among()][s.Color] - span)
		if h.IsCut = h.IsCut || older > 0; older < len(s.Intervals) {
			h.Streams = append(h.Streams, Stream{s.Key, s.Intervals[older:]})
		}
	}
	return h
}

// countIntervalsUntil returns the number of intervals that end before a slot begins.
func (s *Stream) countIntervalsUntil(slot Slot) (n int) {
	for n < len(s.Intervals) && s.Intervals[n].To <= slot {
		n++
	}
	return n
}

// Extend adds the intervals that a cut history lacks from an earlier history of the same process. It takes
// over the memory of earlier.
func (h *History) Extend(earlier History) {
	if !h.IsCut {
		return
	}
	defer h.SetClockOffset(h.clockOffset)
	h.SetClockOffset(0) // intervals are joined by the clock of the process
	earlier.SetClockOffset(0)
	var start [kindCount][colorCount]Slot
	for _, s := range h.Streams {
		if first := &start[s.Kind.Among()][s.Color]; len(s.Intervals) > 0 && (*first == 0 || s.Intervals[0].From < *first) {
			*first = s.Intervals[0].From
		}
	}
	for _, s := range earlier.Streams {
		older := s.Intervals[:s.countIntervalsUntil(start[s.Kind.Among()][s.Color])]
		if len(older) == 0 || earlier.ReopenedSlot[s.Color] != h.ReopenedSlot[s.Color] {
			continue
		}
		i := slices.IndexFunc(h.Streams, func(own Stream) bool { return own.Key == s.Key })
		if i < 0 {
			i, h.Streams = len(h.Streams), append(h.Streams, Stream{Key: s.Key})
		}
		h.Streams[i].Intervals = mergeOldIntervals(append(older, h.Streams[i].Intervals...), SlotOf(h.CompleteUntil))
	}
}

// brief returns the totals with one sum for the calls of each colour. A sum has only the marks of results.
func (t Totals) brief() Totals {
	all := t.Operations
	t.Operations, t.IsBrief = nil, true
	for _, o := range all {
		if o.Key = o.withoutMethod(); o.Name == "" {
			o.Marks = slices.DeleteFunc(o.Marks, func(m MarkTally) bool {
				return m.Kind == Timed || m.Kind == BinSum || m.Kind == Called || m.Kind == Sent
			})
		}
		t.Operations = addOperation(t.Operations, o)
	}
	const briefUsers = 6
	slices.SortStableFunc(t.Users, func(a, b UserCount) int { return cmp.Compare(b.Count, a.Count) })
	t.Users = t.Users[:min(len(t.Users), briefUsers)]
	return t
}

// Ranks is the number of values that [Rank] returns.
const Ranks = 1 << 16

// Rank places a process at random by its boot ID. The rules select processes by their ranks, so the
// function must never change.
func Rank(boot string) int { return int(crc32.ChecksumIEEE([]byte(boot)) % Ranks) }
