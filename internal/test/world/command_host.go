package world

import (
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// outputFaults counts the events that disturb the output of all runners, also of those that start meanwhile.
type outputFaults struct{ blocks, breaks atomic.Int64 }

// disturbOutput raises a counter of [outputFaults] for the duration of an event, or for good if it has none.
func (w *world) disturbOutput(counter *atomic.Int64, e Event) {
	if e.For == 0 {
		counter.Add(1)
		return
	}
	w.raiseFor(counter, e.For)
}

// awaitOutput blocks while the output of a command is blocked, and returns an error if it is broken.
func (w *world) awaitOutput(c *command) error {
	if !slices.Contains(runnerCommands, c.name) {
		return nil
	}
	for w.outputFaults.blocks.Load() > 0 {
		if !pause.For(c.ctx, 100*time.Millisecond) {
			return syscall.EPIPE
		}
	}
	if w.outputFaults.breaks.Load() > 0 {
		return syscall.EPIPE
	}
	return nil
}

// reportClockError returns how far the times in the reports of a host are ahead. The commands have the virtual
// clock, so all reports get the opposite of [Story.RunnerClock].
func (w *world) reportClockError(h *host) time.Duration {
	return time.Duration(h.clockOffset.Load()) - w.RunnerClock
}
