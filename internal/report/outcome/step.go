package outcome

import (
	"cmp"
	"slices"
	"time"
)

// minReportInterval is the lowest value of [Release.ReportInterval] that applies.
const minReportInterval = 10 * time.Second

// step is the time since the last change of the share.
type step struct {
	share                            [colorCount]int
	beganAt, settledAt, generationAt time.Time
	heap, goroutines                 Gauge
}

// advanceTotals moves counts into the older periods of their tallies. The caller holds c.mu.
func (c *Channel) advanceTotals(now time.Time, r Release) {
	s, interval := &c.step, max(r.ReportInterval, minReportInterval)
	isNewStep, settles, ages := r.Share != s.share, now.Sub(s.settledAt) >= interval, now.Sub(s.generationAt) >= interval
	if !isNewStep && !settles && !ages {
		return
	}
	for color := range c.totals {
		totals := c.totals[color].Load()
		if isNewStep || ages {
			totals.failureExamples.advance(isNewStep)
			totals.rejectionExamples.advance(isNewStep)
		}
		for _, o := range *totals.operations.Load() {
			if ages && o.beginGeneration() {
				c.requestCount.Add(1)
			}
			o.forEachCounter(func(n *counter) {
				if count := n.count.Load(); isNewStep && (r.Share[color] > 0 || !FollowsShare(o.key.Kind, o.key.Name)) {
					n.atStep, n.settled, n.settling = count, count, count
				} else if settles {
					n.settled, n.settling = n.settling, count
				}
			})
		}
	}
	if isNewStep {
		s.share, s.beganAt, s.heap.AtStep, s.goroutines.AtStep = r.Share, now, 0, 0
	}
	if isNewStep || settles {
		s.settledAt = now
	}
	if ages {
		s.generationAt = now
	}
}

func (g *Gauge) set(value int64, hasStepBegun bool) {
	if g.Now, g.Peak = value, max(g.Peak, value); g.AtStep == 0 && hasStepBegun {
		g.AtStep = value
	}
}

// TotalsText returns the totals in the form of the agent report. heap is the live heap in bytes. Call it
// before [Channel.Text]: the history gets the space that the totals leave.
func (c *Channel) TotalsText(now time.Time, heap, goroutines int64) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &c.step
	s.heap.set(heap>>10, now.Sub(s.beganAt) >= minReportInterval)
	s.goroutines.set(goroutines, now.Sub(s.beganAt) >= minReportInterval)
	marks := c.recorder.marks.load()
	t := Totals{Share: s.share, Heap: s.heap, Goroutines: s.goroutines, IsTruncated: marks.isFull(Called) || marks.isFull(Sent) || marks.isFull(Reported)}
	var sets []ExampleSet
	for color := range Color(colorCount) {
		totals := c.totals[color].Load()
		t.Users = totals.rejectedUsers.appendTo(totals.failingUsers.appendTo(t.Users, color, true), color, false)
		sets = totals.rejectionExamples.appendTo(totals.failureExamples.appendTo(sets))
		t.Tests = append(t.Tests, totals.tests.list()...)
		operations := *totals.operations.Load()
		t.IsTruncated = t.IsTruncated || len(operations) >= maxTotalledOperations
		for _, o := range operations {
			if read := o.read(&c.recorder.marks); len(read.Marks) > 0 {
				t.Operations = append(t.Operations, read)
			}
		}
	}
	examples := t.rankExamples(sets)
	most := c.maxReportBytes() * 3 / 4
	if c.limit.IsBrief {
		t = t.brief()
	}
	if c.limit != (Limit{}) {
		most = max(most, minTotalsBytes)
	}
	text := t.encodeWithinLimit(most)
	if len(examples) > 0 {
		text = t.addExamples(text, examples, min(most, max(minTotalsBytes, c.maxReportBytes()-minHistoryBytes)))
	}
	c.totalsBytes = len(text)
	return text
}

func (o *operation) read(table *markTable) Operation {
	g := o.generation.Load()
	read := Operation{Key: o.key, Stuck: int64(max(0, o.stuck.Load()))}
	read.Late = read.Stuck + int64(max(0, o.runningSince(g-2).Load()+o.runningSince(g-3).Load()))
	o.forEachCounter(func(n *counter) {
		if count := n.count.Load(); count > 0 {
			read.Marks = append(read.Marks, MarkTally{table.load().marks[n.mark], Tally{n.atStep, n.settled - n.atStep, count - n.settled}})
		}
	})
	return read
}

// encodeWithinLimit returns a text of at most so many bytes, or "". If necessary, it adds up the rarest
// operations under the name "".
func (t Totals) encodeWithinLimit(most int) string {
	for named := len(t.Operations); ; named = named * 3 / 4 {
		slices.SortFunc(t.Operations, func(a, b Operation) int {
			return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Color, b.Color))
		})
		if text := t.encodeWithTests(most); len(text) <= most {
			return text
		} else if named == 0 {
			return ""
		}
		slices.SortStableFunc(t.Operations, func(a, b Operation) int { return cmp.Compare(b.Sum(Ended).All(), a.Sum(Ended).All()) })
		kept := slices.Clone(t.Operations[:named*3/4])
		for i := range kept {
			if kept[i].Name == "" { // the sum must not change the caller's totals
				kept[i].Marks = slices.Clone(kept[i].Marks)
			}
		}
		for _, o := range t.Operations[len(kept):] {
			o.Name, o.Marks = "", slices.Clone(o.Marks)
			kept = addOperation(kept, o)
		}
		t.Operations, t.IsTruncated = kept, true
	}
}
