package cause

import (
	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// byColor has the totals of a place, with a colour as the index.
type byColor [len(sdk.Colors) + 1]outcome.Operation

// sums has the counts of all processes.
type sums struct {
	places map[counts.Key]*byColor
	// failedCalls counts the failed attempts that one service has made on another.
	failedCalls map[callEdge]int64
	examples    []reportedSet
	isOutside   map[string]bool // the service has a process without a colour, such as a gateway
}

type callEdge struct {
	caller, called string
	color          sdk.Color
}

type reportedSet struct {
	outcome.ExampleSet
	place   counts.Key
	process *sdk.Identity
}

func sum(table counts.Table) *sums {
	c := &sums{places: map[counts.Key]*byColor{}, failedCalls: map[callEdge]int64{}, isOutside: map[string]bool{}}
	for i := range table.Processes {
		p := &table.Processes[i]
		id := &p.Identity
		if id.Color == sdk.Neutral && id.Lane == "" {
			c.isOutside[id.Service] = true
		}
		totals, _ := p.Totals()
		for j := range totals.Operations {
			c.add(id.Service, &totals.Operations[j])
		}
		for _, set := range totals.Examples {
			c.examples = append(c.examples, reportedSet{set, placeOf(id.Service, set.Key), id})
		}
		history, _ := p.History()
		c.addAttempts(id.Service, history)
	}
	return c
}

// placeOf is like [counts.KeyOf], but takes entries for calls: the same code serves callers with and without the SDK.
func placeOf(reporter string, k outcome.Key) counts.Key {
	at := counts.KeyOf(reporter, k)
	if at.Kind == outcome.Entry {
		at.Kind = outcome.Call
	}
	return at
}

func (c *sums) add(reporter string, o *outcome.Operation) {
	at := placeOf(reporter, o.Key)
	if c.places[at] == nil {
		c.places[at] = &byColor{}
	}
	c.places[at][o.Color].Add(o)
}

// addAttempts gives the attempts of a history the form of totals. Those in its newest intervals are recent.
func (c *sums) addAttempts(caller string, h *outcome.History) {
	for _, s := range h.Streams {
		if s.Kind.Among() != outcome.Attempt || s.Name == "" {
			continue
		}
		var all, bad outcome.Tally
		for _, in := range s.Effect() {
			if in.To > h.WindowStart() {
				all.Recent, bad.Recent = all.Recent+in.Ended, bad.Recent+in.Failed
			} else {
				all.Earlier, bad.Earlier = all.Earlier+in.Ended, bad.Earlier+in.Failed
			}
		}
		c.add(caller, &outcome.Operation{Key: s.Key, Marks: []outcome.MarkTally{{Kind: outcome.Ended, Tally: all}, {Mark: failed, Tally: bad}}})
		c.failedCalls[callEdge{caller, s.Name, sdk.Color(s.Color)}] += bad.All()
	}
}

var failed = outcome.Mark{Kind: outcome.Failed}
