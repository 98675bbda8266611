// Package baseline compares the work of a release with that from before its first drain: what was offered, against
// what was done well. harm.go finds failures and slowness, queues.go work that waits, and dead.go services that are
// gone. jobs.go and gated_jobs.go find runs that no process starts.
//
// The package shows that users fare worse, but not why: the cause may be the code, the load or an outage. So it
// looks only for large differences that last. Its functions are pure.
package baseline

import (
	"cmp"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Subject is a kind of work of one service.
type Subject struct {
	Service string `yaml:"service,omitempty"`
	Of      string `yaml:"of"`
}

// The values of [Subject.Of]. They are stored.
const (
	requests = "requests"       // as the service has served them
	attempts = "incoming calls" // as their callers have seen them, also if the service hangs
	messages = "messages"
)

// nameByWork has the work that has a baseline. Jobs are too rare for rates.
var nameByWork = map[outcome.Kind]string{outcome.Call: requests, outcome.Entry: requests, outcome.Attempt: attempts, outcome.Message: messages}

// wholeRequests counts each request once, where it enters. It includes requests that never reach the channel.
var wholeRequests = Subject{Of: requests}

func (s Subject) compare(o Subject) int {
	return cmp.Or(cmp.Compare(s.Service, o.Service), cmp.Compare(o.Of, s.Of))
}

// Counts contains the newest requests of a channel. The zero Counts has none. It is not safe for concurrent use.
type Counts struct {
	series map[Subject]*series
	calls  counts.Calls
	// entries has all reported intervals of whole requests. They are complete before the slot completeUntil.
	entries       []outcome.Interval
	entriesOn     sdk.PerColor[[]outcome.Interval] // the entries of each colour
	left          []outcome.Interval               // the entries whose clients have left
	completeUntil outcome.Slot
	firstSlot     outcome.Slot // of all reports; the counting may have begun within it
	// reportedTraffic is the rate of the busiest service by [sdk.Report.Traffic], which may be old.
	reportedTraffic float64

	channel   *sdk.Channel
	now       time.Time
	reporting map[string]bool // the services that have a report
	silence   Silence
	jobs      map[string][]jobProcess // by service
}

// windowSlots is the number of slots that count as the present. Intervals of this age are one slot long.
const windowSlots = 5

// Read is [Sum] for a caller that reads the reports for nothing else.
func Read(ch *sdk.Channel, reports []sdk.Report, now time.Time) Counts {
	return Sum(ch, counts.Read(ch.Name, reports), now)
}

// Sum returns the newest requests in a table. A process that has not reported for longer than its pace has had none since.
func Sum(ch *sdk.Channel, table counts.Table, now time.Time) Counts {
	c := Counts{series: map[Subject]*series{}, calls: counts.Calls{}, completeUntil: outcome.SlotOf(now), firstSlot: outcome.SlotOf(now)}
	c.channel, c.now, c.reporting = ch, now, map[string]bool{}
	c.jobs = readJobProcesses(ch, table.Reports)
	traffic := map[string]float64{}
	for i := range table.Processes {
		p := &table.Processes[i]
		c.reporting[p.Identity.Service] = true
		if service := p.Identity.Service; ch.Has(service) {
			traffic[service] += p.Traffic
			c.reportedTraffic = max(c.reportedTraffic, traffic[service])
		}
		h, _ := p.History()
		for _, s := range h.Streams {
			if len(s.Intervals) > 0 {
				c.firstSlot = min(c.firstSlot, s.Intervals[0].From)
			}
			if s.Kind.Among() == outcome.Entry {
				c.addEntries(sdk.Color(s.Color), s.Effect())
			}
			if s.Kind == outcome.Left {
				c.left = append(c.left, s.Intervals...)
			}
		}
	}
	for i := range table.Processes {
		p := &table.Processes[i]
		h, _ := p.History()
		if now.Sub(h.CompleteUntil).Abs() > counts.MaxAge(h) {
			continue
		}
		if ch.Has(p.Identity.Service) {
			c.addProgress(p.Report)
		}
		if len(h.Streams) > 0 {
			c.completeUntil = min(c.completeUntil, outcome.SlotOf(h.CompleteUntil))
			c.addProcess(ch, &p.Identity, h, c.firstSlot)
			c.addOperations(ch, p)
		}
	}
	for subject, s := range c.series {
		if subject.Of == requests && s.has(outcome.Saved) { // a later report of a caller may excuse the newest failures
			s.dropSlotsFrom(c.completeUntil)
		}
	}
	return c
}

func (c *Counts) addEntries(color sdk.Color, intervals []outcome.Interval) {
	c.entries = append(c.entries, intervals...)
	if color != sdk.Neutral {
		c.entriesOn = c.entriesOn.With(color, append(c.entriesOn.Of(color), intervals...))
	}
}

// LastRequests returns the failures in the last requests of a colour, however old they are, and those of the other colour
// in the same time. It takes whole intervals, until it has the least number of requests or none is left.
func (c Counts) LastRequests(color sdk.Color, least int64) (own, other stats.Counts) {
	newestFirst := slices.SortedFunc(slices.Values(c.entriesOn.Of(color)), func(a, b outcome.Interval) int { return cmp.Compare(b.From, a.From) })
	var from, until outcome.Slot
	for _, in := range newestFirst {
		if own.Total >= least && in.From < from {
			break
		}
		own, from, until = own.Plus(stats.Counts{Bad: in.Failed, Total: in.Ended}), in.From, max(until, in.To)
	}
	for _, in := range c.entriesOn.Of(color.Other()) {
		if in.From < until && in.To > from {
			other = other.Plus(stats.Counts{Bad: in.Failed, Total: in.Ended})
		}
	}
	return own, other
}

// addProcess adds the newest slots of a process. The counting began within firstSlot, so that slot lowers a rate.
// It is left out as soon as a whole slot follows.
func (c *Counts) addProcess(ch *sdk.Channel, id *sdk.Identity, h *outcome.History, firstSlot outcome.Slot) {
	from := outcome.SlotOf(h.CompleteUntil) - windowSlots
	rateFrom := max(from, min(firstSlot+1, outcome.SlotOf(h.CompleteUntil)-1), firstSlot)
	seconds := max(h.CompleteUntil.Sub(rateFrom.Time()), outcome.SlotLength).Seconds()
	for _, stream := range h.Streams {
		if stream.Kind.Among() == outcome.Attempt {
			c.calls.Add(id.Service, stream.Name)
		}
		for _, subject := range subjectsOf(ch, id, stream.Key) {
			for _, in := range stream.Intervals {
				if in.From < from {
					continue
				}
				s := c.seriesOf(subject)
				if in.From >= rateFrom && stream.Kind.HasRequests() {
					s.rate += float64(in.Ended) / seconds
					if subject.Of == messages {
						s.queues.addCalls(id.Color, outcome.InAnyGroup(stream.Name), float64(in.Ended)/seconds)
					}
				}
				s.add(stream.Kind, sdk.Color(stream.Color), &in)
			}
		}
	}
}

func (c *Counts) seriesOf(subject Subject) *series {
	if c.series[subject] == nil {
		c.series[subject] = newSeries()
	}
	return c.series[subject]
}

// subjectsOf returns the subjects for which a stream of a process counts.
func subjectsOf(ch *sdk.Channel, id *sdk.Identity, k outcome.Key) (all []Subject) {
	if sdk.Color(k.Color) == sdk.Neutral {
		return nil
	}
	work := counts.KeyOf(id.Service, k)
	own := Subject{work.Service, nameByWork[work.Kind]}
	if work.Kind == outcome.Entry {
		if all = []Subject{wholeRequests}; !k.Kind.HasEffect() { // such an event describes users, and no service
			return all
		}
	}
	if own.Of != "" && ch.Has(own.Service) {
		if all = append(all, own); k.Kind == outcome.Saved { // the called service may have counted the failure too
			all = append(all, Subject{own.Service, requests})
		}
	}
	return all
}

// Traffic returns the requests a second of the busiest service.
func (c Counts) Traffic() (busiest float64) {
	for subject, s := range c.series {
		if subject != wholeRequests {
			busiest = max(busiest, s.rate)
		}
	}
	return busiest
}

// ReportedTraffic is like [Counts.Traffic], for the first seconds of a release. It may be ten minutes old.
func (c Counts) ReportedTraffic() float64 { return c.reportedTraffic }
