package outcome

import (
	"cmp"
	"slices"
	"strings"
)

// Limits of a history in a report.
const (
	// MaxHistoryBytes is the size in bytes above which a history leaves out operations. MaxAllHistoriesBytes is the same
	// for the histories of all channels together: a report that is too large could not be written.
	MaxHistoryBytes      = 16 << 10
	MaxAllHistoriesBytes = 48 << 10
	// MaxNamedOperations is the number of operations of each kind and colour that keep their names.
	MaxNamedOperations = 32
	// MaxTimedOperations is the number of those that also keep their durations.
	MaxTimedOperations = 8
)

// encodeWithinLimit returns the text of the history with as many operations as fit into most bytes. If
// even their sums are too large, it leaves out the durations, and then everything.
func (h History) encodeWithinLimit(most int) string {
	all := h.Streams
	sortByRequests(all)
	for named, timed := 2*MaxNamedOperations, 2*MaxTimedOperations; named > 0; {
		named, timed = named/2, timed/2
		h.Streams = mergeRareOperations(all, named, timed, SlotOf(h.CompleteUntil))
		if text := h.Text(); len(text) <= most {
			return text
		}
	}
	h.Streams = withoutDurations(h.Streams)
	if text := h.Text(); len(text) <= most {
		return text
	}
	return ""
}

// sortByRequests sorts by kind, colour and falling number of requests.
func sortByRequests(all []Stream) {
	slices.SortFunc(all, func(a, b Stream) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Color, b.Color), cmp.Compare(b.endedCount(), a.endedCount()), strings.Compare(a.Name, b.Name))
	})
}

// withoutDurations returns a copy of the streams without their histograms.
func withoutDurations(streams []Stream) (all []Stream) {
	for _, s := range streams {
		s.Intervals = slices.Clone(s.Intervals)
		for i := range s.Intervals {
			s.Intervals[i].Latencies = Histogram{}
		}
		all = append(all, s)
	}
	return all
}

func (s *Stream) endedCount() (n int64) {
	for i := range s.Intervals {
		n += s.Intervals[i].Ended
	}
	return n
}

// mergeRareOperations moves the counts of rare operations into the stream with the name "". The streams are sorted
// by kind, colour and falling number of requests. The selection must not depend on failures: it
// would make an operation look worse than it is.
func mergeRareOperations(streams []Stream, named, timed int, now Slot) (kept []Stream) {
	var rank [kindCount][colorCount]int
	var rest [kindCount][colorCount][]Interval
	for _, s := range streams {
		n, others := &rank[s.Kind][s.Color], &rest[s.Kind][s.Color]
		if s.Name == "" || *n >= named {
			*others = append(*others, s.Intervals...)
			continue
		}
		if *n++; *n > timed {
			s.Intervals = slices.Clone(s.Intervals)
			for i, in := range s.Intervals {
				s.Intervals[i].Latencies = Histogram{}
				if len(in.Latencies.Counts) > 0 {
					*others = append(*others, Interval{in.From, in.To, Counts{Latencies: in.Latencies}})
				}
			}
		}
		kept = append(kept, s)
	}
	for kind := range kindCount {
		for color, intervals := range rest[kind] {
			if len(intervals) > 0 {
				kept = append(kept, Stream{Key{kind, Color(color), ""}, sumIntervals(intervals, now)})
			}
		}
	}
	return kept
}

// sumIntervals adds up intervals of several streams without changing them.
func sumIntervals(intervals []Interval, now Slot) []Interval {
	slices.SortFunc(intervals, func(a, b Interval) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(b.To, a.To)) })
	for i, in := range intervals {
		intervals[i].Latencies = Histogram{in.Latencies.FirstBin, slices.Clone(in.Latencies.Counts)}
	}
	return mergeOldIntervals(intervals, now)
}
