package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
)

// redrawInterval is the interval at which a terminal is redrawn.
const redrawInterval = 250 * time.Millisecond

// maxVisibleEvents is the number of operator events on the screen.
const maxVisibleEvents = 4

// These sequences switch off line wrapping. A wrapped line would increase the height of a frame,
// and the next frame would not cover it completely.
const (
	ansiWrapOff = "\x1b[?7l"
	ansiWrapOn  = "\x1b[?7h"
)

// view shows the run. On a terminal it redraws the screen in place; otherwise it prints one line
// for each step.
type view struct {
	out            io.Writer
	demo           *demo
	redrawsInPlace bool
	isVerbose      bool // also show each change of the rules, and all measurements
	stopCh         chan struct{}
	stopOnce       sync.Once
	redrawLoop     sync.WaitGroup

	mu            sync.Mutex
	subtitle      string
	startedAt     time.Time
	steps         []step
	currentStep   int       // number of the current step, from 1; 0 during the preparation
	stepStartedAt time.Time // start of the current step
	events        []string
	frameHeight   int // number of lines of the last frame
	rates         rateTracker
}

func newView(out *os.File, d *demo, verbose bool) *view {
	info, err := out.Stat()
	terminal := err == nil && info.Mode()&os.ModeCharDevice != 0 && os.Getenv("TERM") != "dumb"
	return &view{out: out, demo: d, redrawsInPlace: terminal && !verbose, isVerbose: verbose, stopCh: make(chan struct{})}
}

// start starts the output for a run.
func (v *view) start(where string, steps []step) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.subtitle, v.steps, v.startedAt, v.stepStartedAt = where, steps, time.Now(), time.Now()
	if !v.redrawsInPlace {
		v.printLine("%s", where)
		v.printLine("starting the shop")
		return
	}
	_, _ = io.WriteString(v.out, ansiWrapOff)
	v.redrawLoop.Go(func() {
		tick := time.NewTicker(redrawInterval)
		defer tick.Stop()
		for {
			select {
			case <-v.stopCh:
				v.draw()
				_, _ = io.WriteString(v.out, ansiWrapOn)
				return
			case <-tick.C:
				v.draw()
			}
		}
	})
}

// close stops redrawing. The last frame remains visible.
func (v *view) close() {
	v.stopOnce.Do(func() { close(v.stopCh) })
	v.redrawLoop.Wait()
	v.mu.Lock()
	defer v.mu.Unlock()
	v.redrawsInPlace = false
}

// showMessage shows a message that is not an event of the run.
func (v *view) showMessage(text string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.redrawsInPlace {
		v.printLine("%s", text)
		return
	}
	v.subtitle += ", " + text
}

// showStep shows the start of a step.
func (v *view) showStep(n, of int, s step) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.redrawsInPlace {
		if n > 1 && v.isVerbose {
			live := v.demo.collector.Stats()
			v.printLine("       %s%s · %s", formatTotals(live), formatShares(live), formatShardCounts(live))
		}
		v.printLine("%2d/%d  %s", n, of, s)
	}
	v.currentStep, v.stepStartedAt = n, time.Now()
}

// showStoreEvent shows an event of the operator.
func (v *view) showStoreEvent(e store.Event) {
	if _, waiting := e.(store.Waiting); !waiting || v.redrawsInPlace || v.isVerbose {
		v.showEvent(e.String())
	}
}

// showMigrationEvent shows the progress of the consumer group migration.
func (v *view) showMigrationEvent(e handover.Event) {
	if _, published := e.(handover.Published); published {
		v.showEvent("messages: " + e.String())
	}
}

func (v *view) showEvent(text string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.redrawsInPlace {
		if v.isVerbose {
			v.printLine("       %s", text)
		}
		return
	}
	v.events = append(v.events, fmt.Sprintf("%5.1f s  %s", time.Since(v.startedAt).Seconds(), text))
	v.events = v.events[max(0, len(v.events)-maxVisibleEvents):]
}

func (v *view) printLine(format string, args ...any) {
	fmt.Fprintf(v.out, "%6.1f s  "+format+"\n", append([]any{time.Since(v.startedAt).Seconds()}, args...)...)
}

// draw replaces the last frame.
func (v *view) draw() {
	v.mu.Lock()
	defer v.mu.Unlock()
	procs := v.demo.processes.list()
	frame := frame{
		subtitle: v.subtitle, elapsed: time.Since(v.startedAt), steps: v.steps, currentStep: v.currentStep, stepElapsed: time.Since(v.stepStartedAt),
		stats: v.demo.collector.Stats(), events: v.events, rows: v.rates.rows(procs, time.Now()),
	}.render()
	var b strings.Builder
	if v.frameHeight > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", v.frameHeight)
	}
	for _, l := range frame {
		b.WriteString(l + "\x1b[K\n")
	}
	b.WriteString("\x1b[J")
	v.frameHeight = len(frame)
	_, _ = io.WriteString(v.out, b.String())
}

// showVerdict shows the verdict.
func (v *view) showVerdict(verdict tally.Verdict) {
	var lines []string
	if v.isVerbose || !verdict.OK && !verdict.IsMachineTooSlow() {
		lines = shareLines(verdict)
	}
	if v.isVerbose || !verdict.IsMachineTooSlow() {
		lines = append(lines, measurementLines(verdict)...)
	}
	for _, l := range append(lines, conclusionLines(verdict, v.isVerbose)...) {
		fmt.Fprintln(v.out, l)
	}
}
