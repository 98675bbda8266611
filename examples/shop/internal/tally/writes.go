package tally

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// RegistryWrite is one write of a registry record by its owner.
type RegistryWrite struct {
	At     time.Time
	Record string // identifies the record and the process that has written it
	Note   string // content of the write, for error messages
}

// WriteReport contains the load of the release on the registry.
type WriteReport struct {
	Records      int      `json:"records"`
	Writes       int      `json:"writes"`  // without the first write of each record
	RuleChanges  int      `json:"changes"` // number of published rule documents
	ExcessWrites []string `json:"extra"`   // records that were written more often than the rules have changed
}

// CheckRegistryWrites checks that each record was written at most once per change of the rules. A write may
// be so late that the next change has already been published. Each record may therefore catch up on
// one earlier change, but not more.
func CheckRegistryWrites(writes []RegistryWrite, changes []time.Time) WriteReport {
	r := WriteReport{RuleChanges: len(changes)}
	byRecord := map[string][]time.Time{}
	for _, w := range writes {
		byRecord[w.Record] = append(byRecord[w.Record], w.At)
	}
	r.Records = len(byRecord)
	changes = slices.SortedFunc(slices.Values(changes), time.Time.Compare)
	for record, times := range byRecord {
		slices.SortFunc(times, time.Time.Compare)
		r.Writes += len(times) - 1
		if n := countExcessWrites(times, changes); n > 0 {
			r.ExcessWrites = append(r.ExcessWrites, fmt.Sprintf("record %s: %d of %d writes were not caused by a rule change:%s", record, n, len(times), describeWrites(record, writes)))
		}
	}
	slices.Sort(r.ExcessWrites)
	return r
}

// initialEnableWindow is how long after its first write a record may be enabled without a change of the
// rules. Every process registers as disabled first.
const initialEnableWindow = 10 * time.Second

// countExcessWrites returns the number of writes that do not belong to a change, except for the first
// write.
func countExcessWrites(times, changes []time.Time) (extra int) {
	const save = 2
	credit, next, born := 0, 0, true
	for next < len(changes) && !changes[next].After(times[0]) {
		next++
	}
	for _, t := range times[1:] {
		for next < len(changes) && !changes[next].After(t) {
			next, credit = next+1, min(credit+1, save)
		}
		switch {
		case credit > 0:
			credit--
		case born && t.Sub(times[0]) < initialEnableWindow:
			born = false
		default:
			extra++
		}
	}
	return extra
}

// describeWrites lists the writes of a record with their times.
func describeWrites(record string, writes []RegistryWrite) string {
	var b strings.Builder
	for _, w := range writes {
		if w.Record == record {
			fmt.Fprintf(&b, " [%s %s]", w.At.Format("15:04:05.000"), w.Note)
		}
	}
	return b.String()
}
