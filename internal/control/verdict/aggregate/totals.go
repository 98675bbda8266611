package aggregate

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet/counts"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Totals adds up the totals of one service's processes.
type Totals struct {
	Operations []*Operation // sorted
	AllCalls   *Operation   // the sum of the calls
	// HasSeveralCalls means that AllCalls is more than one of the operations.
	HasSeveralCalls bool
	// IsIncomplete means that an operation or a mark may be missing although the code has it.
	IsIncomplete bool
	Users        map[outcome.UserCount]int64 // of the new code; the keys have no count
	New, Old     Code
	// Tests has the operations that testers have tried on the new code, and whether one of their requests has succeeded.
	Tests map[counts.Key]bool

	byKey map[counts.Key]*Operation
}

func newTotals() Totals {
	return Totals{AllCalls: &Operation{IsSum: true}, Users: map[outcome.UserCount]int64{}, Tests: map[counts.Key]bool{}, byKey: map[counts.Key]*Operation{}}
}

// Code describes the processes of one service and colour that report totals.
type Code struct {
	Processes        int
	Heap, Goroutines []outcome.Gauge
	Work             map[counts.Key]bool // its consumer groups and jobs
	Methods          map[string][]string // by the interfaces that it provides; HTTP routes are unknown
	hasInventory     bool
}

// Operation contains one operation on both colours, or the sum of all calls of a service.
type Operation struct {
	counts.Key
	IsSum      bool
	HasEntries bool // callers without the SDK reach it
	New, Old   outcome.Operation
	NewByHost  []HostOperation
}

// HostOperation is an operation in one process.
type HostOperation struct {
	Host string
	*outcome.Operation
}

// Counter counts one kind of bad request in an operation.
type Counter func(*outcome.Operation) stats.Tally

// CountAmong returns a counter of a mark among the requests with some kinds of marks.
func CountAmong(m outcome.Mark, kinds ...outcome.MarkKind) Counter {
	return func(o *outcome.Operation) stats.Tally {
		var total outcome.Tally
		for _, k := range kinds {
			total = total.Plus(o.Sum(k))
		}
		return stats.NewTally(o.Of(m), total)
	}
}

// CountFailures is the [Counter] of failed requests.
func CountFailures(o *outcome.Operation) stats.Tally {
	return stats.NewTally(o.Of(outcome.Mark{Kind: outcome.Failed}), o.Sum(outcome.Ended))
}

// Failures returns the failures of the new and the old code in all steps.
func (o *Operation) Failures() (is, was stats.Counts) {
	return CountFailures(&o.New).All(), CountFailures(&o.Old).All()
}

// UnnamedCalls returns the calls without a method or a route, or nil.
func (s *Service) UnnamedCalls() *Operation {
	return s.byKey[counts.Key{Service: s.Name, Kind: outcome.Call}]
}

// Lacks reports whether an operation belongs to a consumer group or a job that the code does not have.
func (c *Code) Lacks(k counts.Key) bool {
	if !c.hasInventory {
		return false
	}
	return k.IsBackground() && !c.Work[k.WithoutTopic()]
}

// HasRemoved reports whether only the old code has the consumer group or the job of an operation.
func (t *Totals) HasRemoved(k counts.Key) bool { return t.New.Lacks(k) && t.Old.Work[k.WithoutTopic()] }

func (f *Fleet) addTotals(p *counts.Process, isIdle bool) {
	s, color := f.byName[p.Identity.Service], p.Identity.Color
	t, hasTotals := p.Totals()
	switch {
	case s.IsInChannel && color == sdk.Neutral:
		return
	case !s.IsInChannel && len(t.Operations) == 0:
		return
	case !hasTotals:
		s.IsIncomplete = true
		return
	case t.IsTruncated:
		s.IsIncomplete = true
	case s.IsInChannel && s.witnesses.Of(color) == 0:
		s.IsIncomplete = true
	}
	s.addOperations(p.Identity.Host, f.aged(t, isIdle), f.New)
	switch {
	case !s.IsInChannel:
	case color == f.New:
		s.New.addProcess(p.Report, t)
		for _, test := range t.Tests {
			key := counts.Key{Service: s.Name, Kind: test.Kind, Operation: test.Name}
			s.Tests[key] = s.Tests[key] || test.HasSucceeded
		}
	default:
		s.Old.addProcess(p.Report, t)
	}
}

