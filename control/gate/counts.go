package gate

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// seriesKey is what a set of streams counts, in all processes.
type seriesKey struct {
	service string
	kind    outcome.Kind
	name    string
}

func (k seriesKey) compare(o seriesKey) int {
	return cmp.Or(cmp.Compare(k.service, o.service), cmp.Compare(k.kind, o.kind), cmp.Compare(k.name, o.name))
}

// coloredInterval is an interval of one colour in one process.
type coloredInterval struct {
	color sdk.Color
	host  string
	*outcome.Interval
}

// outcomeCounts contains the histories of all processes in one channel.
type outcomeCounts struct {
	intervals             map[seriesKey][]coloredInterval
	processCounts         map[string]sdk.PerColor[int] // of the channel's services
	servicesWithoutCounts map[string]bool              // services with a process that reports no history
	calleesByService      map[string][]string          // services of the channel that a service calls
	openingSlots          sdk.PerColor[outcome.Slot]   // see [outcome.History.ReopenedSlot]
	firstIncompleteSlot   outcome.Slot                 // all processes have reported the slots before it
	isIdle                []bool                       // by the index of the report: the process has counted nothing since
	servicesWithoutTotals map[string]bool              // services with a process of an earlier version
	reportedUntil         time.Time                    // all processes have reported the requests before it
}

const slotsPerMinute = outcome.Slot(time.Minute / outcome.SlotLength)

// reportDelay is how long a report takes from its process to a reader.
const reportDelay = 3 * time.Second

// readCounts adds up the reports. A process that has not reported for longer than its pace has
// counted nothing since, or is unreachable. The other processes do not wait for it.
func readCounts(ch *sdk.Channel, reports []sdk.Report, now time.Time) *outcomeCounts {
	c := &outcomeCounts{
		intervals: map[seriesKey][]coloredInterval{}, processCounts: map[string]sdk.PerColor[int]{}, servicesWithoutCounts: map[string]bool{},
		calleesByService: map[string][]string{}, firstIncompleteSlot: math.MaxInt64, reportedUntil: now,
	}
	c.isIdle, c.servicesWithoutTotals = make([]bool, len(reports)), map[string]bool{}
	for i := range reports {
		if of, _ := reports[i].Of(ch.Name); of.Outcomes != "" && of.Totals == "" && reports[i].Identity.Color != sdk.Neutral {
			c.servicesWithoutTotals[reports[i].Identity.Service] = true
		}
	}
	var opened [3][]outcome.Slot
	for i := range reports {
		id := &reports[i].Identity
		of, _ := reports[i].Of(ch.Name)
		h, err := outcome.Parse(of.Outcomes)
		if id.Color != sdk.Neutral && ch.Has(id.Service) {
			c.processCounts[id.Service] = c.processCounts[id.Service].With(id.Color, c.processCounts[id.Service].Of(id.Color)+1)
			c.servicesWithoutCounts[id.Service] = c.servicesWithoutCounts[id.Service] || err != nil
		}
		for color, slot := range h.ReopenedSlot {
			if slot > 0 {
				opened[color] = append(opened[color], slot)
			}
		}
		if c.isIdle[i] = now.Sub(h.CompleteUntil) > h.MaxReportInterval+reportDelay; len(h.Streams) > 0 && !c.isIdle[i] {
			c.firstIncompleteSlot = min(c.firstIncompleteSlot, outcome.SlotOf(h.CompleteUntil))
			if h.CompleteUntil.Before(c.reportedUntil) {
				c.reportedUntil = h.CompleteUntil
			}
		}
		c.addStreams(ch, id, h.Streams)
	}
	for _, color := range sdk.Colors {
		if slots := opened[color]; len(slots) > 0 { // the median ignores a wrong clock
			slices.Sort(slots)
			c.openingSlots = c.openingSlots.With(color, slots[(len(slots)-1)/2])
		}
	}
	return c
}

func (c *outcomeCounts) addStreams(ch *sdk.Channel, id *sdk.Identity, streams []outcome.Stream) {
	service := id.Service
	for _, s := range streams {
		key := seriesKey{service, s.Kind, s.Name}
		if c.servicesWithoutTotals[service] { // earlier versions do not name the topic
			key = key.withoutTopic()
		}
		if s.Kind == outcome.Attempt {
			if key = (seriesKey{s.Name, s.Kind, ""}); !ch.Has(s.Name) {
				continue
			}
			if !slices.Contains(c.calleesByService[service], s.Name) {
				c.calleesByService[service] = append(c.calleesByService[service], s.Name)
			}
		}
		for i := range s.Intervals {
			if color := sdk.Color(s.Color); color != sdk.Neutral {
				c.intervals[key] = append(c.intervals[key], coloredInterval{color, id.Host, &s.Intervals[i]})
			}
		}
	}
}

// seriesByService returns the subjects of each service in order. It has the services of the channel, and
// those at which requests enter.
func (c *outcomeCounts) seriesByService() map[string][]seriesKey {
	all := map[string][]seriesKey{}
	for _, s := range slices.SortedFunc(maps.Keys(c.intervals), seriesKey.compare) {
		all[s.service] = append(all[s.service], s)
	}
	return all
}

// transitiveCallees returns the services that a service calls, also through others.
func (c *outcomeCounts) transitiveCallees(service string) map[string]bool {
	found := map[string]bool{}
	for next := slices.Clone(c.calleesByService[service]); len(next) > 0; next = next[1:] {
		if s := next[0]; !found[s] {
			found[s] = true
			next = append(next, c.calleesByService[s]...)
		}
	}
	return found
}

// period contains the requests of both colours in the same seconds.
type period struct {
	startSlot, endSlot outcome.Slot
	newCode, oldCode   outcome.Counts
}

// sumByPeriod adds up the intervals of the subjects. Where processes have intervals of different lengths,
// the longest applies. It leaves out what the colour of the new code counted before it was opened.
func (c *outcomeCounts) sumByPeriod(newCode sdk.Color, subjects ...seriesKey) (all []period) {
	var intervals []coloredInterval
	for _, s := range subjects {
		intervals = append(intervals, c.intervals[s]...)
	}
	slices.SortFunc(intervals, func(a, b coloredInterval) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(b.To, a.To)) })
	for _, in := range intervals {
		if in.color == newCode && in.To <= c.openingSlots.Of(newCode) {
			continue
		}
		if len(all) == 0 || in.From >= all[len(all)-1].endSlot {
			all = append(all, period{startSlot: in.From, endSlot: in.To})
		}
		if last := &all[len(all)-1]; in.color == newCode {
			last.newCode.Add(in.Counts)
		} else {
			last.oldCode.Add(in.Counts)
		}
	}
	return all
}

// firstSlotOf returns the slot of the first request that a colour has served since it was opened.
func (c *outcomeCounts) firstSlotOf(color sdk.Color, subjects []seriesKey) outcome.Slot {
	first := outcome.SlotOf(c.reportedUntil)
	for _, s := range subjects {
		for _, in := range c.intervals[s] {
			if opened := c.openingSlots.Of(color); in.color == color && in.To > opened && s.kind != outcome.Log {
				first = min(first, max(in.From, opened))
			}
		}
	}
	return first
}
