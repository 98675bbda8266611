package gate

import (
	"maps"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/inventory"
	"github.com/bluegreen-go/bluegreen/internal/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// serviceTotals adds up the totals of one service's processes.
type serviceTotals struct {
	operations map[seriesKey]*operationTotals
	// briefCalls has the calls of the processes that are no witnesses. They count only in the sum.
	briefCalls *operationTotals
	sum        *operationTotals // set by sumOfCalls
	// isIncomplete means that an operation or a mark may be missing although the code has it.
	isIncomplete     bool
	users            map[outcome.UserCount]int64 // of the new code; the keys have no count
	newCode, oldCode codeTotals
}

// codeTotals describes the processes of one service and colour.
type codeTotals struct {
	heap, goroutines []outcome.Gauge
	work             map[seriesKey]bool // its consumer groups and jobs
	hasInventory     bool
}

// operationTotals contains one operation on both colours, or the sum of all calls of a service.
type operationTotals struct {
	seriesKey
	isSum            bool
	hasEntries       bool // callers without the SDK reach it
	newCode, oldCode outcome.Operation
	newCodeByHost    []hostOperation
}

type hostOperation struct {
	host string
	*outcome.Operation
}

// readTotals adds up the totals in the reports, by service.
func (j *healthAnalysis) readTotals() map[string]*serviceTotals {
	all := map[string]*serviceTotals{}
	for i := range j.Reports {
		r := &j.Reports[i]
		of, _ := r.Of(j.Channel.Name)
		isMember := r.Identity.Color != sdk.Neutral && j.Channel.Has(r.Identity.Service)
		t, err := outcome.ParseTotals(of.Totals)
		if !isMember && (len(t.Operations) == 0 || j.Channel.Has(r.Identity.Service)) {
			continue
		}
		s := all[r.Identity.Service]
		if s == nil {
			s = &serviceTotals{operations: map[seriesKey]*operationTotals{}, users: map[outcome.UserCount]int64{}}
			all[r.Identity.Service] = s
		}
		if s.isIncomplete = s.isIncomplete || err != nil || t.IsTruncated; err != nil {
			continue
		}
		if n := j.counts.witnessCounts[r.Identity.Service]; isMember && n.Of(r.Identity.Color) == 0 {
			s.isIncomplete = true
		}
		j.ageTallies(&t, j.counts.isIdle[i])
		s.addProcess(&r.Identity, &t, j.New, isMember)
		if isMember && r.Identity.Color == j.New {
			s.newCode.addProcess(r, &t)
		} else if isMember {
			s.oldCode.addProcess(r, &t)
		}
	}
	return all
}

// ageTallies moves the counts of an old report into the periods to which they belong by now.
func (j *healthAnalysis) ageTallies(t *outcome.Totals, isIdle bool) {
	isPastStep := t.Share[sdk.Blue] != j.Channel.Share.Blue || t.Share[sdk.Green] != j.Channel.Share.Green
	for _, o := range t.Operations {
		for i, m := range o.Marks {
			if isPastStep && j.Channel.Share.Of(sdk.Color(o.Color)) > 0 {
				o.Marks[i].Tally = outcome.Tally{Earlier: m.All()}
			} else if isIdle {
				o.Marks[i].Tally = outcome.Tally{Earlier: m.Earlier, Settled: m.Step()}
			}
		}
	}
}

func (s *serviceTotals) addProcess(id *sdk.Identity, t *outcome.Totals, newCode sdk.Color, isMember bool) {
	for _, u := range t.Users {
		if sdk.Color(u.Color) == newCode {
			s.users[outcome.UserCount{IsFailure: u.IsFailure, User: u.User}] += u.Count
		}
	}
	for i := range t.Operations {
		o := &t.Operations[i]
		key, isEntry := seriesKey{id.Service, o.Kind, o.Name}, isMember && o.Kind == outcome.Entry
		if isEntry {
			key.kind = outcome.Call
		}
		sum := s.operations[key]
		if t.IsBrief && key.kind == outcome.Call {
			if s.briefCalls == nil {
				s.briefCalls = &operationTotals{seriesKey: key}
			}
			sum = s.briefCalls
		} else if sum == nil {
			sum = &operationTotals{seriesKey: key}
			s.operations[key] = sum
		}
		sum.hasEntries = sum.hasEntries || isEntry
		if sdk.Color(o.Color) == newCode {
			sum.newCode.Add(o)
			sum.newCodeByHost = append(sum.newCodeByHost, hostOperation{id.Host, o})
		} else {
			sum.oldCode.Add(o)
		}
	}
}

func (c *codeTotals) addProcess(r *sdk.Report, t *outcome.Totals) {
	c.heap, c.goroutines = append(c.heap, t.Heap), append(c.goroutines, t.Goroutines)
	const maxInventories = 3 // the processes of a colour run the same code
	if len(c.heap) > maxInventories {
		return
	}
	parts, err := sdk.ReadSections[inventory.Inventory](r, inventory.Section)
	if c.hasInventory = c.hasInventory || err == nil; c.work == nil {
		c.work = map[seriesKey]bool{}
	}
	for _, in := range parts {
		for group := range in.Groups {
			c.work[seriesKey{r.Identity.Service, outcome.Message, group}] = true
		}
		for job := range in.Jobs {
			c.work[seriesKey{r.Identity.Service, outcome.Job, job}] = true
		}
	}
}

// withoutTopic returns the key of a message's consumer group, and other keys as they are.
func (k seriesKey) withoutTopic() seriesKey {
	if k.kind == outcome.Message {
		k.name = outcome.GroupOf(k.name)
	}
	return k
}

// lacks reports whether an operation belongs to a consumer group or a job that the code does not have.
func (c *codeTotals) lacks(k seriesKey) bool {
	return (k.kind == outcome.Message || k.kind == outcome.Job) && c.hasInventory && !c.work[k.withoutTopic()]
}

// sortedOperations returns the operations. If several of them are calls, their sum comes first.
func (s *serviceTotals) sortedOperations() (all []*operationTotals) {
	calls := 0
	for _, key := range slices.SortedFunc(maps.Keys(s.operations), seriesKey.compare) {
		if all = append(all, s.operations[key]); key.kind == outcome.Call {
			calls++
		}
	}
	if calls > 1 || s.briefCalls != nil {
		return slices.Insert(all, 0, s.sumOfCalls())
	}
	return all
}

// sumOfCalls returns all calls of the service as one operation.
func (s *serviceTotals) sumOfCalls() *operationTotals {
	if s.sum != nil {
		return s.sum
	}
	s.sum = &operationTotals{isSum: true}
	for _, key := range slices.SortedFunc(maps.Keys(s.operations), seriesKey.compare) {
		if key.kind == outcome.Call {
			s.sum.addCalls(s.operations[key])
		}
	}
	if s.briefCalls != nil {
		s.sum.addCalls(s.briefCalls)
	}
	return s.sum
}

func (o *operationTotals) addCalls(part *operationTotals) {
	o.seriesKey, o.hasEntries = seriesKey{part.service, part.kind, ""}, o.hasEntries || part.hasEntries
	o.newCode.Add(&part.newCode)
	o.oldCode.Add(&part.oldCode)
	o.newCodeByHost = append(o.newCodeByHost, part.newCodeByHost...)
}
