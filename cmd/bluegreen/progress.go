package main

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
)

// outputs writes the lines of several goroutines to the standard output and the standard error. On
// a terminal, it keeps a live line below them.
type outputs struct {
	mu       sync.Mutex
	terminal io.Writer
	size     func() (columns, rows int)
	live     string
}

// stream is one of the two streams of outputs.
type stream struct {
	*outputs
	out io.Writer
}

// Write implements [io.Writer].
func (s stream) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.draw("")
	n, err := s.out.Write(b)
	if strings.HasSuffix(string(b), "\n") {
		s.draw(s.live)
	}
	return n, err
}

// show replaces the live line; "" removes it.
func (c *outputs) show(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.draw("")
	c.live = text
	c.draw(text)
}

// draw writes the text in place of the live line, cut to the width of the terminal.
func (c *outputs) draw(text string) {
	if c.live == "" {
		return
	}
	if columns, _ := c.size(); columns > 1 {
		if r := []rune(text); len(r) >= columns {
			text = string(r[:columns-2]) + "…"
		}
	}
	fmt.Fprint(c.terminal, "\r"+text+restOfLine)
}

// pulses lists the times at which a silent command reports that it is alive. The last value is also
// the interval of all further reports.
var pulses = []time.Duration{time.Second, 5 * time.Second, 15 * time.Second, 30 * time.Second}

// rarePulses are the pulses of a release, which may wait for hours.
var rarePulses = []time.Duration{time.Minute, 5 * time.Minute}

// pulse reports the current activity of a command that has no other output. Its methods are safe
// for concurrent use. The methods at, label, event, release and stop do nothing if the pulse is
// nil.
type pulse struct {
	out   io.Writer
	live  func(text string) // replaces the live line once a second; nil: writes lines to out
	times []time.Duration

	mu    sync.Mutex
	what  string
	since time.Time
	until time.Time // when the activity ends, if known

	moved chan struct{}
	quit  chan struct{}
	done  sync.WaitGroup
	once  sync.Once
}

func startPulse(out io.Writer, what string) *pulse {
	return (&pulse{out: out, times: pulses}).start(what)
}

func (p *pulse) start(what string) *pulse {
	p.what, p.since, p.moved, p.quit = what, time.Now(), make(chan struct{}, 1), make(chan struct{})
	p.done.Go(p.run)
	return p
}

// startPulse starts to report the activity of the command. It uses the live line on a terminal, and
// separate lines otherwise.
func (a *app) startPulse(what string) *pulse {
	p := &pulse{out: a.streams.Err, times: pulses}
	if a.steps != nil {
		p.times = rarePulses
	}
	if a.streams.Terminal != nil && !a.machine() {
		p.live = a.outputs.show
	}
	return p.start(what)
}

// at sets the current activity.
func (p *pulse) at(what string, takes time.Duration) {
	if p == nil {
		return
	}
	p.mu.Lock()
	p.what, p.since, p.until = what, time.Now(), time.Time{}
	if takes > 0 {
		p.until = p.since.Add(takes)
	}
	p.mu.Unlock()
	select {
	case p.moved <- struct{}{}:
	default: // run has a pending signal already
	}
}

// label changes the description of the activity without restarting its time.
func (p *pulse) label(what string) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.what = what
}

// event sets the activity from an event of a store.
func (p *pulse) event(e store.Event) {
	switch e := e.(type) {
	case store.Waiting:
		p.at(fmt.Sprintf("waiting for %s at revision %d, %d hold it", e.What, e.Revision, len(e.Holds)), 0)
	case store.Settling:
		p.at(e.What, e.For)
	case store.Passed:
		p.at("going on after "+e.What, 0)
	case store.Published:
		p.at(fmt.Sprintf("waiting for processes to follow revision %d", e.Revision), 0)
	}
}

// release sets the activity from a change of a release.
func (p *pulse) release(c run.Change) {
	what := fmt.Sprintf("the release is %s", c.Status)
	if needsPerson(c.Status) {
		what += "; an operator must act, see bluegreen status"
	}
	p.at(what, 0)
}

func (p *pulse) run() {
	if p.live != nil {
		defer p.live("")
	}
	for i := 0; ; {
		t := time.NewTimer(p.next(i))
		select {
		case <-p.quit:
			t.Stop()
			return
		case <-p.moved:
			t.Stop()
			if p.live != nil && i > 0 { // the displayed line is outdated
				p.emit()
				continue
			}
			i = 0
		case <-t.C:
			p.emit()
			i++
		}
	}
}

// next returns the delay before the i-th report.
func (p *pulse) next(i int) time.Duration {
	switch n := len(p.times); {
	case p.live != nil:
		return time.Second
	case i == 0:
		return p.times[0]
	case i < n:
		return p.times[i] - p.times[i-1]
	default:
		return p.times[n-1]
	}
}

func (p *pulse) emit() {
	p.mu.Lock()
	defer p.mu.Unlock()
	text := fmt.Sprintf("… %s (%s", p.what, time.Since(p.since).Round(time.Second))
	if !p.until.IsZero() {
		text += fmt.Sprintf(" of %s", p.until.Sub(p.since))
	}
	if p.live != nil {
		p.live(text + ")")
		return
	}
	fmt.Fprintln(p.out, text+")")
}

// stop ends the reports and waits for the goroutine.
func (p *pulse) stop() {
	if p == nil {
		return
	}
	p.once.Do(func() { close(p.quit) })
	p.done.Wait()
}