// aged returns the totals of an old report with their counts in the periods to which they belong by now.
func (f *Fleet) aged(t *outcome.Totals, isIdle bool) *outcome.Totals {
	share := f.Channel.Share
	isPastStep := t.Share[sdk.Blue] != share.Blue || t.Share[sdk.Green] != share.Green
	if !isPastStep && !isIdle {
		return t
	}
	aged := *t
	aged.Operations = slices.Clone(t.Operations)
	for i, o := range aged.Operations {
		marks := slices.Clone(o.Marks)
		for j, m := range marks {
			if isPastStep && share.Of(sdk.Color(o.Color)) > 0 {
				marks[j].Tally = outcome.Tally{Earlier: m.All()}
			} else if isIdle {
				marks[j].Tally = outcome.Tally{Earlier: m.Earlier, Settled: m.Step()}
			}
		}
		aged.Operations[i].Marks = marks
	}
	return &aged
}

func (s *Service) addOperations(host string, t *outcome.Totals, newCode sdk.Color) {
	for _, u := range t.Users {
		if sdk.Color(u.Color) == newCode {
			s.Users[outcome.UserCount{IsFailure: u.IsFailure, User: u.User}] += u.Count
		}
	}
	for i := range t.Operations {
		o := &t.Operations[i]
		if !s.scope.Has(o.Kind) {
			continue
		}
		key := counts.KeyOf(s.Name, o.Key)
		isEntry := s.IsInChannel && key.Kind == outcome.Entry
		if isEntry {
			key.Kind = outcome.Call
		}
		sum := s.byKey[key]
		if t.IsBrief && key.Kind == outcome.Call { // the process is no witness, so its calls count only in the sum
			sum, s.HasSeveralCalls = s.AllCalls, true
		} else if sum == nil {
			sum = &Operation{Key: key}
			s.byKey[key] = sum
		}
		sum.HasEntries = sum.HasEntries || isEntry
		code := &sum.Old
		if sdk.Color(o.Color) == newCode {
			code, sum.NewByHost = &sum.New, append(sum.NewByHost, HostOperation{host, o})
		}
		if code.Marks == nil { // all processes have about the same marks
			code.Marks = make([]outcome.MarkTally, 0, len(o.Marks))
		}
		code.Add(o)
	}
}

func (c *Code) addProcess(r *sdk.Report, t *outcome.Totals) {
	c.Heap, c.Goroutines = append(c.Heap, t.Heap), append(c.Goroutines, t.Goroutines)
	const maxInventories = 3 // the processes of a colour run the same code
	if c.Processes++; c.Processes > maxInventories {
		return
	}
	parts, err := sdk.ReadSections[inventory.Inventory](r, inventory.Section)
	c.hasInventory = c.hasInventory || err == nil
	if c.Work == nil {
		c.Work, c.Methods = map[counts.Key]bool{}, map[string][]string{}
	}
	for _, in := range parts {
		for name, methods := range in.Interfaces {
			if len(methods) > 0 {
				c.Methods[name] = methods
			}
		}
		for group := range in.Groups {
			c.Work[counts.Key{Service: r.Identity.Service, Kind: outcome.Message, Operation: group}] = true
		}
		for job := range in.Jobs {
			c.Work[counts.Key{Service: r.Identity.Service, Kind: outcome.Job, Operation: job}] = true
		}
	}
}

// sumTotals sorts the operations and adds up the calls.
func (s *Service) sumTotals() {
	s.Operations = slices.SortedFunc(maps.Values(s.byKey), func(a, b *Operation) int { return a.Compare(b.Key) })
	sum, calls := s.AllCalls, 0
	sum.Key = counts.Key{Service: s.Name, Kind: outcome.Call}
	for _, o := range s.Operations {
		if o.Kind != outcome.Call {
			continue
		}
		calls++
		sum.HasEntries = sum.HasEntries || o.HasEntries
		sum.New.Add(&o.New)
		sum.Old.Add(&o.Old)
		sum.NewByHost = append(sum.NewByHost, o.NewByHost...)
	}
	s.HasSeveralCalls = s.HasSeveralCalls || calls > 1
}
