// Package aggregate is the first stage of the verdict: it sums the rows of a [counts.Table] for a trial. It judges nothing.
//
// A report has two forms of counts. Intervals say when requests ended, but only for the busiest operations; they become
// a [Period]. Totals exist for each operation and result; they become an [Operation].
package aggregate

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Fleet contains the counts of all processes in one channel. It is not safe for concurrent use.
type Fleet struct {
	Channel *sdk.Channel
	Reports []sdk.Report
	Now     time.Time
	New     sdk.Color // the colour with the new code
	// Services has the services of the channel and all others that report, sorted by name.
	Services []*Service

	ReportedUntil       time.Time    // all processes have reported the requests before it
	FirstIncompleteSlot outcome.Slot // all processes have reported the slots before it
	FirstCommonSlot     outcome.Slot // no report is cut after it
	HasBriefReports     bool         // only witnesses name their calls

	byName       map[string]*Service
	calls        counts.Calls // to the services of the channel
	streams      map[counts.Key][]hostStream
	openingSlots sdk.PerColor[outcome.Slot] // see [outcome.History.ReopenedSlot]
	isIdle       []bool                     // by the index of the report: the process has counted nothing since
	periodBuffer []Period                   // for SumByPeriod
}

// hostStream is a stream of one process.
type hostStream struct {
	process *sdk.Identity
	*outcome.Stream
}

// promptDelay is the time after a slot in which most of its prompt reports arrive.
const promptDelay = 2 * time.Second

// Read adds up the intervals and the totals. If newCode is [sdk.Neutral], Read finds the colour in the reports, and
// returns nil if the colours are not known to run different code. kept may be nil.
func Read(ch *sdk.Channel, newCode sdk.Color, table counts.Table, now time.Time, kept Histories) *Fleet {
	f := ReadIntervals(ch, newCode, table, now, kept)
	if newCode == sdk.Neutral {
		f.New = f.findNewCode()
	}
	if f.New == sdk.Neutral {
		return nil
	}
	for i := range table.Processes {
		f.addTotals(&table.Processes[i], f.isIdle[i])
	}
	f.assumeCallsOfExternalServices()
	for _, s := range f.Services {
		s.Callees = f.calls.Callees(s.Name)
		s.sumTotals()
	}
	return f
}

// ReadIntervals adds up only the intervals. A process that has not reported for longer than its pace has
// counted nothing since, or is unreachable. The other processes do not wait for it.
func ReadIntervals(ch *sdk.Channel, newCode sdk.Color, table counts.Table, now time.Time, kept Histories) *Fleet {
	rows := table.Processes
	f := &Fleet{
		Channel: ch, New: newCode, Reports: table.Reports, Now: now, ReportedUntil: now, FirstIncompleteSlot: math.MaxInt64,
		byName: map[string]*Service{}, calls: counts.Calls{}, streams: map[counts.Key][]hostStream{}, isIdle: make([]bool, len(rows)),
	}
	f.addServices(rows)
	var opened [3][]outcome.Slot
	streams := make([][]outcome.Stream, len(rows))
	for i := range rows {
		h, hasCounts := kept.read(&rows[i], newCode, now)
		f.addProcess(rows[i].Report, &h, hasCounts)
		streams[i] = h.Streams
		for color, slot := range h.ReopenedSlot {
			if slot > 0 {
				opened[color] = append(opened[color], slot)
			}
		}
		f.isIdle[i] = now.Sub(h.CompleteUntil) > counts.MaxAge(&h)
		if len(h.Streams) == 0 || f.isIdle[i] {
			continue
		}
		f.FirstIncompleteSlot = min(f.FirstIncompleteSlot, outcome.SlotOf(h.CompleteUntil))
		if h.CompleteUntil.Before(f.ReportedUntil) {
			f.ReportedUntil = h.CompleteUntil
		}
	}
	for i := range rows { // the streams that count depend on all processes of a service
		f.addStreams(&rows[i].Identity, streams[i])
	}
	f.addExternalInstances()
	kept.forgetAbsent(now)
	for _, color := range sdk.Colors {
		if slots := opened[color]; len(slots) > 0 { // the median ignores a wrong clock
			slices.Sort(slots)
			f.openingSlots = f.openingSlots.With(color, slots[(len(slots)-1)/2])
		}
	}
	for _, k := range slices.SortedFunc(maps.Keys(f.streams), counts.Key.Compare) {
		s := f.byName[k.Service]
		if k.Kind.IsEvent() {
			s.Events = append(s.Events, k)
		} else {
			s.Keys = append(s.Keys, k)
		}
	}
	return f
}

