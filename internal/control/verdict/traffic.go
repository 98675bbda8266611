package verdict

import (
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/aggregate"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Traffic contains the recent requests of an active channel, from the same counts as [Judge]. It is immutable.
type Traffic struct {
	// From and Until limit the last minute that all processes have reported, or a part of it.
	From, Until time.Time

	stepStart outcome.Slot // the first whole slot under the present rules
	services  map[string]*flow
	calls     map[[2]string]*flow
}

// flow contains the requests that arrive at one place.
type flow struct {
	processes [3]loadSum // by colour, without intervals
	intervals map[flowKey]*outcome.Interval
}

type flowKey struct {
	color    sdk.Color
	kind     outcome.Kind
	from, to outcome.Slot
}

// ReadTraffic adds up the reports.
func ReadTraffic(ch *sdk.Channel, reports []sdk.Report, now time.Time) *Traffic {
	fleet := aggregate.ReadIntervals(ch, sdk.Neutral, counts.Read(ch.Name, reports), now, nil)
	from, to := lastReportedMinute(fleet)
	t := &Traffic{
		From: from.Time(), Until: to.Time(), stepStart: outcome.SlotOf(ch.Publish.At) + 1,
		services: map[string]*flow{}, calls: map[[2]string]*flow{},
	}
	for _, name := range append([]string{""}, ch.Services...) {
		t.services[name] = &flow{}
	}
	for i := range reports {
		if id := &reports[i].Identity; id.Color != sdk.Neutral && ch.Has(id.Service) && !reports[i].Leaving {
			t.services[id.Service].processes[id.Color].addProcess(ch.Name, &reports[i])
			whole := &t.services[""].processes[id.Color]
			whole.hasLogCounts = whole.hasLogCounts || slices.Contains(reports[i].Caps, LogsPart)
		}
	}
	for _, s := range fleet.Services {
		for _, k := range s.Keys {
			for in := range fleet.IntervalsOf(k) {
				t.add(s, k.Kind, in)
			}
		}
		for _, k := range s.BlamedEvents() {
			for in := range fleet.IntervalsOf(k) {
				in.Interval = &outcome.Interval{From: in.From, To: in.To, Counts: k.Kind.Effect(in.Counts, outcome.FullScope)}
				t.add(s, k.Kind.Among(), in)
			}
		}
	}
	t.completeWholeChannel(ch.Services)
	return t
}

func (t *Traffic) add(s *aggregate.Service, kind outcome.Kind, in aggregate.Interval) {
	if kind == outcome.Entry || kind == outcome.Log && s.IsInChannel {
		t.services[""].add(kind, in)
	}
	switch pair := [2]string{in.Reporter, s.Name}; {
	case !s.IsInChannel:
	case kind != outcome.Attempt:
		t.services[s.Name].add(kind, in)
	case in.Reporter != s.Name: // an entry counts attempts on itself
		if t.calls[pair] == nil {
			t.calls[pair] = &flow{}
			t.calls[pair].markCounted()
		}
		t.calls[pair].add(kind, in)
	}
}

// completeWholeChannel lets the busiest service stand for the channel if no process counts whole requests.
func (t *Traffic) completeWholeChannel(services []string) {
	from, to, most := outcome.SlotOf(t.From), outcome.SlotOf(t.Until), -1.0
	if whole := t.services[""]; whole.rate(from, to) > 0 {
		whole.markCounted()
		return
	}
	for _, name := range services {
		if rate := t.services[name].rate(from, to); rate > most {
			t.services[""], most = t.services[name], rate
		}
	}
}

// LoadAt returns the load of a service in the 5 s before a time, which lies after From and not after Until.
// Figures that need more requests reach further back. The service "" has the requests of customers: each counts once,
// where it enters.
func (t *Traffic) LoadAt(service string, at time.Time) sdk.PerColor[Load] {
	f := t.services[service]
	if f == nil {
		f = &flow{}
	}
	return t.loadOf(f, outcome.SlotOf(at))
}

// Calls returns the latest load of the calls to the channel's services, by the calling and the called service.
func (t *Traffic) Calls() map[[2]string]sdk.PerColor[Load] {
	all := make(map[[2]string]sdk.PerColor[Load], len(t.calls))
	for pair, f := range t.calls {
		all[pair] = t.loadOf(f, outcome.SlotOf(t.Until))
	}
	return all
}

// steadyRequests is the number of requests from which a rate does not jump by chance.
const steadyRequests = 50

func (t *Traffic) loadOf(f *flow, to outcome.Slot) (loads sdk.PerColor[Load]) {
	first := min(outcome.SlotOf(t.From), to-1)
	perSlot := max(1, f.rate(first, to)*outcome.SlotLength.Seconds())
	from := max(first, to-outcome.Slot(math.Ceil(steadyRequests/perSlot)))
	if t.stepStart < to {
		from = max(from, t.stepStart)
	}
	for _, color := range sdk.Colors {
		l := f.sum(color, from, to).toLoad()
		for earlier := from - 1; l.Rate > 0 && l.Failed != 1 && l.P99 == 0 && earlier >= first; earlier-- { // only some of the successes are timed
			longer := f.sum(color, earlier, to).toLoad()
			if l.P99 = longer.P99; l.P50 == 0 {
				l.P50 = longer.P50
			}
		}
		loads = loads.With(color, l)
	}
	return loads
}

// markCounted says that a colour without intervals has had no requests.
func (f *flow) markCounted() {
	for _, color := range sdk.Colors {
		f.processes[color].hasProcess = true
	}
}

func (f *flow) add(kind outcome.Kind, in aggregate.Interval) {
	if f.intervals == nil {
		f.intervals = map[flowKey]*outcome.Interval{}
	}
	k := flowKey{in.Color, kind, in.From, in.To}
	if f.intervals[k] == nil {
		f.intervals[k] = &outcome.Interval{From: in.From, To: in.To}
	}
	f.intervals[k].Add(in.Counts)
}

func (f *flow) sum(color sdk.Color, from, to outcome.Slot) *loadSum {
	sum := f.processes[color]
	for k, in := range f.intervals {
		if k.color == color {
			sum.addInterval(k.kind, in, from, to)
		}
	}
	return &sum
}

// rate returns the requests a second on both colours.
func (f *flow) rate(from, to outcome.Slot) float64 {
	return f.sum(sdk.Blue, from, to).requestRate + f.sum(sdk.Green, from, to).requestRate
}
