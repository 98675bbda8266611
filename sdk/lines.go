package sdk

import (
	"cmp"
	"slices"
)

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

// Liner is a [Part] that follows version sets.
type Liner interface {
	Part
	// Lines returns one entry for each series of version sets. It may be called by several
	// goroutines, must not block, and must not call the Client. The part calls [Client.Recheck]
	// when it follows another revision, and when the last unit of a closed set ends.
	Lines() []LineReport
}

// lines collects the entries of all parts that are liners.
func (c *Client) lines(parts []namedPart) (all []LineReport) {
	for _, p := range parts {
		if l, ok := p.part.(Liner); ok {
			c.guard("part "+p.name, func() { all = append(all, l.Lines()...) })
		}
	}
	slices.SortFunc(all, func(a, b LineReport) int { return cmp.Compare(a.Line, b.Line) })
	return all
}

// sameLines reports whether the change from a to b can wait for the next report. Control does not
// wait for unit counts, but it waits until a closed set has no units.
func sameLines(a, b []LineReport) bool {
	return slices.EqualFunc(a, b, func(a, b LineReport) bool {
		return a.Line == b.Line && a.Revision == b.Revision && a.Problem == b.Problem && slices.Equal(a.closing(), b.closing())
	})
}

// closing returns the closed sets that still have units.
func (l *LineReport) closing() (sets []string) {
	for _, u := range l.Open {
		if u.Closed {
			sets = append(sets, u.Set)
		}
	}
	return sets
}
