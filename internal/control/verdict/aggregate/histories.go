package aggregate

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// historyRetention is how long the history of a process without a report is kept. It may be reconnecting.
const historyRetention = 5 * time.Minute

// Histories keeps the intervals that the reports of one release no longer contain, by boot ID.
type Histories map[string]*keptHistory

type keptHistory struct {
	outcome.History
	text     string // of the last report
	lastSeen time.Time
	newCode  sdk.Color
	// erased has the old code's intervals from before its colour was reopened. A process erases them, because the colour
	// may have other code then. But a retest reopens the same code, and must not lose the reference of its suspicion.
	erased []outcome.Stream
}

// read returns the history of a process up to its report. A nil map returns only what the report has.
func (all Histories) read(p *counts.Process, newCode sdk.Color, now time.Time) (_ outcome.History, hasCounts bool) {
	kept := all[p.Identity.Boot]
	if kept != nil {
		kept.setClockOffset(p.ClockOffset)
	}
	if kept == nil || kept.text != p.HistoryText {
		h, ok := p.History()
		if !ok || all == nil {
			return *h, ok
		}
		if kept == nil {
			kept = &keptHistory{}
			all[p.Identity.Boot] = kept
		}
		kept.update(clone(*h), p.HistoryText)
	}
	if kept.lastSeen = now; kept.newCode != newCode {
		kept.newCode, kept.erased = newCode, nil
	}
	h := kept.History
	h.Streams = append(slices.Clip(h.Streams), kept.erased...)
	return h, true
}

// clone returns a history with its own memory. [outcome.History.Extend] changes it, and the table has other readers.
func clone(h outcome.History) outcome.History {
	h.Streams = slices.Clone(h.Streams)
	for i, s := range h.Streams {
		intervals := slices.Clone(s.Intervals)
		for j := range intervals {
			intervals[j].Latencies.Counts = slices.Clone(intervals[j].Latencies.Counts)
		}
		h.Streams[i].Intervals = intervals
	}
	return h
}

// setClockOffset follows a new offset of the reports.
func (k *keptHistory) setClockOffset(offset time.Duration) {
	erased := outcome.History{Streams: k.erased}
	erased.SetClockOffset(offset - k.ClockOffset())
	k.SetClockOffset(offset)
}

func (k *keptHistory) update(h outcome.History, text string) {
	for _, s := range k.Streams {
		isOldCode := k.newCode != sdk.Neutral && sdk.Color(s.Color) == k.newCode.Other()
		if isOldCode && h.ReopenedSlot[s.Color] > k.ReopenedSlot[s.Color] {
			k.erased = append(k.erased, outcome.Stream{Key: s.Key, Intervals: slices.Clone(s.Intervals)}) // Extend changes the original
		}
	}
	h.Extend(k.History)
	k.History, k.text = h, text
}

// forgetAbsent removes the processes that have had no report for a while before a call of read.
func (all Histories) forgetAbsent(now time.Time) {
	maps.DeleteFunc(all, func(_ string, h *keptHistory) bool { return now.Sub(h.lastSeen) > historyRetention })
}
