package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/mq/handover"
)

// redrawEvery is the interval at which a terminal is redrawn.
const redrawEvery = 250 * time.Millisecond

// keptEvents is the number of operator events on the screen.
const keptEvents = 4

// These sequences switch off line wrapping. A wrapped line would increase the height of a frame,
// and the next frame would not cover it completely.
const (
	wrapOff = "\x1b[?7l"
	wrapOn  = "\x1b[?7h"
)

// view shows the run. On a terminal it redraws the screen in place; otherwise it prints one line
// for each event.
type view struct {
	out   io.Writer
	demo  *demo
	live  bool // redraw in place
	end   chan struct{}
	once  sync.Once
	ended sync.WaitGroup

	mu     sync.Mutex
	where  string
	began  time.Time
	steps  []step
	now    int       // number of the current step, from 1; 0 during the preparation
	since  time.Time // start of the current step
	events []string
	height int // number of lines of the last frame
	rates  rates
}

func newView(out *os.File, d *demo, verbose bool) *view {
	info, err := out.Stat()
	terminal := err == nil && info.Mode()&os.ModeCharDevice != 0 && os.Getenv("TERM") != "dumb"
	return &view{out: out, demo: d, live: terminal && !verbose, end: make(chan struct{})}
}

// start starts the output for a run.
func (v *view) start(where string, steps []step) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.where, v.steps, v.began, v.since = where, steps, time.Now(), time.Now()
	if !v.live {
		v.line("%s", where)
		v.line("starting the shop")
		return
	}
	_, _ = io.WriteString(v.out, wrapOff)
	v.ended.Go(func() {
		tick := time.NewTicker(redrawEvery)
		defer tick.Stop()
		for {
			select {
			case <-v.end:
				v.draw()
				_, _ = io.WriteString(v.out, wrapOn)
				return
			case <-tick.C:
				v.draw()
			}
		}
	})
}

// close stops redrawing. The last frame remains visible.
func (v *view) close() {
	v.once.Do(func() { close(v.end) })
	v.ended.Wait()
	v.mu.Lock()
	defer v.mu.Unlock()
	v.live = false
}

// showMessage shows a message that is not an event of the run.
func (v *view) showMessage(text string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.live {
		v.line("%s", text)
		return
	}
	v.where += ", " + text
}

// step shows the start of a step.
func (v *view) step(n, of int, s step) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.live {
		if n > 1 {
			live := v.demo.collect.Live()
			v.line("       %s%s · %s", summary(live), shares(live), items(live))
		}
		v.line("%2d/%d  %s", n, of, s)
	}
	v.now, v.since = n, time.Now()
}

// event shows an event of the operator.
func (v *view) event(e store.Event) {
	if _, waiting := e.(store.Waiting); !waiting || v.live || v.demo.fleet.base.Verbose {
		v.showEvent(e.String())
	}
}

// handover shows the progress of the consumer group migration.
func (v *view) handover(e handover.Event) {
	if _, published := e.(handover.Published); published {
		v.showEvent("messages: " + e.String())
	}
}

func (v *view) showEvent(text string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.live {
		v.line("       %s", text)
		return
	}
	v.events = append(v.events, fmt.Sprintf("%5.1f s  %s", time.Since(v.began).Seconds(), text))
	v.events = v.events[max(0, len(v.events)-keptEvents):]
}

func (v *view) line(format string, args ...any) {
	fmt.Fprintf(v.out, "%6.1f s  "+format+"\n", append([]any{time.Since(v.began).Seconds()}, args...)...)
}

// draw replaces the last frame.
func (v *view) draw() {
	v.mu.Lock()
	defer v.mu.Unlock()
	procs := v.demo.fleet.list()
	frame := board{
		where: v.where, took: time.Since(v.began), steps: v.steps, now: v.now, inStep: time.Since(v.since),
		live: v.demo.collect.Live(), events: v.events, procs: v.rates.rows(procs, time.Now()),
	}.render()
	var b strings.Builder
	if v.height > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", v.height)
	}
	for _, l := range frame {
		b.WriteString(l + "\x1b[K\n")
	}
	b.WriteString("\x1b[J")
	v.height = len(frame)
	_, _ = io.WriteString(v.out, b.String())
}

// verdict shows the verdict.
func (v *view) verdict(verdict tally.Verdict) {
	var lines []string
	if !verdict.IsTooSlow() || v.demo.fleet.base.Verbose {
		lines = measurementLines(verdict)
	}
	for _, l := range append(lines, conclusionLines(verdict, v.demo.fleet.base.Verbose)...) {
		fmt.Fprintln(v.out, l)
	}
}