func (f *Fleet) addServices(rows []counts.Process) {
	for _, name := range f.Channel.Services {
		f.addService(name)
	}
	for _, p := range rows {
		f.addService(p.Identity.Service)
	}
	f.Services = slices.SortedFunc(maps.Values(f.byName), func(a, b *Service) int { return cmp.Compare(a.Name, b.Name) })
}

func (f *Fleet) addService(name string) {
	if f.byName[name] == nil {
		isOnBoth := f.Channel.HasOn(name, sdk.Blue) && f.Channel.HasOn(name, sdk.Green)
		f.byName[name] = &Service{Name: name, IsInChannel: f.Channel.Has(name), IsOnBothColors: isOnBoth, Totals: newTotals(), scope: outcome.FullScope}
	}
}

// addProcess counts a process, and records how much it reports.
func (f *Fleet) addProcess(r *sdk.Report, h *outcome.History, hasCounts bool) {
	f.HasBriefReports = f.HasBriefReports || h.IsBrief
	if h.IsCut {
		f.FirstCommonSlot = max(f.FirstCommonSlot, h.WindowStart())
	}
	s, color := f.byName[r.Identity.Service], r.Identity.Color
	if color == sdk.Neutral || !s.IsInChannel {
		return
	}
	s.Processes = s.Processes.With(color, s.Processes.Of(color)+1)
	s.lacksCounts = s.lacksCounts || !hasCounts
	if hasCounts {
		s.scope = min(s.scope, h.Scope())
	}
	if !h.IsBrief {
		s.witnesses = s.witnesses.With(color, s.witnesses.Of(color)+1)
	}
}

func (f *Fleet) addStreams(id *sdk.Identity, streams []outcome.Stream) {
	scope := f.byName[id.Service].scope
	for i := range streams {
		s := &streams[i]
		if !scope.Has(s.Kind) {
			continue
		}
		key := counts.KeyOf(id.Service, s.Key)
		if key.Kind == outcome.Attempt {
			if !f.Channel.Has(key.Service) {
				continue
			}
			f.calls.Add(id.Service, key.Service)
		}
		if s.Kind.IsEvent() {
			key.Kind = s.Kind
		} else if !s.Kind.HasRequests() {
			s = &outcome.Stream{Key: s.Key, Intervals: s.Effect()}
		}
		if sdk.Color(s.Color) != sdk.Neutral && len(s.Intervals) > 0 {
			f.streams[key] = append(f.streams[key], hostStream{id, s})
		}
	}
}

// FirstUnsampledSlot returns the slot from which on the reports are no fair sample of the failures. While all
// processes report the new code's requests within seconds, it does not wait for the other reports: the witnesses stand
// for the old code.
func (f *Fleet) FirstUnsampledSlot() outcome.Slot {
	if ch := f.Channel; ch.Reporting != nil && ch.Reporting.Sample <= 0 && ch.MayBrake(f.New) {
		return max(f.FirstIncompleteSlot, outcome.SlotOf(f.Now.Add(-promptDelay)))
	}
	return f.FirstIncompleteSlot
}

// findNewCode returns the colour that has new code while the other one has the old, or Neutral.
func (f *Fleet) findNewCode() sdk.Color {
	last := sdk.Blue // opened last
	switch {
	case f.openingSlots.Blue == f.openingSlots.Green:
		if !f.versionsDiffer() {
			return sdk.Neutral
		}
		return f.Channel.Gray()
	case f.openingSlots.Green > f.openingSlots.Blue:
		last = sdk.Green
	}
	if last == f.Channel.Release.Stable {
		return sdk.Neutral
	}
	return last
}
