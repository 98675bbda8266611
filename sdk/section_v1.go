package sdk

import (
	"cmp"
	"fmt"
	"slices"
)

// The sections in this file have fields of their own in the report, which the commands of 0.10.0 expect.

// Messages describes the messaging of a process. It does not depend on a release. Consumer group
// migrations rely on it.
type Messages struct {
	// Epoch and Revision identify the history of consumer group migrations that the process
	// follows. Both are 0 if it follows none or has not read it yet.
	Epoch, Revision int64
	Consumers       []Consumer // by name
	// AcceptsCompaction means that the process accepts a history without its old entries. SDKs up to 0.10.0 do not.
	AcceptsCompaction bool
}

// Consumer is a message subscription of a process.
type Consumer struct {
	Group  string   // base group
	Topics []string // sorted
}

// addToReport merges the section with those of other parts.
func (m Messages) addToReport(r *Report) (changeKey string) {
	all := &r.Messages
	all.Epoch, all.Revision = max(all.Epoch, m.Epoch), max(all.Revision, m.Revision)
	all.AcceptsCompaction = all.AcceptsCompaction || m.AcceptsCompaction
	all.Consumers = append(all.Consumers, m.Consumers...)
	slices.SortFunc(all.Consumers, func(a, b Consumer) int { return cmp.Compare(a.Group, b.Group) })
	return fmt.Sprint(all.Epoch, all.Revision, m.Consumers)
}

// LineReport is the state of a version set series that a process follows, see package sdk/line.
type LineReport struct {
	Line     string
	Revision int64   // revision of the document that the process follows; 0: none yet
	Problem  string  // the newest document is rejected, or units cannot be persisted
	Open     []Units // per set; sets without units are omitted
}

// Units describes the units of work in progress on one version set.
type Units struct {
	Set    string
	Count  int64
	Closed bool // the set accepts no new units
}

// addToReport leaves the counts out of the key: control only waits until a closed set has no units.
func (l LineReport) addToReport(r *Report) (changeKey string) {
	r.Lines = append(r.Lines, l)
	slices.SortFunc(r.Lines, func(a, b LineReport) int { return cmp.Compare(a.Line, b.Line) })
	var closing []string
	for _, u := range l.Open {
		if u.Closed {
			closing = append(closing, u.Set)
		}
	}
	return fmt.Sprintf("%q %d %q %q", l.Line, l.Revision, l.Problem, closing)
}
