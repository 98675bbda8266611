// Package baseline compares the work of a release with that from before its first drain: what was offered, against
// what was done well. harm.go finds failures and slowness, queues.go work that waits, and dead.go services that are
// gone. jobs.go and gated_jobs.go find runs that no process starts.
//
// The package shows that users fare worse, but not why: the cause may be the code, the load or an outage. So it
// looks only for large differences that last. Its functions are pure.
package baseline

import (
	"cmp"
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

// wholeRequests counts each request once, where it enters. It includes requests that never reach the channel.
var wholeRequests = Subject{Of: requests}

func (s Subject) compare(o Subject) int {
	return cmp.Or(cmp.Compare(s.Service, o.Service), cmp.Compare(o.Of, s.Of))
}

// Counts contains the newest requests of a channel. The zero Counts has none.
type Counts struct {
	series map[Subject]*series
	calls  counts.Calls
	// entries has all reported intervals of whole requests. They are complete before the slot completeUntil.
	entries       []outcome.Interval
	left          []outcome.Interval // the entries whose clients have left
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

type series struct {
	all          slotCounts
	withoutOuter slotCounts // for a stored level without [Level.HasOuter]
	// These have no requests, and only change the failures above: by cut answers and retracted cancellations, and
	// by the cancellations that count against the service.
	corrections, canceled slotCounts
	excuses               slotCounts // cancelled calls that may explain the failures, see [Counts.ExcuseCancellations]
	left                  slotCounts // of whole requests
	rate                  float64    // requests a second on both colours

	byOperation sdk.PerColor[map[string]timing]
	queues      queues // of messages
}

// slotCounts has the requests of each colour by their slot.
type slotCounts map[sdk.Color]map[outcome.Slot]outcome.Counts

func (s slotCounts) add(color sdk.Color, in *outcome.Interval) {
	if s[color] == nil {
		s[color] = map[outcome.Slot]outcome.Counts{}
	}
	sum := s[color][in.From]
	sum.Add(in.Counts)
	s[color][in.From] = sum
}

// counting says which results a comparison includes. Both of its sides must have counted them.
type counting struct {
	hasOuter, hasDelivery bool
	excusesCanceled       bool // the plan intends cancelled calls
}

// fullCounting has the results that all supported versions count.
var fullCounting = counting{hasOuter: true, hasDelivery: true}

// bySlot returns the requests of a colour. The caller must not change them.
func (s *series) bySlot(color sdk.Color, c counting) map[outcome.Slot]outcome.Counts {
	all := s.withoutOuter[color]
	if c.hasOuter {
		all = s.all[color]
	}
	if !c.hasDelivery || len(s.corrections[color])+len(s.canceled[color])+len(s.excuses[color]) == 0 {
		return all
	}
	corrected := make(map[outcome.Slot]outcome.Counts, len(all))
	for slot, counts := range all {
		counts.Failed += s.corrections[color][slot].Failed
		if stats.AccountsFor(s.excuses[color][slot].Failed, counts.Failed) {
			counts.Failed = 0
		}
		if !c.excusesCanceled {
			counts.Failed += s.canceled[color][slot].Failed
		}
		counts.Clamp()
		corrected[slot] = counts
	}
	return corrected
}

// add adds an interval of a stream. For a correction, k is the kind from before [outcome.Stream.AsCorrection].
func (s *series) add(k outcome.Kind, color sdk.Color, in outcome.Interval) {
	switch {
	case k == outcome.Left:
		s.left.add(color, &in)
		return
	case k == outcome.Canceled:
		s.canceled.add(color, &in)
		return
	case k == outcome.Retracted:
		s.corrections.add(color, &in)
		return
	case k.IsMidway(): // the baseline may come from an SDK that takes these requests for successes
		in.Failed = 0
	case k.IsCut():
		s.corrections.add(color, &outcome.Interval{From: in.From, Counts: outcome.Counts{Failed: in.Failed}})
		in.Failed = 0
	}
	s.all.add(color, &in)
	if !k.IsOuter() {
		s.withoutOuter.add(color, &in)
	}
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
			if s.Kind.Base() == outcome.Entry {
				c.entries = append(c.entries, s.Intervals...)
			} else if s.Kind == outcome.Left {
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
	return c
}

// addProcess adds the newest slots of a process. The counting began within firstSlot, so that slot lowers a rate.
// It is left out as soon as a whole slot follows.
func (c *Counts) addProcess(ch *sdk.Channel, id *sdk.Identity, h *outcome.History, firstSlot outcome.Slot) {
	from := outcome.SlotOf(h.CompleteUntil) - windowSlots
	rateFrom := max(from, min(firstSlot+1, outcome.SlotOf(h.CompleteUntil)-1), firstSlot)
	seconds := max(h.CompleteUntil.Sub(rateFrom.Time()), outcome.SlotLength).Seconds()
	for _, stream := range h.Streams {
		kind := stream.Kind
		if stream = stream.AsCorrection(); stream.Kind.Base() == outcome.Attempt {
			c.calls.Add(id.Service, stream.Name)
		}
		for _, subject := range subjectsOf(ch, id, stream.Key) {
			for _, in := range stream.Intervals {
				if in.From < from {
					continue
				}
				s := c.seriesOf(subject)
				if in.From >= rateFrom && kind != outcome.Left {
					s.rate += float64(in.Ended) / seconds
					if subject.Of == messages {
						s.queues.addCalls(id.Color, outcome.InAnyGroup(stream.Name), float64(in.Ended)/seconds)
					}
				}
				s.add(kind, sdk.Color(stream.Color), in)
			}
		}
	}
}

func (c *Counts) seriesOf(subject Subject) *series {
	if c.series[subject] == nil {
		s := &series{all: slotCounts{}, withoutOuter: slotCounts{}, corrections: slotCounts{}, canceled: slotCounts{}, left: slotCounts{}}
		s.byOperation.Blue = map[string]timing{}
		s.byOperation.Green = map[string]timing{}
		s.queues = newQueues()
		c.series[subject] = s
	}
	return c.series[subject]
}

// subjectsOf returns the subjects for which a stream of a process counts. Jobs are too rare for rates.
func subjectsOf(ch *sdk.Channel, id *sdk.Identity, k outcome.Key) (all []Subject) {
	if sdk.Color(k.Color) == sdk.Neutral {
		return nil
	}
	var own Subject
	switch k.Kind.Base() {
	case outcome.Entry:
		own, all = Subject{id.Service, requests}, []Subject{wholeRequests}
	case outcome.Left:
		return []Subject{wholeRequests}
	case outcome.Call:
		own = Subject{id.Service, requests}
	case outcome.Message:
		own = Subject{id.Service, messages}
	case outcome.Attempt:
		own = Subject{k.Name, attempts}
	}
	if ch.Has(own.Service) {
		all = append(all, own)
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
