package printer

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// progressSchedule lists the times at which a silent command reports its activity. The last value is
// also the interval of all further reports.
var progressSchedule = []time.Duration{time.Second, 5 * time.Second, 15 * time.Second, 30 * time.Second}

// slowProgressSchedule replaces progressSchedule in a release, which may wait for hours.
var slowProgressSchedule = []time.Duration{explanationDelay, 2 * time.Minute, 5 * time.Minute}

// explanationDelay is the time after which a report in a log also has the blockers and their remedies.
const explanationDelay = 30 * time.Second

// Activity reports what a command does while it has no other output. Its methods are safe for
// concurrent use, and do nothing if it is nil.
type Activity struct {
	out        io.Writer
	showStatus func(text string) // replaces the status line once a second; nil: writes lines to out
	schedule   []time.Duration

	mu              sync.Mutex
	description     string
	startTime       time.Time
	expectedEndTime time.Time                    // when the activity ends, if known
	wait            store.Waiting                // zero unless the activity is a wait for processes
	describe        func(isTerminal bool) string // see [Activity.SetDescriber]
	probe           func() string                // see [Activity.SetProbe]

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
	a.description, a.startTime, a.expectedEndTime, a.wait, a.probe = what, time.Now(), time.Time{}, store.Waiting{}, nil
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
	a.description, a.probe = what, nil
}

// SetFromEvent begins the activity that follows an event of a store. With a describer, it does nothing: the events of
// a long wait, such as those of a drain, must not delay its report.
func (a *Activity) SetFromEvent(e store.Event) {
	if a == nil || a.hasDescriber() {
		return
	}
	switch e := e.(type) {
	case store.Waiting:
		a.setWait(e)
	case store.Settling:
		a.Set(e.What.String(), e.For)
	case store.Passed:
		a.Set("preparing the next change", 0)
	case store.Published:
		a.Set(fmt.Sprintf("waiting for processes to follow revision %d", e.Revision), 0)
	}
}

func (a *Activity) hasDescriber() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.describe != nil
}

// setWait begins a wait, or updates its blockers. They may change all the time, as in a crash loop, so an
// update must not delay the next report.
func (a *Activity) setWait(e store.Waiting) {
	what := fmt.Sprintf("waiting for %s at revision %d; blockers: %d", e.What, e.Revision, len(e.Holds))
	a.mu.Lock()
	isNew := a.wait.What != e.What || a.wait.Revision != e.Revision
	a.mu.Unlock()
	if isNew {
		a.Set(what, 0)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.description, a.wait = what, e
}

// SetDescriber sets a function whose lines replace the description and its time, unless they are empty. It may block
// for a moment.
func (a *Activity) SetDescriber(describe func(isTerminal bool) string) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.describe = describe
}

// SetProbe sets a function that finds the description for each report, until another description is set. It may block
// for a moment.
func (a *Activity) SetProbe(probe func() string) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.probe = probe
}

// runProbe updates the description by the function of [Activity.SetProbe].
func (a *Activity) runProbe() {
	a.mu.Lock()
	probe := a.probe
	a.mu.Unlock()
	if probe == nil {
		return
	}
	description := probe()
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.probe != nil {
		a.description = description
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
	a.runProbe()
	a.mu.Lock()
	wait := a.wait
	describe := a.describe
	description := a.description
	isLong := time.Since(a.startTime) >= explanationDelay
	times := time.Since(a.startTime).Round(time.Second).String()
	if !a.expectedEndTime.IsZero() {
		times += fmt.Sprintf(" of %s", a.expectedEndTime.Sub(a.startTime))
	}
	a.mu.Unlock()
	isTerminal := a.showStatus != nil
	details := ""
	if describe != nil && (isTerminal || isLong) {
		details = describe(isTerminal)
	}
	if isTerminal {
		st := strings.TrimSuffix(cmp.Or(details, fmt.Sprintf("… %s (%s)", description, times)), "\n")
		if len(wait.Holds) > 0 {
			st += "\nwaits for: " + status.OneLine(wait.Holds[0].String())
		}
		a.showStatus(LocalTimes(st))
		return
	}
	heading := fmt.Sprintf("%s (%s)", description, times)
	if details != "" { // a release stores its blockers, and its description has them
		heading, details, _ = strings.Cut(details, "\n")
	} else if isLong && len(wait.Holds) > 0 {
		details = explainBlockers(wait.Channel, wait.Holds)
	}
	text := strings.TrimSuffix(fmt.Sprintf("… %s\n%s", heading, details), "\n")
	fmt.Fprintln(a.out, strings.ReplaceAll(LocalTimes(text), "\n", "\n"+indent))
}
