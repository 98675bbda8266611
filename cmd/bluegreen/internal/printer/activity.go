package printer

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
)

// progressSchedule lists the times at which a silent command reports its activity. The last value is
// also the interval of all further reports.
var progressSchedule = []time.Duration{time.Second, 5 * time.Second, 15 * time.Second, 30 * time.Second}

// slowProgressSchedule replaces progressSchedule in a release, which may wait for hours.
var slowProgressSchedule = []time.Duration{time.Minute, 5 * time.Minute}

// Activity reports what a command does while it has no other output. Its methods are safe for
// concurrent use, and do nothing if it is nil.
type Activity struct {
	out        io.Writer
	showStatus func(text string) // replaces the status line once a second; nil: writes lines to out
	schedule   []time.Duration

	mu              sync.Mutex
	description     string
	startTime       time.Time
	expectedEndTime time.Time // when the activity ends, if known

	changeSignal chan struct{}
	stopSignal   chan struct{}
	reporterDone sync.WaitGroup
	stopOnce     sync.Once
}

// StartActivity reports an activity until [Activity.Stop]. It uses the status line on a terminal.
// Otherwise it writes separate lines, at longer intervals if isLong is set.
func (p *Printer) StartActivity(what string, isLong bool) *Activity {
	a := &Activity{out: p.Stderr, schedule: progressSchedule, description: what, startTime: time.Now(), changeSignal: make(chan struct{}, 1), stopSignal: make(chan struct{})}
	if isLong {
		a.schedule = slowProgressSchedule
	}
	if p.TerminalSize != nil && !p.IsStructured() {
		a.showStatus = p.console.showStatus
	}
	a.reporterDone.Go(a.reportUntilStopped)
	return a
}

// Set begins another activity. duration is how long it will take, or 0 if that is unknown.
func (a *Activity) Set(what string, duration time.Duration) {
	if a == nil {
		return
	}
	a.mu.Lock()
	a.description, a.startTime, a.expectedEndTime = what, time.Now(), time.Time{}
	if duration > 0 {
		a.expectedEndTime = a.startTime.Add(duration)
	}
	a.mu.Unlock()
	select {
	case a.changeSignal <- struct{}{}:
	default: // a signal is pending already
	}
}

// SetDescription changes the description of the activity without restarting its time.
func (a *Activity) SetDescription(what string) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.description = what
}

// SetFromEvent begins the activity that follows an event of a store.
func (a *Activity) SetFromEvent(e store.Event) {
	switch e := e.(type) {
	case store.Waiting:
		a.Set(fmt.Sprintf("waiting for %s at revision %d; blockers: %d", e.What, e.Revision, len(e.Holds)), 0)
	case store.Settling:
		a.Set(e.What, e.For)
	case store.Passed:
		a.Set("continuing after the wait for "+e.What, 0)
	case store.Published:
		a.Set(fmt.Sprintf("waiting for processes to follow revision %d", e.Revision), 0)
	}
}

// Stop ends the reports and waits for the goroutine.
func (a *Activity) Stop() {
	if a == nil {
		return
	}
	a.stopOnce.Do(func() { close(a.stopSignal) })
	a.reporterDone.Wait()
}

func (a *Activity) reportUntilStopped() {
	if a.showStatus != nil {
		defer a.showStatus("")
	}
	for i := 0; ; {
		t := time.NewTimer(a.delayBeforeReport(i))
		select {
		case <-a.stopSignal:
			t.Stop()
			return
		case <-a.changeSignal:
			t.Stop()
			if a.showStatus != nil && i > 0 { // the displayed line is outdated
				a.printProgress()
				continue
			}
			i = 0
		case <-t.C:
			a.printProgress()
			i++
		}
	}
}

// delayBeforeReport returns the delay before the i-th report.
func (a *Activity) delayBeforeReport(i int) time.Duration {
	switch n := len(a.schedule); {
	case a.showStatus != nil:
		return time.Second
	case i == 0:
		return a.schedule[0]
	case i < n:
		return a.schedule[i] - a.schedule[i-1]
	default:
		return a.schedule[n-1]
	}
}

func (a *Activity) printProgress() {
	a.mu.Lock()
	defer a.mu.Unlock()
	text := fmt.Sprintf("… %s (%s", a.description, time.Since(a.startTime).Round(time.Second))
	if !a.expectedEndTime.IsZero() {
		text += fmt.Sprintf(" of %s", a.expectedEndTime.Sub(a.startTime))
	}
	if a.showStatus != nil {
		a.showStatus(text + ")")
		return
	}
	fmt.Fprintln(a.out, text+")")
}
