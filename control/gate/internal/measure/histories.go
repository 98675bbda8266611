package measure

import (
	"maps"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
)

// historyRetention is how long the history of a process without a report is kept. It may be reconnecting.
const historyRetention = 5 * time.Minute

// Histories keeps the intervals that the reports of one release no longer contain, by boot ID.
type Histories map[string]*keptHistory

type keptHistory struct {
	outcome.History
	text     string // of the last report
	lastSeen time.Time
}

// read returns the history of a process up to its report. A nil map returns only what the report has.
func (all Histories) read(boot, text string, now time.Time) (outcome.History, error) {
	kept := all[boot]
	if kept != nil && kept.text == text {
		kept.lastSeen = now
		return kept.History, nil
	}
	h, err := outcome.Parse(text)
	if err != nil || all == nil {
		return h, err
	}
	if kept != nil {
		h.Extend(kept.History)
	}
	all[boot] = &keptHistory{h, text, now}
	return h, nil
}

// forgetAbsent removes the processes that have had no report for a while before a call of read.
func (all Histories) forgetAbsent(now time.Time) {
	maps.DeleteFunc(all, func(_ string, h *keptHistory) bool { return now.Sub(h.lastSeen) > historyRetention })
}
