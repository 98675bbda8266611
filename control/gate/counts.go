package gate

import (
	"cmp"
	"iter"
	"maps"
	"math"
	"slices"
	"sort"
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

// hostStream is a stream of one process.
type hostStream struct {
	host string
	*outcome.Stream
}

// intervalsOf returns the intervals of a subject in all processes.
func (c *outcomeCounts) intervalsOf(k seriesKey) iter.Seq[coloredInterval] {
	return func(yield func(coloredInterval) bool) {
		for _, s := range c.streams[k] {
			for i := range s.Intervals {
				if !yield(coloredInterval{sdk.Color(s.Color), s.host, &s.Intervals[i]}) {
					return
				}
			}
		}
	}
}

// outcomeCounts contains the histories of all processes in one channel.
type outcomeCounts struct {
	streams               map[seriesKey][]hostStream
	processCounts         map[string]sdk.PerColor[int] // of the channel's services
	servicesWithoutCounts map[string]bool              // services with a process that reports no history
	calleesByService      map[string][]string          // services of the channel that a service calls
	openingSlots          sdk.PerColor[outcome.Slot]   // see [outcome.History.ReopenedSlot]
	firstIncompleteSlot   outcome.Slot                 // all processes have reported the slots before it
	isIdle                []bool                       // by the index of the report: the process has counted nothing since
	servicesWithoutTotals map[string]bool              // services with a process of an earlier version
	reportedUntil         time.Time                    // all processes have reported the requests before it

	witnessCounts   map[string]sdk.PerColor[int] // the part of processCounts that names its calls
	firstCommonSlot outcome.Slot                 // no report is cut after it
	hasBriefReports bool
	hasEarlierSDK   bool // a process of the channel sends no prompt reports

	periodBuffer []period // for sumByPeriod
}

const slotsPerMinute = outcome.Slot(time.Minute / outcome.SlotLength)

// reportDelay is how long a report takes from its process to a reader.
const reportDelay = 3 * time.Second

// readCounts adds up the reports. A process that has not reported for longer than its pace has
// counted nothing since, or is unreachable. The other processes do not wait for it.
func readCounts(ch *sdk.Channel, reports []sdk.Report, now time.Time, kept histories) *outcomeCounts {
	c := &outcomeCounts{
		streams: map[seriesKey][]hostStream{}, processCounts: map[string]sdk.PerColor[int]{}, servicesWithoutCounts: map[string]bool{},
		calleesByService: map[string][]string{}, firstIncompleteSlot: math.MaxInt64, reportedUntil: now, witnessCounts: map[string]sdk.PerColor[int]{},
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
		h, err := kept.read(id.Boot, of.Outcomes, now)
		c.addForm(ch, &reports[i], &h)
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

// addForm records how much a process reports.
func (c *outcomeCounts) addForm(ch *sdk.Channel, r *sdk.Report, h *outcome.History) {
	if c.hasBriefReports = c.hasBriefReports || h.IsBrief; h.IsCut {
		c.firstCommonSlot = max(c.firstCommonSlot, h.WindowStart())
	}
	if id := &r.Identity; id.Color != sdk.Neutral && ch.Has(id.Service) && !h.IsBrief {
		c.witnessCounts[id.Service] = c.witnessCounts[id.Service].With(id.Color, c.witnessCounts[id.Service].Of(id.Color)+1)
		c.hasEarlierSDK = c.hasEarlierSDK || !r.FollowsReporting
	}
}

func (c *outcomeCounts) addStreams(ch *sdk.Channel, id *sdk.Identity, streams []outcome.Stream) {
	service := id.Service
	for i, s := range streams {
		key := seriesKey{service, s.Kind, s.Name}
		if c.servicesWithoutTotals[service] { // earlier versions do not name the topic
			key = key.withoutTopic()
		}
		if s.Kind == outcome.Attempt {
			if key = (seriesKey{s.Name, s.Kind, ""}); !ch.Has(s.Name) {
				continue
			}
			if s.Name != service && !slices.Contains(c.calleesByService[service], s.Name) { // an entry counts attempts on itself
				c.calleesByService[service] = append(c.calleesByService[service], s.Name)
			}
		}
		if sdk.Color(s.Color) != sdk.Neutral && len(s.Intervals) > 0 {
			c.streams[key] = append(c.streams[key], hostStream{id.Host, &streams[i]})
		}
	}
}

// seriesByService returns the subjects of each service in order. It has the services of the channel, and
// those at which requests enter.
func (c *outcomeCounts) seriesByService() map[string][]seriesKey {
	all := map[string][]seriesKey{}
	for _, s := range slices.SortedFunc(maps.Keys(c.streams), seriesKey.compare) {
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
func (c *outcomeCounts) sumByPeriod(newCode sdk.Color, subjects ...seriesKey) []period {
	// The sums are sorted, with a long period before those in it. Processes mostly have the same intervals, so
	// the next interval usually belongs to the next sum.
	sums, at, opened := c.periodBuffer[:0], 0, c.openingSlots.Of(newCode)
	for _, s := range subjects {
		for in := range c.intervalsOf(s) {
			if in.color == newCode && in.To <= opened {
				continue
			}
			if at++; at >= len(sums) || sums[at].startSlot != in.From || sums[at].endSlot != in.To {
				var exists bool
				at, exists = sort.Find(len(sums), func(i int) int { return int(cmp.Or(in.From-sums[i].startSlot, sums[i].endSlot-in.To)) })
				if !exists {
					sums = slices.Insert(sums, at, period{startSlot: in.From, endSlot: in.To})
				}
			}
			if in.color == newCode {
				sums[at].newCode.Add(in.Counts)
			} else {
				sums[at].oldCode.Add(in.Counts)
			}
		}
	}
	all := sums[:0]
	for _, p := range sums {
		if last := len(all) - 1; last >= 0 && p.startSlot < all[last].endSlot {
			all[last].newCode.Add(p.newCode)
			all[last].oldCode.Add(p.oldCode)
		} else {
			all = append(all, p)
		}
	}
	c.periodBuffer = sums
	return slices.Clone(all)
}

// firstSlotOf returns the slot of the first request that a colour has served since it was opened.
func (c *outcomeCounts) firstSlotOf(color sdk.Color, subjects []seriesKey) outcome.Slot {
	first := outcome.SlotOf(c.reportedUntil)
	for _, s := range subjects {
		for in := range c.intervalsOf(s) {
			if opened := c.openingSlots.Of(color); in.color == color && in.To > opened && s.kind != outcome.Log {
				first = min(first, max(in.From, opened))
			}
		}
	}
	return first
}
