package census

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sync/atomic"
	"time"
)

const (
	// Window is the time over which a process counts its work.
	Window = 30 * time.Second
	// Memory is how long work stays in the census after it has ended.
	Memory = 10 * time.Minute

	windowsInMemory = int(Memory / Window)
	// minCount is the work in a window from which it is listed. A single request by hand is no oversight.
	minCount = 3
)

// measuring counts the recorders that measure in this program.
var measuring atomic.Int64

// Measure ends a window at each [Window] until ctx ends. The recorder must be enabled for that.
func (r *Recorder) Measure(ctx context.Context, isInRelease func() bool) {
	measuring.Add(1)
	defer measuring.Add(-1)
	tick := time.NewTicker(Window)
	defer tick.Stop()
	var running []Kind
	isSearched := false
	for n := 1; ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		// Most libraries start with the process. If a program has several services, a goroutine may belong to any of them.
		if (n <= 2 || n%windowsInMemory == 0) && measuring.Load() == 1 {
			if found, ok := findRunningLibraries(); ok {
				running, isSearched = found, true
			}
		}
		if r.endWindow(time.Now(), running, isSearched, isInRelease()) {
			(*r.onChange.Load())()
		}
	}
}

// endWindow updates the section, and reports whether it is worth a report.
func (r *Recorder) endWindow(now time.Time, running []Kind, isSearched, isInRelease bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []Work
	for key, c := range *r.counters.Load() {
		n := c.count.Swap(0)
		if n >= minCount {
			slices.Sort(c.senders)
			c.work = Work{Kind: key.kind, Name: shorten(key.name), Method: c.method, Senders: c.senders, Last: now.Add(-Window).Unix()}
		}
		c.senders, c.work.Rate = nil, math.Round(100*float64(n)/Window.Seconds())/100
		if now.Sub(time.Unix(c.work.Last, 0)) <= Memory {
			all = append(all, c.work)
		}
	}
	slices.SortFunc(all, func(a, b Work) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name)) })
	r.section.IsMeasured, r.section.Work, r.section.Running, r.section.IsUnsearched = true, all, running, !isSearched
	r.section.LacksRoutes = r.routes.lacksRoutes()
	if isInRelease || !r.reports.takeTurn(r.section, now) { // a release causes enough reports
		return false
	}
	r.section.generation++
	return true
}

// reportSchedule decides which windows cause a report. Steady work causes none.
type reportSchedule struct {
	reported     Census
	reportedAt   time.Time
	needsAnother bool // the work has begun within the last window, so the reported rates are too low
}

func (s *reportSchedule) takeTurn(c Census, now time.Time) bool {
	hasSameName := func(a, b Work) bool { return a.Kind == b.Kind && a.Name == b.Name }
	hasSameSenders := func(a, b Work) bool { return slices.Equal(a.Senders, b.Senders) }
	hasOtherWork := !slices.EqualFunc(s.reported.Work, c.Work, hasSameName)
	hasOtherSenders := now.Sub(s.reportedAt) >= Memory && !slices.EqualFunc(s.reported.Work, c.Work, hasSameSenders)
	hasOtherWiring := s.reported.LacksRoutes != c.LacksRoutes || s.reported.IsUnsearched != c.IsUnsearched || !slices.Equal(s.reported.Running, c.Running)
	isDue := hasOtherWork || hasOtherSenders || s.needsAnother || !s.reported.IsMeasured || hasOtherWiring
	if isDue {
		*s = reportSchedule{reported: c, reportedAt: now, needsAnother: hasOtherWork}
	}
	return isDue
}

// Section returns the [Census] of an enabled recorder.
func (r *Recorder) Section() any {
	r.mu.Lock()
	c := r.section
	c.Facts, c.IsCut = maps.Clone(*r.facts.Load()), r.isCut.Load()
	c.LacksRoutes = r.routes.lacksRoutes() // the verdict on a new process cannot wait for a window
	r.mu.Unlock()
	return c.withinSizeLimit()
}
