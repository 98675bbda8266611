// Package counts is the table of what the processes of a channel have counted. The verdict, the baseline and the search
// for a cause read one [Table] for each snapshot, so each report is decoded once.
//
// The table has a row for each process and no sums, because each reader sums other rows over another time. The verdict
// takes the whole release, the baseline the last seconds of the processes that report, and the search for a cause
// all that the reports have. No reader decides how a kind of count enters its sum: [KeyOf] names the work, and
// [outcome.Kind.Effect] says what the count adds to it.
package counts

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Table has the counts of one read of the reports. The zero Table has none. It is not safe for concurrent use.
type Table struct {
	Reports   []sdk.Report
	Processes []Process // one for each report
}

// Process is a row of a [Table]. It decodes each part of its report at the first use. Readers must not change the results.
type Process struct {
	*sdk.Report

	// The encoded parts. They are "" until the process has seen that the channel is active.
	HistoryText, TotalsText string

	history *outcome.History
	totals  *outcome.Totals
}

// Read returns the table for one channel.
func Read(channel string, reports []sdk.Report) Table {
	t := Table{reports, make([]Process, len(reports))}
	for i := range reports {
		of, _ := reports[i].Of(channel)
		t.Processes[i] = Process{Report: &reports[i], HistoryText: of.Outcomes, TotalsText: of.Totals}
	}
	return t
}

// ReadNeighbors returns the table of the work that processes have done for a channel, by the colour of that work. It has
// rows only for the processes with such counts.
func ReadNeighbors(channel string, reports ...[]sdk.Report) (t Table) {
	for _, list := range reports {
		for i := range list {
			if of, _ := list[i].Of(channel); of.NeighborOutcomes != "" {
				t.Reports = append(t.Reports, list[i])
				t.Processes = append(t.Processes, Process{Report: &list[i], HistoryText: of.NeighborOutcomes, TotalsText: of.NeighborTotals})
			}
		}
	}
	return t
}

// DropDecoded frees the memory of the decoded parts, for a table that is kept but seldom read again.
func (t Table) DropDecoded() {
	for i := range t.Processes {
		t.Processes[i].history, t.Processes[i].totals = nil, nil
	}
}

// The results for a part that is missing or malformed.
var (
	noHistory outcome.History
	noTotals  outcome.Totals
)

// History returns the intervals of the process, by the reader's clock. They are empty, and ok is false, if the report
// has no readable ones.
func (p *Process) History() (h *outcome.History, ok bool) {
	if p.history == nil {
		p.history = decode(p.HistoryText, outcome.Parse, &noHistory)
		if p.history != &noHistory {
			p.history.SetClockOffset(p.ClockOffset)
		}
	}
	return p.history, p.history != &noHistory
}

// Totals is like [Process.History] for the totals.
func (p *Process) Totals() (t *outcome.Totals, ok bool) {
	if p.totals == nil {
		p.totals = decode(p.TotalsText, outcome.ParseTotals, &noTotals)
	}
	return p.totals, p.totals != &noTotals
}

func decode[T any](text string, parse func(string) (T, error), none *T) *T {
	if value, err := parse(text); err == nil {
		return &value
	}
	return none
}

// ReportDelay is how long a report takes from its process to a reader.
const ReportDelay = 3 * time.Second

// MaxAge returns the age from which on a history shows that its process has counted nothing since, or is unreachable.
func MaxAge(h *outcome.History) time.Duration { return h.MaxReportInterval + ReportDelay }
